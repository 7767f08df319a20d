#include "jaco/compose/mesh/bind_sources.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/base/crc32c.h"
#include "jaco/compose/loader/scope.h"
#include "jaco/compose/loader/values.h"
#include "jaco/compose/mesh/known_images.h"
#include "jaco/compose/mesh/stack.h"
#include "jaco/jobs/model/mounts.h"

namespace jaco::compose {
namespace {

constexpr size_t kBindPathBytesMax = 1'024;
constexpr size_t kVolumeLabelBytesMax = 40;

// How the services use one path.
struct BindUse {
  int line = 0;
  bool written = false;
  // If true, a writable mount is named like data. This matters only below
  // feature level 10.
  bool holds_data = false;
};

// Returns the absolute `path` and its ancestors except "/", innermost first.
std::vector<std::string> LineageOf(std::string path) {
  std::vector<std::string> paths;
  for (; !path.empty(); path.resize(path.rfind('/'))) paths.push_back(path);
  return paths;
}

bool IsNamedLikeData(absl::string_view path) {
  const std::string name =
      absl::AsciiStrToLower(path.substr(path.rfind('/') + 1));
  const absl::string_view word =
      absl::string_view(name).substr(name.find_last_of("-_.") + 1);
  return absl::EndsWith(word, "data") ||
         IsOneOf(word,
                 "backup backups db database home letsencrypt log logs media "
                 "state storage upload uploads");
}

bool IsDataMount(const std::string& source, const std::string& target) {
  const std::string name = target.substr(target.rfind('/') + 1);
  if (absl::StrContains(target, "initdb") ||
      IsOneOf(name, "dashboards migrations sql"))
    return false;
  return target == "/config" || name == "wp-content" ||
         jobs::IsWithin(target, "/var/lib") ||
         jobs::IsWithin(target, "/var/log") ||
         jobs::IsWithin(target, "/var/opt") ||
         jobs::IsWithin(target, "/data") ||
         jobs::IsWithin(target, "/bitnami") || IsNamedLikeData(target) ||
         IsNamedLikeData(source);
}

// Undoes VolumeNameFor by trying the usual separators for each dash in `path`
// from `from` on. Returns true if `path` then has the checksum.
bool RestoreSeparators(std::string& path, size_t from, uint32_t checksum) {
  const size_t dash = path.find('-', from);
  if (dash == path.npos) return Crc32c(path) == checksum;
  for (const char c : absl::string_view("/._ -")) {
    path[dash] = c;
    if (RestoreSeparators(path, dash + 1, checksum)) return true;
  }
  return false;
}

class BindClassifier {
 public:
  // The arguments must outlive the object.
  BindClassifier(const Stack& stack, const std::set<std::string>& deployed)
      : stack_(stack),
        document_(stack.document()),
        directory_(stack.project().directory),
        deployed_(deployed) {}

  BindSources Run() && {
    for (const auto& [name, service] : stack_.services()) {
      const auto data = DataDirectoriesOf(TextAt(*service, "image"));
      for (const Value& mount : ItemsAt(*service, "volumes"))
        AddUse(mount, data);
    }
    for (const PathChoice& choice : stack_.overlay().paths) AddChoice(choice);
    for (const auto& [path, use] : std::map(uses_)) {
      if (stack_.keeps_data() && IsInProject(path) && !choices_.contains(path))
        AddEarlierVolumes(path, use);
    }
    // A directory sorts before everything in it.
    for (const auto& [path, use] : uses_) {
      BindSource source = Classify(path, use);
      if (choices_.contains(path)) source.choice = choices_.at(path);
      stack_.keeps_data() ? NoteIfNew(use, source)
                          : WarnIfHidden(path, use, source);
      sources_[path] = std::move(source);
    }
    WarnOfNewVolumes();
    return std::move(sources_);
  }

