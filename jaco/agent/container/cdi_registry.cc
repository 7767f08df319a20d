#include "jaco/agent/container/cdi_registry.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <cstddef>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/host/host_view.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {
namespace {

constexpr size_t kCdiSpecBytesMax = 1 << 20;

// The file types and numbers of device nodes.
using NodeNumbers = std::set<std::pair<mode_t, dev_t>>;

// Returns an empty set if a node is missing.
NodeNumbers NodeNumbersOf(const CdiDevice& device) {
  NodeNumbers numbers;
  for (const CdiNode& node : device.edits.nodes) {
    const auto found = FindCdiNode(node);
    if (!found.ok()) return {};
    numbers.emplace(found->info.st_mode & S_IFMT, found->info.st_rdev);
  }
  return numbers;
}

// Prefers the shortest kind and then the longest name. That name is usually a
// UUID, which unlike an index stays the same when devices are added.
auto AliasRank(const std::string& name) {
  return std::tuple(name.ends_with("=all"), name.find('='), -std::ssize(name));
}

void AppendEdits(const CdiEdits& more, CdiEdits& edits) {
  const auto append = [](const auto& from, auto& to) {
    to.insert(to.end(), from.begin(), from.end());
  };
  append(more.env, edits.env);
  append(more.nodes, edits.nodes);
  append(more.mounts, edits.mounts);
  append(more.hooks, edits.hooks);
  append(more.groups, edits.groups);
}

}  // namespace

bool IsCdiName(absl::string_view device) {
  return !absl::StartsWith(device, "/") && absl::StrContains(device, '=');
}

// The host's file comes first, because a reboot can change a driver's numbers.
absl::StatusOr<HostDevice> FindCdiNode(const CdiNode& node) {
  struct stat info = {};
  if (stat(node.paths.host_path.c_str(), &info) != 0 && node.major) {
    info.st_mode = (node.is_block ? S_IFBLK : S_IFCHR) | 0666;
    info.st_rdev = makedev(*node.major, node.minor.value_or(0));
  }
  if (!S_ISCHR(info.st_mode) && !S_ISBLK(info.st_mode)) {
    return absl::NotFoundError("this node has no device at " +
                               node.paths.host_path);
  }
  if (node.mode) info.st_mode = (info.st_mode & S_IFMT) | (*node.mode & 0777);
  return HostDevice{info, node.paths.permissions};
}

CdiRegistry::CdiRegistry(const std::vector<std::string>& directories) {
  for (const std::string& directory : directories) {
    const std::string real = RealPath(directory);
    if (real.empty()) continue;
    std::vector<std::string> names = NamesInPath(real);
    std::ranges::sort(names);
    for (const std::string& name : names) {
      if (name.ends_with(".json") || name.ends_with(".yaml")) {
        Read(absl::StrCat(directory, "/", name));
      }
    }
  }
}

void CdiRegistry::Read(const std::string& path) {
  const auto text = env::ReadAt(AT_FDCWD, RealPath(path), kCdiSpecBytesMax + 1);
  if (!text || text->size() > kCdiSpecBytesMax) {
    errors_.push_back(path +
                      (text ? " is larger than 1 MiB" : " cannot be read"));
    return;
  }
  auto parsed = ParseCdiSpec(path, *text);
  if (!parsed.ok()) {
    errors_.emplace_back(parsed.status().message());
    return;
  }
  const auto spec = std::make_shared<const CdiSpec>(*std::move(parsed));
  for (const auto& [name, device] : spec->devices) specs_[name] = spec;
}

std::vector<std::string> CdiRegistry::Instances() const {
  std::map<NodeNumbers, std::string> distinct;
  for (const auto& [name, spec] : specs_) {
    std::string& best = distinct[NodeNumbersOf(Device(name))];
    if (best.empty() || AliasRank(name) < AliasRank(best)) best = name;
  }
  distinct.erase(NodeNumbers());
  std::vector<std::string> names;
  for (const auto& one : distinct) {
    const auto is_covered = [&one](const auto& other) {
      return &other != &one && std::ranges::includes(one.first, other.first);
    };
    if (std::ranges::none_of(distinct, is_covered)) names.push_back(one.second);
  }
  return names;
}

absl::StatusOr<CdiEdits> CdiRegistry::EditsFor(
    const std::vector<std::string>& names) const {
  CdiEdits edits;
  std::set<const CdiSpec*> used;
  for (const std::string& name : names) {
    const auto found = specs_.find(name);
    if (found == specs_.end()) {
      return absl::NotFoundError(
          absl::StrCat("no CDI spec on this node has the device ", name,
                       errors_.empty() ? "" : "; " + errors_[0]));
    }
    const CdiSpec& spec = *found->second;
    if (used.insert(&spec).second) AppendEdits(spec.edits, edits);
    AppendEdits(Device(name).edits, edits);
  }
  return edits;
}

}  // namespace jaco::agent
