// Encodes and decodes namespaces and node pools for Nomad's API.

#ifndef JACO_JOBS_HTTP_NAMESPACE_JSON_H_
#define JACO_JOBS_HTTP_NAMESPACE_JSON_H_

#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/server/api.h"

namespace jaco::net {

// These return the rows by name, including the built-in ones. Every caller sees
// the default namespace, and the others if it has a permission there.
std::map<std::string, jobs::Namespace> VisibleNamespaces(
    const jobs::JobTables& tables, const server::Caller& caller);
std::map<std::string, jobs::NodePool> AllPools(const jobs::JobTables& tables);

std::string EncodeNamed(const jobs::Namespace& row);
std::string EncodeNamed(const jobs::NodePool& row);

// `name` comes from the URL path and may be empty. These fail with parse_failed
// or validation_failed.
absl::StatusOr<jobs::Command> DecodeNamespacePut(const std::string& name,
                                                 absl::string_view body);
absl::StatusOr<jobs::Command> DecodePoolPut(const std::string& name,
                                            absl::string_view body);

}  // namespace jaco::net

#endif  // JACO_JOBS_HTTP_NAMESPACE_JSON_H_
