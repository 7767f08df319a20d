// Nomad's JSON for files and resource usage, and jaco's for usage history.

#ifndef JACO_JOBS_HTTP_CLIENT_INSPECT_JSON_H_
#define JACO_JOBS_HTTP_CLIENT_INSPECT_JSON_H_

#include <string>

#include "absl/strings/string_view.h"
#include "jaco/jobs/inspect/inspect.pb.h"

namespace jaco::jobs::http {

// Returns a file name as it is, or with C escapes if it is not valid UTF-8.
std::string FileNameText(absl::string_view name);

std::string EncodeInspected(const inspect::FileInfo& file);
std::string EncodeInspected(const inspect::Listing& listing);
std::string EncodeInspected(const inspect::AllocationUsage& usage);
std::string EncodeInspected(const inspect::NodeUsage& usage);
std::string EncodeInspected(const inspect::History& history);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_CLIENT_INSPECT_JSON_H_
