#include "jaco/ops/cli/live_source.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "google/protobuf/message.h"
#include "jaco/base/error.h"
#include "jaco/base/host_port.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/ops/cli/import_source.h"

namespace jaco::cmd {
namespace {

constexpr absl::Duration kSourceTimeout = absl::Seconds(10);
// To start at an old revision, etcd reads all history after it.
constexpr absl::Duration kWatchTimeout = absl::Minutes(1);
// jaco sorts a snapshot before it sends the first byte.
constexpr absl::Duration kDownloadTimeout = absl::Minutes(15);

}  // namespace

absl::Status LiveSource::Open() {
  for (const absl::string_view url : absl::StrSplit(address_.url, ',')) {
    EtcdAddress member = address_;
    member.url = std::string(url);
    auto remote = EtcdRemoteOf(member);
    if (!remote.ok()) return remote.status();
    members_.push_back(*std::move(remote));
  }
  absl::Status status;
  do {
    status = ReadHeader().status();
  } while (absl::IsUnavailable(status) && member_ != 0);
  return status;
}

absl::Status LiveSource::FailOver(const absl::Status& error) {
  const net::HttpRemote& remote = members_[member_];
  // Once the source has responded, the options are known to be right.
  const absl::string_view advice =
      cluster_id_ != 0 ? "" : EtcdAdviceFor(error.message(), remote);
  // The HTTP client takes a demand for a certificate for a sign of a peer port.
  const absl::string_view reason =
      absl::StrContains(error.message(), "port for servers")
          ? "the TLS handshake failed"
          : error.message();
  const std::string message =
      absl::StrCat("source ", JoinHostPort(remote.host, remote.port), ": ",
                   reason, advice.empty() ? "" : "; ", advice);
  // A login may help if authentication has just been enabled.
  const bool is_denied = absl::IsPermissionDenied(error) ||
                         absl::StrContains(message, "authentication failed") ||
                         (address_.user.empty() &&
                          absl::StrContains(message, "user name is empty"));
  calls_.reset();
  watch_.reset();
  token_.clear();
  member_ = (member_ + 1) % members_.size();
  return MakeError(
      is_denied ? ErrorCode::kPermissionDenied : ErrorCode::kPeerUnreachable,
      message);
}

absl::Status LiveSource::LogIn() {
  if (address_.user.empty()) return absl::OkStatus();
  etcdserverpb::AuthenticateRequest request;
  request.set_name(address_.user);
  request.set_password(address_.password);
  etcdserverpb::AuthenticateResponse response;
  token_.clear();
  const absl::Status status = Call("Auth/Authenticate", request, &response);
  token_ = response.token();
  return absl::StrContains(status.message(), "authentication is not enabled")
             ? absl::OkStatus()
             : status;
}

absl::Status LiveSource::Call(absl::string_view method,
                              const google::protobuf::Message& request,
                              google::protobuf::Message* response) {
  if (!calls_.has_value()) {
    calls_.emplace(members_[member_]);
    if (absl::Status s = LogIn(); !s.ok()) return s;
  }
  calls_->Begin(method, request, token_);
  calls_->EndRequests();
  const absl::StatusOr<bool> found = calls_->Next(response, kSourceTimeout);
  if (!found.ok()) return found.status();
  if (!*found) return absl::UnavailableError("the call had no response");
  return calls_->Next(response, kSourceTimeout).status();
}

template <typename Response>
absl::StatusOr<Response> LiveSource::Ask(
    absl::string_view method, const google::protobuf::Message& request) {
  Response response;
  absl::Status status = Call(method, request, &response);
  if (absl::IsUnauthenticated(status) && LogIn().ok()) {  // The token expired.
    status = Call(method, request, &response);
  }
  if (status.ok()) return response;
  return absl::IsOutOfRange(status) ? status : FailOver(status);
}

absl::StatusOr<etcdserverpb::RangeResponse> LiveSource::Range(
    const etcdserverpb::RangeRequest& request) {
  auto response = Ask<etcdserverpb::RangeResponse>("KV/Range", request);
  if (!response.ok()) return response;
  if (cluster_id_ == 0) cluster_id_ = response->header().cluster_id();
  if (cluster_id_ == response->header().cluster_id()) return response;
  return MakeError(
      ErrorCode::kConflict,
      absl::StrCat(address_.url, " has responded with different cluster IDs"));
}

absl::StatusOr<etcdserverpb::ResponseHeader> LiveSource::ReadHeader() {
  etcdserverpb::RangeRequest request;
  request.set_key(std::string(1, '\0'));
  request.set_count_only(true);
  const auto response = Range(request);
  if (!response.ok()) return response.status();
  return response->header();
}

absl::StatusOr<etcdserverpb::LeaseLeasesResponse> LiveSource::Leases() {
  return Ask<etcdserverpb::LeaseLeasesResponse>(
      "Lease/LeaseLeases", etcdserverpb::LeaseLeasesRequest());
}

// With one call at a time, clients could grant leases faster than this reads.
absl::StatusOr<std::vector<int64_t>> LiveSource::GrantedTtls(
    const std::vector<int64_t>& leases) {
  // The HTTP/2 session queues calls beyond the limit of the server.
  constexpr size_t kBatchCalls = 1000;
  std::vector<int64_t> ttls;
  while (ttls.size() < leases.size()) {
    // This connects, or replaces an expired token.
    if (absl::Status s = ReadHeader().status(); !s.ok()) return s;
    std::vector<std::string> requests;
    for (size_t i = ttls.size();
         i < leases.size() && requests.size() < kBatchCalls; ++i) {
      etcdserverpb::LeaseTimeToLiveRequest request;
      request.set_id(leases[i]);
      requests.push_back(request.SerializeAsString());
    }
    const auto responses = calls_->CallAll("Lease/LeaseTimeToLive", requests,
                                           token_, kSourceTimeout);
    if (!responses.ok()) return FailOver(responses.status());
    for (const std::string& bytes : *responses) {
      etcdserverpb::LeaseTimeToLiveResponse response;
      if (!response.ParseFromString(bytes)) {
        return FailOver(absl::UnavailableError("a response cannot be parsed"));
      }
      ttls.push_back(response.grantedttl());
    }
  }
  return ttls;
}

absl::StatusOr<LiveSource::Snapshot> LiveSource::Download() {
  if (absl::Status s = ReadHeader().status(); !s.ok()) return s;
  const auto download = [this](EtcdClient::TakeBytes take) {
    calls_->Begin("Maintenance/Snapshot", etcdserverpb::SnapshotRequest(),
                  token_);
    calls_->EndRequests();
    for (etcdserverpb::SnapshotResponse part;;) {
      const absl::StatusOr<bool> found = calls_->Next(&part, kDownloadTimeout);
      if (!found.ok()) return FailOver(found.status());
      if (!*found) return absl::OkStatus();
      if (absl::Status s = take(part.blob()); !s.ok()) return s;
    }
  };
  absl::StatusOr<ImportSource> source = DownloadSource(download, world_);
  if (!source.ok()) return source.status();
  return Snapshot{std::move(source->history), std::move(source->auth)};
}

absl::Status LiveSource::Watch(kv::Revision from) {
  if (absl::Status s = ReadHeader().status(); !s.ok()) return s;
  etcdserverpb::WatchRequest request;
  etcdserverpb::WatchCreateRequest& create = *request.mutable_create_request();
  create.set_key(std::string(1, '\0'));
  create.set_range_end(create.key());
  create.set_start_revision(from);
  watch_.emplace(members_[member_]).Begin("Watch/Watch", request, token_);
  const auto created = NextEvents();
  if (!created.ok() || !created->canceled()) return created.status();
  return FailOver(absl::UnavailableError(created->cancel_reason()));
}

absl::StatusOr<etcdserverpb::WatchResponse> LiveSource::NextEvents() {
  etcdserverpb::WatchResponse response;
  absl::StatusOr<bool> found = false;
  if (watch_.has_value()) found = watch_->Next(&response, kWatchTimeout);
  if (!found.ok()) return FailOver(found.status());
  if (!*found) return FailOver(absl::UnavailableError("the watch has ended"));
  return response;
}

// etcd 3.4 lacks AuthStatus, so only the names of its users and roles count.
absl::StatusOr<std::string> LiveSource::UsersVersion() {
  auto users = Ask<etcdserverpb::AuthUserListResponse>(
      "Auth/UserList", etcdserverpb::AuthUserListRequest());
  if (!users.ok()) return users.status();
  auto roles = Ask<etcdserverpb::AuthRoleListResponse>(
      "Auth/RoleList", etcdserverpb::AuthRoleListRequest());
  if (!roles.ok()) return roles.status();
  if (users->users().empty() && roles->roles().empty()) return std::string();
  etcdserverpb::AuthStatusResponse auth;
  const absl::Status status =
      Call("Auth/AuthStatus", etcdserverpb::AuthStatusRequest(), &auth);
  if (!status.ok() && !absl::IsUnimplemented(status)) return FailOver(status);
  users->clear_header();
  roles->clear_header();
  auth.clear_header();
  return absl::StrCat(users->SerializeAsString(), "/",
                      roles->SerializeAsString(), "/",
                      auth.SerializeAsString());
}

// Unlike NOSPACE, this alarm also stops deletions and lease expiry.
absl::Status LiveSource::Freeze() {
  const auto header = ReadHeader();
  if (!header.ok()) return header.status();
  etcdserverpb::AlarmRequest request;
  request.set_action(etcdserverpb::AlarmRequest::ACTIVATE);
  request.set_memberid(header->member_id());
  request.set_alarm(etcdserverpb::CORRUPT);
  const auto response =
      Ask<etcdserverpb::AlarmResponse>("Maintenance/Alarm", request);
  if (!response.ok()) return response.status();
  // In etcd 3.4 and 3.5, a later NOSPACE alarm cancels the effect of this one,
  // so try a harmless write. No lease has the ID 0.
  etcdserverpb::LeaseRevokeResponse revoked;
  const absl::Status write =
      Call("Lease/LeaseRevoke", etcdserverpb::LeaseRevokeRequest(), &revoked);
  if (absl::IsDataLoss(write)) return absl::OkStatus();
  if (!write.ok() && !absl::IsNotFound(write)) return FailOver(write);
  return MakeError(ErrorCode::kConflict,
                   "the source accepts writes despite its CORRUPT alarm: run "
                   "`etcdctl alarm disarm` there, and repeat the command");
}

absl::StatusOr<bool> LiveSource::IsFrozen() {
  etcdserverpb::AlarmRequest request;
  request.set_alarm(etcdserverpb::CORRUPT);
  const auto response =
      Ask<etcdserverpb::AlarmResponse>("Maintenance/Alarm", request);
  if (!response.ok()) return response.status();
  return !response->alarms().empty();
}

}  // namespace jaco::cmd
