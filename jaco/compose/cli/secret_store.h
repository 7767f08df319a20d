// Keeps a deployment's secrets in the variables that its tasks may read.
//
// Each value of a secret gets a numbered item, which the job's templates name.
// A changed secret therefore rolls out like any other change, a rollback
// restores the earlier value, and the job reveals nothing about the value.

#ifndef JACO_COMPOSE_CLI_SECRET_STORE_H_
#define JACO_COMPOSE_CLI_SECRET_STORE_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "jaco/cli/command_answer.h"
#include "jaco/jobs/client/command_client.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::compose::cli {

// Only `Save` and `DeleteAll` change the cluster, and they leave the items that
// an operator wrote. Methods that send requests return false after printing an
// error.
class SecretStore {
 public:
  // `client` must outlive the store.
  SecretStore(jobs::cli::JobClient* client, std::string deployment)
      : client_(client), deployment_(std::move(deployment)) {}

  // Learns which items the revisions use. Call it first, with the deployed job
  // or a null value.
  bool LoadRevisions(const cmd::Json& current);

  // Returns the most specific variable that the task may read, or an empty
  // string if the deployment's name cannot be part of a path.
  std::string PathFor(const jobs::Group& group, const jobs::Task& task) const;

  // Makes `file` render `value`, from the variable at `path`.
  bool Add(const std::string& path, const std::string& name,
           const std::string& value, jobs::Template& file);
  // Like `Add`, but all revisions share one item, which gets the new value.
  bool Replace(const std::string& path, const std::string& name,
               const std::string& value, jobs::Template& file);
  // Makes `file` render what `Replace` stored earlier. Returns false if the
  // current revision does not use that item, or if it has been deleted.
  bool Reuse(const std::string& path, const std::string& name,
             jobs::Template& file) const;

  // Writes the new items, and removes those that no revision uses.
  bool Save();
  bool DeleteAll();

 private:
  using Items = std::map<std::string, std::string>;
  using ItemsByPath = std::map<std::string, std::set<std::string>>;
  struct Variable {
    int64_t index = 0;  // 0 if the variable does not exist.
    Items stored;
    Items wanted;
  };

  Variable* Load(const std::string& path);
  Variable& Remember(const std::string& path, const cmd::Json& json);
  void LoadUnused();
  std::string ItemFor(const std::string& path, const std::string& name,
                      const std::string& encoded);
  bool Set(const std::string& path, const std::string& item,
           const std::string& encoded, jobs::Template& file);
  bool MakeRoom(const std::string& path);
  bool Write(const std::string& path, const Variable& variable);

  jobs::cli::JobClient* const client_;
  const std::string deployment_;
  std::map<std::string, Variable> variables_;
  ItemsByPath used_;  // By any revision.
  ItemsByPath used_by_current_;
  // The items of each version, if all versions that are running are known.
  std::map<int64_t, ItemsByPath> used_by_version_;
  // The items of the new, the current, the last stable and running revisions.
  ItemsByPath needed_;
  // A variable that has changed since this index keeps its unused items,
  // because another client may be about to submit a job that uses them.
  int64_t settled_index_ = 0;
};

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_SECRET_STORE_H_
