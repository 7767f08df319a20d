// Applies arbitrary bytes as a command to tables with active jobs. Checks that
// nothing crashes, that a rejected command changes nothing, and that the
// scheduler converges afterwards.

#include <cstddef>
#include <cstdint>

#include "jaco/base/check.h"
#include "jaco/jobs/testing/job_rig.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using jaco::jobs::testing::JobOf;
  jaco::jobs::Command command;
  if (!command.ParseFromArray(data, static_cast<int>(size))) return 0;
  jaco::jobs::testing::JobRig rig;
  rig.AddHosts(2);
  rig.Launch(JobOf("a", 2, "ports { label: 'p' }"));
  rig.Register(JobOf("a", 3));
  const jaco::fsm::Digest before = rig.rows.rows().digest();
  if (!rig.Try(command).ok()) JACO_CHECK(rig.rows.rows().digest() == before);
  rig.Settle();
  return 0;
}
