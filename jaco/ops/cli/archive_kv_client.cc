#include "jaco/ops/cli/archive_kv_client.h"

#include <utility>

#include "absl/memory/memory.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/kv/mvcc/lease_table.h"
#include "jaco/kv/proto/gateway_json.h"
#include "jaco/kv/rocksdb/rocksdb_store_export.h"

namespace jaco::cmd {
namespace {

using etcdserverpb::LeaseTimeToLiveRequest;
using etcdserverpb::LeaseTimeToLiveResponse;
using etcdserverpb::RangeRequest;
using etcdserverpb::RangeResponse;

// Returns true if the range has no upper bound.
bool IsEndless(const RangeRequest& request) {
  return request.range_end() == absl::string_view("\0", 1);
}

std::string JsonOf(const google::protobuf::Message& message) {
  std::string json;
  etcd::AppendGatewayJson(message, &json);
  return json;
}

}  // namespace

absl::StatusOr<std::unique_ptr<ArchiveKvClient>> ArchiveKvClient::Open(
    const std::string& path, const PassphraseOptions& seal,
    const CliWorld& world) {
  if (path == "-") {
    return MakeError(ErrorCode::kValidationFailed,
                     "cannot use standard input, because the keys are read "
                     "twice: specify a file");
  }
  auto archive = ArchiveInput::Open(path, seal, world);
  if (!archive.ok()) return archive.status();
  if (!(*archive)->has_keys()) {
    return MakeError(ErrorCode::kValidationFailed,
                     absl::StrCat(path, " has no keys"));
  }
  ArchiveKvClient counted(*std::move(archive));
  absl::Status status = counted.Count();
  if (!status.ok()) return status;
  archive = ArchiveInput::Open(path, seal, world);
  if (!archive.ok()) return archive.status();
  auto keys = absl::WrapUnique(new ArchiveKvClient(*std::move(archive)));
  keys->count_ = counted.count_;
  return keys;
}

absl::Status ArchiveKvClient::Count() {
  int64_t count = 0;
  while (!ended_) {
    absl::Status status = ReadNextChunk();
    if (!status.ok()) return status;
    count += static_cast<int64_t>(waiting_.size());
    waiting_.clear();
  }
  count_ = count;
  return absl::OkStatus();
}

absl::Status ArchiveKvClient::ReadNextChunk() {
  const auto bytes = archive_->Next();
  if (!bytes.ok()) return bytes.status();
  ended_ = bytes->empty();
  const absl::Status status =
      ended_ ? reader_.Finish()
             : reader_.Add(*bytes, [this](absl::string_view part) {
                 return reader_.parts() == 1 ? absl::OkStatus() : Take(part);
               });
  return status.ok() ? status : WithFilePath(archive_->path(), status);
}

absl::Status ArchiveKvClient::Take(absl::string_view part) {
  const auto take_metadata = [this](absl::string_view name,
                                    absl::string_view value) {
    const auto lease = kv::LeaseOfMetadataName(name, value);
    if (lease.has_value()) leases_.insert(*lease);
  };
  const auto take_row = [this](absl::string_view key, const kv::Row& row) {
    mvccpb::KeyValue& kv = waiting_.emplace_back();
    kv.set_key(key.data(), key.size());
    kv.mutable_value()->assign(row.value.data(), row.value.size());
    kv.set_create_revision(row.create_revision);
    kv.set_mod_revision(row.mod_revision);
    kv.set_version(row.version);
    kv.set_lease(row.lease);
  };
  const auto revision = kv::ReadChunk(part, take_metadata, take_row);
  if (!revision.has_value()) {
    return MakeError(ErrorCode::kDataLoss, "its keys cannot be read");
  }
  if (const absl::Status status = verifier_.Add(part); !status.ok()) {
    return MakeError(ErrorCode::kDataLoss, status.message());
  }
  revision_ = *revision;
  return absl::OkStatus();
}

absl::StatusOr<RangeResponse> ArchiveKvClient::Range(
    const RangeRequest& request) {
  RangeResponse response;
  while (true) {
    while (waiting_.empty() && !ended_) {
      absl::Status status = ReadNextChunk();
      if (!status.ok()) return status;
    }
    if (waiting_.empty()) break;
    mvccpb::KeyValue& next = waiting_.front();
    if (!IsEndless(request) && next.key() >= request.range_end()) break;
    if (next.key() >= request.key()) {
      response.set_more(response.kvs_size() == request.limit());
      if (response.more()) break;
      *response.add_kvs() = std::move(next);
    }
    waiting_.pop_front();
  }
  response.mutable_header()->set_revision(revision_);
  response.set_count(count_);
  return response;
}

LeaseTimeToLiveResponse ArchiveKvClient::TimeToLive(int64_t lease) const {
  LeaseTimeToLiveResponse response;
  const auto found = leases_.find(lease);
  response.set_id(lease);
  response.set_ttl(found == leases_.end() ? -1 : found->second);
  response.set_grantedttl(found == leases_.end() ? 0 : found->second);
  return response;
}

absl::StatusOr<std::string> ArchiveKvClient::Post(absl::string_view path,
                                                  const std::string& json) {
  absl::string_view text = json;
  if (path == "/lease/timetolive") {
    LeaseTimeToLiveRequest request;
    absl::Status parsed = etcd::ParseGatewayJson(&text, &request);
    if (!parsed.ok()) return parsed;
    return JsonOf(TimeToLive(request.id()));
  }
  RangeRequest request;
  absl::Status parsed = etcd::ParseGatewayJson(&text, &request);
  if (!parsed.ok()) return parsed;
  const auto response = Range(request);
  if (!response.ok()) return response.status();
  return JsonOf(*response);
}

}  // namespace jaco::cmd
