// Changes the files of a project volume while tasks may be using them.

#ifndef JACO_JOBS_FILES_TREE_EDIT_H_
#define JACO_JOBS_FILES_TREE_EDIT_H_

#include <sys/stat.h>

#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "jaco/jobs/files/tree.h"

namespace jaco::jobs::files {

struct Owner {
  uid_t uid = 0;
  gid_t gid = 0;
};

// The three sides of the merge of one path.
struct Edit {
  bool Replaces() const {
    return !to.HasContentOf(from) && !to.HasContentOf(now);
  }

  Entry from, to;
  Entry now = {};
};
using Edits = std::map<std::string, Edit>;

// New content is staged first, so that a full disk changes nothing. A replaced
// file keeps its owner and attributes. A new one gets its directory's owner.
class TreeEditor {
 public:
  // The descriptors of the volume and of its locked kStateDirectory must
  // outlive this object. A new kContent gets `owner`.
  TreeEditor(int volume, int state, Owner owner);
  ~TreeEditor();

  TreeEditor(const TreeEditor&) = delete;
  TreeEditor& operator=(const TreeEditor&) = delete;

  // Copies a file's new content. Returns false if `source` does not have it. If
  // `is_exact`, the file also gets the metadata of `source`.
  absl::StatusOr<bool> Stage(const std::string& path, const Edit& edit,
                             const env::Descriptor& source, bool is_exact);
  // Durably makes the edits, whose files must be staged. A directory stays if a
  // task has put files into it.
  absl::Status Commit(const Edits& edits) const;

 private:
  void ClearStage() const;
  Owner OwnerAround(std::string path) const;
  bool MakeDirectory(const std::string& path, uint32_t mode) const;
  bool MakeParents(const std::string& path) const;
  bool Remove(const std::string& path, const Edit& edit) const;
  bool Install(const std::string& path, const Edit& edit) const;

  const Tree tree_;
  const Owner owner_;
  env::Descriptor stage_;
};

// Copies extended attributes as far as it can. Like a write to the file, this
// drops its capabilities.
void CopyAttributes(int from, int to);

}  // namespace jaco::jobs::files

#endif  // JACO_JOBS_FILES_TREE_EDIT_H_
