// The answers to agents that ask for the inputs of templates.

#ifndef JACO_SERVER_JOBS_LOOKUPS_H_
#define JACO_SERVER_JOBS_LOOKUPS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <tuple>

#include "jaco/jobs/agent.pb.h"
#include "jaco/jobs/template.h"
#include "jaco/server/keys/keys.h"
#include "jaco/server/lifecycle/node.h"

namespace jaco::server {

// Any server answers. Loop thread.
class Lookups {
 public:
  // `node` outlives this, and so do the keys.
  explicit Lookups(Node* node) : node_(node) {}
  void UseKeys(Keys* keys) { keys_ = keys; }

  // The call's secret is hashed. permission_denied for an unknown host; the
  // errors of Node::Read. Keys that cannot be read now are left out, or are a
  // timeout if there is no other news, so that the agent tries another server.
  void Serve(jobs::AgentCall call, Reply<jobs::Work> reply);

 private:
  struct Question;

  jobs::InputNames NamesOn(const jobs::Host& host);
  void Answer(const jobs::AgentCall& call, Reply<jobs::Work> reply);
  void ReadKeys(std::unique_ptr<Question> question);
  void TakeKeys(std::unique_ptr<Question> question,
                const etcdserverpb::TxnResponse& response);

  Node* const node_;
  Keys* keys_ = nullptr;
  // The inputs of the groups that were asked about lately, by their version's
  // index and time, which a restore does not repeat together.
  std::map<std::tuple<uint64_t, int64_t, std::string>, jobs::InputNames> names_;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_JOBS_LOOKUPS_H_
