// The path that earlier releases used for jaco/server/apply_batch_limit.h.

#ifndef JACO_SERVER_SHORT_TURNS_H_
#define JACO_SERVER_SHORT_TURNS_H_

#include "jaco/raft/options.h"
#include "jaco/server/apply_batch_limit.h"  // IWYU pragma: export

namespace jaco::server {

// The name that earlier releases used.
inline void KeepTurnsShort(raft::Options* options) { LimitApplyBatch(options); }

}  // namespace jaco::server

#endif  // JACO_SERVER_SHORT_TURNS_H_
