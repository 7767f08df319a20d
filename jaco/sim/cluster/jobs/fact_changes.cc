#include "jaco/sim/cluster/jobs/fact_changes.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::sim {
namespace {

struct FactChange {
  std::string name;
  jobs::HostFacts facts;
};

// Returns `facts` with the value of one attribute in `other`, for each
// attribute.
std::vector<FactChange> AttributeChanges(const jobs::HostFacts& other,
                                         const jobs::HostFacts& facts) {
  std::vector<FactChange> changes;
  for (const jobs::Pair& pair : other.attributes()) {
    changes.push_back({pair.key(), facts});
    jobs::SetValue(pair.key(), pair.value(),
                   changes.back().facts.mutable_attributes());
  }
  for (int i = 0; i < facts.attributes_size(); ++i) {
    const std::string& key = facts.attributes(i).key();
    if (jobs::FindValue(other.attributes(), key) != nullptr) continue;
    changes.push_back({key, facts});
    changes.back().facts.mutable_attributes()->DeleteSubrange(i, 1);
  }
  return changes;
}

}  // namespace

std::string ChangeOneFact(const jobs::HostFacts& other, jobs::HostFacts& facts,
                          Prng& prng) {
  std::vector<FactChange> changes = AttributeChanges(other, facts);
  const auto* type = jobs::HostFacts::descriptor();
  for (int i = 0; i < type->field_count(); ++i) {
    if (type->field(i)->number() == jobs::HostFacts::kAttributesFieldNumber)
      continue;
    jobs::HostFacts source = other;
    changes.push_back({type->field(i)->name(), facts});
    jobs::HostFacts::GetReflection()->SwapFields(&source, &changes.back().facts,
                                                 {type->field(i)});
  }
  const std::string before = facts.SerializeAsString();
  std::erase_if(changes, [&before](const FactChange& change) {
    return change.facts.SerializeAsString() == before;
  });
  if (changes.empty()) return "";
  FactChange& chosen = changes[prng.Below(changes.size())];
  facts = std::move(chosen.facts);
  // The models take a node's pool from its class.
  if (chosen.name == "node_pool") facts.set_node_class(facts.node_pool());
  if (chosen.name == "node_class") facts.set_node_pool(facts.node_class());
  return chosen.name;
}

jobs::HostFacts Reconfigured(jobs::HostFacts drawn, Prng& prng) {
  if (prng.Chance(1, 2)) drawn.mutable_name()->front() = 'k';
  jobs::SetValue("rack", absl::StrCat(prng.Below(2)), drawn.mutable_meta());
  if (prng.Chance(1, 3)) return drawn;
  const auto renumber = [](std::string* address) {
    absl::StrReplaceAll({{"10.0.", "10.1."}}, address);
  };
  renumber(drawn.mutable_address());
  if (drawn.has_mesh()) renumber(drawn.mutable_mesh()->mutable_endpoint());
  for (jobs::HostNetwork& network : *drawn.mutable_networks())
    renumber(network.mutable_address());
  return drawn;
}

bool HasFacts(const jobs::Host& row, jobs::HostFacts facts) {
  if (facts.has_mesh()) {
    const jobs::MeshFacts& known = row.facts().mesh();
    *facts.mutable_mesh()->mutable_faults() = known.faults();
    facts.mutable_mesh()->set_reach(known.reach());
  }
  return facts.SerializeAsString() == row.facts().SerializeAsString();
}

}  // namespace jaco::sim
