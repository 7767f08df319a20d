#include "jaco/jobs/file/settings.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "jaco/base/unicode.h"
#include "jaco/jobs/file/free_form.h"
#include "jaco/jobs/file/keys.h"
#include "jaco/jobs/model/keys/container_keys.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::jobs::file {
namespace {

// No job that fits in kJobBytesMax reaches these limits. They bound memory use,
// because defaults make even an empty group or task large.
constexpr size_t kGroupsAndTasksMax = 6'000;
constexpr size_t kSettingsMax = 200'000;

// Compares two names, ignoring case and underscores.
bool SameLetters(absl::string_view a, absl::string_view b) {
  for (size_t i = 0, j = 0;; ++i, ++j) {
    while (i < a.size() && a[i] == '_') ++i;
    while (j < b.size() && b[j] == '_') ++j;
    if (i == a.size() || j == b.size()) return i == a.size() && j == b.size();
    if (absl::ascii_tolower(a[i]) != absl::ascii_tolower(b[j])) return false;
  }
}

bool IsInHcl(const Key& key) { return absl::ascii_islower(key.name[0]); }

std::string JsonName(const Key& key) {
  if (!key.json.empty()) return std::string(key.json);
  std::string name;
  for (const absl::string_view word : absl::StrSplit(key.name, '_')) {
    name += absl::ascii_toupper(word[0]);
    absl::StrAppend(&name, word.substr(1));
  }
  return name;
}

// Returns true if `value` holds only zeros and words from `usual`. Nomad fills
// in some blocks that way.
bool IsFilledIn(const hcl::Value& value, absl::string_view usual) {
  if (hcl::IsZero(value)) return true;
  if (usual.empty()) return false;
  if (value.IsScalar()) return IsListed(value.text, usual);
  return std::all_of(
      value.items.begin(), value.items.end(),
      [&](const hcl::Value& item) { return IsFilledIn(item, usual); });
}

std::optional<int64_t> WholeNumber(const hcl::Value& value) {
  const std::optional<std::string> plain = hcl::PlainNumber(value.text);
  int64_t number = 0;
  if (!plain || !absl::SimpleAtoi(*plain, &number)) return std::nullopt;
  return number;
}

std::optional<int64_t> NanosecondsOf(absl::string_view text) {
  absl::Duration time;
  if (!absl::ParseDuration(
          absl::StrReplaceAll(text, {{"\u00b5", "u"}, {"\u03bc", "u"}}),
          &time)) {
    return std::nullopt;
  }
  return absl::ToInt64Nanoseconds(time);
}

// Returns a prefix for messages, such as "port's ". It is empty for keys of the
// job itself.
std::string OwnerOf(const Setting& block) {
  if (block.key == "job") return "";
  return absl::StrCat(block.key, absl::EndsWith(block.key, "s") ? "' " : "'s ");
}

bool LacksBraces(absl::string_view attribute) {
  return absl::StartsWith(attribute, "attr.") ||
         absl::StartsWith(attribute, "device.") ||
         absl::StartsWith(attribute, "meta.") ||
         absl::StartsWith(attribute, "node.");
}

// Returns true for the keys of the first pass: the job type, the drivers, and
// the blocks that contain drivers.
bool IsOfOutline(const Key* key) {
  return key != nullptr && IsListed(key->name, "type, driver, group, task");
}

bool HasContainerDriver(const hcl::Value& task) {
  return std::any_of(task.items.begin(), task.items.end(),
                     [](const hcl::Value& item) {
                       return SameLetters(item.name, "driver") &&
                              IsListed(item.text, "docker, podman");
                     });
}

class Checker {
 public:
  enum Scope { kOutline, kAll };

  Checker(hcl::Source& source, Form form, Scope scope,
          std::vector<std::string>& warnings)
      : source_(source), form_(form), scope_(scope), warnings_(warnings) {}

  Setting Job(const hcl::Value& job) {
    path_ = "Job";
    return Block(JobBlockKey(), job, job.label);
  }

 private:
  std::string PlaceOf(const hcl::Value& value) const {
    return value.line == 0 ? path_ : source_.Place(value.line);
  }

  template <typename... Words>
  void Fail(const hcl::Value& value, const Words&... words) {
    source_.FailAt(PlaceOf(value), value.line, absl::StrCat(words...));
  }

  template <typename... Words>
  void Warn(const hcl::Value& value, const Words&... words) {
    if (warnings_.size() == kWarningsMax) return;
    warnings_.push_back(absl::StrCat(PlaceOf(value), ": ", words...));
  }

