// Applies arbitrary bytes as a command to tables with active jobs. Checks that
// nothing crashes, that a rejected command changes nothing, and that the
// scheduler converges afterwards. Also reads the bytes as the name of a volume.

#include <cstddef>
#include <cstdint>

#include "jaco/base/check.h"
#include "jaco/jobs/state/generated_volumes.h"
#include "jaco/jobs/testing/job_rig.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using jaco::jobs::testing::JobOf;
  const absl::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto name = jaco::jobs::ParseGeneratedName(text))
    JACO_CHECK(jaco::jobs::ParseGeneratedName(name->stem).value().job_id ==
               name->job_id);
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
