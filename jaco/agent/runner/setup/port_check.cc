#include "jaco/agent/runner/setup/port_check.h"

#include <cstdint>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/host_port.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::agent {
namespace {

constexpr int kCheckedPortsMax = 16;

bool BelongsToSibling(const TaskContext& context, const jobs::Port& port) {
  return absl::c_any_of(context.group().tasks(), [&](const jobs::Task& task) {
    return task.name() != context.task.name() &&
           absl::c_linear_search(task.container().ports(), port.label());
  });
}

}  // namespace

void PortCheck::Start(Processes& processes, const ProcessId& id,
                      const TaskContext& context,
                      const std::function<void()>& done) {
  state_ = std::make_shared<State>();
  for (const jobs::Port& port : context.assignment.ports()) {
    if (state_->pending == kCheckedPortsMax) break;
    if (BelongsToSibling(context, port)) continue;
    Probe probe;
    probe.timeout = kTimeout;
    probe.address = jobs::AddressOf(port, context.options.facts);
    probe.port = static_cast<uint16_t>(port.number());
    const std::string text =
        absl::StrCat("port \"", port.label(), "\" (",
                     JoinHostPort(probe.address, probe.port),
                     ") was already in use on this node");
    ++state_->pending;
    processes.Ask(
        id, probe,
        [weak = std::weak_ptr(state_), text, done](const ProbeResult& result) {
          const std::shared_ptr<State> state = weak.lock();
          if (state == nullptr) return;
          if (result.passed) state->conflict = text;
          if (--state->pending == 0) done();
        });
  }
}

}  // namespace jaco::agent
