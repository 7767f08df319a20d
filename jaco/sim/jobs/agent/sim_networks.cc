#include "jaco/sim/jobs/agent/sim_networks.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace jaco::sim {

void SimNetworks::OnAgentStart(const env::Clock& clock, env::EventLoop& loop,
                               Prng prng) {
  clock_ = &clock;
  loop_ = &loop;
  prng_ = prng;
  last_order_ = clock.Now();
}

void SimNetworks::Fail(const std::string& allocation, absl::string_view what) {
  findings_.Report("task_network",
                   absl::StrCat("allocation ", allocation, " ", what));
}

void SimNetworks::Order(env::Task task) {
  last_order_ = std::max(last_order_, clock_->Now()) + Milliseconds(1) +
                prng_.Tail(Milliseconds(20));
  loop_->After(last_order_ - clock_->Now(), std::move(task));
}

void SimNetworks::OnProcessStart(const env::ProcessId& id,
                                 const env::ProcessSpec& spec) {
  const bool exists = absl::c_any_of(networks_, [&](const auto& one) {
    return one.first.allocation == id.allocation &&
           one.second.result.namespace_path == spec.network_namespace;
  });
  if (!exists && !spec.network_namespace.empty()) {
    Fail(id.allocation, "starts a task in a network that it does not have");
  }
}

absl::StatusOr<env::TaskNetwork> SimNetworks::Create(
    const env::NetworkId& id, const env::NetworkSpec& spec) {
  if (networks_.contains(id)) return networks_[id].result;
  if (observer_.FailsSetup(id.allocation)) {
    return absl::UnavailableError("a port is in use");
  }
  for (const auto& [other, network] : networks_) {
    const auto taken = absl::c_find_first_of(
        spec.ports, network.ports, [](const auto& a, const auto& b) {
          return a.address == b.address && a.port == b.port;
        });
    if (taken == spec.ports.end()) continue;
    Fail(id.allocation, absl::StrCat("publishes port ", taken->port, ", which ",
                                     other.allocation, " has not released"));
  }
  env::TaskNetwork result{.dns = {.servers = {"172.26.0.1"}}};
  ++created_;
  if (spec.mode != env::NetworkSpec::Mode::kHost) {
    result.namespace_path = absl::StrCat("/netns/", created_);
  }
  if (spec.mode == env::NetworkSpec::Mode::kBridge) {
    result.address =
        absl::StrCat("172.26.", 1 + created_ / 256 % 255, ".", created_ % 256);
  }
  networks_[id] = {spec.ports, result};
  return result;
}

// The agent may die after the network was created and before it learns that.
void SimNetworks::Acquire(
    const env::NetworkId& id, env::NetworkSpec spec,
    absl::AnyInvocable<void(absl::StatusOr<env::TaskNetwork>)> done) {
  Order([this, id, spec = std::move(spec), done = std::move(done)]() mutable {
    Order([result = Create(id, spec), done = std::move(done)]() mutable {
      done(result);
    });
  });
}

void SimNetworks::RemoveIf(
    absl::FunctionRef<bool(const env::NetworkId&)> condition) {
  std::erase_if(networks_, [&](const auto& one) {
    const env::NetworkId& id = one.first;
    if (!condition(id)) return false;
    if (supervisors_.IsRunning(id.allocation, id.task)) {
      Fail(id.allocation, "loses its network while a task runs");
    }
    return true;
  });
}

void SimNetworks::Release(const env::NetworkId& id,
                          absl::AnyInvocable<void()> done) {
  Order([this, id, done = std::move(done)]() mutable {
    RemoveIf([&](const env::NetworkId& one) {
      return id.task.empty() ? one.allocation == id.allocation : one == id;
    });
    done();
  });
}

void SimNetworks::Sweep(std::set<std::string> kept) {
  RemoveIf(
      [&](const env::NetworkId& id) { return !kept.contains(id.allocation); });
}

void SimNetworks::SetServiceSource(ServiceSource source) {
  source_ = std::move(source);
}

}  // namespace jaco::sim
