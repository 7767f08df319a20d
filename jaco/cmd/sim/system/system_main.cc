// The main function of a jaco_sim_test that has a system file.

#include <memory>
#include <vector>

#include "jaco/cmd/sim/system/system_flags.h"
#include "jaco/cmd/sim/test_command.h"

int main(int argc, char** argv) {
  namespace sim = jaco::sim;
  return sim::MainWithSubjectFlags(
      argc, argv, {sim::SystemFlags()}, /*usual=*/nullptr,
      [](const sim::Subject& subject) {
        std::vector<std::unique_ptr<sim::Command>> more;
        more.push_back(sim::MakeTestCommand(subject));
        return more;
      });
}
