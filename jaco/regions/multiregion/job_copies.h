// Changes the copy of a multiregion job in this region or in another one. Each
// region checks the submitter's permissions itself.

#ifndef JACO_REGIONS_MULTIREGION_JOB_COPIES_H_
#define JACO_REGIONS_MULTIREGION_JOB_COPIES_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/auth/token/tokens.h"
#include "jaco/jobs/service/jobs.h"
#include "jaco/regions/multiregion/multiregion.pb.h"
#include "jaco/regions/region_calls.h"
#include "jaco/server/access_settings.h"
#include "jaco/server/node_handle.h"

namespace jaco::regions {

// Must be used on the event loop thread.
class JobCopies {
 public:
  using Reply = server::Reply<CopyResult>;

  // The pointers must outlive this object.
  JobCopies(server::NodeHandle* node, RegionCalls* calls, jobs::Jobs* jobs,
            const server::Tokens* tokens, server::AccessOptions access);

  // Has `region` carry out `call`. Besides the errors of the change and of
  // RegionCalls::Call, fails with permission_denied if `region` is another
  // one and the caller has no global token. An optional call only asks a region
  // that the job does not name, so it has a short timeout and omits the token.
  void Change(const server::Caller& caller, const std::string& region,
              CopyCall call, bool is_optional, Reply reply);

 private:
  void Serve(absl::string_view payload, Reply reply);
  // Runs the call once the state is current. `caller` is absent for a call from
  // another region.
  void Run(std::optional<server::Caller> caller, CopyCall call, Reply reply);
  absl::StatusOr<server::Caller> BearerOfGlobalToken(
      const std::string& secret) const;
  absl::StatusOr<jobs::Command> Prepare(const server::Caller& caller,
                                        const CopyCall& call,
                                        CopyResult& result) const;
  void Execute(const server::Caller& caller, const CopyCall& call, Reply reply);

  server::NodeHandle* const node_;
  RegionCalls* const calls_;
  jobs::Jobs* const jobs_;
  const server::Tokens* const tokens_;
  const server::AccessOptions access_;
};

}  // namespace jaco::regions

#endif  // JACO_REGIONS_MULTIREGION_JOB_COPIES_H_
