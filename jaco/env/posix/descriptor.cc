#include "jaco/env/posix/descriptor.h"

#include <dirent.h>
#include <fcntl.h>
#include <spawn.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <system_error>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::env {

Descriptor::~Descriptor() {
  const int error = errno;
  // Do not retry close: Linux frees the descriptor even if it is interrupted.
  if (ok()) close(fd_);
  errno = error;
}

Descriptor OpenDirectoryAt(int at, const std::string& name) {
  // The parent may have failed to open. openat then fails with EBADF.
  // NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions)
  return Descriptor(openat(at, name.c_str(),
                           O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
}

Descriptor OpenRegularAt(int at, const std::string& name, int flags, int mode) {
  Descriptor file(openat(at, name.c_str(),
                         flags | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC,
                         mode));
  struct stat info = {};
  if (!file.ok() || fstat(file.get(), &info) != 0) return {};
  if (S_ISREG(info.st_mode)) return file;
  errno = EINVAL;
  return {};
}

std::optional<std::string> ReadAt(int at, const std::string& name,
                                  size_t bytes_max) {
  const Descriptor file = OpenRegularAt(at, name, O_RDONLY);
  if (!file.ok()) return std::nullopt;
  return ReadRest(file.get(), bytes_max);
}

bool WriteAll(int fd, absl::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t size = write(fd, bytes.data(), bytes.size());
    if (size < 0 && errno == EINTR) continue;
    if (size <= 0) return false;
    bytes.remove_prefix(static_cast<size_t>(size));
  }
  return true;
}

std::string ReadRest(int fd, size_t bytes_max) {
  std::string bytes;
  char piece[16 << 10];
  while (bytes.size() < bytes_max) {
    const ssize_t size =
        read(fd, piece, std::min(sizeof(piece), bytes_max - bytes.size()));
    if (size < 0 && errno == EINTR) continue;
    if (size <= 0) break;
    bytes.append(piece, static_cast<size_t>(size));
  }
  return bytes;
}

std::vector<std::string> NamesIn(int directory) {
  std::vector<std::string> names;
  Descriptor own = OpenDirectoryAt(directory, ".");
  DIR* const stream = own.ok() ? fdopendir(own.get()) : nullptr;
  if (stream == nullptr) return names;
  own.Release();
  while (const dirent* entry = readdir(stream)) {
    const absl::string_view name = entry->d_name;
    if (name != "." && name != "..") names.emplace_back(name);
  }
  closedir(stream);
  return names;
}

std::string ErrnoText(int error_number) {
  return std::generic_category().message(error_number);
}

std::vector<std::string> WithFetchVariables(
    std::vector<std::string> variables) {
  for (const std::string name :
       {"HTTPS_PROXY", "HTTP_PROXY", "NO_PROXY", "https_proxy", "http_proxy",
        "no_proxy", "SSL_CERT_FILE", "SSL_CERT_DIR"}) {
    if (const char* const value = getenv(name.c_str())) {
      variables.push_back(name + "=" + value);
    }
  }
  return variables;
}

void KeepOnly(std::vector<int> kept) {
  std::sort(kept.begin(), kept.end());
  int first = STDERR_FILENO + 1;
  for (const int fd : kept) {
    for (; first < fd; ++first) close(first);
    first = std::max(first, fd + 1);
  }
  closefrom(first);
}

std::vector<char*> PointersTo(const std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  pointers.reserve(texts.size() + 1);
  for (const std::string& text : texts) {
    pointers.push_back(const_cast<char*>(text.c_str()));
  }
  pointers.push_back(nullptr);
  return pointers;
}

namespace {

// Adds actions that make `files` the child's descriptors 0, 1 and so on. They
// are first copied to higher numbers so that none is overwritten before it is
// copied.
void HandOver(const std::vector<int>& files,
              posix_spawn_file_actions_t* actions) {
  const int count = static_cast<int>(files.size());
  int above = count;
  for (const int fd : files) above = std::max(above, fd + 1);
  for (int i = 0; i < count; ++i) {
    if (files[i] < 0) {
      posix_spawn_file_actions_addopen(actions, above + i, "/dev/null", O_RDWR,
                                       0);
    } else {
      posix_spawn_file_actions_adddup2(actions, files[i], above + i);
    }
  }
  for (int i = 0; i < count; ++i) {
    posix_spawn_file_actions_adddup2(actions, above + i, i);
  }
  posix_spawn_file_actions_addclosefrom_np(actions, count);
}

void Detach(posix_spawnattr_t* attributes) {
  sigset_t signals;
  sigemptyset(&signals);
  posix_spawnattr_setsigmask(attributes, &signals);
  sigfillset(&signals);
  posix_spawnattr_setsigdefault(attributes, &signals);
  posix_spawnattr_setflags(attributes, POSIX_SPAWN_SETSID |
                                           POSIX_SPAWN_SETSIGMASK |
                                           POSIX_SPAWN_SETSIGDEF);
}

}  // namespace

absl::StatusOr<int> SpawnSelf(const std::vector<std::string>& arguments,
                              const std::vector<std::string>& variables,
                              const std::vector<int>& files) {
  std::vector<std::string> all = variables;
  // The program may find its libraries only through this variable.
  if (const char* const path = getenv("LD_LIBRARY_PATH"))
    all.push_back(absl::StrCat("LD_LIBRARY_PATH=", path));
  // This path refers to the running program even if its file was replaced.
  return Spawn("/proc/self/exe", arguments, all, files);
}

absl::StatusOr<int> Spawn(const std::string& program,
                          const std::vector<std::string>& arguments,
                          const std::vector<std::string>& variables,
                          const std::vector<int>& files) {
  posix_spawn_file_actions_t actions;
  posix_spawnattr_t attributes;
  posix_spawn_file_actions_init(&actions);
  posix_spawnattr_init(&attributes);
  const absl::Cleanup destroy = [&] {
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attributes);
  };
  HandOver(files, &actions);
  posix_spawn_file_actions_addchdir_np(&actions, "/");
  Detach(&attributes);
  pid_t pid = 0;
  const int error =
      posix_spawn(&pid, program.c_str(), &actions, &attributes,
                  PointersTo(arguments).data(), PointersTo(variables).data());
  if (error != 0) return ErrnoStatus("start", arguments[0], error);
  return pid;
}

}  // namespace jaco::env
