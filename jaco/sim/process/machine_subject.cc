#include "jaco/sim/process/machine_subject.h"

#include <array>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/sim/process/machine_server.h"
#include "jaco/sim/process/process_subject.h"
#include "jaco/sim/process/process_world.h"
#include "jaco/sim/replica/frame_text.h"

namespace jaco::sim {
namespace {

class MachineRun final : public Trial {
 public:
  MachineRun(ProcessWorld& world, std::unique_ptr<MachineTrial> trial)
      : world_(world), trial_(std::move(trial)) {}

  std::unique_ptr<Process> Start(const ProcessContext& context) override {
    checked_[context.self] = {};
    return std::make_unique<MachineServer>(context, trial_->MakeMachine());
  }
  void Handle(const Call& call, Process& process, Done done) override;
  void Check(NodeNumber node, Process& process) override;
  bool IsSettled() override;
  void CheckFinal() override {
    trial_->CheckFinal(MachineOf(1), world_.findings());
  }

 private:
  void Read(const Call& call, MachineServer& server, Done done);
  void OnVerdict(const Call& call,
                 const absl::StatusOr<server::Applied>& applied, Done done);
  const fsm::StateMachine& MachineOf(NodeNumber node) {
    return static_cast<MachineServer*>(world_.process(node))->machine();
  }

  ProcessWorld& world_;
  const std::unique_ptr<MachineTrial> trial_;
  std::array<raft::LogIndex, kNodesMax + 1> checked_ = {};
  // The digest after each log index, if some server was observed at that index.
  std::vector<std::optional<fsm::Digest>> digests_;
};

void MachineRun::Handle(const Call& call, Process& process, Done done) {
  auto& server = static_cast<MachineServer&>(process);
  std::optional<std::string> command = trial_->CommandOf(call);
  if (!command.has_value()) return Read(call, server, std::move(done));
  server.Propose(*std::move(command),
                 [this, call, done = std::move(done)](
                     const absl::StatusOr<server::Applied>& applied) mutable {
                   OnVerdict(call, applied, std::move(done));
                 });
}

// An error means that the command may not have reached the state machine, so
// the client retries. A rejection by the state machine is a normal response.
void MachineRun::OnVerdict(const Call& call,
                           const absl::StatusOr<server::Applied>& applied,
                           Done done) {
  if (done(applied.ok()) && applied.ok()) {
    trial_->OnReply(call, applied->result, world_.findings());
  }
}

void MachineRun::Read(const Call& call, MachineServer& server, Done done) {
  server.Read([this, call, &server,
               done = std::move(done)](const absl::Status& status) mutable {
    if (done(status.ok()) && status.ok()) {
      trial_->OnRead(call, server.machine(), world_.findings());
    }
  });
}

void MachineRun::Check(NodeNumber node, Process& process) {
  const fsm::StateMachine& machine =
      static_cast<const MachineServer&>(process).machine();
  const raft::LogIndex applied = machine.applied();
  if (applied == std::exchange(checked_[node], applied)) return;
  if (digests_.size() <= applied.value()) {
    digests_.resize(applied.value() + 1);
  }
  std::optional<fsm::Digest>& known = digests_[applied.value()];
  const fsm::Digest digest = machine.digest();
  if (known.has_value() && *known != digest) {
    world_.findings().Report(
        "state_digest",
        absl::StrCat("node ", node,
                     " has a different state from other nodes after entry ",
                     applied.value()));
  }
  known = digest;
  trial_->Check(machine, world_.findings());
}

// Returns true if all servers follow one leader and have applied its whole log.
bool MachineRun::IsSettled() {
  if (world_.Leader() == kWorld) return false;
  const Standing& leader = world_.standing(world_.Leader());
  for (NodeNumber i = 1; i <= world_.servers(); ++i) {
    const Standing& standing = world_.standing(i);
    if (standing.term != leader.term || standing.last != leader.last ||
        standing.applied != leader.last || standing.durable != leader.last) {
      return false;
    }
  }
  return true;
}

}  // namespace

std::unique_ptr<Subject> SimulateMachine(
    std::string name, std::vector<ClientKind::Share> operations,
    std::function<std::unique_ptr<MachineTrial>()> begin) {
  return std::make_unique<ProcessSubject>(Plan{
      .name = std::move(name),
      .trades =
          [operations = std::move(operations)](const SwarmOptions& options) {
            return std::vector<ClientKind>{
                {"clients", options.clients, options.client_pause, operations}};
          },
      .begin =
          [begin = std::move(begin)](ProcessWorld& world) {
            return std::make_unique<MachineRun>(world, begin());
          },
      .frame_text = DescribeFrame});
}

}  // namespace jaco::sim
