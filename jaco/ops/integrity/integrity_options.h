// Options of the background scrub and of the comparison of digests.

#ifndef JACO_OPS_INTEGRITY_INTEGRITY_OPTIONS_H_
#define JACO_OPS_INTEGRITY_INTEGRITY_OPTIONS_H_

#include <cstdint>

#include "jaco/base/time.h"

namespace jaco::server {

struct IntegrityOptions {
  // The time between two scrubs of a store. 0 turns scrubs off.
  Duration scrub_interval = Seconds(24 * 3600);
  // The read rate of the scrub of one store.
  uint64_t scrub_bytes_per_second = uint64_t{16} << 20;
  // The time between two comparisons of digests. If 0, this server makes no
  // comparisons, but still sends its digests to members that ask.
  Duration digest_interval = Seconds(60);
  // The time from start-up to the first scrub and the first comparison, unless
  // their interval is shorter.
  Duration initial_delay = Seconds(30);
  // The delay before repeating a check that found a problem or had no result.
  Duration retry = Seconds(5);
};

}  // namespace jaco::server

#endif  // JACO_OPS_INTEGRITY_INTEGRITY_OPTIONS_H_
