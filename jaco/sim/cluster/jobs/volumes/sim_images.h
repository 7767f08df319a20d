// A simulation of a registry, and of the images on one node.

#ifndef JACO_SIM_CLUSTER_JOBS_VOLUMES_SIM_IMAGES_H_
#define JACO_SIM_CLUSTER_JOBS_VOLUMES_SIM_IMAGES_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/env/node_images.h"
#include "jaco/base/prng.h"
#include "jaco/env/event_loop.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/checkers/findings.h"

namespace jaco::sim {

// Has one tag, and only the image that the tag stands for now.
struct SimRegistry {
  std::string Digest() const {
    return absl::StrCat("sha256:", std::string(48, '0'),
                        absl::Hex(pushes, absl::kZeroPad16));
  }
  bool Serves(const std::string& digest) const {
    return is_up && digest == Digest();
  }

  uint64_t pushes = 0;
  bool is_up = true;
};

// An image consists of its digest. Misuse is reported as task_image.
class SimImages final : public agent::NodeImages {
 public:
  // All references must outlive this object.
  SimImages(const SimRegistry& registry, const jobs::JobTables& tables,
            Findings& findings, Prng prng)
      : registry_(registry),
        tables_(tables),
        findings_(findings),
        prng_(prng) {}

  void OnAgentStart(env::EventLoop& loop) { loop_ = &loop; }
  void Wipe() { images_.clear(); }
  // Stores and holds an image, as a pull does.
  void Store(const std::string& pinned_name) {
    images_[pinned_name].is_held = true;
  }
  bool Has(const std::string& pinned_name) const {
    return images_.contains(pinned_name);
  }
  // Notes which images no job version names. Called before each entry.
  void NoteUnused();
  void OnProcessStart(const std::string& allocation,
                      const std::string& pinned_name);

  void Hold(const images::Target& target, Done done) override;
  void Download(const images::Target& target, Done done) override;
  void Resolve(const images::Request& request,
               Reply<images::Found> reply) override;
  void Read(const images::Request& request,
            Reply<images::Chunk> reply) override;
  void Write(const images::Target& target, images::Chunk chunk,
             Done done) override;
  // Evicts every image that is not held.
  void Sweep(Reply<std::vector<std::string>> reply) override;
  void Release(const std::string& pinned_name) override;

 private:
  struct Image {
    bool is_held = true;
    bool was_unused = false;  // Since the last sweep.
  };

  template <typename Callback, typename Value>
  void Respond(Callback done, Value value);
  absl::Status Pull(const std::string& job, const std::string& digest);

  const SimRegistry& registry_;
  const jobs::JobTables& tables_;
  Findings& findings_;
  Prng prng_;
  env::EventLoop* loop_ = nullptr;
  // Both are keyed by pinned name.
  std::map<std::string, Image> images_;
  std::map<std::string, std::string> incoming_;
};

// Returns the pinned name of the image of the job's first task, or an empty
// string.
std::string PinnedImageOf(const jobs::Job& job);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_VOLUMES_SIM_IMAGES_H_