  std::string NameOf(const Key& key) const {
    return form_ == Form::kJson && !in_config_ ? JsonName(key)
                                               : std::string(key.name);
  }

  Setting Blank(const Key& key, const hcl::Value& value) {
    if (++settings_ > kSettingsMax) {
      Fail(value, "the job has more than ", kSettingsMax, " settings");
    }
    return {.key = key.name,
            .line = value.line,
            .path = value.line == 0 ? path_ : ""};
  }

  const Key* Lookup(const Key& block, absl::string_view name) const {
    for (const Key& key : block.keys) {
      if (form_ == Form::kHcl
              ? IsInHcl(key) && name == key.name
              : SameLetters(name, key.name) ||
                    (!key.json.empty() && SameLetters(name, key.json))) {
        return &key;
      }
    }
    return nullptr;
  }

  void Unknown(const Key& block, const hcl::Value& value) {
    // Ignore unknown members without a value, because newer clients send them.
    if (form_ == Form::kJson && hcl::IsZero(value)) return;
    std::vector<std::string> known;
    for (const Key& key : block.keys) {
      if (in_config_ || (form_ != Form::kJson && IsInHcl(key))) {
        known.emplace_back(key.name);
      }
      if (form_ != Form::kHcl && !in_config_) known.push_back(JsonName(key));
    }
    Fail(value, "unknown key ", hcl::Quoted(value.name), " in ", NameOf(block),
         hcl::DidYouMean(value.name, known));
  }

  Setting Block(const Key& key, const hcl::Value& value,
                const std::optional<std::string>& label) {
    Setting block = Blank(key, value);
    if (value.kind != hcl::Value::kObject) {
      Fail(value, NameOf(key), " takes keys and values, not ",
           hcl::Shown(value));
      return block;
    }
    if ((key.name == "group" || key.name == "task") &&
        ++groups_and_tasks_ > kGroupsAndTasksMax) {
      Fail(value, "the job has more than ", kGroupsAndTasksMax,
           " groups and tasks");
    }
    if (label.has_value()) {
      block.text = TextOf(key, {hcl::Value::kText, value.line, *label});
    }
    std::set<const Key*> seen;
    for (const hcl::Value& item : value.items) {
      const Key* member = Lookup(key, item.name);
      if (!source_.ok()) break;
      if (scope_ == kOutline && !IsOfOutline(member)) continue;
      if (member == nullptr) {
        Unknown(key, item);
      } else if (item.kind != hcl::Value::kNull) {
        if (!seen.insert(member).second && !MayRepeat(*member)) {
          Fail(item, hcl::Quoted(item.name), " is set twice");
        }
        Enter(*member, item, value, block);
      }
    }
    return block;
  }

  bool MayRepeat(const Key& key) const {
    return key.type >= Key::kBlocks || key.type == Key::kAny ||
           (in_config_ && key.type == Key::kMap);
  }

  // Reads `value`, which is a member of `owner`, into `block`.
  void Enter(const Key& key, const hcl::Value& value, const hcl::Value& owner,
             Setting& block) {
    const size_t size = path_.size();
    if (value.line == 0) {
      absl::StrAppend(&path_, ".", in_config_ ? NameOf(key) : JsonName(key));
    }
    if (in_config_) {
      ConfigMember(key, value, block);
    } else if (key.name == "config") {
      in_config_ = true;
      Member(HasContainerDriver(owner) ? kContainerConfigKey : key, value,
             block);
      in_config_ = false;
    } else {
      Member(key, value, block);
    }
    path_.resize(size);
  }

  // In a driver's config, a block may be wrapped in a list, and a map may come
  // in several parts.
  void ConfigMember(const Key& key, const hcl::Value& value, Setting& block) {
    if (value.kind == hcl::Value::kList &&
        (key.type == Key::kMap ||
         (key.type == Key::kBlock && value.items.size() <= 1))) {
      for (const hcl::Value& item : value.items) ConfigMember(key, item, block);
      return;
    }
    if (key.type != Key::kMap) return Member(key, value, block);
    if (!source_.Work(value.line, block.members.size())) return;
    for (Setting& earlier : block.members) {
      if (earlier.key != key.name) continue;
      for (const auto& [name, text] : PairsOf(key, value))
        earlier.pairs[name] = text;
      return;
    }
    Member(key, value, block);
  }

