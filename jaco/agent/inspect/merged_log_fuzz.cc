// Fuzzes the file of a log's times, which a crash may leave with any contents.

#include <fcntl.h>
#include <unistd.h>

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <system_error>

#include "jaco/agent/inspect/merged_log.h"
#include "jaco/base/check.h"

namespace {

constexpr char kFuzzedOutput[] = "one\n\nthree\nfour";

// All inputs share the files, because creating them takes most of the time.
struct FuzzedLog {
  FuzzedLog() {
    JACO_CHECK(mkdtemp(root.data()) != nullptr);
    std::filesystem::create_directories(root + "/alloc/logs");
    for (const bool is_stderr : {false, true}) {
      jaco::agent::LogWriter({root, root, "t", is_stderr}, 1, 100)
          .Append(kFuzzedOutput);
    }
    times =
        jaco::env::OpenRegularAt(AT_FDCWD, root + "/times", O_WRONLY | O_CREAT);
  }
  ~FuzzedLog() {
    std::error_code ignored;
    std::filesystem::remove_all(root, ignored);
  }

  jaco::inspect::LogPage Read(const jaco::inspect::LogQuery& query) const {
    return jaco::agent::ReadMergedLog({root, root, "t"}, query);
  }

  std::string root = std::filesystem::temp_directory_path() / "times-XXXXXX";
  jaco::env::Descriptor times;
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const FuzzedLog kLog;
  JACO_CHECK(pwrite(kLog.times.get(), data, size, 0) >= 0);
  JACO_CHECK(ftruncate(kLog.times.get(), static_cast<off_t>(size)) == 0);
  jaco::inspect::LogQuery query;
  if (size % 2 == 1) {
    query.set_tail_lines(size % 10);
    query.set_since_unix_ns(3);
    JACO_CHECK(kLog.Read(query).remaining_bytes() == 0);
    return 0;
  }
  // The marks decide the order and the times, but never hide output.
  std::string streams[2];
  const jaco::inspect::LogPage page = kLog.Read(query);
  for (const auto& chunk : page.chunks())
    streams[chunk.is_stderr() ? 1 : 0] += chunk.data();
  JACO_CHECK(streams[0] == kFuzzedOutput && streams[1] == kFuzzedOutput);
  return 0;
}
