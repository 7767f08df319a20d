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

namespace jaco::jobs::http {

// These return the rows by name, including the built-in ones. Every caller sees
// the default namespace, and the others if it has a permission there.
std::map<std::string, Namespace> VisibleNamespaces(
    const JobTables& tables, const server::Caller& caller);
std::map<std::string, NodePool> AllPools(const JobTables& tables);

std::string EncodeNamed(const Namespace& row);
std::string EncodeNamed(const NodePool& row);

// `name` comes from the URL path and may be empty. These fail with parse_failed
// or validation_failed.
absl::StatusOr<Command> DecodeNamespacePut(const std::string& name,
                                           absl::string_view body);
absl::StatusOr<Command> DecodePoolPut(const std::string& name,
                                      absl::string_view body);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_NAMESPACE_JSON_H_
