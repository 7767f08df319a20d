// What a job records about an image.

#ifndef JACO_JOBS_IMAGES_IMAGE_FACTS_H_
#define JACO_JOBS_IMAGES_IMAGE_FACTS_H_

#include <cstddef>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::images {

// The number of images that one request to the API may ask about.
inline constexpr size_t kQueriesMax = 8;

// Returns the name under which nodes keep an image for one job. The image may
// be private, so its digest alone gives no other job access to it.
inline std::string PinnedName(absl::string_view job_key,
                              absl::string_view digest) {
  return absl::StrCat(digest, " ", job_key);
}

// Returns the key of the stack whose images, variables and volumes `job` may
// use, or an empty string. The ID of such a job begins with the stack's name
// and a slash, and its first container has an `image_user`. Servers below
// feature level 10, which do not check the submitter's access to the stack,
// refuse that setting.
absl::string_view StackOf(const jobs::Job& job);

// Returns the key of the job as which `job` acts, and for which nodes keep its
// images: its stack, its parent, or the job itself.
absl::string_view OwnerOf(const jobs::Job& job);

// Returns true if the image's name refers to a file on the nodes.
bool IsLocalFile(absl::string_view name);

// Returns `image_volumes`, `image_user` and `image_healthcheck` for an image's
// JSON configuration, which is untrusted. Malformed members are ignored.
jobs::Container FactsOfConfig(absl::string_view config);

}  // namespace jaco::images

#endif  // JACO_JOBS_IMAGES_IMAGE_FACTS_H_
