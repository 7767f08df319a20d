#include "jaco/cmd/sim/system/history/client_history.h"

#include <algorithm>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace jaco::sim {
namespace {

constexpr size_t kClientOperationsMax = 1'000'000;
constexpr size_t kGoalsMax = 1000;

std::string EdnString(absl::string_view text) {
  std::string quoted = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') quoted += '\\';
    if (absl::ascii_iscntrl(static_cast<unsigned char>(c))) {
      absl::StrAppend(&quoted, "\\u", absl::Hex(c, absl::kZeroPad4));
    } else {
      quoted += c;
    }
  }
  return quoted + "\"";
}

// Returns a keyword if `name` can be one, and otherwise a string.
std::string EdnKeyword(absl::string_view name) {
  const bool is_plain = !name.empty() && absl::ascii_isalpha(name[0]) &&
                        std::ranges::all_of(name, [](char c) {
                          return absl::ascii_isalnum(c) || c == '-' || c == '_';
                        });
  return is_plain ? absl::StrCat(":", name) : EdnString(name);
}

// With `keyword_depth` 0, a string that starts an array becomes a keyword.
std::string EdnValue(const boost::json::value& value, int keyword_depth = -1) {
  if (value.is_null()) return "nil";
  if (const auto* text = value.if_string())
    return EdnString({text->data(), text->size()});
  std::vector<std::string> parts;
  if (const auto* array = value.if_array()) {
    for (const boost::json::value& item : *array) {
      parts.push_back(
          keyword_depth == 0 && parts.empty() && item.is_string()
              ? EdnKeyword({item.get_string().data(), item.get_string().size()})
              : EdnValue(item, keyword_depth - 1));
    }
    return absl::StrCat("[", absl::StrJoin(parts, " "), "]");
  }
  if (const auto* object = value.if_object()) {
    for (const auto& member : *object) {
      parts.push_back(
          absl::StrCat(EdnKeyword({member.key().data(), member.key().size()}),
                       " ", EdnValue(member.value())));
    }
    return absl::StrCat("{", absl::StrJoin(parts, ", "), "}");
  }
  return boost::json::serialize(value);
}

std::string EdnOperationValue(const ClientOperation& operation,
                              bool is_invocation) {
  const ClientLine& request = operation.request;
  const bool has_own = !is_invocation && !operation.response.value.is_null();
  // A transaction is a list of steps such as ["append", 3, 1].
  const std::string value =
      EdnValue(has_own ? operation.response.value : request.value,
               request.f == "txn" ? 1 : -1);
  if (request.key.is_null()) return value;
  return absl::StrCat("[", EdnValue(request.key), " ", value, "]");
}

}  // namespace

ClientHistory::ClientHistory(absl::string_view checker,
                             std::vector<std::string> node_names, Trace& trace,
                             Findings& findings)
    : node_names_(std::move(node_names)),
      trace_(trace),
      findings_(findings),
      checker_(MakeHistoryChecker(checker, findings)) {}

absl::Status ClientHistory::Add(NodeNumber node, ClientLine line, Instant now) {
  if (line.type == ClientLine::Type::kReady) return absl::OkStatus();
  if (line.IsAssertion()) {
    Assert(node, line);
    if (goals_.size() <= kGoalsMax) return absl::OkStatus();
    return absl::InvalidArgumentError(
        "there are more than 1,000 names for \"sometimes\"");
  }
  std::string track = absl::StrCat(node_names_[node - 1], " ", line.process);
  if (line.type == ClientLine::Type::kInvoke) {
    return Invoke(std::move(track), std::move(line), now);
  }
  return Complete(track, std::move(line), now);
}

absl::Status ClientHistory::Invoke(std::string track, ClientLine line,
                                   Instant now) {
  if (pending_.contains(track)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "process ", line.process, " has not completed its last operation"));
  }
  if (operations_.size() == kClientOperationsMax) {
    return absl::InvalidArgumentError(
        "a run may have only a million operations");
  }
  operations_.push_back({.track = std::move(track),
                         .request = std::move(line),
                         .invoked_at = now,
                         .invoked = lines_.size()});
  ClientOperation& operation = operations_.back();
  if (checker_ != nullptr) {
    const absl::Status accepted = checker_->OnInvoke(operation);
    if (!accepted.ok()) return accepted;
  }
  pending_[operation.track] = &operation;
  lines_.push_back(&operation);
  if (trace_.watched()) {
    trace_.ShowOn(operation.track, EventKind::kInvoke, ServerOf(operation),
                  operation.RequestText());
  }
  return absl::OkStatus();
}

