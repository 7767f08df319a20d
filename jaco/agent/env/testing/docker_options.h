// Builds the options of a container in tests.

#ifndef JACO_AGENT_ENV_TESTING_DOCKER_OPTIONS_H_
#define JACO_AGENT_ENV_TESTING_DOCKER_OPTIONS_H_

#include <google/protobuf/text_format.h>

#include <string>

#include "gtest/gtest.h"
#include "jaco/agent/env/processes.h"

namespace jaco::agent {

// Parses protobuf's text format.
inline DockerOptions DockerWith(const std::string& text) {
  DockerOptions options;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &options));
  return options;
}

}  // namespace jaco::agent

#endif  // JACO_AGENT_ENV_TESTING_DOCKER_OPTIONS_H_
