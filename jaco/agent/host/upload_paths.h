// Where the agent keeps an allocation's uploads, out of the reach of its tasks.

#ifndef JACO_AGENT_HOST_UPLOAD_PATHS_H_
#define JACO_AGENT_HOST_UPLOAD_PATHS_H_

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace jaco::agent {

// A file of an uploaded image, with its namespace and then its digests, one per
// line.
inline constexpr char kUploadOriginFile[] = "/origin";

// Returns the directory with the allocation's blobs, named by their digests.
inline std::string UploadsPath(absl::string_view root,
                               absl::string_view allocation) {
  return absl::StrCat(root, "/tasks/", allocation, "/.uploads");
}

// Returns the directory of a task's image, in skopeo's format "dir".
inline std::string UploadedImagePath(absl::string_view root,
                                     absl::string_view allocation,
                                     absl::string_view task) {
  return absl::StrCat(UploadsPath(root, allocation), "/image-", task);
}

}  // namespace jaco::agent

#endif  // JACO_AGENT_HOST_UPLOAD_PATHS_H_
