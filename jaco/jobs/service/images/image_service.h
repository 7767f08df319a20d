// Has nodes find, pull and fetch the images of a job that a client is about to
// submit. The nodes work in the background, and the client repeats its call,
// to any server, until no result is pending.

#ifndef JACO_JOBS_SERVICE_IMAGES_IMAGE_SERVICE_H_
#define JACO_JOBS_SERVICE_IMAGES_IMAGE_SERVICE_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/jobs/images/images.pb.h"
#include "jaco/jobs/service/jobs.h"
#include "jaco/server/access_settings.h"
#include "jaco/server/node_handle.h"

namespace jaco::jobs {

struct ImageQuery {
  std::string group, task;
  // The service fills in the target's job, name and options.
  images::Request request;
  // If set, the login that `jaco apply` has stored for this registry is used.
  std::string stored_login;
};

struct ImageResult {
  images::Response response;  // An error begins with the name of its node.
  bool has_nodes = true;      // False if no ready node can pull images.
  // True if a node with a replica or a volume of the group was not asked.
  bool is_partial = false;
};

// Must be used on the event loop thread.
class ImageService final : public server::Service {
 public:
  static constexpr absl::string_view kName = "image";

  // `node` and `jobs` must outlive this object.
  ImageService(server::NodeHandle* node, Jobs* jobs,
               server::AccessOptions access)
      : node_(node), jobs_(jobs), access_(access) {}

  // Replies with one result for each query. `job` must be valid and have the
  // queries' tasks. Fails like a read, like AuthorizeJobCommand, and with
  // config_mismatch below feature level 10.
  void Ask(const server::Caller& caller, Job job,
           std::vector<ImageQuery> queries,
           server::Reply<std::vector<ImageResult>> reply);

 private:
  absl::Status Check(const server::Caller& caller, const Job& job) const;
  void FillTarget(const Job& job, ImageQuery& query) const;

  server::NodeHandle* const node_;
  Jobs* const jobs_;
  const server::AccessOptions access_;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_IMAGES_IMAGE_SERVICE_H_
