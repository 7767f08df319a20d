// Treats the input as restic's list of snapshots, and as a frame from a peer.

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/agent/copier/copier.pb.h"
#include "jaco/agent/copier/peer_calls.h"
#include "jaco/agent/copier/snapshots.h"
#include "jaco/agent/copier/steps.h"
#include "jaco/agent/copier/worker.h"
#include "jaco/base/check.h"
#include "jaco/base/uuid.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/jobs/model/volume.pb.h"

namespace jaco::agent::copier {
namespace {

void FuzzSnapshots(absl::string_view text) {
  JsonField(text, "snapshot_id");
  const auto all = ParseBackups(text);
  if (!all.ok()) return;
  jobs::VolumeStep step;
  step.set_kind(jobs::COPY_KIND_OPEN);
  step.mutable_repository()->set_keep_weekly(1);
  jobs::VolumeResult result;
  AddListed(*all, step, result);
  for (const auto& one : result.snapshots())
    JACO_CHECK(!one.has_volume() || IsUuid(one.volume().directory()));
  for (const std::string& id :
       ExpiredSnapshots(*all, step.repository(), INT64_MAX))
    JACO_CHECK(id[0] != '-');
}

void FuzzFrame(absl::string_view bytes) {
  auto ends = NewSocketPair();
  env::WriteAll(ends[0].get(), bytes.substr(0, 4096));
  ends[0] = env::Descriptor();
  PeerRequest request;
  if (ReceiveFrame(Worker({}, -1), ends[1].get(), request).ok())
    JACO_CHECK(!Permits({}, "", request));
}

}  // namespace
}  // namespace jaco::agent::copier

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const absl::string_view input(reinterpret_cast<const char*>(data), size);
  jaco::agent::copier::FuzzSnapshots(input);
  jaco::agent::copier::FuzzFrame(input);
  return 0;
}
