// The codes and texts of etcd's errors. The checkers have their own table, so
// that a mistake in the server's table is a violation.

#ifndef JACO_SIM_CLUSTER_KV_MODEL_ERROR_TABLE_H_
#define JACO_SIM_CLUSTER_KV_MODEL_ERROR_TABLE_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/proto/error.h"

namespace jaco::sim::key_api {

absl::string_view ExpectedText(etcd::Error error);
absl::Status ExpectedStatus(etcd::Error error);

// Returns what is wrong with the code or text of `status`, or an empty string.
// `method` is the gRPC path of the call.
std::string ErrorProblem(absl::string_view method, const absl::Status& status);

}  // namespace jaco::sim::key_api

#endif  // JACO_SIM_CLUSTER_KV_MODEL_ERROR_TABLE_H_
