// Formats the copies of volumes and their operations.

#ifndef JACO_JOBS_CLI_VOLUMES_COPY_TABLES_H_
#define JACO_JOBS_CLI_VOLUMES_COPY_TABLES_H_

#include <string>
#include <vector>

#include "jaco/cli/command_answer.h"
#include "jaco/cli/command_words.h"

namespace jaco::jobs::cli {

// Returns the name of the copy's node, or its ID if the node is purged.
std::string NodeOfCopy(const cmd::Json& copy);
// Adds a row for the last backup, refresh or check of a copy or a repository.
void AddCopyStatusRows(const cmd::Json& object, cmd::Rows& rows);
// Returns, for example, "3h ago", "never" or "3h ago (failing)".
std::string LastBackupOf(const cmd::Json& copy);

// These return an empty string if the table would have no rows.
std::string FormatCopies(const std::vector<cmd::Json>& copies);
std::string FormatCopyHistory(const cmd::Json& copy);
// Lists the operations in progress on the volume `name`, or on all if it is
// empty.
std::string FormatActiveOperations(const cmd::Json& operations,
                                   const std::string& name);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_VOLUMES_COPY_TABLES_H_
