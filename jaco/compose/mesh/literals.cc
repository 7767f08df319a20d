#include "jaco/compose/mesh/literals.h"

#include <cstddef>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "jaco/compose/loader/values.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::compose {
namespace {

constexpr absl::string_view kServiceOpening = "${service.";
// Jobs have no escape syntax, but agents of every version substitute only once.
constexpr absl::string_view kDollarMeta = "dollar";
constexpr absl::string_view kEscapedOpening = "${NOMAD_META_dollar}{service.";

// `rest` is the text after kServiceOpening.
bool IsServiceLookup(const std::set<std::string>& own, absl::string_view rest) {
  const size_t close = rest.substr(0, jobs::kNameBytesMax).find('}');
  const absl::string_view query = rest.substr(0, close);
  return close != rest.npos &&
         (own.contains(std::string(query)) || absl::EndsWith(query, "|any") ||
          absl::EndsWith(query, "|passing"));
}

// Returns true if `text` has changed.
bool EscapeReferencesIn(const std::set<std::string>& own, std::string& text) {
  std::string result;
  bool is_first = true;
  for (const absl::string_view part : absl::StrSplit(text, kServiceOpening)) {
    if (!std::exchange(is_first, false))
      absl::StrAppend(&result, IsServiceLookup(own, part) ? kServiceOpening
                                                          : kEscapedOpening);
    absl::StrAppend(&result, part);
  }
  text.swap(result);
  return text.size() != result.size();
}

}  // namespace

void EscapeForeignReferences(const Document& document, const Value& services,
                             jobs::Job& job) {
  std::set<std::string> own;
  for (const jobs::Group& group : job.groups()) {
    for (const jobs::Service& one : group.services())
      own.insert({one.name(), absl::StrCat(job.id(), ".", one.name())});
  }
  for (jobs::Group& group : *job.mutable_groups()) {
    for (jobs::Task& task : *group.mutable_tasks()) {
      bool changed = false;
      // The agent looks up only the services that these two name.
      for (std::string& word : *task.mutable_args())
        changed |= EscapeReferencesIn(own, word);
      for (jobs::Pair& pair : *task.mutable_env())
        changed |= EscapeReferencesIn(own, *pair.mutable_value());
      if (!changed) continue;
      jobs::SetValue(kDollarMeta, "$", task.mutable_meta());
      document.Warn(Find(services, task.name())->line, "service ",
                    Quoted(task.name()),
                    " gets $${service.NAME} as text; for the addresses of "
                    "another job's service, write $${service.NAME|passing}");
    }
  }
}

std::string LiteralForTask(absl::string_view text, jobs::Task& task) {
  if (absl::StrContains(text, "${"))
    jobs::SetValue(kDollarMeta, "$", task.mutable_meta());
  return absl::StrReplaceAll(text, {{"${", "${NOMAD_META_dollar}{"}});
}

}  // namespace jaco::compose
