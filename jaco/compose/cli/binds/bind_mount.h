// The mounts of a job that stand for paths of the project.

#ifndef JACO_COMPOSE_CLI_BINDS_BIND_MOUNT_H_
#define JACO_COMPOSE_CLI_BINDS_BIND_MOUNT_H_

#include <set>
#include <string>
#include <vector>

#include "jaco/cli/command_answer.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::compose::cli {

inline constexpr char kSlotVariable[] = "${NOMAD_ALLOC_INDEX}";

// A mount of the deployed job. It is empty if there is none.
struct DeployedMount {
  bool IsWritableCopy() const {
    return json["type"].Text() == "bind" && !json["readonly"].IsTrue() &&
           !DigestOf(source()).empty();
  }
  std::string source() const { return json["source"].Text(); }
  // Returns one of the `volume_options`.
  cmd::Json Option(absl::string_view name) const;
  // Returns the digest of the upload that has `path`, or an empty string.
  std::string DigestOf(const std::string& path) const;
  std::string SeedDigest() const { return DigestOf(Option("seed").Text()); }

  cmd::Json task, json;
};
std::vector<DeployedMount> DeployedMountsOf(const cmd::Json& job);

// Returns the volumes of the job that stand for paths of the project.
std::set<std::string> BindVolumesOf(const cmd::Json& job);

// A mount of the job that is being applied.
struct BindMount {
  // Adds an upload for this mount, and returns its directory.
  std::string AddUpload(absl::string_view purpose,
                        const std::string& digest) const;
  // Returns the files of which the task had a writable copy, if it had one.
  std::string FormerDigest() const;

  jobs::Group* group = nullptr;
  jobs::Task* task = nullptr;
  jobs::Mount* mount = nullptr;
  DeployedMount before;  // The task's mount at the same target.
};
std::vector<BindMount> MountsOfVolume(
    jobs::Job& job, const std::string& volume,
    const std::vector<DeployedMount>& deployed);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_BINDS_BIND_MOUNT_H_
