// Maintains the agent's copy of the inputs that templates and tasks read.

#ifndef JACO_AGENT_INPUT_FETCHER_H_
#define JACO_AGENT_INPUT_FETCHER_H_

#include "jaco/agent/alloc_table.h"
#include "jaco/agent/server_selector.h"
#include "jaco/jobs/template/template.h"

namespace jaco::agent {

// Only one lookup is in flight at a time, and it reflects everything committed
// before it, so inputs never go back in time. An agent without templates sends
// no lookups. Must be used on the event loop thread.
class InputFetcher {
 public:
  // All arguments must outlive this object. `inputs` must be the inputs that
  // `context` refers to.
  InputFetcher(const RunnerContext& context, jobs::Inputs* inputs,
               AllocTable* alloc_table, ServerSelector* uplink)
      : context_(context),
        inputs_(*inputs),
        alloc_table_(*alloc_table),
        server_selector_(*uplink) {}
  ~InputFetcher() { context_.outside.loop->Cancel(timer_); }
  InputFetcher(const InputFetcher&) = delete;
  InputFetcher& operator=(const InputFetcher&) = delete;

  // Starts a lookup if the allocations need new inputs. Call this after each
  // poll. `pause` is the interval between lookups.
  void OnWork(Duration pause);
  // Like OnWork, for an allocation that has begun to need other inputs. Never
  // calls the allocations synchronously.
  void OnWanted();

 private:
  void Ask();
  void Take(jobs::Work& answer);

  const RunnerContext& context_;
  jobs::Inputs& inputs_;
  AllocTable& alloc_table_;
  ServerSelector& server_selector_;
  Duration pause_;
  // Where the next lookup starts, if the inputs do not all fit in one.
  jobs::InputName next_;
  bool asking_ = false;
  bool wants_more_ = false;  // True if OnWanted was called during the lookup.
  env::TimerId timer_ = 0;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_INPUT_FETCHER_H_
