// The state and services that all allocations of an agent share.

#ifndef JACO_AGENT_RUNNER_RUNNER_CONTEXT_H_
#define JACO_AGENT_RUNNER_RUNNER_CONTEXT_H_

#include <optional>
#include <set>
#include <string>

#include "jaco/agent/runner/agent_files.h"
#include "jaco/agent/runner/agent_options.h"
#include "jaco/agent/runner/record.pb.h"
#include "jaco/agent/runner/servers.h"
#include "jaco/base/prng.h"
#include "jaco/jobs/template/template.h"

namespace jaco::agent {

class AllocRunner;
class ImageKeeper;

struct PreviousWriter {
  std::string allocation_id;
  std::string place;  // What it writes to, for messages.
};

// What an allocation needs from the rest of the agent. No method calls back
// before it returns.
class AgentServices {
 public:
  virtual ~AgentServices() = default;

  // Says that the result of AllocRunner::WantedInputs has changed.
  virtual void OnInputsWanted() = 0;
  // Sends a request for one chunk of a disk or an upload. The node's requests
  // share a queue, in which each task may have one.
  virtual void Transfer(jobs::AgentCall call, Servers::Done done) = 0;
  // Returns the digests of the blobs that tasks are downloading.
  virtual std::set<std::string>& BlobDownloads() = 0;
  // Returns null if the agent has no NodeImages.
  virtual ImageKeeper* Images() { return nullptr; }
  // Returns true if the node's networks know the allocation as a mesh member.
  virtual bool IsInMesh(const std::string& id) const = 0;
  // See VolumeKeeper::CheckUsable.
  virtual absl::Status CheckVolume(const std::string& directory) const = 0;
  // Returns null if the allocation is not on this node.
  virtual const AllocRunner* FindRunner(const std::string& id) = 0;
  // Returns a stopping allocation that can still write to data that `next`
  // takes over.
  virtual std::optional<PreviousWriter> FindPreviousWriter(
      const jobs::Assignment& next) = 0;
};

struct RunnerContext {
  const AgentOptions& options;
  const AgentDeps& outside;
  AgentFiles& files;
  const Identity& identity;
  Prng& prng;
  const jobs::Inputs& inputs;  // The values that the servers last sent.
  AgentServices& agent;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_RUNNER_RUNNER_CONTEXT_H_
