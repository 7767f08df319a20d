// Serves agents' requests for the data that templates and tasks read.

#ifndef JACO_JOBS_SERVICE_LOOKUPS_H_
#define JACO_JOBS_SERVICE_LOOKUPS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <tuple>

#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/service/lookups/catalog_inputs.h"
#include "jaco/jobs/template/template.h"
#include "jaco/kv/service/kv_service.h"
#include "jaco/server/node_handle.h"

namespace jaco::jobs {

// Runs on every server. Must be used on the event loop thread.
class Lookups {
 public:
  // `node` and the key-value store must outlive this object.
  Lookups(server::NodeHandle* node, server::KvService* keys)
      : node_(node), keys_(keys) {}

  // Handles a lookup, whose secret must already be hashed. Fails with
  // permission_denied for an unknown node, or with an error from
  // NodeHandle::Read. If the keys cannot be read, they are omitted. If nothing
  // else has changed either, the call fails with timeout so that the agent
  // tries another server.
  void Serve(AgentCall call, server::Reply<Work> reply);

 private:
  struct PendingLookup;

  InputAccess AccessOn(const Host& host);
  void Answer(const AgentCall& call, server::Reply<Work> reply);
  void ReadKeys(std::unique_ptr<PendingLookup> lookup);
  void TakeKeys(std::unique_ptr<PendingLookup> lookup,
                const etcdserverpb::TxnResponse& response);

  server::NodeHandle* const node_;
  server::KvService* const keys_;
  CatalogInputs catalog_;
  // Caches the inputs of recently requested groups. The key has both the
  // version's index and its submit time, because an index alone can be reused
  // after a backup is restored.
  std::map<std::tuple<uint64_t, int64_t, std::string>, InputAccess> access_;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_LOOKUPS_H_
