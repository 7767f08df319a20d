#include "jaco/cmd/sim/history/key_replay.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"

namespace jaco::sim {
namespace {

// Returns "\0", which is the smallest key and, as a range end, means no upper
// bound.
const std::string& All() {
  static const std::string kAll(1, '\0');
  return kAll;
}

}  // namespace

std::optional<Violation> KeyReplay::Run(
    const std::vector<PastOperation>& history) {
  for (const Answer& answer : ReplayCalls(history)) {
    OnAnswer(answer);
    if (findings_.first().has_value()) return findings_.first();
  }
  keys_.Check(findings_);
  // A watch may be missing the last changes, because its client may have
  // stopped earlier.
  for (auto& [id, watch] : watches_) watch.HasAll(keys_, findings_);
  return findings_.first();
}

// Passes the calls to keys_ in file order, which is how KeySubjects numbers
// them. Returns the responses in time order.
std::vector<KeyReplay::Answer> KeyReplay::ReplayCalls(
    const std::vector<PastOperation>& history) {
  std::vector<Answer> answers;
  for (const PastOperation& operation : history) {
    if (operation.keys == nullptr) continue;
    KeyHistory::CallNumber call = 0;
    if (operation.kind == OperationKind::kKeyCall) {
      call = keys_.OnCall(operation.keys->request, operation.called);
      if (operation.outcome == OperationOutcome::kRefused)
        keys_.OnRefused(call);
    }
    if (operation.outcome == OperationOutcome::kOk) {
      answers.emplace_back(&operation, call);
    }
  }
  std::ranges::stable_sort(
      answers, {}, [](const Answer& answer) { return answer.first->returned; });
  return answers;
}

void KeyReplay::OnAnswer(const Answer& answer) {
  const auto& [operation, call] = answer;
  if (operation->kind == OperationKind::kKeyWatch) return OnWatch(*operation);
  keys_.OnAnswer(call, operation->keys->response, operation->returned,
                 findings_);
}

// A client that reconnects resumes after the last change that it saw, so only
// the first start revision is used.
void KeyReplay::OnWatch(const PastOperation& operation) {
  const etcdserverpb::WatchCreateRequest& request = operation.keys->watch;
  const WatchId id(operation.client, request.key(), request.range_end(),
                   request.prev_kv());
  const auto [watch, is_new] =
      watches_.try_emplace(id, operation.client, request.key(),
                           request.range_end(), request.prev_kv());
  if (is_new) watch->second.OnStart(request.start_revision());
  watch->second.OnResponse(operation.keys->changes, findings_);
  const bool of_all = request.key() == All() && request.range_end() == All() &&
                      request.prev_kv();
  if (of_all && !auditor_.has_value()) auditor_ = id;
  if (auditor_ == id) return OnAudit(operation);
  for (const mvccpb::Event& event : operation.keys->changes.events()) {
    keys_.OnSeen(event.kv().mod_revision(), operation.returned);
  }
}

void KeyReplay::OnAudit(const PastOperation& operation) {
  std::map<int64_t, KeyChanges> revisions;
  for (const mvccpb::Event& event : operation.keys->changes.events()) {
    revisions[event.kv().mod_revision()][event.kv().key()] = event;
  }
  for (auto& [revision, changes] : revisions) {
    keys_.OnChanges(revision, std::move(changes), operation.returned,
                    findings_);
  }
}

// Extracts numbers from the checkers' phrases "call 7", "calls 7 and 9" and
// "revision 12".
KeySubjects::KeySubjects(const Violation& violation) {
  const std::vector<absl::string_view> words =
      absl::StrSplit(violation.detail, absl::ByAnyChar(" ,:"));
  absl::string_view noun;
  for (size_t i = 1; i < words.size(); ++i) {
    if (words[i - 1] != "and") noun = words[i - 1];
    int64_t number = 0;
    if (!absl::SimpleAtoi(words[i], &number)) continue;
    if (noun == "revision") revisions_.insert(number);
    if (noun == "call" || noun == "calls") {
      calls_.insert(static_cast<size_t>(number));
    }
  }
}

bool KeySubjects::Has(const PastOperation& operation, size_t call) const {
  const KeyOperation& keys = *operation.keys;
  if (operation.kind == OperationKind::kKeyCall) {
    return calls_.contains(call) ||
           revisions_.contains(keys.response.header().revision());
  }
  return std::any_of(keys.changes.events().begin(), keys.changes.events().end(),
                     [this](const mvccpb::Event& event) {
                       return revisions_.contains(event.kv().mod_revision());
                     });
}

}  // namespace jaco::sim