 private:
  void AddUse(const Value& mount,
              const std::vector<std::string>& data_directories) {
    const std::string path = BindPathOf(stack_, mount);
    if (path.size() > kBindPathBytesMax)
      return document_.Refuse(mount.line,
                              "the source of a mount can have at most ",
                              kBindPathBytesMax, " bytes");
    const std::vector<std::string> lineage = LineageOf(path);
    if (path.empty() ||
        !document_.reading().Spend(path.size() * lineage.size()))
      return;
    BindUse& use = uses_.try_emplace(path, BindUse{mount.line}).first->second;
    if (TextAt(mount, "read_only") == "true") return;
    use.line = mount.line;
    use.written = true;
    const std::string target = WithoutDots(TextAt(mount, "target"));
    use.holds_data |= TextAt(mount, "type") == "volume" ||
                      absl::c_linear_search(data_directories, target) ||
                      IsDataMount(Relative(path), target);
    written_trees_.insert(lineage.begin(), lineage.end());
  }

  // Keeps the data of a mount that has been widened, as from ./a/b to ./a.
  void AddEarlierVolumes(const std::string& directory, const BindUse& use) {
    if (deployed_.empty() || KindOf(directory) == PathKind::kFile) return;
    const auto& mounted = stack_.files().mounted_volumes;
    const bool is_new = use.written && !InKnownVolume(directory).has_value();
    for (const std::string& name :
         mounted.has_value() && !is_new ? *mounted : deployed_) {
      const std::optional<std::string> inner =
          PathOfVolume(name, Relative(directory));
      if (inner.has_value() && !inner->empty()) {
        uses_.try_emplace(directory + *inner, BindUse{use.line});
      } else if (!inner.has_value() && is_new && mounted.has_value() &&
                 mounted->contains(name) &&
                 absl::c_none_of(uses_, [&](const auto& one) {
                   return VolumeAt(one.first, one.first).volume == name;
                 })) {
        document_.Refuse(use.line, "the volume ", name,
                         " may have data that belongs in ", Shown(directory),
                         "; keep mounting its path as well, or remove that "
                         "mount in an apply of its own");
      }
    }
  }

  // Returns the path below `relative`, such as "/b", that a volume stands for.
  // Returns an empty string for other volumes, and nullopt if the name is too
  // long or unusual to tell.
  std::optional<std::string> PathOfVolume(absl::string_view name,
                                          const std::string& relative) const {
    constexpr size_t kSuffixBytes = 9;
    constexpr int kSeparatorsMax = 7;
    std::string prefix = VolumeNameFor(stack_, relative + "/");
    prefix.resize(prefix.size() - kSuffixBytes);
    uint32_t checksum = 0;
    if (!absl::ConsumePrefix(&name, prefix) || name.size() < kSuffixBytes ||
        name[name.size() - kSuffixBytes] != '-' ||
        !absl::SimpleHexAtoi(name.substr(name.size() - kSuffixBytes + 1),
                             &checksum))
      return "";
    name.remove_suffix(kSuffixBytes);
    if (absl::c_count(name, '-') > kSeparatorsMax) return std::nullopt;
    // A name lacks the characters before the first letter or digit.
    for (const char* start : {"-", "/.", "/_", "./"}) {
      std::string path = absl::StrCat(relative, start, name);
      if (RestoreSeparators(path, relative.size(), checksum))
        return jobs::IsWithin(path, relative) ? path.substr(relative.size())
                                              : "";
    }
    return std::nullopt;
  }

  void AddChoice(const PathChoice& choice) {
    const Scope scope{document_, stack_.project().variables, directory_};
    const std::string path =
        WithoutDots(scope.PathOf(MakeText(choice.line, choice.path)));
    choices_[path] = choice.use;
    if (uses_.contains(path)) return;
    document_.Warn(choice.line, "no service mounts ", Quoted(choice.path));
  }

  bool IsInProject(const std::string& path) const {
    return document_.reading().WasRelative(path) ||
           (directory_ != "/" && jobs::IsWithin(path, directory_));
  }

  // Returns the path from the project's directory, such as ./data or ../data.
  std::string Relative(const std::string& path) const {
    std::string up;
    for (const std::string& base : LineageOf(directory_)) {
      if (base == "/") break;
      if (jobs::IsWithin(path, base))
        return absl::StrCat(up.empty() ? "." : up, path.substr(base.size()));
      up += up.empty() ? ".." : "/..";
    }
    return absl::StrCat(up.empty() ? "." : up, path);
  }

  // Returns `root` in a form that is the same wherever the project is checked
  // out. `path` is a mounted path within `root`.
  std::string Portable(const std::string& root, const std::string& path) const {
    return IsInProject(path) ? Relative(root) : root;
  }

  std::string Shown(const std::string& path) const {
    return Quoted(Portable(path, path));
  }

