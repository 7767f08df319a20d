// Tells another checkout of a project from another project that only has a
// directory of the same name.

#ifndef JACO_COMPOSE_CLI_BINDS_ORIGIN_H_
#define JACO_COMPOSE_CLI_BINDS_ORIGIN_H_

#include <string>

#include "absl/status/status.h"
#include "jaco/cli/command_answer.h"
#include "jaco/compose/compose.h"

namespace jaco::compose::cli {

// An origin is a list of words about the directory from which a stack was first
// applied: its host, its path, its git repository and its services.
class ProjectOrigin {
 public:
  ProjectOrigin(const ComposedJob& composed, const cmd::Json& deployed);

  // Returns the stack's origin, which stays the same in all its revisions.
  const std::string& text() const {
    return recorded_.empty() ? own_ : recorded_;
  }
  void RecordIn(jobs::Job& job) const;

  // These fail with conflict if the stack, or a volume with this origin, may
  // belong to another project. `changes` says that files would change.
  absl::Status CheckStack(bool changes = false) const;
  absl::Status CheckVolume(const std::string& origin, bool changes) const;

  // These return a warning if it is only a guess that the stack or the volume
  // is this project's, and an empty string otherwise.
  std::string WarningForStack() const;
  std::string WarningForVolume(const std::string& origin) const;

 private:
  std::string Warning(const std::string& origin,
                      const std::string& subject) const;
  absl::Status Check(const std::string& origin, const std::string& services,
                     bool changes) const;

  std::string name_;
  bool is_named_;
  bool is_recordable_;
  std::string own_, own_services_;
  std::string recorded_, deployed_services_;
};

// Makes the first container of `job`, and no other, record the origin of
// `source`. Does nothing if `source` has none.
void CopyOrigin(const jobs::Job& source, jobs::Job& job);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_BINDS_ORIGIN_H_
