#include "jaco/jobs/files/manifest.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace jaco::jobs::files {
namespace {

bool IsManifestPath(absl::string_view path) {
  for (const absl::string_view name : absl::StrSplit(path, '/')) {
    if (name.empty() || name == "." || name == "..") return false;
  }
  return IsInScope(path, kContent) && !absl::StrContains(path, '\0');
}

std::string EscapedLine(absl::string_view text) {
  return absl::CEscape(text) + "\n";
}

class ManifestReader {
 public:
  explicit ManifestReader(absl::string_view text) : rest_(text) {}

  std::string Text() { return Unescaped(Line()); }
  uint32_t Number() {
    uint32_t number = 0;
    const absl::string_view line = Line();
    ok_ = ok_ && absl::SimpleAtoi(line, &number);
    return number;
  }
  char Letter(absl::string_view text, absl::string_view choices) {
    ok_ = ok_ && text.size() == 1 && absl::StrContains(choices, text);
    return ok_ ? text[0] : choices[0];
  }
  Manifest List() {
    Manifest manifest;
    for (auto line = Line(); !line.empty(); line = Line()) Add(line, manifest);
    return manifest;
  }
  LaterEdits Later() {
    LaterEdits later{Number()};
    for (auto line = Line(); !line.empty(); line = Line())
      later.outdated.insert(Unescaped(line));
    later.entries = List();
    return later;
  }
  bool has_more() const { return !rest_.empty(); }

  template <typename T>
  absl::StatusOr<T> Checked(T value) const {
    if (ok_ && rest_.empty()) return value;
    return absl::DataLossError("the list of a volume's files is corrupt");
  }

 private:
  absl::string_view Line() {
    const size_t end = rest_.find('\n');
    ok_ = ok_ && end != rest_.npos;
    return ok_ ? std::exchange(rest_, rest_.substr(end + 1)).substr(0, end)
               : "";
  }

  std::string Unescaped(absl::string_view text) {
    std::string value;
    ok_ = ok_ && absl::CUnescape(text, &value);
    return value;
  }

  void Add(absl::string_view line, Manifest& manifest) {
    const std::vector<absl::string_view> fields =
        absl::StrSplit(line, absl::MaxSplits('\t', 5));
    ok_ = fields.size() == 6;
    if (!ok_) return;
    Entry entry{static_cast<Entry::Kind>(Letter(fields[0], "-fdl")), 0,
                Unescaped(fields[2]), Unescaped(fields[3]), fields[4] == "git"};
    std::string path = Unescaped(fields[5]);
    // A hash is used as a file's name.
    ok_ = ok_ && absl::SimpleAtoi(fields[1], &entry.mode) &&
          entry.mode <= 0777 && IsManifestPath(path) &&
          (entry.kind != Entry::kFile ||
           std::ranges::all_of(entry.content, absl::ascii_isxdigit));
    manifest.emplace_hint(manifest.end(), std::move(path), std::move(entry));
  }

  absl::string_view rest_;
  bool ok_ = true;
};

}  // namespace

Entry EntryAt(const Manifest& manifest, const std::string& path) {
  const auto found = manifest.find(path);
  return found == manifest.end() ? Entry() : found->second;
}

std::string ScopeOf(absl::string_view subpath) {
  return absl::StrCat(kContent, subpath.empty() ? "" : "/", subpath);
}

bool IsInScope(absl::string_view path, absl::string_view scope) {
  return absl::ConsumePrefix(&path, scope) && (path.empty() || path[0] == '/');
}

Manifest PartOf(const Manifest& manifest, absl::string_view scope) {
  Manifest part;
  for (const auto& one : manifest) {
    if (IsInScope(one.first, scope)) part.insert(part.end(), one);
  }
  return part;
}

std::string SeedUser(absl::string_view task, absl::string_view digest) {
  return absl::StrCat(task, " ", digest);
}

std::string Encode(const Manifest& manifest) {
  std::string text;
  for (const auto& [path, entry] : manifest) {
    text.push_back(entry.kind);
    absl::StrAppend(&text, "\t", entry.mode, "\t", absl::CEscape(entry.content),
                    "\t", absl::CEscape(entry.stamp),
                    entry.in_git ? "\tgit\t" : "\t\t", EscapedLine(path));
  }
  text += '\n';
  return text;
}

std::string Encode(const Changes& changes) {
  std::string text = EscapedLine(changes.import_id) + Encode(changes.entries);
  if (changes.round != 0) absl::StrAppend(&text, changes.round, "\n");
  return text;
}

std::string Encode(const LaterEdits& later) {
  std::string text = absl::StrCat(later.round, "\n");
  for (const std::string& user : later.outdated) text += EscapedLine(user);
  return absl::StrCat(text, "\n", Encode(later.entries));
}

std::string Encode(const VolumeFiles& files) {
  return absl::StrCat(std::string(1, files.layout), "\n",
                      EscapedLine(files.project), EscapedLine(files.import_id),
                      EscapedLine(files.set_aside), Encode(files.imported),
                      Encode(files.applied), Encode(files.lost),
                      Encode(files.later));
}

std::string Encode(const Verdict& verdict) {
  return Encode(verdict.conflicts) + Encode(verdict.agreed);
}

absl::StatusOr<Manifest> DecodeManifest(absl::string_view text) {
  ManifestReader in(text);
  return in.Checked(in.List());
}

absl::StatusOr<Changes> DecodeChanges(absl::string_view text) {
  ManifestReader in(text);
  return in.Checked(
      Changes{in.Text(), in.List(), in.has_more() ? in.Number() : 0});
}

absl::StatusOr<LaterEdits> DecodeLaterEdits(absl::string_view text) {
  ManifestReader in(text);
  return in.Checked(in.Later());
}

absl::StatusOr<VolumeFiles> DecodeVolumeFiles(absl::string_view text) {
  ManifestReader in(text);
  return in.Checked(VolumeFiles{
      static_cast<VolumeFiles::Layout>(in.Letter(in.Text(), "eput")), in.Text(),
      in.Text(), in.Text(), in.List(), in.List(), in.List(), in.Later()});
}

absl::StatusOr<Verdict> DecodeVerdict(absl::string_view text) {
  ManifestReader in(text);
  return in.Checked(Verdict{in.List(), in.List()});
}

std::string ListPaths(const Manifest& manifest, absl::string_view root) {
  constexpr size_t kShownMax = 3;
  std::string text;
  size_t shown = 0;
  for (const auto& [path, entry] : manifest) {
    if (shown == kShownMax)
      return absl::StrCat(text, " and ", manifest.size() - shown, " more");
    absl::StrAppend(&text, shown++ == 0 ? "" : ", ", root,
                    absl::StripPrefix(path, kContent));
  }
  return text;
}

}  // namespace jaco::jobs::files