  PathKind KindOf(const std::string& path) const {
    return document_.reading().workstation().kind_of(path);
  }

  BindSource VolumeAt(const std::string& root, const std::string& path) const {
    return {.kind = BindSource::kVolume,
            .volume = VolumeNameFor(stack_, Portable(root, path)),
            .subpath = path.substr(std::min(root.size() + 1, path.size())),
            .root = root,
            .shown_root = Portable(root, path)};
  }

  // Returns the place of `path` in a volume that is deployed, or that an
  // enclosing mount has become.
  std::optional<BindSource> InKnownVolume(const std::string& path) const {
    for (const std::string& root : LineageOf(path)) {
      BindSource source = VolumeAt(root, path);
      const auto outer = sources_.find(root);
      if (outer != sources_.end() && outer->second.volume == source.volume) {
        source.seed = outer->second.seed;
        return source;
      }
      if (deployed_.contains(source.volume)) return source;
      // An enclosing volume would have only the link.
      if (stack_.keeps_data() &&
          document_.reading().workstation().is_link(root))
        break;
    }
    return std::nullopt;
  }

  bool EnclosesVolume(const std::string& directory) const {
    for (auto it = uses_.lower_bound(directory + "/");
         it != uses_.end() && jobs::IsWithin(it->first, directory); ++it) {
      if (deployed_.contains(VolumeAt(it->first, it->first).volume))
        return true;
    }
    return false;
  }

  BindSource Classify(const std::string& path, const BindUse& use) const {
    const std::string choice = choices_.contains(path) ? choices_.at(path) : "";
    if (choice == "host") return {};
    if (choice == "files") return {BindSource::kFiles};
    const std::optional<BindSource> known = InKnownVolume(path);
    BindSource volume = known.value_or(VolumeAt(path, path));
    if (choice == "volume") return volume;
    if (choice.empty() && !known.has_value() && !IsInProject(path)) return {};
    const PathKind kind = KindOf(path);
    if (kind == PathKind::kSpecial)
      document_.Refuse(use.line, Shown(path),
                       " is a socket, pipe or device; to use the node's, set "
                       "it to host in the overlay's paths");
    if (stack_.keeps_data() &&
        (use.written || known.has_value() || !choice.empty()))
      return volume;
    // Even the copy of a missing directory has the mount points of volumes.
    if (stack_.keeps_data() && EnclosesVolume(path))
      return {BindSource::kFiles};
    if (kind == PathKind::kFile) return Copied(path, use);
    if (!volume.subpath.empty()) return volume;
    const bool is_volume = known.has_value() || !choice.empty();
    if (kind == PathKind::kDirectory) {
      if (!is_volume && !use.holds_data) return Copied(path, use);
      volume.seed = path;
    } else if (!is_volume && !written_trees_.contains(path)) {
      if (kind == PathKind::kMissing)
        document_.Warn(use.line, Shown(path),
                       " does not exist, so an empty directory is mounted");
      return {BindSource::kEmpty};
    }
    if (choice.empty() && !stack_.keeps_data()) WarnOfVolume(path, use, volume);
    return volume;
  }

  void NoteIfNew(const BindUse& use, const BindSource& source) {
    if (source.kind != BindSource::kVolume || !source.subpath.empty() ||
        !source.choice.empty())
      return;
    // Replicas that cannot share the volume have it with a suffix.
    const auto deployed = deployed_.lower_bound(source.volume);
    if (deployed != deployed_.end() && deployed->starts_with(source.volume))
      return;
    CheckNewRoot(use, source);
    if (new_volumes_.empty()) first_new_line_ = use.line;
    new_volumes_.push_back(Quoted(source.shown_root));
  }

  // A volume stands for a path as one stack spells it, not for a directory.
  void CheckNewRoot(const BindUse& use, const BindSource& source) const {
    const Workstation& workstation = document_.reading().workstation();
    const std::string shown = Quoted(source.shown_root);
    bool has_link = false;
    for (const std::string& path : LineageOf(source.root)) {
      if (jobs::IsWithin(directory_, path)) break;
      if (!workstation.is_link(path)) continue;
      has_link = true;
      if (KindOf(path) == PathKind::kMissing)
        return document_.Refuse(
            use.line, shown, " leads through a symbolic link whose target is ",
            "missing; mount its disk, or remove the link to start empty");
    }
    if (has_link && uses_.size() > 1)
      document_.Warn(use.line, shown,
                     " leads through a symbolic link, so a mount of its target "
                     "has other data; use one path in all mounts");
    if (source.shown_root.starts_with(".."))
      document_.Warn(use.line, shown,
                     " becomes a volume of this stack alone; to share data "
                     "with another stack, mount an external volume");
  }

