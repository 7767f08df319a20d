#include "jaco/agent/input_fetcher.h"

#include <algorithm>
#include <utility>

#include "jaco/jobs/model/limits.h"

namespace jaco::agent {
namespace {

constexpr Duration kLookupTimeout = Seconds(5);
// The size at which the agent stops adding input names to one lookup.
constexpr size_t kLookupBytesMax = 256 << 10;

}  // namespace

void InputFetcher::OnWork(Duration pause) {
  pause_ = pause;
  if (asking_) return;
  const jobs::InputNames wanted = alloc_table_.WantedInputs();
  if (std::any_of(wanted.begin(), wanted.end(), [this](const auto& name) {
        return !inputs_.contains(name);
      })) {
    Ask();
  }
}

void InputFetcher::OnWanted() {
  // The first poll starts the lookups.
  if (pause_ == Duration()) return;
  wants_more_ = asking_;
  if (asking_) return;
  env::EventLoop& loop = *context_.outside.loop;
  loop.Cancel(timer_);
  timer_ = loop.After(Duration(), [this] { Ask(); });
}

void InputFetcher::Ask() {
  env::EventLoop& loop = *context_.outside.loop;
  loop.Cancel(std::exchange(timer_, 0));
  const jobs::InputNames wanted = alloc_table_.WantedInputs();
  std::erase_if(inputs_, [&](const auto& input) {
    return !wanted.contains(input.first);
  });
  if (wanted.empty()) return;
  jobs::AgentCall call;
  auto& known = *call.mutable_lookup()->mutable_known();
  auto name = wanted.lower_bound(next_);
  if (name == wanted.end()) name = wanted.begin();
  for (size_t bytes = 0; name != wanted.end() && bytes < kLookupBytesMax &&
                         known.size() < jobs::kLookupInputsMax;
       ++name) {
    jobs::Input& input = *known.Add();
    input.set_kind(name->first);
    input.set_name(name->second);
    if (const auto has = inputs_.find(*name); has != inputs_.end()) {
      input.set_mark(has->second.mark());
    }
    bytes += name->second.size();
  }
  next_ = name == wanted.end() ? jobs::InputName() : *name;
  asking_ = true;
  server_selector_.Call(std::move(call), kLookupTimeout,
                        [this, &loop](absl::StatusOr<jobs::Work> answer) {
                          asking_ = false;
                          timer_ = loop.After(pause_, [this] { Ask(); });
                          if (!answer.ok()) return;
                          if (wants_more_) OnWanted();
                          Take(*answer);
                        });
}

void InputFetcher::Take(jobs::Work& answer) {
  jobs::InputNames changed;
  for (jobs::Input& input : *answer.mutable_inputs()) {
    const jobs::InputName name(input.kind(), input.name());
    changed.insert(name);
    inputs_[name] = std::move(input);
  }
  if (!changed.empty()) alloc_table_.OnInputs(changed);
}

}  // namespace jaco::agent
