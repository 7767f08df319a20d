// Test helpers for reading job files.

#ifndef JACO_JOBS_FILE_TESTING_READING_H_
#define JACO_JOBS_FILE_TESTING_READING_H_

#include <fstream>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "jaco/jobs/file/job_file.h"

namespace jaco::jobs {

using Cases = std::vector<std::pair<std::string, std::string>>;

inline std::string BytesOf(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  EXPECT_TRUE(file.is_open()) << path;
  return {std::istreambuf_iterator<char>(file), {}};
}

// Returns the contents of a file in jaco/jobs/file/testdata.
inline std::string Sample(const std::string& name) {
  return BytesOf("jaco/jobs/file/testdata/" + name);
}

// Parses a file that is expected to be valid and returns its job.
inline Job JobOf(absl::string_view bytes, const JobVariables& variables = {}) {
  const auto read = ReadJobFile("f", bytes, variables);
  EXPECT_TRUE(read.ok()) << read.status();
  return read.ok() ? read->job : Job();
}

// Like JobOf, but returns the job as one line of text. Also checks that the job
// survives a round trip through JSON.
inline std::string Read(absl::string_view bytes) {
  const Job job = JobOf(bytes);
  const auto again = JobFromJson(JobToJson(job));
  EXPECT_TRUE(again.ok()) << again.status();
  if (again.ok()) {
    EXPECT_EQ(again->job.ShortDebugString(), job.ShortDebugString());
  }
  return job.ShortDebugString();
}

inline std::vector<std::string> WarningsOf(absl::string_view bytes) {
  const auto read = ReadJobFile("f", bytes);
  EXPECT_TRUE(read.ok()) << read.status();
  return read.ok() ? read->warnings : std::vector<std::string>();
}

// Parses `bytes` as a file named "f". Returns the error message, or an empty
// string on success.
inline std::string ErrorOf(absl::string_view bytes,
                           const JobVariables& variables = {}) {
  return std::string(ReadJobFile("f", bytes, variables).status().message());
}

// These return an HCL file in which `text` starts on line 2.
inline std::string InJob(absl::string_view text) {
  return absl::StrCat("job \"j\" {\n", text, "\n}\n");
}
inline std::string InGroup(absl::string_view text) {
  return absl::StrCat("job \"j\" { group \"g\" {\n", text, "\n}}\n");
}
inline std::string InTask(absl::string_view text) {
  return absl::StrCat("job \"j\" { task \"t\" {\n", text, "\n}}\n");
}
inline std::string InDocker(absl::string_view text) {
  return InTask(absl::StrCat("config { ", text,
                             "\nimage = \"i\"\n}\ndriver = \"docker\""));
}

}  // namespace jaco::jobs

#endif  // JACO_JOBS_FILE_TESTING_READING_H_
