// The zone of this server, which comes from its settings or from the `rack_id`
// of the bootstrap API.

#ifndef JACO_JACO_CLUSTER_MEMBERSHIP_OWN_ZONE_H_
#define JACO_JACO_CLUSTER_MEMBERSHIP_OWN_ZONE_H_

#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/env/file_system.h"
#include "jaco/server/node_handle.h"
#include "jaco/server/service.h"

namespace jaco::server {

// Returns validation_failed unless `zone` has 1 to 128 letters, digits, dashes,
// dots and underscores.
absl::Status ValidateZone(absl::string_view zone);

// Returns the contents of <data_dir>/rack_id, or an empty string if there is no
// such file. Fails with data_loss if the file does not hold a zone. Blocks.
absl::StatusOr<std::string> LoadRackId(env::FileSystem& files,
                                       const std::string& data_dir);

// Must be used on the event loop thread.
class OwnZone final : public Service {
 public:
  static constexpr absl::string_view kName = "zone";

  // `node` must outlive this object.
  explicit OwnZone(NodeHandle* node);

  // Returns the zone in lower case, or an empty string if there is none.
  const std::string& name() const { return name_; }

  // Returns config_mismatch if the settings name another zone.
  absl::Status CheckRackId(absl::string_view rack_id) const;
  // Stores a valid `rack_id` durably, and then makes it the zone.
  void SetRackId(absl::string_view rack_id,
                 absl::AnyInvocable<void(absl::Status)> done);

 private:
  NodeHandle* const node_;
  std::string name_;
};

}  // namespace jaco::server

#endif  // JACO_JACO_CLUSTER_MEMBERSHIP_OWN_ZONE_H_
