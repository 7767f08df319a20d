#include "jaco/compose/cli/uploads/file_pack.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <tar.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstdlib>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/jobs/files/tree.h"

namespace jaco::compose::cli {
namespace {

constexpr size_t kTarBlockBytes = 512;
constexpr size_t kTarNameBytes = 100;

struct TarEntry {
  std::string name;
  char type = REGTYPE;
  uint32_t mode = 0;
  uint64_t bytes = 0;
  std::string link = {};
};

std::string TarField(std::string text, size_t bytes) {
  text.resize(bytes);
  return text;
}

std::string TarNumber(uint64_t number, int bytes) {
  return TarField(absl::StrFormat("%0*o", bytes - 1, number), bytes);
}

std::string TarPadding(uint64_t bytes) {
  return TarField("",
                  (kTarBlockBytes - bytes % kTarBlockBytes) % kTarBlockBytes);
}

// Returns a header in GNU tar's format, with 0 as the owner, group and time.
std::string TarHeader(const TarEntry& entry) {
  const std::string before =
      absl::StrCat(TarField(entry.name, kTarNameBytes),
                   TarNumber(entry.mode, 8), TarNumber(0, 8), TarNumber(0, 8),
                   TarNumber(entry.bytes, 12), TarNumber(0, 12));
  const std::string after =
      entry.type + TarField(entry.link, kTarNameBytes) + "ustar  ";
  uint64_t checksum = 0;
  for (const char c : absl::StrCat(before, std::string(8, ' '), after)) {
    checksum += static_cast<unsigned char>(c);
  }
  return TarField(absl::StrCat(before, TarNumber(checksum, 8), after),
                  kTarBlockBytes);
}

// Returns the extra entry that a long name or link target needs, if any.
std::string TarLongText(char type, const std::string& text) {
  if (text.size() <= kTarNameBytes) return "";
  const size_t bytes = text.size() + 1;
  return absl::StrCat(TarHeader({"././@LongLink", type, 0, bytes}),
                      TarField(text, bytes), TarPadding(bytes));
}

class FilePacker {
 public:
  explicit FilePacker(int archive) : archive_(archive) {}

  absl::Status Add(const std::string& path, const std::string& name) {
    struct stat info = {};
    if (holes_.contains(name)) return AddHeader({name, DIRTYPE, 0755});
    if (lstat(path.c_str(), &info) != 0)
      return HolesIn(name).empty() ? CannotRead(path)
                                   : AddDirectory(path, {name, DIRTYPE, 0755});
    TarEntry entry{name, REGTYPE, jobs::files::PortableMode(info.st_mode)};
    if (S_ISDIR(info.st_mode)) return AddDirectory(path, std::move(entry));
    if (S_ISLNK(info.st_mode)) return AddLink(path, std::move(entry));
    entry.bytes = static_cast<uint64_t>(info.st_size);
    return S_ISREG(info.st_mode) ? AddFile(path, entry) : absl::OkStatus();
  }

  void AddHole(const std::string& name) { holes_.insert(name); }

  absl::Status AddText(const std::string& name, const std::string& text) {
    absl::Status status = AddHeader({name, REGTYPE, 0644, text.size()});
    return status.ok() ? Write(text + TarPadding(text.size())) : status;
  }

  absl::Status Finish() const {
    if (entries_ > 0) return Write(TarField("", 2 * kTarBlockBytes));
    return absl::InvalidArgumentError("it is not a file or a directory");
  }

 private:
  static absl::Status CannotRead(const std::string& path) {
    return env::ErrnoStatus("read", path, errno);
  }

  // Returns the names in a directory that lead to holes, and may be missing.
  std::vector<std::string> HolesIn(const std::string& directory) const {
    std::vector<std::string> names;
    for (absl::string_view hole : holes_) {
      if (absl::ConsumePrefix(&hole, directory + "/"))
        names.emplace_back(hole.substr(0, hole.find('/')));
    }
    return names;
  }

  absl::Status Write(absl::string_view bytes) const {
    if (env::WriteAll(archive_, bytes)) return absl::OkStatus();
    return env::ErrnoStatus("write", "a temporary file ($TMPDIR)", errno);
  }

  absl::Status AddHeader(const TarEntry& entry) {
    bytes_ += entry.bytes;
    if (++entries_ > kPackEntriesMax || bytes_ > kPackBytesMax) {
      return MakeError(
          ErrorCode::kTooLarge,
          absl::StrCat("it has more than ", kPackBytesMax >> 20, " MiB or ",
                       kPackEntriesMax,
                       " files; copy them into the image, or use a volume"));
    }
    return Write(absl::StrCat(TarLongText('K', entry.link),
                              TarLongText('L', entry.name), TarHeader(entry)));
  }

