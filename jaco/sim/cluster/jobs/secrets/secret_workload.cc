#include "jaco/sim/cluster/jobs/secrets/secret_workload.h"

#include <iterator>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/state/job_state.h"

namespace jaco::sim {
namespace {

template <typename Items>
const auto& AnyItemOf(const Items& items, Prng& prng) {
  return *std::next(items.begin(), static_cast<int>(prng.Below(items.size())));
}

std::string PathOfSecret(const std::string& name) {
  return name.substr(name.find(':') + 1);
}

}  // namespace

SecretWorkload::SecretWorkload(World& world, const fsm::ClusterState& state)
    : world_(world),
      state_(state),
      owner_(world.queue().NewOwner()),
      rules_(state.Get<jobs::JobState>().tables(), world.findings()) {}

std::string SecretWorkload::DrawName(Prng& prng) const {
  const jobs::JobTables& tables = state_.Get<jobs::JobState>().tables();
  if (tables.versions().empty()) return "default:nomad/jobs";
  const jobs::Job& job = AnyItemOf(tables.versions(), prng).second.job();
  const jobs::Group& group = AnyItemOf(job.groups(), prng);
  const std::vector<std::string> names =
      OwnSecrets(job, group.name(), AnyItemOf(group.tasks(), prng).name());
  return AnyItemOf(names, prng);
}

void SecretWorkload::Do(uint64_t draw) {
  Prng prng(draw);
  const std::string name = DrawName(prng);
  server::VariableRequest request{.path = PathOfSecret(name)};
  // Sometimes the same path exists in two namespaces.
  if (!prng.Chance(1, 4)) request.name_space = name.substr(0, name.find(':'));
  if (prng.Chance(1, 6)) {
    request.verb = server::VariableRequest::Verb::kRemove;
  } else {
    server::Items& items = request.items.emplace();
    items["value"] =
        absl::StrCat(request.name_space, ":", request.path, " ", ++writes_);
    if (!last_path_.empty() && prng.Chance(1, 5)) items["peek"] = last_path_;
    last_path_ = request.path;
  }
  Send(static_cast<NodeNumber>(prng.Between(1, world_.servers())),
       std::move(request));
}

void SecretWorkload::Send(NodeNumber number, server::VariableRequest request) {
  world_.queue().Schedule(world_.now(), owner_, {EventKind::kClient, number},
                          [this, number, request = std::move(request)] {
                            server::Server* up = world_.node(number).server();
                            if (up == nullptr) return;
                            up->Get<server::Variables>().Change(
                                server::Caller::Local(), request,
                                [](const auto&) {});
                          });
}

std::string SecretWorkload::WhyNotConverged() {
  const NodeNumber leader = world_.Leader();
  std::map<std::string, std::string> lines;
  for (const auto& [key, row] :
       state_.Get<fsm::VariableState>().variables().rows()) {
    const fsm::VariableName name(key);
    if (!absl::StartsWith(name.path, "nomad/jobs")) continue;
    if (leader == kWorld) return "there is no leader";
    auto items =
        world_.node(leader).server()->Get<server::Variables>().Open(row);
    if (!items.ok()) return std::string(items.status().message());
    if (items->contains("peek")) {
      Send(leader, {.verb = server::VariableRequest::Verb::kRemove,
                    .path = std::string(name.path),
                    .name_space = std::string(name.name_space)});
      return absl::StrCat("the variable ", name.path, " is not removed");
    }
    lines[absl::StrCat(name.name_space, ":", name.path)] =
        absl::StrCat((*items)["value"], " ", row.modify_index(), "\n");
  }
  return rules_.Mismatch(
      [&lines](const std::string& name) { return lines[name]; });
}

}  // namespace jaco::sim
