#include "jaco/cli/context_file.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/base/error.h"
#include "jaco/base/unicode.h"
#include "jaco/cli/cli_output.h"
#include "jaco/cli/command_answer.h"
#include "jaco/cli/command_text.h"
#include "jaco/cli/io/file_privacy.h"
#include "jaco/cli/io/input_file.h"
#include "jaco/cli/io/output_file.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::cmd {
namespace {

constexpr size_t kContextFileBytesMax = 4 << 20;
constexpr size_t kContextNameBytesMax = 64;
constexpr int kContextFileVersion = 1;

// Returns an empty path if the environment names no directory. The XDG
// specification says to ignore a relative one.
std::filesystem::path ContextFilePath(const CliWorld& world) {
  const std::filesystem::path config =
      world.environment("XDG_CONFIG_HOME").value_or("");
  if (config.is_absolute()) return config / "jaco/contexts.json";
  const std::filesystem::path home = world.environment("HOME").value_or("");
  return home.is_absolute() ? home / ".config/jaco/contexts.json" : "";
}

Context ContextFromJson(const std::string& name, const Json& json) {
  Context context{.name = name,
                  .cluster_id = json["cluster_id"].Text(),
                  .ca_cert = json["ca_cert"].Text(),
                  .identity = json["identity"].Text(),
                  .token = json["token"].Text(),
                  .privileged = json["privileged"].IsTrue()};
  for (const Json& server : json["servers"].Items()) {
    context.servers.push_back({.name = server["name"].Text(),
                               .address = server["address"].Text(),
                               .ssh = server["ssh"].Text()});
  }
  return context;
}

std::string ContextToJson(const Context& context) {
  return absl::StrCat(R"({"cluster_id":)", JsonString(context.cluster_id),
                      R"(,"ca_cert":)", JsonString(context.ca_cert),
                      R"(,"identity":)", JsonString(context.identity),
                      R"(,"token":)", JsonString(context.token),
                      context.privileged ? R"(,"privileged":true)" : "",
                      R"(,"servers":)", context.ServersAsJson(), "}");
}

// Creates the directory if it is missing. The lock lasts until the result is
// closed.
absl::StatusOr<env::Descriptor> LockContextDirectory(
    const std::filesystem::path& path) {
  std::error_code error;
  std::filesystem::create_directories(path.parent_path(), error);
  if (mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) {
    return env::ErrnoStatus("create", path.string(),
                            error ? error.value() : errno);
  }
  env::Descriptor directory(
      open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory.ok()) return env::ErrnoStatus("open", path.string(), errno);
  // NFS cannot lock a directory. The update is atomic there too.
  flock(directory.get(), LOCK_EX);
  return directory;
}

}  // namespace

ContextServer& Context::Server(const std::string& server_name) {
  for (ContextServer& server : servers) {
    if (server.name == server_name) return server;
  }
  return servers.emplace_back(ContextServer{.name = server_name});
}

std::string Context::ServersAsJson() const {
  std::vector<std::string> objects;
  objects.reserve(servers.size());
  for (const ContextServer& server : servers) {
    objects.push_back(absl::StrCat(R"({"name":)", JsonString(server.name),
                                   R"(,"address":)", JsonString(server.address),
                                   R"(,"ssh":)", JsonString(server.ssh), "}"));
  }
  return absl::StrCat("[", absl::StrJoin(objects, ","), "]");
}

std::string Context::Addresses() const {
  std::vector<std::string> addresses;
  for (const ContextServer& server : servers) {
    if (!server.address.empty()) addresses.push_back(server.address);
  }
  return absl::StrJoin(addresses, ",");
}

absl::StatusOr<Context> ContextFile::Find(const std::string& name) const {
  if (const auto it = contexts.find(name); it != contexts.end()) {
    return it->second;
  }
  std::string names(kLocalContext);
  for (const auto& entry : contexts) absl::StrAppend(&names, ", ", entry.first);
  return MakeError(ErrorCode::kNotFound,
                   absl::StrCat("there is no context \"", ShowBytes(name),
                                "\"; the contexts are: ", names));
}

