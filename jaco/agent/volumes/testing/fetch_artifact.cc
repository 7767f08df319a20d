// Fetches an artifact for the task "t" under small limits, and prints any
// error:
//
//   fetch_artifact ROOT SOURCE DESTINATION MODE SECONDS [insecure]

#include <atomic>
#include <cstdio>
#include <string>
#include <vector>

#include "jaco/agent/volumes/artifact/fetch.h"

int main(int argc, char** argv) {
  const std::vector<std::string> words(argv + 1, argv + argc);
  if (words.size() < 5) return 2;
  const std::atomic<bool> cancelled = false;
  jaco::agent::Staging staging(words[0] + "/staging",
                               {.bytes_max = 2 << 20,
                                .files_max = 300,
                                .timeout = jaco::Seconds(std::stoi(words[4]))},
                               &cancelled);
  const absl::Status status =
      jaco::agent::FetchArtifact(words[0] + "/a", "t",
                                 {.source = words[1],
                                  .destination = words[2],
                                  .mode = words[3],
                                  .headers = {{"X-Token", R"(a "b" \c)"}},
                                  .insecure = words.size() > 5},
                                 staging);
  if (!status.ok()) std::puts(status.ToString().c_str());
  return 0;
}
