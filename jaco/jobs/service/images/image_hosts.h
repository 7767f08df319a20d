// Chooses the nodes that are asked about the image of a task.

#ifndef JACO_JOBS_SERVICE_IMAGES_IMAGE_HOSTS_H_
#define JACO_JOBS_SERVICE_IMAGES_IMAGE_HOSTS_H_

#include <string>
#include <vector>

#include "jaco/jobs/images/images.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

struct ImageHosts {
  struct Entry {
    std::string id, name;
    bool is_user = false;  // True if it has a replica or a volume of the group.
    // Its latest allocation that runs the same image name without a digest.
    std::string allocation_id;
  };
  std::vector<Entry> entries;  // The users first, in a stable order.
  bool is_partial = false;     // True if a user cannot be asked.
};

// `job` need not be registered.
ImageHosts ChooseImageHosts(const JobTables& tables, const Job& job,
                            const Group& group, const Task& task,
                            const images::Request& request);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_IMAGES_IMAGE_HOSTS_H_
