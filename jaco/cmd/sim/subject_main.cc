// The main function of a jaco_sim_test. It offers all commands for the subject
// that MakeSubject() returns.

#include <memory>
#include <utility>
#include <vector>

#include "jaco/cmd/sim/main.h"
#include "jaco/cmd/sim/test_command.h"
#include "jaco/sim/make_subject.h"

int main(int argc, char** argv) {
  const std::unique_ptr<jaco::sim::Subject> subject = jaco::sim::MakeSubject();
  std::vector<std::unique_ptr<jaco::sim::Command>> more;
  more.push_back(jaco::sim::MakeTestCommand(*subject));
  return jaco::sim::Main(argc, argv, *subject, std::move(more));
}