absl::Status CheckContextName(absl::string_view name) {
  const auto is_allowed = [](char c) {
    return absl::ascii_isalnum(c) || c == '.' || c == '_' || c == '-';
  };
  if (!name.empty() && name.size() <= kContextNameBytesMax &&
      absl::ascii_isalnum(name[0]) && name != kLocalContext &&
      std::all_of(name.begin(), name.end(), is_allowed)) {
    return absl::OkStatus();
  }
  return MakeError(
      ErrorCode::kValidationFailed,
      absl::StrCat("a context cannot be called \"", ShowBytes(name),
                   "\": use up to ", kContextNameBytesMax,
                   " letters, digits, `.`, `_` and `-`, begin with a letter or "
                   "digit, and do not use \"local\""));
}

absl::StatusOr<ContextFile> ParseContextFile(absl::string_view bytes) {
  const auto json = Json::Parse(DecodeText(bytes).value_or(""));
  if (!json) return MakeError(ErrorCode::kParseFailed, "it is not valid JSON");
  if ((*json)["version"].Number() != kContextFileVersion) {
    return MakeError(ErrorCode::kParseFailed,
                     "it is not a context file of version 1");
  }
  ContextFile file{.current = (*json)["current"].Text()};
  for (const auto& [name, context] : (*json)["contexts"].Members()) {
    if (const absl::Status valid = CheckContextName(name); !valid.ok()) {
      return MakeError(ErrorCode::kParseFailed, valid.message());
    }
    file.contexts[name] = ContextFromJson(name, context);
  }
  return file;
}

std::string FormatContextFile(const ContextFile& file) {
  std::vector<std::string> contexts;
  contexts.reserve(file.contexts.size());
  for (const auto& [name, context] : file.contexts) {
    contexts.push_back(
        absl::StrCat(JsonString(name), ":", ContextToJson(context)));
  }
  return FormatJson(absl::StrCat(R"({"version":)", kContextFileVersion,
                                 R"(,"current":)", JsonString(file.current),
                                 R"(,"contexts":{)",
                                 absl::StrJoin(contexts, ","), "}}"));
}

absl::StatusOr<ContextFile> ReadContextFile(const CliWorld& world) {
  const std::string path = ContextFilePath(world).string();
  // After `su`, $HOME may name a directory that this user cannot enter.
  if (access(path.c_str(), F_OK) != 0) return ContextFile();
  const auto privacy = CheckPrivate("tokens of your contexts", path);
  if (!privacy.ok()) return privacy.status();
  const auto bytes = ReadInput(path, kContextFileBytesMax, nullptr);
  if (!bytes.ok()) return bytes.status();
  auto file = ParseContextFile(*bytes);
  if (file.ok()) return file;
  return MakeError(
      ErrorCode::kParseFailed,
      absl::StrCat("cannot use ", path, ": ", file.status().message(),
                   "; correct the file, or move it away"));
}

absl::Status UpdateContextFile(
    const CliWorld& world,
    absl::FunctionRef<absl::Status(ContextFile&)> change) {
  const std::filesystem::path path = ContextFilePath(world);
  if (path.empty()) {
    return MakeError(ErrorCode::kValidationFailed,
                     "cannot save a context, because neither XDG_CONFIG_HOME "
                     "nor HOME is set to an absolute path");
  }
  const auto lock = LockContextDirectory(path.parent_path());
  if (!lock.ok()) return lock.status();
  auto file = ReadContextFile(world);
  if (!file.ok()) return file.status();
  if (absl::Status status = change(*file); !status.ok()) return status;
  const auto output = OutputFile::Find(path.string(), world.out);
  if (!output.ok()) return output.status();
  return output->Write(FormatContextFile(*file));
}

}  // namespace jaco::cmd
