#include "jaco/agent/inspect/disk_meter.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <climits>
#include <cstdlib>
#include <ctime>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/agent/inspect/directories.h"

namespace jaco::agent {
namespace {

// A tree that takes longer than this is large.
constexpr Duration kSmallTreeCost = Microseconds(500);
constexpr int64_t kPausePerCost = 200;
constexpr uint64_t kStatBlockBytes = 512;

Duration ThreadCpuTime() {
  timespec time = {};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return Seconds(time.tv_sec) + Nanoseconds(time.tv_nsec);
}

void FindMount(absl::string_view path, absl::string_view mounts,
               inspect::FileSystemUsage& usage) {
  for (const absl::string_view line : absl::StrSplit(mounts, '\n')) {
    const std::pair<absl::string_view, absl::string_view> words =
        absl::StrSplit(line, ' ');
    std::string point;
    if (!absl::CUnescape(words.second, &point) || point.empty() ||
        point.size() < usage.mount_point().size()) {
      continue;
    }
    if (point == "/" || path == point || absl::StartsWith(path, point + "/")) {
      usage.set_device(std::string(words.first));
      usage.set_mount_point(point);
    }
  }
}

}  // namespace

inspect::FileSystemUsage MeasureFileSystem(const std::string& path,
                                           absl::string_view mounts) {
  inspect::FileSystemUsage usage;
  struct statvfs info = {};
  if (statvfs(path.c_str(), &info) != 0) return usage;
  usage.set_size_bytes(info.f_blocks * info.f_frsize);
  usage.set_used_bytes((info.f_blocks - info.f_bfree) * info.f_frsize);
  usage.set_available_bytes(info.f_bavail * info.f_frsize);
  usage.set_inodes(info.f_files);
  usage.set_used_inodes(info.f_files - std::min(info.f_files, info.f_ffree));
  char real[PATH_MAX];
  if (!mounts.empty() && realpath(path.c_str(), real) != nullptr)
    FindMount(real, mounts, usage);
  return usage;
}

// Each hard link counts for its share of the file.
uint64_t TreeMeter::BytesBelow(int parent, const char* name,
                               size_t depth) const {
  uint64_t bytes = 0;
  ForEachEntry(parent, name, [&](int directory, const char* entry) {
    struct statx info = {};
    if (statx(directory, entry,
              AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT | AT_STATX_DONT_SYNC,
              STATX_TYPE | STATX_NLINK | STATX_BLOCKS, &info) != 0) {
      return true;
    }
    const bool is_directory = S_ISDIR(info.stx_mode);
    bytes += info.stx_blocks * kStatBlockBytes /
             (is_directory ? 1 : std::max(info.stx_nlink, 1U));
    if (is_directory && depth < kDirectoryDepthMax)
      bytes += BytesBelow(directory, entry, depth + 1);
    return !cancelled_;
  });
  return bytes;
}

TreeMeter::Sizes TreeMeter::Update(const std::vector<std::string>& paths,
                                   Instant now) {
  const int64_t large = std::ranges::count_if(trees_, [](const auto& entry) {
    return entry.second.cost > kSmallTreeCost;
  });
  auto known = std::exchange(trees_, {});
  Sizes sizes;
  for (const std::string& path : paths) {
    Tree& tree = known[path];
    if (tree.cost <= kSmallTreeCost ||
        now - tree.walked >= tree.cost * (kPausePerCost * large)) {
      const env::Descriptor top = env::OpenDirectoryAt(AT_FDCWD, path);
      if (!top.ok()) continue;
      const Duration before = ThreadCpuTime();
      tree.bytes = BytesBelow(top.get(), ".", 0);
      tree.cost = ThreadCpuTime() - before;
      tree.walked = now;
    }
    trees_[path] = tree;
    sizes[path] = tree.bytes;
  }
  return sizes;
}

}  // namespace jaco::agent
