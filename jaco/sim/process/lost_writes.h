// Describes what a power loss did to the files of a server.

#ifndef JACO_SIM_PROCESS_LOST_WRITES_H_
#define JACO_SIM_PROCESS_LOST_WRITES_H_

#include <map>
#include <string>
#include <vector>

#include "jaco/sim/env/sim_file_system.h"

namespace jaco::sim {

using ContentsByPath = std::map<std::string, std::string>;

// Returns all files, including unsynced changes. Does not affect the run.
ContentsByPath ContentsOfAllFiles(const SimFileSystem& files);

// Returns a sentence for each file that differs after a power loss.
std::vector<std::string> DescribeLostWrites(const ContentsByPath& before,
                                            const ContentsByPath& after);

}  // namespace jaco::sim

#endif  // JACO_SIM_PROCESS_LOST_WRITES_H_
