#include "jaco/jobs/service/images/image_relay.h"

#include <set>
#include <string>

#include "absl/algorithm/container.h"
#include "jaco/jobs/images/image_facts.h"
#include "jaco/jobs/model/constraint.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/volume_copies.h"

namespace jaco::jobs {
namespace {

constexpr Duration kImageGrantTime = Seconds(120);

bool NamesImage(const Group& group, absl::string_view digest) {
  return absl::c_any_of(group.tasks(), [&](const Task& task) {
    return task.container().image_digest() == digest;
  });
}

images::Advice AdviseOnHeld(const JobTables& tables, const images::Call& call) {
  std::set<std::string> unused(call.held().begin(), call.held().end());
  for (const auto& [index, version] : tables.versions()) {
    for (const Group& group : version.job().groups()) {
      for (const Task& task : group.tasks()) {
        const std::string& digest = task.container().image_digest();
        if (!digest.empty())
          unused.erase(
              images::PinnedName(images::OwnerOf(version.job()), digest));
      }
    }
  }
  images::Advice advice;
  advice.mutable_unused()->Add(unused.begin(), unused.end());
  return advice;
}

// Any node may have the image, but those that have run the job come first.
images::Advice AdviseOnPeers(const JobTables& tables, const Host& reader,
                             const images::Target& target) {
  std::set<std::string> likely;
  for (const Allocation* one : tables.AllocationsOf(target.job()))
    likely.insert(one->host_id());
  constexpr char kArchitecture[] = "${attr.cpu.arch}";
  images::Advice advice;
  for (const bool is_likely : {true, false}) {
    for (const auto& [id, host] : tables.hosts()) {
      if (likely.contains(id) == is_likely && id != reader.id() &&
          ServesImages(host) &&
          SideOn(kArchitecture, host) == SideOn(kArchitecture, reader))
        advice.add_peers(id);
    }
  }
  return advice;
}

}  // namespace

bool ServesImages(const Host& host) {
  return IsReady(host) && HasLevel10Agent(host) &&
         SideOn("${attr.driver.docker}", host) == "1";
}

void ImageRelay::OnRequest(const AgentRequest& request, Instant now) {
  images::Request asked;
  if (!asked.ParseFromString(request.image()) ||
      asked.step() != images::Request::STEP_FETCH)
    return;
  std::erase_if(grants_, [now](const auto& one) { return one.second < now; });
  grants_[{request.host_id(),
           images::PinnedName(asked.target().job(), asked.target().digest())}] =
      now + kImageGrantTime;
}

bool ImageRelay::MayRead(const JobTables& tables, const Host& reader,
                         const images::Target& target, Instant now) const {
  for (const auto& [serial, one] : tables.IndexOfHost(reader.id()).unfinished) {
    if (images::OwnerOf(tables.VersionOf(*one).job()) == target.job() &&
        NamesImage(tables.GroupOf(*one), target.digest()))
      return true;
  }
  const auto grant = grants_.find(
      {reader.id(), images::PinnedName(target.job(), target.digest())});
  return grant != grants_.end() && now <= grant->second;
}

ImageRelay::Decision ImageRelay::Decide(const JobTables& tables,
                                        const AgentCall& call,
                                        Instant now) const {
  const Host* reader = tables.FindHostBySecret(call.secret());
  images::Call asked;
  Decision decision;
  if (reader == nullptr || !asked.ParseFromString(call.images())) {
    decision.result.set_error("the node or its request is not known");
  } else if (!asked.has_read()) {
    decision.result.set_data(AdviseOnHeld(tables, asked).SerializeAsString());
  } else if (asked.read().step() != images::Request::STEP_READ ||
             !MayRead(tables, *reader, asked.read().target(), now)) {
    decision.result.set_error("no allocation of this node uses that image");
  } else if (asked.peer().empty()) {
    decision.result.set_data(
        AdviseOnPeers(tables, *reader, asked.read().target())
            .SerializeAsString());
  } else {
    decision.request.set_host_id(asked.peer());
    decision.request.set_image(asked.read().SerializeAsString());
  }
  return decision;
}

}  // namespace jaco::jobs
