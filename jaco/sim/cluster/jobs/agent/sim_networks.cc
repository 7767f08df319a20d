#include "jaco/sim/cluster/jobs/agent/sim_networks.h"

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

void SimNetworks::LosePower() {
  networks_.clear();
  mesh_ = {};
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

void SimNetworks::OnProcessStart(const agent::ProcessId& id,
                                 const agent::ProcessSpec& spec) {
  const bool exists = absl::c_any_of(networks_, [&](const auto& one) {
    return one.first.allocation == id.allocation &&
           one.second.result.namespace_path == spec.network_namespace;
  });
  if (!exists && !spec.network_namespace.empty()) {
    Fail(id.allocation, "starts a task in a network that it does not have");
  }
}

absl::StatusOr<agent::TaskNetwork> SimNetworks::Create(
    const agent::NetworkId& id, const agent::NetworkSpec& spec) {
  if (networks_.contains(id)) return networks_[id].result;
  const bool is_mesh = spec.mode == agent::NetworkSpec::Mode::kMesh;
  if (is_mesh && !mesh_status_.ok()) return mesh_status_;
  if (observer_.FailsSetup(id.allocation)) {
    return absl::UnavailableError("a port is in use");
  }
  for (const auto& [other, network] : networks_) {
    if (is_mesh && network.mesh.address == spec.mesh.address) {
      Fail(id.allocation,
           absl::StrCat("takes the address ", spec.mesh.address, ", which ",
                        other.allocation, " has not released"));
    }
    const auto taken = absl::c_find_first_of(
        spec.ports, network.ports, [](const auto& a, const auto& b) {
          return a.address == b.address && a.port == b.port;
        });
    if (taken == spec.ports.end()) continue;
    Fail(id.allocation, absl::StrCat("publishes port ", taken->port, ", which ",
                                     other.allocation, " has not released"));
  }
  agent::TaskNetwork result{.dns = {.servers = {"172.26.0.1"}}};
  ++created_;
  if (spec.mode != agent::NetworkSpec::Mode::kHost) {
    result.namespace_path = absl::StrCat("/netns/", created_);
  }
  if (spec.mode == agent::NetworkSpec::Mode::kBridge) {
    result.address =
        absl::StrCat("172.26.", 1 + created_ / 256 % 255, ".", created_ % 256);
  }
  if (is_mesh) result.address = spec.mesh.address;
  networks_[id] = {spec.ports, result, spec.mesh};
  return result;
}

void SimNetworks::CheckMembership(const std::string& allocation,
                                  const agent::MeshSpec& spec) {
  std::vector<std::string> networks;
  for (const agent::MeshMember& member : mesh_.members) {
    if (member.allocation != allocation || member.address != spec.address ||
        member.job != spec.job) {
      continue;
    }
    for (const agent::MeshMembership& one : member.networks) {
      networks.push_back(one.network);
    }
  }
  if (std::ranges::is_permutation(networks, spec.networks)) return;
  Fail(allocation, "joins mesh networks in which the view does not have it");
}

// The agent may die after the network was created and before it learns that.
void SimNetworks::Acquire(
    const agent::NetworkId& id, agent::NetworkSpec spec,
    absl::AnyInvocable<void(absl::StatusOr<agent::TaskNetwork>)> done) {
  CheckMembership(id.allocation, spec.mesh);
  Order([this, id, spec = std::move(spec), done = std::move(done)]() mutable {
    Order([result = Create(id, spec), done = std::move(done)]() mutable {
      done(result);
    });
  });
}

void SimNetworks::RemoveIf(
    absl::FunctionRef<bool(const agent::NetworkId&)> condition) {
  std::erase_if(networks_, [&](const auto& one) {
    const agent::NetworkId& id = one.first;
    if (!condition(id)) return false;
    if (supervisors_.IsRunning(id.allocation, id.task)) {
      Fail(id.allocation, "loses its network while a task runs");
    }
    return true;
  });
}

void SimNetworks::Release(const agent::NetworkId& id,
                          absl::AnyInvocable<void()> done) {
  Order([this, id, done = std::move(done)]() mutable {
    RemoveIf([&](const agent::NetworkId& one) {
      return id.task.empty() ? one.allocation == id.allocation : one == id;
    });
    done();
  });
}

void SimNetworks::Sweep(std::set<std::string> kept) {
  RemoveIf([&](const agent::NetworkId& id) {
    return !kept.contains(id.allocation);
  });
}

void SimNetworks::SetServiceSource(ServiceSource source) {
  source_ = std::move(source);
}

}  // namespace jaco::sim