absl::Status ClientHistory::Complete(const std::string& track, ClientLine line,
                                     Instant now) {
  const auto entry = pending_.extract(track);
  if (entry.empty()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "process ", line.process, " has not invoked an operation"));
  }
  ClientOperation& operation = *entry.mapped();
  operation.response = std::move(line);
  operation.completed_at = now;
  operation.completed = lines_.size();
  lines_.push_back(&operation);
  if (trace_.watched()) {
    trace_.ShowOn(track, EventKind::kReturn, ServerOf(operation),
                  operation.ResponseText());
  }
  if (operation.Succeeded()) ++succeeded_;
  if (checker_ == nullptr) return absl::OkStatus();

  return checker_->OnComplete(operation);
}

void ClientHistory::Assert(NodeNumber node, const ClientLine& line) {
  has_asserted_ = true;
  if (line.type == ClientLine::Type::kSometimes) {
    goals_[line.name] |= line.condition;
  } else if (!line.condition) {
    findings_.Report(
        "assertion",
        absl::StrCat("\"", line.name, "\" does not hold; node ", node, " (",
                     node_names_[node - 1], ") reports it",
                     line.value.is_null() ? "" : ": " + ShortJson(line.value)));
  }
}

NodeNumber ClientHistory::ServerOf(const ClientOperation& operation) const {
  const std::string& name = operation.response.node.empty()
                                ? operation.request.node
                                : operation.response.node;
  const auto found = std::ranges::find(node_names_, name);
  if (found == node_names_.end()) return kWorld;
  return static_cast<NodeNumber>(found - node_names_.begin() + 1);
}

void ClientHistory::CheckFinal() {
  if (checker_ != nullptr) checker_->CheckFinal();
}

void ClientHistory::RequireEvidence() {
  std::set<std::string> changed;
  for (const ClientOperation& operation : operations_) {
    if (operation.Succeeded() && operation.request.f != "read" &&
        operation.response.value != false)
      changed.insert(operation.Partition());
  }
  // The faults of a single run may prevent every change.
  if (checker_ != nullptr) goals_["a write succeeds"] = !changed.empty();
  const auto is_final = [&](const ClientOperation& operation) {
    return operation.invoked >= healed_at_ && operation.Succeeded() &&
           (operation.request.f == "read" ||
            operation.request.f == "acquire") &&
           (changed.empty() || changed.contains(operation.Partition()));
  };
  if (checker_ == nullptr && !has_asserted_) {
    findings_.Report(
        "nothing_checked",
        "no program has printed an assertion, and x-sim names no checker");
  } else if (checker_ != nullptr &&
             std::ranges::none_of(operations_, is_final)) {
    findings_.Report("nothing_checked",
                     "no read or acquire of a written key has succeeded after "
                     "the faults, so a loss could not show");
  }
}

std::string ClientHistory::ToEdn() const {
  std::string edn;
  std::map<std::string, uint64_t> processes;
  uint64_t next_process = 0;
  for (size_t index = 0; index < lines_.size(); ++index) {
    const ClientOperation& operation = *lines_[index];
    const bool invokes = operation.invoked == index;
    const ClientLine::Type type =
        invokes ? operation.request.type : operation.response.type;
    const auto [process, is_new] =
        processes.try_emplace(operation.track, next_process);
    if (is_new) ++next_process;
    absl::StrAppend(&edn, "{:index ", index, ", :time ",
                    (invokes ? operation.invoked_at : *operation.completed_at)
                        .nanoseconds(),
                    ", :type :", TypeName(type), ", :process ", process->second,
                    ", :f ", EdnKeyword(operation.request.f), ", :value ",
                    EdnOperationValue(operation, invokes), "}\n");
    // In Jepsen, a process ends with an operation of unknown outcome.
    if (type == ClientLine::Type::kInfo) processes.erase(process);
  }
  return edn;
}

}  // namespace jaco::sim
