#include "jaco/kv/service/keys_reply.h"

#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/service/etcd_errors.h"

namespace jaco::server {
namespace {

using etcd::Error;

// A visitor that moves each type of response into its field of KeysReply.
struct Filler {
  KeysReply& reply;

  void operator()(std::monostate) const {}
  void operator()(etcdserverpb::PutResponse&& answer) const {
    *reply.mutable_put() = std::move(answer);
  }
  void operator()(etcdserverpb::DeleteRangeResponse&& answer) const {
    *reply.mutable_delete_range() = std::move(answer);
  }
  void operator()(etcdserverpb::TxnResponse&& answer) const {
    *reply.mutable_txn() = std::move(answer);
  }
  void operator()(etcdserverpb::CompactionResponse&& answer) const {
    *reply.mutable_compact() = std::move(answer);
  }
  void operator()(etcdserverpb::LeaseGrantResponse&& answer) const {
    *reply.mutable_lease_grant() = std::move(answer);
  }
  void operator()(etcdserverpb::LeaseRevokeResponse&& answer) const {
    *reply.mutable_lease_revoke() = std::move(answer);
  }
};

absl::Status ErrorWithText(absl::string_view text) {
  const std::optional<Error> error = FindEtcdError(text);
  // A newer server may send errors that this build does not know.
  return error.has_value() ? etcd::MakeError(*error) : absl::UnknownError(text);
}

kv::Response ResponseIn(KeysReply reply) {
  switch (reply.answer_case()) {
    case KeysReply::kPut:
      return std::move(*reply.mutable_put());
    case KeysReply::kDeleteRange:
      return std::move(*reply.mutable_delete_range());
    case KeysReply::kTxn:
      return std::move(*reply.mutable_txn());
    case KeysReply::kCompact:
      return std::move(*reply.mutable_compact());
    case KeysReply::kLeaseGrant:
      return std::move(*reply.mutable_lease_grant());
    case KeysReply::kLeaseRevoke:
      return std::move(*reply.mutable_lease_revoke());
    default:
      return std::monostate();
  }
}

std::string EncodeApplyResult(kv::ApplyResult apply_result) {
  if (!apply_result.status.ok()) return EncodeError(apply_result.status);
  KeysReply reply;
  std::visit(Filler{reply}, std::move(apply_result.response));
  return reply.SerializeAsString();
}

}  // namespace

Applied EncodeResults(WriteResults written) {
  Applied applied{.index = written.index};
  if (written.results.size() == 1) {
    applied.result.reply = EncodeApplyResult(std::move(written.results[0]));
  }
  return applied;
}

WriteResults DecodeResults(const Applied& applied) {
  absl::StatusOr<KeysReply> reply = DecodeReply(applied.result.reply);
  WriteResults written{applied.index, {{.status = reply.status()}}};
  if (reply.ok()) written.results[0].response = ResponseIn(*std::move(reply));
  return written;
}

std::string EncodeError(const absl::Status& error) {
  KeysReply reply;
  reply.set_error(std::string(error.message()));
  return reply.SerializeAsString();
}

Applied AnswerWith(std::string reply) {
  Applied applied;
  applied.result.reply = std::move(reply);
  return applied;
}

absl::StatusOr<KeysReply> DecodeReply(absl::string_view bytes) {
  KeysReply reply;
  if (!reply.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return etcd::MakeError(Error::kCorrupt);
  }
  if (!reply.error().empty()) return ErrorWithText(reply.error());
  return reply;
}

}  // namespace jaco::server
