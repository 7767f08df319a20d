#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/mark.h>
#include <yaml-cpp/parser.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "jaco/hcl/compose_yaml.h"
#include "jaco/hcl/data_tree.h"

namespace jaco::hcl {
namespace {

// Builds values from parser events, because yaml-cpp's node API would hide
// cycles and the expanded size of aliases. Events after an error are ignored.
class YamlEvents : public YAML::EventHandler {
 public:
  YamlEvents(Source& source, void (*resolve)(Value&), bool compose)
      : source_(source), resolve_(resolve), compose_(compose) {}

  std::vector<Value> TakeRoots() { return std::move(roots_); }
  int last_line() const { return last_line_; }

  void OnDocumentStart(const YAML::Mark&) override {}
  void OnDocumentEnd() override {}

  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    Add({.line = mark.line + 1}, anchor);
  }

  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    const auto found = anchored_.find(anchor);
    if (found == anchored_.end()) {
      return source_.Fail(mark.line + 1, "the alias is within its own anchor");
    }
    if (!source_.ok()) return;
    Value copy = source_.Copy(found->second, mark.line + 1,
                              static_cast<int>(open_.size()));
    Add(std::move(copy), YAML::NullAnchor);
  }

  void OnScalar(const YAML::Mark& mark, const std::string& tag,
                YAML::anchor_t anchor, const std::string& text) override {
    Value value{.kind = Value::kText, .line = mark.line + 1, .text = text};
    if (tag != "tag:yaml.org,2002:str")
      value.label = MergeTagOf(tag, value.line);
    if (tag == "?") ReadPlain(value);
    if (tag == "tag:yaml.org,2002:null") value = {.line = value.line};
    Add(std::move(value), anchor);
  }

  void OnSequenceStart(const YAML::Mark& mark, const std::string& tag,
                       YAML::anchor_t anchor,
                       YAML::EmitterStyle::value) override {
    Begin(Value::kList, mark.line + 1, tag, anchor);
  }
  void OnSequenceEnd() override { End(); }

  void OnMapStart(const YAML::Mark& mark, const std::string& tag,
                  YAML::anchor_t anchor, YAML::EmitterStyle::value) override {
    Begin(Value::kObject, mark.line + 1, tag, anchor);
  }
  void OnMapEnd() override { End(); }

 private:
  struct Open {
    Value value;
    YAML::anchor_t anchor;
    std::optional<Value> key;  // A key whose value has not been read yet.
    std::set<std::string> names;
    std::vector<Value> merged;  // The maps given for the << key.
  };

  std::optional<std::string> MergeTagOf(const std::string& tag, int line) {
    if (tag.empty() || tag == "?" || tag == "!") return std::nullopt;
    if (compose_) {
      if (tag == kResetTag || tag == kOverrideTag) return tag;
      for (const char* type :
           {"bool", "float", "int", "map", "merge", "null", "seq"}) {
        if (tag == absl::StrCat("tag:yaml.org,2002:", type))
          return std::nullopt;
      }
    }
    source_.Fail(line, "the tag ", Quoted(tag), " is not supported");
    return std::nullopt;
  }

  void ReadPlain(Value& value) {
    if (resolve_ != nullptr) return resolve_(value);
    if (absl::EqualsIgnoreCase(value.text, "true") ||
        absl::EqualsIgnoreCase(value.text, "false")) {
      value.kind = Value::kBool;
    } else if (PlainNumber(value.text).has_value()) {
      value.kind = Value::kNumber;
    }
    // Reject a leading typographic quote or no-break space, which YAML would
    // silently treat as part of the string.
    for (const char* sign : {"\u201c", "\u201e", "\u2018", "\u00a0"}) {
      if (!absl::StartsWith(value.text, sign)) continue;
      source_.Fail(value.line, "unexpected start of ", Quoted(value.text));
    }
  }

  void Begin(Value::Kind kind, int line, const std::string& tag,
             YAML::anchor_t anchor) {
    Value value{.kind = kind, .line = line, .label = MergeTagOf(tag, line)};
    if (!source_.Allows(line, static_cast<int>(open_.size()))) return;
    open_.push_back({.value = std::move(value), .anchor = anchor});
  }

  void End() {
    if (!source_.ok()) return;
    Open done = std::move(open_.back());
    open_.pop_back();
    for (Value& map : done.merged) {
      if (map.kind != Value::kObject) {
        source_.Fail(map.line, "<< takes maps, not ", Shown(map));
      }
      for (Value& item : map.items) {
        if (!done.names.insert(item.name).second) continue;
        done.value.items.push_back(std::move(item));
      }
    }
    Add(std::move(done.value), done.anchor);
  }

