#include "jaco/jobs/http/volume_json.h"

#include <boost/json.hpp>
#include <charconv>
#include <cstdint>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "jaco/jobs/http/members_json.h"
#include "jaco/jobs/http/values_json.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/volume_copies.h"
#include "jaco/net/api/nomad_calls.h"

namespace jaco::jobs::http {
namespace {

namespace json = boost::json;
using job_body::Invalid;
using job_body::Members;

json::object ParametersValue(const VolumeOwner& owner) {
  json::object parameters;
  if (owner.mode() != 0)
    parameters["mode"] = absl::StrFormat("%04o", owner.mode());
  if (owner.uid() != 0) parameters["uid"] = absl::StrCat(owner.uid());
  if (owner.gid() != 0) parameters["gid"] = absl::StrCat(owner.gid());
  return parameters;
}

absl::Status ReadVolumeParameter(const Pair& parameter, VolumeOwner& owner) {
  const std::string& key = parameter.key();
  const std::string& text = parameter.value();
  const bool is_mode = key == "mode";
  if (!is_mode && key != "uid" && key != "gid") {
    return Invalid(absl::StrCat("unknown parameter ",
                                net::QuotedForMessage(key),
                                "; the plugin mkdir has mode, uid and gid"));
  }
  uint32_t number = 0;
  const char* const end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, number, is_mode ? 8 : 10);
  if (read.ec != std::errc() || read.ptr != end ||
      (is_mode && (number == 0 || number > 07777))) {
    return Invalid(
        absl::StrCat("the parameter ", key, " is ", net::QuotedForMessage(text),
                     ", but must be ",
                     is_mode ? "octal permissions such as 0750" : "a number"));
  }
  if (is_mode) owner.set_mode(number);
  if (key == "uid") owner.set_uid(number);
  if (key == "gid") owner.set_gid(number);
  return absl::OkStatus();
}

absl::Status ReadPluginSettings(const Members& members, Volume& volume) {
  const std::string plugin = members.String("PluginID");
  if (!plugin.empty() && plugin != "mkdir") {
    return Invalid(absl::StrCat("the volume plugin ",
                                net::QuotedForMessage(plugin),
                                " is not supported; use mkdir"));
  }
  if (volume.id().empty() && !members.String("HostPath").empty()) {
    return Invalid(
        "a new volume cannot have a host path; offer an existing directory as "
        "a static volume in the node's settings");
  }
  absl::Status status;
  for (const Members& capability : members.Objects("RequestedCapabilities")) {
    const std::string attachment = capability.String("AttachmentMode");
    if (!attachment.empty() && attachment != "file-system") {
      status.Update(net::NotSupportedYet("the attachment mode " +
                                         net::QuotedForMessage(attachment)));
    }
    volume.add_access_modes(capability.String("AccessMode"));
  }
  Pairs parameters;
  members.ReadPairs("Parameters", &parameters);
  for (const Pair& parameter : parameters) {
    status.Update(ReadVolumeParameter(parameter, *volume.mutable_owner()));
  }
  return status;
}

absl::StatusOr<VolumeSpec> ReadVolumeSpec(const Members& request) {
  const Members members = request.Object("Volume");
  if (!members.exists()) return Invalid("Volume must be specified");
  VolumeSpec spec;
  Volume& volume = spec.volume;
  volume.set_id(members.String("ID"));
  volume.set_name(members.String("Name"));
  volume.set_name_space(members.String("Namespace"));
  volume.set_host_id(members.String("NodeID"));
  volume.set_capacity_min_bytes(
      members.Number("RequestedCapacityMinBytes").value_or(0));
  volume.set_capacity_max_bytes(
      members.Number("RequestedCapacityMaxBytes").value_or(0));
  spec.pool = members.String("NodePool");
  for (const Members& one : members.Objects("Constraints")) {
    Constraint& constraint = *spec.constraints.Add();
    constraint.set_left(one.String("LTarget"));
    constraint.set_right(one.String("RTarget"));
    constraint.set_operand(one.String("Operand"));
    if (constraint.operand().empty()) constraint.set_operand("=");
  }
  absl::Status status = net::CheckNamespace(volume.name_space());
  status.Update(ReadPluginSettings(members, volume));
  if (!status.ok()) return status;
  return spec;
}

}  // namespace

std::string PathOfVolume(const Host& host, const Volume& volume) {
  const std::string* const directory =
      FindValue(host.facts().attributes(), "unique.storage.volume_dir");
  return directory == nullptr
             ? ""
             : absl::StrCat(*directory, "/", DirectoryOf(volume));
}

absl::string_view PoolOfVolume(const JobTables& tables, const Volume& volume) {
  const Host* const host = tables.FindHost(volume.host_id());
  return host == nullptr ? "" : PoolOf(host->facts());
}

json::object VolumeValue(const JobTables& tables, const Volume& volume) {
  const Host* const host = tables.FindHost(volume.host_id());
  const bool ready = host != nullptr && IsReady(*host) && !volume.deleting() &&
                     !(volume.missing() && volume.has_labelled_event());
  json::array capabilities;
  for (const std::string& mode : volume.access_modes()) {
    capabilities.push_back(
        json::object{{"AttachmentMode", "file-system"}, {"AccessMode", mode}});
  }
  return {{"ID", volume.id()},
          {"Name", volume.name()},
          {"Namespace", volume.name_space()},
          {"PluginID", "mkdir"},
          {"NodeID", volume.host_id()},
          {"NodeName", host == nullptr ? "" : host->facts().name()},
          {"NodePool", net::Text(PoolOfVolume(tables, volume))},
          {"HostPath", host == nullptr ? "" : PathOfVolume(*host, volume)},
          {"State", ready ? "ready" : "unavailable"},
          {"Named", volume.implicit()},
          {"Deleting", volume.deleting()},
          {"CapacityBytes", 0},
          {"RequestedCapacityMinBytes", volume.capacity_min_bytes()},
          {"RequestedCapacityMaxBytes", volume.capacity_max_bytes()},
          {"RequestedCapabilities", std::move(capabilities)},
          {"Parameters", ParametersValue(volume.owner())},
          {"CreateIndex", volume.create_index()},
          {"ModifyIndex", volume.modify_index()},
          {"CreateTime", UnixNanos(volume.create_unix_ms())},
          {"ModifyTime", UnixNanos(volume.modify_unix_ms())}};
}

std::string EncodeVolume(const JobTables& tables, const Volume& volume,
                         bool with_allocations) {
  json::object object = VolumeValue(tables, volume);
  if (with_allocations) {
    json::array& users = object["Allocations"].emplace_array();
    for (const Allocation* user : tables.UsersOf(volume)) {
      users.push_back(StubValue(tables, *user, {}));
    }
  }
  return json::serialize(object);
}

std::string EncodeClaim(const VolumeClaim& claim) {
  return json::serialize(
      json::object{{"ID", claim.id()},
                   {"Namespace", NamespaceText(claim.job_id())},
                   {"JobID", JobIdText(claim.job_id())},
                   {"TaskGroupName", claim.group()},
                   {"Slot", claim.slot()},
                   {"AllocID", claim.allocation_id()},
                   {"NodeID", claim.host_id()},
                   {"VolumeID", claim.volume_id()},
                   {"VolumeName", claim.volume_name()},
                   {"CreateIndex", claim.create_index()},
                   {"ModifyIndex", claim.create_index()}});
}

absl::StatusOr<VolumeSpec> DecodeVolumeSpec(absl::string_view body) {
  return job_body::Decode<VolumeSpec>(body, ReadVolumeSpec);
}

}  // namespace jaco::jobs::http
