#include "jaco/compose/loader/interpolation.h"

#include <cstddef>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/strip.h"

namespace jaco::compose {
namespace {

// Consumes a name made of letters, digits and "_".
absl::string_view TakeName(absl::string_view& rest) {
  size_t size = 0;
  while (size < rest.size() &&
         (absl::ascii_isalpha(rest[size]) || rest[size] == '_' ||
          (size > 0 && absl::ascii_isdigit(rest[size])))) {
    ++size;
  }
  return Take(rest, size);
}

// Substitutes the variables in one string. The `used` parameter is false inside
// an alternative that does not apply, which is parsed but not evaluated.
class Interpolation {
 public:
  Interpolation(const Document& document, int line, absl::string_view text,
                std::initializer_list<const Environment*> scopes)
      : document_(document), line_(line), scopes_(scopes), rest_(text) {}

  // Returns the substituted text. If `depth` is above 0, stops before the
  // closing "}".
  std::string Text(int depth, bool used) {
    std::string text;
    for (int braces = 0; !rest_.empty();) {
      if (absl::ConsumePrefix(&rest_, "$")) {
        text += BehindDollar(depth, used);
        continue;
      }
      if (rest_[0] == '{') ++braces;
      if (rest_[0] == '}' && --braces < 0 && depth > 0) break;
      text += Take(rest_, 1)[0];
    }
    return text;
  }

 private:
  std::string BehindDollar(int depth, bool used) {
    if (absl::ConsumePrefix(&rest_, "{")) return Braced(depth, used);
    if (absl::ConsumePrefix(&rest_, "$")) return "$";
    const std::string name(TakeName(rest_));
    return name.empty() ? "$" : Plain(name, used);
  }

  std::string Braced(int depth, bool used) {
    const std::string name(TakeName(rest_));
    if (!name.empty() && absl::ConsumePrefix(&rest_, "}"))
      return Plain(name, used);
    const bool colon = absl::ConsumePrefix(&rest_, ":");
    const absl::string_view sign = Take(rest_, 1);
    if (name.empty() || (sign != "-" && sign != "+" && sign != "?") ||
        depth == hcl::kDepthMax) {
      return Malformed();
    }
    const std::string* value = Find(name);
    const bool set = value != nullptr && !(colon && value->empty());
    std::string other = Text(depth + 1, used && set == (sign == "+"));
    if (!absl::ConsumePrefix(&rest_, "}")) return Malformed();
    if (!used) return "";
    if (sign != "?" && *Hint(name) != '\0')
      document_.Warn(line_, "the variable ", Quoted(name), " counts as not set",
                     Hint(name));
    if (sign == "+") return set ? other : "";
    if (set) return Paid(*value);
    if (sign == "-") return other;
    document_.Refuse(line_, "the variable ", Quoted(name), " needs a value",
                     other.empty() ? "" : ": " + Quoted(other), Hint(name));
    return "";
  }

  std::string Plain(const std::string& name, bool used) {
    if (!used) return "";
    if (const std::string* value = Find(name)) return Paid(*value);
    document_.Warn(line_, "the variable ", Quoted(name),
                   " is not set; using an empty string", Hint(name));
    return "";
  }

  const char* Hint(const std::string& name) const {
    return Find(name) == nullptr ? HintForUnsetVariable(document_, name) : "";
  }

  std::string Malformed() {
    document_.Refuse(line_,
                     "invalid \"${\": expected ${A}, ${A:-b}, ${A:+b} or "
                     "${A:?b}; write $$ for a literal $");
    rest_ = "";
    return "";
  }

  const std::string* Find(const std::string& name) const {
    for (const Environment* scope : scopes_) {
      const auto found = scope->find(name);
      if (found != scope->end()) return &found->second;
    }
    return nullptr;
  }

  std::string Paid(const std::string& value) {
    return document_.reading().Spend(value.size()) ? value : "";
  }

  const Document& document_;
  const int line_;
  const std::vector<const Environment*> scopes_;
  absl::string_view rest_;
};

}  // namespace

absl::string_view Take(absl::string_view& rest, size_t bytes) {
  const absl::string_view taken = rest.substr(0, bytes);
  rest.remove_prefix(taken.size());
  return taken;
}

std::string Interpolate(const Document& document, int line,
                        absl::string_view text,
                        std::initializer_list<const Environment*> scopes) {
  return Interpolation(document, line, text, scopes).Text(0, true);
}

const char* HintForUnsetVariable(const Document& document,
                                 const std::string& name) {
  return document.reading().workstation().environment.contains(name)
             ? " (to use the shell's value, set shell_environment: true in the "
               "overlay)"
             : "";
}

}  // namespace jaco::compose