  void Member(const Key& key, const hcl::Value& value, Setting& block) {
    if (key.use == Key::kServers) return;
    if (key.use != Key::kRead && key.use != Key::kPartly) {
      return Unread(key, value, OwnerOf(block));
    }
    if (value.block &&
        value.label.has_value() != (key.type == Key::kNamedBlocks)) {
      return Fail(value, key.name,
                  value.label ? " takes no name" : " needs a name in quotes");
    }
    if (key.type >= Key::kBlocks) return Blocks(key, value, block);
    Setting setting = Typed(key, value);
    if (!key.values.empty()) {
      if (setting.text.empty()) return;
      if (!IsListed(setting.text, key.values)) Other(key, value, "");
    }
    if (key.name == "attribute" && LacksBraces(setting.text)) {
      Warn(value, hcl::Quoted(setting.text),
           " is compared as plain text; the node's value is written ",
           hcl::Quoted(absl::StrCat("${", setting.text, "}")));
    }
    block.members.push_back(std::move(setting));
  }

  void Other(const Key& key, const hcl::Value& value, absl::string_view owner) {
    Fail(value, owner, NameOf(key), " ", hcl::Shown(value),
         key.use == Key::kRead ? " is unknown" : " is not supported yet",
         "; it can be: ", key.values);
  }

  void Unread(const Key& key, const hcl::Value& value,
              absl::string_view owner) {
    if (IsUsual(key, value)) return;
    if (key.use == Key::kHarmless) {
      Warn(value, hcl::Quoted(value.name), " has no effect here");
    } else if (key.use == Key::kOfChild) {
      Fail(value, "job can't be submitted with '", key.name, "' set");
    } else if (key.type == Key::kAny) {
      Fail(value, owner, hcl::Quoted(value.name), " is not supported yet");
    } else {
      Other(key, value, owner);
    }
  }

  bool IsUsual(const Key& key, const hcl::Value& value) {
    if (key.type == Key::kAny) {
      if (form_ == Form::kHcl) return value.IsScalar() && hcl::IsZero(value);
      return IsFilledIn(value, key.values);
    }
    const Setting given = Typed(key, value);
    if (key.type == Key::kText) {
      return given.text.empty() || IsListed(given.text, key.values);
    }
    if (key.type == Key::kBool) return given.number == (key.values == "true");
    return given.number == 0 || given.number == NanosecondsOf(key.values);
  }

  // Reads repeated blocks from a list. Named blocks may also be given as a map.
  void Blocks(const Key& key, const hcl::Value& value, Setting& block) {
    const bool by_name = key.type == Key::kNamedBlocks && !value.block &&
                         value.kind == hcl::Value::kObject;
    if (value.kind != hcl::Value::kList && !by_name) {
      return block.members.push_back(Block(key, value, value.label));
    }
    const size_t size = path_.size();
    for (size_t i = 0; i < value.items.size() && source_.ok(); ++i) {
      const hcl::Value& item = value.items[i];
      if (item.line == 0) absl::StrAppend(&path_, "[", i, "]");
      if (key.type == Key::kBlocksOrTexts && item.IsScalar()) {
        block.members.push_back(Blank(key, item));
        block.members.back().text = TextOf(key, item);
      } else {
        block.members.push_back(Block(
            key, item, by_name ? std::optional(item.name) : std::nullopt));
      }
      path_.resize(size);
    }
  }

  Setting Typed(const Key& key, const hcl::Value& value) {
    if (key.type == Key::kBlock) return Block(key, value, std::nullopt);
    Setting setting = Blank(key, value);
    if (key.type == Key::kText) setting.text = TextOf(key, value);
    if (key.type == Key::kCount) setting.number = CountOf(key, value);
    if (key.type == Key::kCountOrNone) {
      setting.number = WholeNumber(value) == -1 ? -1 : CountOf(key, value);
    }
    if (key.type == Key::kBytes) setting.number = SizeOf(key, value);
    if (key.type == Key::kFreeForm) setting.text = FreeFormOf(key, value);
    if (key.type == Key::kTextOrTexts) {
      setting.texts = value.IsScalar() ? std::vector{TextOf(key, value)}
                                       : TextsOf(key, value);
    }
    if (key.type == Key::kWeight) setting.number = WeightOf(key, value);
    if (key.type == Key::kTime) setting.number = TimeOf(key, value);
    if (key.type == Key::kBool) setting.number = BoolOf(key, value) ? 1 : 0;
    if (key.type == Key::kTexts) setting.texts = TextsOf(key, value);
    if (key.type == Key::kMap || key.type == Key::kMapOfLists) {
      setting.pairs = PairsOf(key, value);
    }
    return setting;
  }

