#include "jaco/jobs/http/volumes/copy_json.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/base/unicode.h"
#include "jaco/jobs/health/volume_health.h"
#include "jaco/jobs/http/members_json.h"
#include "jaco/jobs/http/values_json.h"
#include "jaco/jobs/model/restore_event.h"
#include "jaco/jobs/state/copies/copy_queries.h"
#include "jaco/jobs/state/teams.h"

namespace jaco::jobs::http {
namespace {

namespace json = boost::json;
using job_body::Invalid;
using job_body::Members;

constexpr Duration kDefaultBackupInterval = Seconds(24 * 3600);
constexpr uint64_t kKeptBackupsMax = 100'000;

json::array CopyStatusesValue(const JobTables& tables,
                              const CopyStatuses& statuses) {
  json::array list;
  for (const CopyStatus& one : statuses) {
    const BackupRepository* target = tables.FindRepository(one.repository());
    const bool may_be_lost =
        target != nullptr && IsDamaged(*target) && one.success_unix_ms() != 0;
    json::object object{{"Kind", KindName(one.kind())},
                        {"Repository", one.repository()},
                        {"SuccessTime", UnixNanos(one.success_unix_ms())},
                        {"FailureTime", UnixNanos(one.failure_unix_ms())},
                        {"Error", one.error()},
                        {"Damaged", one.is_damaged() || may_be_lost}};
    if (may_be_lost && one.error().empty())
      object["Error"] =
          "the repository has missing or corrupt data, so backups may be lost";
    if (one.kind() == COPY_KIND_PRUNE)
      object["ReadTime"] = UnixNanos(one.read_unix_ms());
    list.push_back(std::move(object));
  }
  return list;
}

void AddBackups(const JobTables& tables, const VolumeOperation& operation,
                ShownBackups shown, json::object& object) {
  json::array list;
  for (const VolumeSnapshot& one : operation.result().snapshots()) {
    if (one.id().empty()) {  // The last entry of an incomplete listing.
      if (operation.kind() == COPY_KIND_LIST)
        object["Warning"] =
            "the list is incomplete, because there are too many volumes; name "
            "a volume to see its backups";
      continue;
    }
    if (!operation.name_space().empty() &&
        one.volume().name_space() != operation.name_space())
      continue;
    if (shown == ShownBackups::kOwn &&
        !IsOfPresentNamespace(tables, one.volume())) {
      if (operation.kind() == COPY_KIND_LIST)
        object["Warning"] = absl::StrCat(
            "some backups may be from an earlier namespace named ",
            operation.name_space(), ", so only an operator's token lists them");
      continue;
    }
    const RestoreSource source =
        RestoreSourceOf(one.volume()).value_or(RestoreSource());
    list.push_back(
        json::object{{"ID", one.id()},
                     {"Time", UnixNanos(one.unix_ms())},
                     {"Name", one.volume().name()},
                     {"Namespace", one.volume().name_space()},
                     {"NodeName", one.host_name()},
                     {"Bytes", one.bytes()},
                     {"RestoredFrom", source.backup_id},
                     {"RestoredFromTime", UnixNanos(source.unix_ms)}});
  }
  object["Backups"] = std::move(list);
  if (!operation.result().next_page_start().empty()) object["More"] = true;
}

json::object OperationValue(const JobTables& tables,
                            const VolumeOperation& operation,
                            ShownBackups shown) {
  json::array items;
  for (const VolumeOperation::Item& item : operation.items()) {
    items.push_back(json::object{{"Name", item.name()},
                                 {"SourceID", item.source_id()},
                                 {"TargetID", item.target_id()},
                                 {"Backup", item.snapshot()}});
  }
  const VolumeResult& result = operation.result();
  json::object object{
      {"ID", operation.id()},
      {"Kind", KindName(operation.kind())},
      {"Phase", absl::AsciiStrToLower(absl::StripPrefix(
                    VolumeOperation::Phase_Name(operation.phase()), "PHASE_"))},
      {"Namespace", operation.name_space()},
      {"Items", std::move(items)},
      {"NodeID", operation.host_id()},
      {"NodeName", HostNameOf(tables, operation.host_id())},
      {"PeerName", HostNameOf(tables, operation.peer_id())},
      {"Repository", operation.repository()},
      {"Scheduled", operation.scheduled()},
      {"BytesDone", result.bytes_done()},
      {"BytesTotal", result.bytes_total()},
      {"Pause", result.pause_ns()},
      {"Error", result.error()},
      {"Warning", result.warning()},
      {"CreateIndex", operation.create_index()},
      {"ModifyIndex", operation.modify_index()},
      {"CreateTime", UnixNanos(operation.create_unix_ms())},
      {"ModifyTime", UnixNanos(operation.modify_unix_ms())},
      {"StopTime", UnixNanos(operation.stop_unix_ms())}};
  if (shown != ShownBackups::kNone)
    AddBackups(tables, operation, shown, object);
  return object;
}

absl::StatusOr<CopyRequest> ReadCopyRequest(const Members& members) {
  CopyRequest request{.kind = members.String("Kind"),
                      .name_space = members.String("Namespace"),
                      .volume = members.String("Volume"),
                      .node = members.String("Node"),
                      .repository = members.String("Repository"),
                      .listing = members.String("Listing"),
                      .backup = members.String("Backup"),
                      .new_name = members.String("Name"),
                      .interval_ns = members.Integer("Interval"),
                      .after = members.Number("After"),
                      .all = members.Bool("All"),
                      .paged = members.Bool("Paged"),
                      .alone = members.Bool("Alone"),
                      .off = members.Bool("Off"),
                      .accepts_loss = members.Bool("AcceptLoss")};
  if (request.kind.empty()) return Invalid("Kind must be specified");
  if (request.kind == "list" || request.kind == "check") return request;
  if (request.kind != "restore" && request.kind != "adopt") {
    if (request.all || request.volume.empty())
      return Invalid("the request must name one volume");
  } else if (request.all != request.volume.empty()) {
    return Invalid("give either a volume or --all");
  }
  if (request.all && !(request.backup + request.new_name).empty())
    return Invalid("--backup and --name cannot be combined with --all");
  if (request.off && (!request.node.empty() || request.interval_ns != 0))
    return Invalid("--node and --every cannot be combined with --off");
  return request;
}

// Without keys, restic would use the credentials of the node's cloud account.
absl::Status ReadBackupSecrets(const Members& members,
                               BackupRepository& repository) {
  BackupSecrets secrets;
  secrets.set_passphrase(members.String("Passphrase"));
  if (repository.location().starts_with("s3:")) {
    secrets.set_access_key_id(members.String("AccessKeyID"));
    secrets.set_secret_access_key(members.String("SecretAccessKey"));
    secrets.set_region(members.String("Region"));
    secrets.set_ca_certificate(members.String("CACertificate"));
    if (repository.location().find_first_of("@?#") != std::string::npos)
      return Invalid(
          "the URL of a repository must not contain credentials, a query or a "
          "fragment");
    if (secrets.ByteSizeLong() != 0 && (secrets.access_key_id().empty() ||
                                        secrets.secret_access_key().empty()))
      return Invalid(
          "a repository in S3 needs an access key and a secret key; set "
          "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
  }
  if (secrets.ByteSizeLong() != 0 && secrets.passphrase().empty())
    return Invalid("a repository needs a passphrase");
  if (absl::c_any_of(
          absl::StrCat(secrets.passphrase(), secrets.access_key_id(),
                       secrets.secret_access_key(), secrets.region()),
          absl::ascii_iscntrl))
    return Invalid(
        "the passphrase and the keys must each be one line without control "
        "characters");
  // `jaco backup` has the same minimum.
  constexpr size_t kPassphraseCharactersMin = 8;
  if (!secrets.passphrase().empty() &&
      CountCharacters(secrets.passphrase()) < kPassphraseCharactersMin)
    return Invalid(absl::StrCat("the passphrase needs at least ",
                                kPassphraseCharactersMin, " characters"));
  repository.set_secrets(secrets.SerializeAsString());
  return absl::OkStatus();
}

void ReadRetention(const Members& members, BackupRepository& repository) {
  bool is_given = false;
  const auto count = [&](const char* name) {
    const auto number = members.Number(name);
    is_given = is_given || number.has_value();
    return static_cast<uint32_t>(std::min(number.value_or(0), kKeptBackupsMax));
  };
  repository.set_keep_last(count("KeepLast"));
  repository.set_keep_daily(count("KeepDaily"));
  repository.set_keep_weekly(count("KeepWeekly"));
  repository.set_keep_monthly(count("KeepMonthly"));
  if (is_given) return;
  repository.set_keep_last(10);
  repository.set_keep_daily(7);
  repository.set_keep_weekly(4);
  repository.set_keep_monthly(6);
}

absl::StatusOr<RepositoryRequest> ReadRepository(const Members& members) {
  BackupRepository repository;
  const std::string location = members.String("Location");
  if (absl::string_view node = location;
      absl::ConsumePrefix(&node, "node:") && !node.empty()) {
    repository.set_host_id(std::string(node));
  } else if (location.starts_with("s3:") || location.starts_with("/")) {
    repository.set_location(location);
  } else {
    return Invalid(
        "the location must be s3:URL, an absolute path, or node:NODE");
  }
  repository.set_interval_ns(members.Find("Interval") == nullptr
                                 ? kDefaultBackupInterval.nanoseconds()
                                 : members.Integer("Interval"));
  repository.set_backs_up_cluster(members.Bool("Cluster"));
  if (repository.backs_up_cluster() && repository.interval_ns() == 0)
    return Invalid("backups of the cluster need a schedule");
  members.ReadStrings("Volumes", repository.mutable_volumes());
  for (std::string& pattern : *repository.mutable_volumes()) {
    if (!absl::StrContains(pattern, '/')) pattern.insert(0, "*/");
  }
  ReadRetention(members, repository);
  if (absl::Status status = ReadBackupSecrets(members, repository);
      !status.ok())
    return status;
  return RepositoryRequest{std::move(repository),
                           members.Bool("OpenOnAnyNode")};
}

}  // namespace

std::string EncodeCopy(const JobTables& tables, const Volume& copy) {
  json::object object = VolumeValue(tables, copy);
  object["Copy"] = StateName(copy.state());
  object["OriginID"] = OriginOf(copy);
  object["Missing"] = copy.missing();
  object["DataTime"] = UnixNanos(copy.data_unix_ms());
  object["UseTime"] = UnixNanos(UseTimeOf(copy));
  object["ExpireTime"] = UnixNanos(copy.expire_unix_ms());
  object["Statuses"] = CopyStatusesValue(tables, copy.statuses());
  object["Standby"] = nullptr;
  if (copy.has_standby()) {
    object["Standby"] =
        json::object{{"NodeID", copy.standby().host_id()},
                     {"NodeName", HostNameOf(tables, copy.standby().host_id())},
                     {"Interval", copy.standby().interval_ns()}};
  }
  json::array& history = object["History"].emplace_array();
  for (const VolumeEvent& event : copy.history())
    history.push_back(json::object{{"Time", UnixNanos(event.unix_ms())},
                                   {"Message", event.message()}});
  return json::serialize(object);
}

std::string EncodeOperation(const JobTables& tables,
                            const VolumeOperation& operation,
                            ShownBackups shown) {
  return json::serialize(OperationValue(tables, operation, shown));
}

std::string EncodeCopyPlan(const JobTables& tables, const CopyPlan& plan,
                           ShownBackups shown) {
  json::array operations, errors;
  for (const std::string& id : plan.operation_ids) {
    if (const VolumeOperation* one = tables.FindOperation(id))
      operations.push_back(OperationValue(tables, *one, shown));
  }
  for (const absl::Status& error : plan.errors)
    errors.push_back(net::Text(error.message()));
  return json::serialize(json::object{{"Operations", std::move(operations)},
                                      {"Notes", TextsValue(plan.notes)},
                                      {"Errors", std::move(errors)}});
}

std::string EncodeRepository(const JobTables& tables,
                             const BackupRepository& repository) {
  return json::serialize(json::object{
      {"Name", repository.name()},
      {"Location", repository.host_id().empty()
                       ? repository.location()
                       : "node:" + HostNameOf(tables, repository.host_id())},
      {"Interval", repository.interval_ns()},
      {"Volumes", TextsValue(repository.volumes())},
      {"Cluster", repository.backs_up_cluster()},
      {"KeepLast", repository.keep_last()},
      {"KeepDaily", repository.keep_daily()},
      {"KeepWeekly", repository.keep_weekly()},
      {"KeepMonthly", repository.keep_monthly()},
      {"Statuses", CopyStatusesValue(tables, repository.statuses())},
      {"Unrestored", TextsValue(repository.unrestored())}});
}

absl::StatusOr<CopyRequest> DecodeCopyRequest(absl::string_view body) {
  return job_body::Decode<CopyRequest>(body, ReadCopyRequest);
}

absl::StatusOr<RepositoryRequest> DecodeRepository(absl::string_view body) {
  return job_body::Decode<RepositoryRequest>(body, ReadRepository);
}

}  // namespace jaco::jobs::http
