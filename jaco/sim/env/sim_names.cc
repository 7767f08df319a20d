#include "jaco/sim/env/sim_names.h"

#include <iterator>
#include <limits>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"

namespace jaco::sim {
namespace {

// Sets or removes a name. Returns the node that had the name before.
std::optional<Node> SetName(Names& names, const std::string& name,
                            std::optional<Node> node) {
  const auto [it, is_new] = names.try_emplace(name);
  std::optional<Node> before;
  if (!is_new) before = std::move(it->second);
  if (node.has_value()) {
    it->second = *std::move(node);
  } else {
    names.erase(it);
  }
  return before;
}

// The sequence numbers of all unsynced changes below `directory`, also in
// directories that are seen only, or durable only.
void CollectSequences(const DirectoryNode& directory, std::set<uint64_t>* out) {
  const auto descend = [out](const Node& node) {
    const auto* child = std::get_if<std::shared_ptr<DirectoryNode>>(&node);
    if (child != nullptr) CollectSequences(**child, out);
  };
  std::set<absl::string_view> changed;
  for (const NameChange& change : directory.unsynced) {
    out->insert(change.sequence);
    // Only the first change of a name replaces a durable node.
    const bool is_first = changed.insert(change.name).second;
    if (is_first && change.before.has_value()) descend(*change.before);
  }
  for (const auto& [name, node] : directory.names) descend(node);
}

uint64_t DrawLastKept(const DirectoryNode& root, Prng& prng) {
  const CrashMood mood = DrawMood(prng);
  if (mood == CrashMood::kKeepAll) return std::numeric_limits<uint64_t>::max();
  if (mood == CrashMood::kDropAll) return 0;
  std::set<uint64_t> sequences = {0};
  CollectSequences(root, &sequences);
  return *std::next(sequences.begin(),
                    static_cast<int64_t>(prng.Below(sequences.size())));
}

void KeepUpTo(uint64_t last, DirectoryNode& directory) {
  std::vector<NameChange>& changes = directory.unsynced;
  while (!changes.empty() && changes.back().sequence > last) {
    SetName(directory.names, changes.back().name, changes.back().before);
    changes.pop_back();
  }
  directory.Sync();
  for (auto& [name, node] : directory.names) {
    if (auto* child = std::get_if<std::shared_ptr<DirectoryNode>>(&node)) {
      KeepUpTo(last, **child);
    } else {
      // It may have been removed, and that be undone by the crash.
      std::get<std::shared_ptr<FileNode>>(node)->linked = true;
    }
  }
}

// Copies nodes, each once however often it is named. The maps are only looked
// things up in: the order of pointers reaches nothing.
class Cloner {
 public:
  Node operator()(const std::shared_ptr<FileNode>& node) {
    std::shared_ptr<FileNode>& copy = files_[node.get()];
    if (copy == nullptr) {
      copy = std::make_shared<FileNode>(*node);
      copy->locked_by = 0;
    }
    return copy;
  }

  Node operator()(const std::shared_ptr<DirectoryNode>& node) {
    std::shared_ptr<DirectoryNode>& copy = directories_[node.get()];
    if (copy == nullptr) {
      copy = std::make_shared<DirectoryNode>();
      Fill(*node, *copy);
    }
    return copy;
  }

  void Fill(const DirectoryNode& from, DirectoryNode& to) {
    to.names = Copy(from.names);
    to.unsynced = from.unsynced;
    to.mode = from.mode;
    for (NameChange& change : to.unsynced) {
      if (change.before.has_value())
        change.before = std::visit(*this, *change.before);
    }
  }

 private:
  Names Copy(const Names& names) {
    Names copy;
    for (const auto& [name, node] : names) {
      copy.emplace_hint(copy.end(), name, std::visit(*this, node));
    }
    return copy;
  }

  std::map<const FileNode*, std::shared_ptr<FileNode>> files_;
  std::map<const DirectoryNode*, std::shared_ptr<DirectoryNode>> directories_;
};

}  // namespace

void DirectoryNode::Set(uint64_t sequence, absl::string_view name,
                        std::optional<Node> node) {
  NameChange change{sequence, std::string(name), std::nullopt};
  change.before = SetName(names, change.name, std::move(node));
  unsynced.push_back(std::move(change));
}

void ForEachFile(
    DirectoryNode& directory,
    absl::FunctionRef<void(const std::string& path, FileNode& file)> visit,
    const std::string& path) {
  for (auto& [name, node] : directory.names) {
    const std::string child_path = absl::StrCat(path, "/", name);
    if (auto* child = std::get_if<std::shared_ptr<DirectoryNode>>(&node)) {
      ForEachFile(**child, visit, child_path);
    } else {
      visit(child_path, *std::get<std::shared_ptr<FileNode>>(node));
    }
  }
}

void SyncTree(DirectoryNode& directory) {
  KeepUpTo(std::numeric_limits<uint64_t>::max(), directory);
}

void CrashNames(DirectoryNode& root, Prng& prng) {
  KeepUpTo(DrawLastKept(root, prng), root);
}

std::shared_ptr<DirectoryNode> CloneTree(const DirectoryNode& root) {
  auto copy = std::make_shared<DirectoryNode>();
  Cloner().Fill(root, *copy);
  return copy;
}

}  // namespace jaco::sim
