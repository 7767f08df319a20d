// Fuzzes the file of a log's times, which a crash may leave with any contents.

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include "jaco/agent/inspect/merged_log.h"
#include "jaco/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  std::string root = std::filesystem::temp_directory_path() / "times-XXXXXX";
  JACO_CHECK(mkdtemp(root.data()) != nullptr);
  std::filesystem::create_directories(root + "/alloc/logs");
  const std::string output = "one\n\nthree\nfour";
  for (const bool is_stderr : {false, true})
    jaco::agent::LogWriter({root, root, "t", is_stderr}, 9, 8).Append(output);
  std::ofstream(root + "/times")
      << std::string(reinterpret_cast<const char*>(data), size);
  jaco::inspect::LogQuery query;
  // The marks decide the order and the times, but never hide output.
  std::string read[2];
  const auto page = jaco::agent::ReadMergedLog({root, root, "t"}, query);
  for (const auto& chunk : page.chunks())
    read[chunk.is_stderr() ? 1 : 0] += chunk.data();
  JACO_CHECK(read[0] == output && read[1] == output);
  query.set_tail_lines(size % 10);
  query.set_since_unix_ns(3);
  JACO_CHECK(
      jaco::agent::ReadMergedLog({root, root, "t"}, query).remaining_bytes() ==
      0);
  std::filesystem::remove_all(root);
  return 0;
}
