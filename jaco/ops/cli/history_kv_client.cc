#include "jaco/ops/cli/history_kv_client.h"

#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/error.h"
#include "jaco/kv/etcd_snapshot/bolt_reader.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/proto/gateway_json.h"
#include "jaco/kv/proto/kv.pb.h"
#include "jaco/ops/cli/import_source.h"

namespace jaco::cmd {

absl::Status HistoryKvClient::Load(kv::History& history,
                                   const CliWorld& world) {
  auto file = NewImportFile(world);
  if (!file.ok()) return file.status();
  file_ = *std::move(file);
  summary_ = history.summary();
  history.Rewind();
  uint64_t offset = 0;
  for (mvccpb::Event event;;) {
    const absl::StatusOr<bool> found = history.Next(&event);
    if (!found.ok() || !*found) return found.status();
    if (event.type() == mvccpb::Event::DELETE) {
      rows_.erase(event.kv().key());
      continue;
    }
    const std::string row = event.kv().SerializeAsString();
    if (absl::Status s = file_->WriteAt(offset, row); !s.ok()) return s;
    rows_[event.kv().key()] = {offset, row.size()};
    offset += row.size();
  }
}

// The count is that of all keys, which is enough to show the progress.
absl::Status HistoryKvClient::Range(const etcdserverpb::RangeRequest& request,
                                    etcdserverpb::RangeResponse& response) {
  response.mutable_header()->set_revision(summary_.revision);
  response.set_count(static_cast<int64_t>(rows_.size()));
  const kv::KeyRange range = kv::RangeOf(request.key(), request.range_end());
  for (auto row = rows_.lower_bound(range.begin); row != rows_.end(); ++row) {
    if (range.end.has_value() && row->first >= *range.end) break;
    response.set_more(response.kvs_size() == request.limit());
    if (response.more()) break;
    const auto bytes =
        kv::bolt::ReadExactly(*file_, row->second.offset, row->second.size);
    if (!bytes.ok()) return bytes.status();
    if (!response.add_kvs()->ParseFromString(*bytes)) {
      return MakeError(ErrorCode::kDataLoss, "a temporary file is corrupt");
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> HistoryKvClient::Post(absl::string_view path,
                                                  const std::string& json) {
  absl::string_view text = json;
  std::string out;
  if (path == "/lease/timetolive") {
    etcdserverpb::LeaseTimeToLiveRequest request;
    if (auto s = etcd::ParseGatewayJson(&text, &request); !s.ok()) return s;
    const auto lease = summary_.leases.find(request.id());
    etcdserverpb::LeaseTimeToLiveResponse response;
    response.set_ttl(lease == summary_.leases.end() ? -1 : lease->second);
    response.set_grantedttl(response.ttl());
    etcd::AppendGatewayJson(response, &out);
    return out;
  }
  etcdserverpb::RangeRequest request;
  if (auto s = etcd::ParseGatewayJson(&text, &request); !s.ok()) return s;
  etcdserverpb::RangeResponse response;
  if (absl::Status s = Range(request, response); !s.ok()) return s;
  etcd::AppendGatewayJson(response, &out);
  return out;
}

}  // namespace jaco::cmd