  void Misfit(const Key& key, absl::string_view wanted,
              const hcl::Value& value) {
    Fail(value, NameOf(key), " takes ", wanted, ", not ", hcl::Shown(value));
  }

  std::string TextOf(const Key& key, const hcl::Value& value) {
    if (!value.IsScalar()) Misfit(key, "text", value);
    if (!IsUtf8(value.text)) Misfit(key, "text in UTF-8", value);
    return value.text;
  }

  int64_t CountOf(const Key& key, const hcl::Value& value) {
    const int64_t count = WholeNumber(value).value_or(-1);
    if (count >= 0 && count <= INT32_MAX) return count;
    Misfit(key, absl::StrCat("a whole number from 0 to ", INT32_MAX), value);
    return 0;
  }

  int64_t SizeOf(const Key& key, const hcl::Value& value) {
    const std::optional<int64_t> bytes = ParseBytes(value.text);
    if (!bytes) Misfit(key, "a size such as 1024 or \"64m\"", value);
    return bytes.value_or(0);
  }

  std::string FreeFormOf(const Key& key, const hcl::Value& value) {
    if (value.kind != hcl::Value::kObject)
      Misfit(key, "keys and values", value);
    const std::optional<std::string> text = FreeFormJson(value);
    if (!text)
      Fail(value, NameOf(key), " is nested too deeply or is not UTF-8");
    return value.items.empty() ? "" : text.value_or("");
  }

  int64_t WeightOf(const Key& key, const hcl::Value& value) {
    const int64_t weight = WholeNumber(value).value_or(INT64_MAX);
    if (weight >= -100 && weight <= 100) return weight;
    Misfit(key, "a whole number from -100 to 100", value);
    return 0;
  }

  int64_t TimeOf(const Key& key, const hcl::Value& value) {
    const bool number = value.kind == hcl::Value::kNumber;
    const int64_t ns =
        (number ? WholeNumber(value) : NanosecondsOf(value.text)).value_or(-1);
    if (ns < 0 || ns > kDurationMax.nanoseconds()) {
      Misfit(key, "a duration from 0 to 10 years, such as \"30s\" or \"1h30m\"",
             value);
      return 0;
    }
    if (number && ns > 0 && ns < Milliseconds(1).nanoseconds()) {
      Warn(value, NameOf(key), " is ", ns,
           " nanoseconds; seconds are written \"", ns, "s\"");
    }
    return ns;
  }

  bool BoolOf(const Key& key, const hcl::Value& value) {
    const std::string word = absl::AsciiStrToLower(value.text);
    if (!IsListed(word, "true, false, 1, 0")) {
      Misfit(key, "true or false", value);
    }
    return word == "true" || word == "1";
  }

  std::vector<std::string> TextsOf(const Key& key, const hcl::Value& value) {
    if (value.kind != hcl::Value::kList)
      Misfit(key, "a list such as [\"a\"]", value);
    std::vector<std::string> texts;
    for (const hcl::Value& item : value.items) {
      if (source_.ok()) texts.push_back(TextOf(key, item));
    }
    return texts;
  }

  std::map<std::string, std::string> PairsOf(const Key& key,
                                             const hcl::Value& value) {
    if (value.kind != hcl::Value::kObject)
      Misfit(key, "keys and values", value);
    std::map<std::string, std::string> pairs;
    for (const hcl::Value& item : value.items) {
      if (item.kind == hcl::Value::kNull || !source_.ok()) continue;
      const std::string name =
          TextOf(key, {hcl::Value::kText, item.line, item.name});
      const bool list = key.type == Key::kMapOfLists && !item.IsScalar();
      const std::string text =
          list ? absl::StrJoin(TextsOf(key, item), ", ") : TextOf(key, item);
      if (!pairs.emplace(name, text).second) {
        Fail(item, hcl::Quoted(name), " is set twice");
      }
    }
    return pairs;
  }

  hcl::Source& source_;
  const Form form_;
  const Scope scope_;
  std::vector<std::string>& warnings_;
  std::string path_;
  bool in_config_ = false;
  size_t settings_ = 0;
  size_t groups_and_tasks_ = 0;
};

}  // namespace

Setting CheckJob(hcl::Source& source, const hcl::Value& job, Form form,
                 std::vector<std::string>& warnings) {
  // Check the job type and drivers first. A job for an unsupported driver has
  // many unknown keys, but an error about the driver is more helpful.
  Checker(source, form, Checker::kOutline, warnings).Job(job);
  return Checker(source, form, Checker::kAll, warnings).Job(job);
}

}  // namespace jaco::jobs::file
