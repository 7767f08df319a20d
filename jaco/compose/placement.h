// Applies the overlay's replica counts and placements.

#ifndef JACO_COMPOSE_PLACEMENT_H_
#define JACO_COMPOSE_PLACEMENT_H_

#include <string>

#include "absl/strings/string_view.h"
#include "jaco/compose/overlay.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::compose {

inline constexpr absl::string_view kNodeName = "${node.unique.name}";

void AddConstraint(absl::string_view left, absl::string_view operand,
                   const std::string& right, jobs::Group& group);

class Placer {
 public:
  // The arguments, and the services that are placed, must outlive the object.
  Placer(const Document& document, const Overlay& overlay)
      : document_(document), overlay_(overlay) {}

  // Sets the group's count and placement rules. `global` is the compose file's
  // mode. Returns true if the service runs on every node.
  bool Place(const Value& service, bool global, jobs::Group& group);
  // Returns the job's type. Refuses a mix of global and other services.
  jobs::JobType Finish() const;
  // Returns what Place would return.
  bool IsGlobal(const Value& service, bool global) const;

 private:
  const Document& document_;
  const Overlay& overlay_;
  // The last global service and the last replicated service seen.
  const Value* global_ = nullptr;
  const Value* counted_ = nullptr;
};

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_PLACEMENT_H_