  void WarnOfNewVolumes() const {
    if (new_volumes_.empty()) return;
    document_.Warn(first_new_line_, "what services write to ",
                   absl::StrJoin(new_volumes_, ", "),
                   " is kept in a volume, which holds them on one node; mount "
                   "a path only with :ro to let replicas spread");
  }

  BindSource Copied(const std::string& path, const BindUse& use) const {
    if (use.written) {
      document_.Warn(
          use.line, "each replica gets a copy of ", Shown(path),
          ", and an update discards what it writes there; add :ro, or keep a "
          "directory by setting it to seeded_volume in the overlay's paths");
    }
    return {BindSource::kFiles};
  }

  void WarnOfVolume(const std::string& path, const BindUse& use,
                    const BindSource& source) const {
    if (!source.seed.empty()) {
      document_.Warn(use.line, Shown(path), " fills the volume ", source.volume,
                     " only once; to deploy later changes instead, set it to "
                     "files in the overlay's paths");
    } else if (!deployed_.contains(source.volume)) {
      document_.Warn(use.line, Shown(path),
                     " is missing or empty, so it becomes the volume ",
                     source.volume);
    }
  }

  // Warns if a mount of an enclosing directory does not show the volume's data.
  void WarnIfHidden(const std::string& path, const BindUse& use,
                    const BindSource& source) const {
    if (source.kind != BindSource::kVolume) return;
    for (const std::string& root : LineageOf(path)) {
      const auto outer = sources_.find(root);
      if (outer == sources_.end() || outer->second.volume == source.volume)
        continue;
      return document_.Warn(
          use.line, Shown(path),
          " is a separate volume, whose data does not appear in the mounts of ",
          Shown(root));
    }
  }

  const Stack& stack_;
  const Document& document_;
  const std::string& directory_;
  const std::set<std::string>& deployed_;
  std::map<std::string, BindUse> uses_;
  std::map<std::string, std::string> choices_;
  std::set<std::string> written_trees_;   // Written paths and their ancestors.
  std::vector<std::string> new_volumes_;  // Their paths, for a message.
  int first_new_line_ = 0;
  BindSources sources_;
};

}  // namespace

BindSources ClassifyBindSources(const Stack& stack,
                                const std::set<std::string>& deployed_volumes) {
  return BindClassifier(stack, deployed_volumes).Run();
}

std::string BindPathOf(const Stack& stack, const Value& mount) {
  const std::string type = TextAt(mount, "type");
  if (type == "bind") return WithoutDots(TextAt(mount, "source"));
  const Value* volume = stack.Lookup("volumes", TextAt(mount, "source"));
  const Value* options = type != "volume" || volume == nullptr
                             ? nullptr
                             : Find(*volume, "driver_opts");
  if (options == nullptr ||
      !stack.document().reading().Spend(BytesOf(*options)))
    return "";
  const std::set<std::string> flags =
      absl::StrSplit(TextAt(*options, "o"), ',');
  if (!flags.contains("bind") && !flags.contains("rbind")) return "";
  const Value* settings = Find(mount, "volume");
  return WithoutDots(absl::StrCat(
      PathIn(stack.project().directory, TextAt(*options, "device")), "/",
      settings == nullptr ? "" : TextAt(*settings, "subpath")));
}

std::string VolumeNameFor(const Stack& stack, absl::string_view path) {
  return VolumeNameFor(stack.name(), path);
}

std::string VolumeNameFor(absl::string_view stack, absl::string_view path) {
  std::string label;
  for (const char c : path.substr(0, kVolumeLabelBytesMax)) {
    if (absl::ascii_isalnum(c)) {
      label += c;
    } else if (!label.empty()) {
      label += '-';
    }
  }
  return absl::StrCat(stack, "_", label, "-",
                      absl::Hex(Crc32c(path), absl::kZeroPad8));
}

}  // namespace jaco::compose
