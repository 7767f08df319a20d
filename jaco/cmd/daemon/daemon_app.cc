#include "jaco/cmd/daemon/daemon_app.h"

#include <filesystem>
#include <iostream>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/app/record/recorded_app.h"
#include "jaco/app/record/recorder.h"
#include "jaco/auth/token/token_json.h"
#include "jaco/base/error.h"
#include "jaco/cluster/http/cluster_json.h"
#include "jaco/server/crypto/token.h"
#include "jaco/storage/atomic_file.h"

namespace jaco::cmd {
namespace {

// Returns the key that encrypts recordings, and generates it if necessary. The
// seal key is used if there is one, because a separate key stored next to the
// data would expose what the seal key protects. With `--dev`, whose data
// directory is temporary, the key is stored next to record_dir.
absl::StatusOr<record::RecordingKey> KeyOfRecordings(
    const Config& config, DaemonMode mode, const app::Settings& settings,
    env::Entropy& entropy, env::FileSystem& files) {
  namespace fs = std::filesystem;
  if (settings.server.seal_key != nullptr) {
    return record::RecordingKey{*settings.server.seal_key,
                                fs::absolute(config.seal_key_file)};
  }
  const fs::path path =
      mode == DaemonMode::kDev
          ? (fs::absolute(config.record_dir) / "").parent_path().concat(".key")
          : fs::absolute(config.data_dir) / record::kKeyFile;
  auto text = storage::ReadWholeFile(files, path.string());
  if (!text.ok()) return text.status();
  if (!text->has_value()) {
    *text = server::NewToken(entropy) + "\n";
    const absl::Status made = storage::ReplaceFile(
        files, path.parent_path().string(), path.filename().string(), **text);
    if (!made.ok()) return made;
  }
  const auto key = server::Keyring::FromText(**text);
  if (key.ok()) return record::RecordingKey{*key, path};
  return MakeError(
      ErrorCode::kValidationFailed,
      absl::StrCat(path.string(), " is not a valid recording key: delete it"));
}

// Sends a POST request to the local server. Calls `next` with the response body
// on success, and `fail` otherwise.
void PostLocal(app::App* app, absl::string_view target, const std::string& body,
               std::function<void(const absl::Status&)> fail,
               std::function<void(const std::string&)> next) {
  app->Handle({.method = "POST", .target = target, .body = body},
              server::Caller::Local(),
              [fail = std::move(fail),
               next = std::move(next)](const net::HttpResponse& response) {
                response.status == 200
                    ? next(response.body)
                    : fail(absl::InternalError(response.body));
              });
}

}  // namespace

absl::StatusOr<std::unique_ptr<app::App>> OpenApp(
    const Config& config, DaemonMode mode, const app::Settings& settings,
    const env::Environment& environment, env::FileSystem& files,
    app::ProgramContext surroundings) {
  if (config.record_dir.empty()) {
    return std::make_unique<app::ServerApp>(settings, environment,
                                            std::move(surroundings));
  }
  const auto key =
      KeyOfRecordings(config, mode, settings, *environment.entropy, files);
  if (!key.ok()) return key.status();
  auto recorder = record::Recorder::Open(
      {.directory = config.record_dir,
       .bytes_max = static_cast<uint64_t>(config.record_bytes),
       .data_dir = config.data_dir},
      *key, environment.logger);
  if (!recorder.ok()) return recorder.status();
  return std::make_unique<record::RecordedApp>(*std::move(recorder), settings,
                                               environment, &files,
                                               std::move(surroundings));
}

// The token is privileged so that users can also try snapshots.
void InitialiseDev(app::App* app, const std::string& address,
                   const std::function<void(const absl::Status&)>& fail) {
  const auto print = [address, fail](const std::string& body) {
    const auto issued = net::DecodeIssueTokenResponse(body);
    if (!issued.ok()) return fail(issued.status());
    std::cout << "API:            http://" << address
              << "\nOperator token: " << issued->token << '\n'
              << std::flush;
  };
  PostLocal(app, "/v1/cluster/init",
            net::EncodeInitRequest({.cluster_name = "dev"}), fail,
            [app, fail, print](const std::string&) {
              PostLocal(app, "/v1/token",
                        net::EncodeIssueTokenRequest(
                            {.identity = "dev", .allow_privileged = true}),
                        fail, print);
            });
}

}  // namespace jaco::cmd
