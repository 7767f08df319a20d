// Encodes key store replies for transfer between servers.

#ifndef JACO_KV_SERVICE_KEYS_REPLY_H_
#define JACO_KV_SERVICE_KEYS_REPLY_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/service/keys_call.pb.h"
#include "jaco/kv/service/write_results.h"
#include "jaco/server/replica/forwarder.h"

namespace jaco::server {

// Convert the results of a forwarded command to and from the leader's reply.
// The reply for a group is empty.
Applied EncodeResults(WriteResults written);
WriteResults DecodeResults(const Applied& applied);

// Returns a serialized KeysReply that carries the etcd error `error`.
std::string EncodeError(const absl::Status& error);

// Wraps a serialized KeysReply as the result of a proposal or a leader call.
Applied AnswerWith(std::string reply);

// Parses a KeysReply. Returns the error that the reply carries, if any, or
// kCorrupt if `bytes` cannot be parsed.
absl::StatusOr<KeysReply> DecodeReply(absl::string_view bytes);

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_KEYS_REPLY_H_
