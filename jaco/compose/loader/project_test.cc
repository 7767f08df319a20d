#include "jaco/compose/loader/project.h"

#include <cstdlib>
#include <fstream>
#include <iterator>
#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/compose/loader/values.h"

namespace jaco::compose {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;
using Texts = std::map<std::string, std::string>;

absl::StatusOr<std::string> ReadTestFile(const std::string& path) {
  std::ifstream file(path);
  if (!file) return MakeError(ErrorCode::kNotFound, "no " + path);
  return std::string(std::istreambuf_iterator(file), {});
}

// Returns a line for each value that is not a map, and for each item of a list.
std::string Flattened(const std::string& path, const Value& value) {
  if (value.items.empty()) return absl::StrCat(path, ": ", ToJson(value), "\n");
  std::string lines;
  if (value.kind == Value::kList) {
    for (const Value& item : value.items)
      absl::StrAppend(&lines, path, "[]: ", ToJson(item), "\n");
    return lines;
  }
  for (const auto& [name, item] : ByName(value.items))
    lines += Flattened(absl::StrCat(path, ".", name), *item);
  return lines;
}

// Returns the flattened project, or the error.
std::string LoadedFrom(const decltype(Workstation::read)& read,
                       const ProjectOptions& options = {}) {
  const Workstation workstation{read, "/shop", "/home"};
  Reading reading(&workstation);
  const Project project = LoadProject(Document(&reading), options, "", {});
  return reading.ok() ? Flattened("", project.root)
                      : std::string(reading.Verdict().message());
}

std::string Loaded(const Texts& files,
                   const ProjectOptions& options = {.files = {"c"}}) {
  return LoadedFrom(
      [&](const std::string& path) -> absl::StatusOr<std::string> {
        if (files.contains(path)) return files.at(path);
        return MakeError(ErrorCode::kNotFound, "no " + path);
      },
      options);
}

TEST(LoaderTest, ProjectsMatchTheirGoldenFiles) {
  for (const char* name :
       {"extends", "include", "merge", "syntax", "variables"}) {
    const std::string folder = absl::StrCat("testdata/compose/", name, "/");
    const std::string project = LoadedFrom(
        [&](const std::string& path) { return ReadTestFile(folder + path); });
    if (std::getenv("JACO_REWRITE_PROJECTS") != nullptr)
      std::ofstream(folder + "project.txt") << project;
    EXPECT_EQ(project, ReadTestFile(folder + "project.txt").value_or(""));
  }
}

TEST(LoaderTest, OptionsReplaceTheDefaultFiles) {
  const Texts files = {{"s/a", "services: {a: {image: $A$B$C}}"},
                       {"t/b", "services: {a: {build: x}}"},
                       {"s/compose.override.yml", "["},
                       {"s/.env", "C=c"},
                       {"e", "A=1\nB=1"},
                       {"f", "B=2$A"}};
  const std::string project =
      Loaded(files, {.files = {"s/a", "t/b"}, .env_files = {"e", "f"}});
  EXPECT_THAT(project, HasSubstr("image: \"121\""));
  EXPECT_THAT(project, HasSubstr("context: \"/shop/s/x\""));
  EXPECT_THAT(Loaded(files, {.files = {"s/a"}}), HasSubstr("image: \"c\""));
}

TEST(LoaderTest, OnlyCommentsOfEnvironmentFilesMayHaveOtherEncodings) {
  Texts files = {{"c", "services: {a: {image: $A, env_file: e}}"},
                 {".env", "\xef\xbb\xbf# \xe9\r\nA=é # \xe9\r\n"},
                 {"e", "B='b' #\xe9"}};
  EXPECT_THAT(Loaded(files), HasSubstr("image: \"é\""));
  EXPECT_THAT(Loaded(files), HasSubstr("B: \"b\""));
  for (const char* text : {"\nB=\xe9", "\n\xe9=1", "\nB='\n# \xe9'"}) {
    files["e"] = text;
    EXPECT_THAT(Loaded(files), StartsWith("e:2: the variable is not UTF-8"));
  }
  EXPECT_THAT(Loaded({{"c", "# \xe9"}}), HasSubstr("save it as UTF-8"));
}

TEST(LoaderTest, InvalidServicesAreRefusedAtTheirLine) {
  for (const auto& [keys, wanted] : Texts{
           {"extends: a", "extends forms a cycle through \"a\""},
           {"extends: {file: c, service: a}", "extends forms a cycle"},
           {"extends: z", "extends: there is no service \"z\" in this file"},
           {"extends: {file: z, service: a}", "extends: no z"},
           {"extends: {file: c}", "extends of service \"a\" needs the key"},
           {"depends_on: [a]", "the dependency of \"a\" on \"a\" forms a"},
           {"links: [z]", "service \"a\" depends on \"z\", which is not"},
           {"depends_on: [b]", "service \"a\" depends on \"b\", which no"},
           {"volumes: ['data:/d']", "\"data\" is not defined"},
           {"volumes: [':/d']", "a volume takes"},
           {"secrets: [s]", "\"s\" is not defined"},
           {"networks: [default], network_mode: host", "a service cannot have"},
           {"ports: ['1-2:1-3']", "the port ranges"},
           {"ports: ['x:1:1']", "\"x\" is not an IP address"},
           {"build: {contxt: .}", "unknown key \"contxt\" in build of service"},
           {"user: !other u", "the tag \"!other\" is not supported"},
       }) {
    const std::string text = absl::StrCat("services:\n  a: {image: i, ", keys,
                                          "}\n  b: {profiles: [p]}");
    EXPECT_THAT(Loaded({{"c", text}}), StartsWith("c:2: " + wanted));
  }
}

TEST(LoaderTest, AnOptionalDependencyMayBeMissing) {
  EXPECT_THAT(
      Loaded(
          {{"c",
            "services: {a: {image: i, depends_on: {z: {required: false}}}}"}}),
      HasSubstr("depends_on.z.required: false"));
}

TEST(LoaderTest, IncludesMustBeLocalAndWithoutCycles) {
  EXPECT_EQ(Loaded({{"c", "include: [s/d]"}, {"s/d", "\ninclude: [../c]"}}),
            "s/d:2: include forms a cycle through \"s/../c\"");
  EXPECT_THAT(Loaded({{"c", "include: ['oci://x']"}}),
              StartsWith("c:1: include of a remote file is not supported"));
}

TEST(LoaderTest, ChainsAreLimited) {
  Texts files = {{"c", "include: [f0]"}};
  std::string services = "services:\n  s33: {image: i}\n";
  for (int i = 0; i < 33; ++i) {
    files[absl::StrCat("f", i)] = absl::StrCat("include: [f", i + 1, "]");
    services += absl::Substitute("  s$0: {extends: s$1}\n", i, i + 1);
  }
  EXPECT_EQ(Loaded(files), "f31:1: include is nested more than 32 deep");
  EXPECT_EQ(Loaded({{"c", services}}),
            "c:35: extends is nested more than 32 deep");
}

TEST(LoaderTest, SmallFilesCannotGrowWithoutBounds) {
  Texts files = {{"c", "include: [f0]"}, {"f25", ""}};
  const std::string large(1 << 16, 'x');
  std::string aliases = "x-0: &a0 " + large;
  for (int i = 0; i < 25; ++i) {
    files[absl::StrCat("f", i)] =
        absl::Substitute("include: [{path: [f$0, f$0]}]", i + 1);
    aliases += absl::Substitute("\nx-$1: &a$1 [*a$0, *a$0]", i, i + 1);
  }
  EXPECT_THAT(Loaded(files), HasSubstr("grow to more than"));
  std::string copies = "services:\n  a:\n    image: " + large;
  for (int i = 0; i < 300; ++i)
    absl::StrAppend(&copies, "\n  s", i, ": {extends: a}");
  const std::string ports =
      "services: {a: {ports: [{target: 1-999, name: " + large + "}]}}";
  for (const std::string& text : {aliases, copies, ports})
    EXPECT_THAT(Loaded({{"c", text}}), HasSubstr("grow to more than"));
}

}  // namespace
}  // namespace jaco::compose
