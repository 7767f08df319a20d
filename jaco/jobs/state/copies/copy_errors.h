// The texts in a CopyStatus that are not failures of the volume's routine.

#ifndef JACO_JOBS_STATE_COPIES_COPY_ERRORS_H_
#define JACO_JOBS_STATE_COPIES_COPY_ERRORS_H_

namespace jaco::jobs {

// The copy has succeeded, but without some of the connected volumes.
inline constexpr char kCopiedInParts[] =
    "too many volumes are connected, so their copies are not from one instant";

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_COPIES_COPY_ERRORS_H_
