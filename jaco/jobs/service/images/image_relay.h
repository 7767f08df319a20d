// The leader's part in the transfer of images between nodes, and in their
// retention.

#ifndef JACO_JOBS_SERVICE_IMAGES_IMAGE_RELAY_H_
#define JACO_JOBS_SERVICE_IMAGES_IMAGE_RELAY_H_

#include <map>
#include <string>
#include <utility>

#include "jaco/base/time.h"
#include "jaco/jobs/images/images.pb.h"
#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// Returns true if the node is ready and can store images by digest.
bool ServesImages(const Host& host);

// A node may read only an image that one of its allocations names, or that a
// client is asking it to fetch.
class ImageRelay {
 public:
  // Exactly one member is meaningful: `request` if it has a node.
  struct Decision {
    AgentRequest request;
    AgentRequestResult result;
  };

  // Call this for each client request that is sent to an agent.
  void OnRequest(const AgentRequest& request, Instant now);

  // Handles a call with `images`.
  Decision Decide(const JobTables& tables, const AgentCall& call,
                  Instant now) const;

 private:
  bool MayRead(const JobTables& tables, const Host& reader,
               const images::Target& target, Instant now) const;

  // When each permission expires, by node ID and pinned name.
  std::map<std::pair<std::string, std::string>, Instant> grants_;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_IMAGES_IMAGE_RELAY_H_
