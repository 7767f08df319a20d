// The operator's command line.

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <iostream>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "jaco/cli/io/secret_argument.h"
#include "jaco/cmd/client/cli.h"
#include "jaco/cmd/terminal.h"
#include "jaco/server/crypto/crypto_library.h"

namespace {

std::optional<std::string> Variable(const char* name) {
  const char* const value = std::getenv(name);
  if (value == nullptr || value[0] == '\0') return std::nullopt;
  return value;
}

}  // namespace

int main(int argc, char** argv) {
  jaco::cmd::CliWorld world;
  world.out = &std::cout;
  world.err = &std::cerr;
  world.in = &std::cin;
  world.out_is_terminal = isatty(STDOUT_FILENO) == 1;
  world.err_is_terminal = isatty(STDERR_FILENO) == 1;
  world.socket = Variable("JACO_SOCKET");
  world.token = Variable("JACO_TOKEN");
  world.ca_cert = Variable("JACO_CA_CERT");
  world.join_token = Variable("JACO_JOIN_TOKEN");
  world.data_dir = Variable("JACO_DATA_DIR").value_or(world.data_dir);
  world.environment = Variable;
  world.prompt = jaco::cmd::AskAtTerminal;
  std::vector<std::string> arguments(argv + std::min(argc, 1), argv + argc);
  jaco::cmd::HideSecrets(argc, argv);
  // A pipe that nobody reads is an error that can be told.
  signal(SIGPIPE, SIG_IGN);
  const absl::Status crypto = jaco::server::PrepareCryptoLibrary();
  if (!crypto.ok()) {
    std::cerr << "Error: " << crypto.message() << "\n";
    return 1;
  }
  return jaco::cmd::RunCli(std::move(arguments), world);
}