  absl::Status AddDirectory(const std::string& path, TarEntry entry) {
    const env::Descriptor directory = env::OpenDirectoryAt(AT_FDCWD, path);
    if (!directory.ok() && errno != ENOENT) return CannotRead(path);
    std::vector<std::string> names = env::NamesIn(directory.get());
    std::erase(names, ".git");
    for (const std::string& name : HolesIn(entry.name)) {
      if (std::ranges::count(names, name) == 0) names.push_back(name);
    }
    std::sort(names.begin(), names.end());
    entry.type = DIRTYPE;
    absl::Status status = AddHeader(entry);
    for (const std::string& name : names) {
      if (!status.ok()) break;
      status = Add(absl::StrCat(path, "/", name),
                   absl::StrCat(entry.name, "/", name));
    }
    return status;
  }

  absl::Status AddLink(const std::string& path, TarEntry entry) {
    char target[PATH_MAX + 1] = {};
    if (readlink(path.c_str(), target, PATH_MAX) < 0) return CannotRead(path);
    entry.type = SYMTYPE;
    entry.link = target;
    return AddHeader(entry);
  }

  absl::Status AddFile(const std::string& path, const TarEntry& entry) {
    const env::Descriptor file = env::OpenRegularAt(AT_FDCWD, path, O_RDONLY);
    if (!file.ok()) return CannotRead(path);
    absl::Status status = AddHeader(entry);
    for (uint64_t left = entry.bytes; status.ok() && left > 0;) {
      const std::string part =
          env::ReadRest(file.get(), std::min<uint64_t>(left, 1 << 20));
      if (part.empty()) {
        return absl::AbortedError(path + " shrank or became unreadable");
      }
      left -= part.size();
      status = Write(part);
    }
    return status.ok() ? Write(TarPadding(entry.bytes)) : status;
  }

  const int archive_;
  std::set<std::string> holes_;
  uint64_t entries_ = 0;
  uint64_t bytes_ = 0;
};

absl::StatusOr<LocalBlob> MakePack(
    const cmd::CliWorld& world, const std::string& path,
    absl::FunctionRef<absl::Status(FilePacker&)> fill) {
  std::string scratch = ScratchPattern(world);
  env::Descriptor archive(mkostemp(scratch.data(), O_CLOEXEC));
  if (!archive.ok()) return env::ErrnoStatus("create", scratch, errno);
  unlink(scratch.c_str());
  FilePacker packer(archive.get());
  absl::Status status = fill(packer);
  if (status.ok()) status = packer.Finish();
  if (status.ok()) return MakeLocalBlob(std::move(archive), path);
  return MakeError(
      CodeOf(status) == ErrorCode::kTooLarge ? ErrorCode::kTooLarge
                                             : ErrorCode::kValidationFailed,
      absl::StrCat("cannot upload ", path, ": ", status.message()));
}

}  // namespace

absl::StatusOr<LocalBlob> PackFiles(const cmd::CliWorld& world,
                                    const std::string& path,
                                    const std::string& name,
                                    const std::set<std::string>& holes) {
  return MakePack(world, path, [&](FilePacker& packer) {
    for (const std::string& hole : holes)
      packer.AddHole(absl::StrCat(name, "/", hole));
    char real[PATH_MAX];
    if (realpath(path.c_str(), real) != nullptr) return packer.Add(real, name);
    return holes.empty() ? absl::NotFoundError(env::ErrnoText(errno))
                         : packer.Add(path, name);
  });
}

absl::StatusOr<LocalBlob> PackChanges(const cmd::CliWorld& world,
                                      const std::string& path,
                                      const jobs::files::Changes& changes,
                                      const jobs::files::Manifest& included) {
  return MakePack(world, path, [&](FilePacker& packer) {
    absl::Status status =
        packer.AddText(jobs::files::kChangesFile, Encode(changes));
    std::set<std::string> hashes;
    for (const auto& [name, entry] : included) {
      if (!status.ok() || entry.kind != jobs::files::Entry::kFile ||
          !hashes.insert(entry.content).second)
        continue;
      const std::string file =
          absl::StrCat(path, absl::StripPrefix(name, jobs::files::kContent));
      status = packer.Add(file, entry.content);
      if (status.ok() && jobs::files::ReadEntry(AT_FDCWD, file)
                                 .value_or(jobs::files::Entry()) != entry)
        status = absl::AbortedError(file + " changed while it was read");
    }
    return status;
  });
}

}  // namespace jaco::compose::cli
