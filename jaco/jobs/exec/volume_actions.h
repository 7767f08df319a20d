// What the helper of a volume can do in an exec session.

#ifndef JACO_JOBS_EXEC_VOLUME_ACTIONS_H_
#define JACO_JOBS_EXEC_VOLUME_ACTIONS_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace jaco::jobs {

// These two read and write a tar archive.
inline constexpr char kImportAction[] = "import";
inline constexpr char kExportAction[] = "export";
// The others are the methods of files::ProjectVolume.
inline constexpr char kDescribeAction[] = "describe";
inline constexpr char kCheckAction[] = "check";
inline constexpr char kAcceptAction[] = "accept";
inline constexpr char kRecordAction[] = "record";
inline constexpr char kUnwrittenAction[] = "unwritten";

inline bool ChangesVolume(absl::string_view action) {
  return action == kImportAction || action == kAcceptAction ||
         action == kRecordAction;
}
inline bool IsVolumeAction(absl::string_view action) {
  return ChangesVolume(action) || action == kExportAction ||
         action == kDescribeAction || action == kCheckAction ||
         action == kUnwrittenAction;
}

// Returns the command with which GNU tar writes its standard output or reads
// its standard input. ACLs travel as extended attributes, which have no names
// of users in them.
inline std::vector<std::string> TarCommand(bool creates) {
  return {"/bin/tar",
          creates ? "-cS" : "-xpB",
          "--file=-",
          "--format=posix",
          "--blocking-factor=128",
          "--numeric-owner",
          "--xattrs",
          "--xattrs-include=*",
          "--xattrs-exclude=security.selinux",
          "--warning=no-timestamp",
          "--warning=no-unknown-keyword",
          "--warning=no-file-ignored"};
}

}  // namespace jaco::jobs

#endif  // JACO_JOBS_EXEC_VOLUME_ACTIONS_H_
