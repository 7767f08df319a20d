// The agent's copy of the keys and services that its templates name.

#ifndef JACO_AGENT_INPUT_FETCHER_H_
#define JACO_AGENT_INPUT_FETCHER_H_

#include "jaco/agent/roster.h"
#include "jaco/agent/uplink.h"
#include "jaco/jobs/template.h"

namespace jaco::agent {

// One lookup is under way at a time, and has all that was committed before it,
// so no input goes back. An agent without templates asks nothing. Loop thread.
class InputFetcher {
 public:
  // All four outlive this; `inputs` are the workshop's.
  InputFetcher(const Workshop& workshop, jobs::Inputs* inputs, Roster* roster,
               Uplink* uplink)
      : workshop_(workshop),
        inputs_(*inputs),
        roster_(*roster),
        uplink_(*uplink) {}
  ~InputFetcher() { workshop_.outside.loop->Cancel(timer_); }
  InputFetcher(const InputFetcher&) = delete;
  InputFetcher& operator=(const InputFetcher&) = delete;

  // The roster may want other inputs now. Lookups follow each other after
  // `pause`.
  void OnWork(Duration pause);

 private:
  void Ask();
  void Take(jobs::Work& answer);

  const Workshop& workshop_;
  jobs::Inputs& inputs_;
  Roster& roster_;
  Uplink& uplink_;
  Duration pause_;
  jobs::InputName
      next_;  // at which the next lookup begins, when one cannot hold all
  bool asking_ = false;
  env::TimerId timer_ = 0;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_INPUT_FETCHER_H_
