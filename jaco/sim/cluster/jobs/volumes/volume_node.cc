#include "jaco/sim/cluster/jobs/volumes/volume_node.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/volume_copies.h"
#include "jaco/sim/cluster/jobs/random_jobs.h"
#include "jaco/sim/env/stream.h"

namespace jaco::sim {
namespace {

agent::AgentOptions DrawVolumeAgent(const World& world, uint32_t number,
                                    Prng& prng) {
  agent::AgentOptions options;
  options.directory = "/agent";
  options.token = std::string(AgentRoute::kToken);
  options.ended_kept = prng.Between(0, 4);
  options.image_sweep_every = Seconds(2);
  options.image_unused_time = Seconds(3);
  options.facts = DrawHost(number, prng);
  auto* attributes = options.facts.mutable_attributes();
  jobs::SetValue(jobs::kHasBridge, "true", attributes);
  jobs::SetValue("driver.docker", "1", attributes);
  jobs::SetValue(jobs::kTransferAddress, options.facts.address(), attributes);
  jobs::SetValue(jobs::kTransferKey, "first", attributes);
  for (NodeNumber i = 1; i <= world.servers(); ++i)
    options.servers.push_back(AgentRoute::AddressOf(i));
  return options;
}

}  // namespace

VolumeNode* VolumeSite::FindNode(const std::string& host_id) const {
  for (const auto& node : nodes) {
    if (!host_id.empty() && node->host().host_id() == host_id)
      return node.get();
  }
  return nullptr;
}

VolumeNode::VolumeNode(VolumeSite& site, uint32_t number, bool has_old_agent)
    : site_(site),
      prng_(MakeStream(site.world.seed(), Stream::kVolumes, number)),
      copier_(site, *this, Prng(prng_.Next())),
      images_(site.registry, site.tables, site.world.findings(),
              Prng(prng_.Next())),
      host_(site.world, *this, *this, number,
            DrawVolumeAgent(site.world, number, prng_)) {
  host_.storage().set_volume_hooks(
      {.make = [this](const std::string& id) { return MakeDirectory(id); },
       .erase = [this](const std::string& id) { EraseDirectory(id); }});
  has_old_agent ? host_.Start() : Upgrade();
}

void VolumeNode::Upgrade() {
  host_.Stop(AgentHost::Outage::kAgent);
  jobs::HostFacts facts = host_.facts();
  jobs::SetValue(jobs::kAgentLevel, "10", facts.mutable_attributes());
  host_.SetFacts(std::move(facts));
  host_.set_devices(this);
  host_.Start();
}

bool VolumeNode::IsUpgraded() const {
  return loop_ != nullptr &&
         absl::c_none_of(directories_, [this](const std::string& id) {
           return site_.ledger.At(id).label.name().empty();
         });
}

void VolumeNode::Note(absl::string_view what, absl::string_view id) {
  site_.world.trace().NoteAs(
      {EventKind::kCall}, what,
      absl::StrCat(host_.facts().name(), " ", what, " ", id));
  site_.tracks.Note(std::string(id),
                    absl::StrCat(host_.facts().name(), " ", what, " the copy"));
}

void VolumeNode::Interrupt(AgentHost::Outage outage, Duration down_for) {
  host_.Interrupt(outage, down_for);
  jobs::HostFacts facts = host_.facts();
  jobs::SetValue(jobs::kTransferKey, absl::StrCat(prng_.Next()),
                 facts.mutable_attributes());
  host_.SetFacts(std::move(facts));
  if (outage == AgentHost::Outage::kAgent) return;
  contacts_.back().OnPowerLoss();
  if (outage == AgentHost::Outage::kPower) return;
  contacts_.back().OnIdentityLost();
  images_.Wipe();
  if (outage == AgentHost::Outage::kReinstall) return;
  contacts_.emplace_back();
  directories_.clear();
}

agent::AgentDeps VolumeNode::Attach(agent::AgentDeps deps) {
  loop_ = deps.loop;
  copier_.Reset(loop_);
  images_.OnAgentStart(*loop_);
  deps.images = &images_;
  deps.labels = this;
  deps.copier = &copier_;
  return deps;
}

void VolumeNode::Detach() {
  copier_.Reset(nullptr);
  contacts_.back().OnAgentExit(site_.world.now());
}

void VolumeNode::OnAnswered(const std::string& host_id, Instant sent) {
  contacts_.back().OnAnswered(host_id, sent, site_.world.now());
}

// ---- The disk.

bool VolumeNode::MakeDirectory(const std::string& id) {
  if (IsFull()) return false;
  Note("creates", id);
  directories_.insert(id);
  site_.Ledger().Create(id, contacts_.back());
  return true;
}

void VolumeNode::EraseDirectory(const std::string& id) {
  Note("erases", id);
  if (directories_.erase(id) > 0) site_.Ledger().Erase(id);
}

void VolumeNode::Scan(absl::AnyInvocable<void(agent::VolumeScan)> done) {
  std::vector<jobs::Volume> labels;
  labels.reserve(directories_.size());
  for (const std::string& id : directories_)
    labels.push_back(site_.ledger.At(id).label);
  loop_->After(prng_.Tail(Milliseconds(20)),
               [labels = std::move(labels), done = std::move(done)]() mutable {
                 done({std::move(labels)});
               });
}

// A full disk has a spare file with which to replace a label, but not to add
// one.
void VolumeNode::Write(jobs::Volume label,
                       absl::AnyInvocable<void(absl::Status)> done) {
  loop_->After(
      prng_.Tail(Milliseconds(20)),
      [this, label = std::move(label), done = std::move(done)]() mutable {
        if (IsFull() && site_.ledger.At(label.directory()).label.name().empty())
          return done(absl::ResourceExhaustedError("no space left on device"));
        Note(absl::StrCat("writes \"", jobs::StateName(label.state()), "\" on"),
             label.directory());
        site_.Ledger().Label(label);
        done(absl::OkStatus());
      });
}

// ---- Tasks.

ProgramBehavior VolumeNode::OnStart(const agent::ProcessId& id,
                                    const agent::ProcessSpec& spec) {
  ++site_.starts;
  site_.tracks.Note(id.allocation, "task starts");
  site_.replicas.OnStart(id, spec);
  images_.OnProcessStart(id.allocation, spec.isolation->docker->image_digest());
  std::vector<std::string>& mounted = processes_[id];
  for (const agent::TaskMount& mount : spec.isolation->mounts) {
    const std::string directory(
        absl::StripPrefix(mount.source, host_.storage().VolumePath("")));
    if (!Has(directory)) continue;
    Note("serves", directory);
    mounted.push_back(directory);
    site_.Ledger().Open(directory,
                        std::string(absl::StripPrefix(mount.target, "/")));
  }
  return {.obeys_after = prng_.Tail(Milliseconds(200))};
}

void VolumeNode::OnEnd(const agent::ProcessId& id,
                       const agent::ProcessEnd& /*end*/) {
  site_.tracks.Note(id.allocation, "task exits");
  for (const std::string& directory : processes_.at(id)) {
    Note("stops serving", directory);
    site_.Ledger().Close(directory);
  }
  processes_.erase(id);
}

void VolumeNode::WriteData() {
  if (IsFull()) return;
  for (const auto& [id, mounted] : processes_) {
    for (const std::string& directory : mounted)
      site_.Ledger().Write(directory);
  }
}

}  // namespace jaco::sim