  void Add(Value value, YAML::anchor_t anchor) {
    if (!source_.Spend(value.line, kValueBytes + value.text.size())) return;
    last_line_ = std::max(last_line_, value.line);
    if (anchor != YAML::NullAnchor) anchored_[anchor] = source_.Copy(value, 0);
    if (open_.empty()) return AddRoot(std::move(value));
    Open& parent = open_.back();
    if (parent.value.kind == Value::kList) {
      parent.value.items.push_back(std::move(value));
    } else if (parent.key.has_value()) {
      AddMember(parent, std::move(value));
    } else if (value.IsScalar()) {
      parent.key = std::move(value);
    } else {
      source_.Fail(value.line, "expected a key, found ", Shown(value));
    }
  }

  void AddMember(Open& map, Value value) {
    value.name = map.key->text;
    value.line = map.key->line;
    map.key.reset();
    if (!map.names.insert(value.name).second) {
      source_.Fail(value.line, Quoted(value.name), " is set twice");
    } else if (value.name != "<<") {
      map.value.items.push_back(std::move(value));
    } else if (value.kind == Value::kList) {
      map.merged = std::move(value.items);
    } else {
      map.merged.push_back(std::move(value));
    }
  }

  void AddRoot(Value value) {
    if (value.kind == Value::kNull) return;
    if (!compose_ && !roots_.empty()) {
      source_.Fail(value.line, "a file can have only one YAML document");
    }
    roots_.push_back(std::move(value));
  }

  Source& source_;
  void (*resolve_)(Value&);
  const bool compose_;
  std::vector<Open> open_;
  std::map<YAML::anchor_t, Value> anchored_;
  std::vector<Value> roots_;
  int last_line_ = 1;
};

// Names an invisible character that may have caused a syntax error in `line`.
// yaml-cpp often notices one only a few lines later.
std::string DescribeInvisible(absl::string_view text, int line) {
  constexpr int kLinesBack = 3;
  const std::vector<absl::string_view> lines = absl::StrSplit(text, '\n');
  for (int number = line; number > 0 && number >= line - kLinesBack; --number) {
    if (number > std::ssize(lines)) continue;
    const absl::string_view one = lines[static_cast<size_t>(number) - 1];
    const size_t indent = one.find_first_not_of(' ');
    if (indent != absl::string_view::npos && one[indent] == '\t')
      return absl::StrCat("; line ", number, " is indented with a tab");
    if (absl::StrContains(one, "\xc2\xa0"))
      return absl::StrCat("; line ", number, " has a no-break space (U+00A0)");
  }
  return "";
}

std::vector<Value> ReadYamlDocuments(Source& source, void (*resolve)(Value&),
                                     bool compose) {
  // yaml-cpp reads a stray comma as an endless series of empty documents.
  const int documents_max = compose ? 100 : 3;
  // Append an end-of-document marker. Without it, yaml-cpp lets an unclosed
  // quote swallow all remaining lines.
  std::istringstream stream(absl::StrCat(
      source.text(), absl::EndsWith(source.text(), "\n") ? "...\n" : ""));
  YamlEvents events(source, resolve, compose);
  try {
    YAML::Parser parser(stream);
    for (int i = 1; source.ok() && parser.HandleNextDocument(events); ++i) {
      if (i <= documents_max) continue;
      source.Fail(0, compose ? "a stray comma, or more than 100 YAML documents"
                             : "unexpected text after the job");
    }
  } catch (const YAML::Exception& error) {
    if (error.msg == YAML::ErrorMsg::DOC_IN_SCALAR ||
        error.msg == YAML::ErrorMsg::EOF_IN_SCALAR) {
      source.Fail(events.last_line(), "a quote here or below is not closed");
    }
    source.Fail(error.mark.line + 1, "invalid YAML: ", Quoted(error.msg),
                DescribeInvisible(source.text(), error.mark.line + 1));
  }
  return events.TakeRoots();
}

}  // namespace

Value ReadYaml(Source& source) { return ReadYamlWith(source, nullptr); }

Value ReadYamlWith(Source& source, void (*resolve)(Value&)) {
  std::vector<Value> roots =
      ReadYamlDocuments(source, resolve, /*compose=*/false);
  return roots.empty() ? Value{.line = 1} : std::move(roots.back());
}

std::vector<Value> ReadComposeYaml(Source& source) {
  return ReadYamlDocuments(source, nullptr, /*compose=*/true);
}

}  // namespace jaco::hcl
