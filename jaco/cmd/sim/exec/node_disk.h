// Executes the disk requests of one node between its start and its crash.

#ifndef JACO_CMD_SIM_EXEC_NODE_DISK_H_
#define JACO_CMD_SIM_EXEC_NODE_DISK_H_

#include <boost/json.hpp>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/cmd/sim/exec/node_line.h"
#include "jaco/env/file_system.h"

namespace jaco::sim {

class NodeDisk {
 public:
  // `files` must outlive this object.
  NodeDisk(env::FileSystem& files, std::string directory)
      : files_(files), directory_(std::move(directory)) {}

  // Returns the body of the response.
  boost::json::object Execute(const DiskLine& request);

  // Returns the last I/O error or out-of-space error, or OK if there was none.
  const absl::Status& last_fault() const { return last_fault_; }

 private:
  absl::Status Apply(const DiskLine& request, boost::json::object& response);
  absl::StatusOr<env::File*> Open(const std::string& path, bool create);

  env::FileSystem& files_;
  const std::string directory_;
  std::map<std::string, std::unique_ptr<env::File>> open_;
  absl::Status last_fault_;
};

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_EXEC_NODE_DISK_H_
