#include "jaco/ops/backup/backup_routes.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/net/api/nomad_paths.h"
#include "jaco/ops/backup/backup_api.h"
#include "jaco/ops/backup/backup_json.h"
#include "jaco/ops/backup/gathering.h"
#include "jaco/ops/backup/import_routes.h"

namespace jaco::net {
namespace {

// Streams an archive to a client. An error just ends the stream, because the
// client can tell from the archive format that the data is truncated.
class PartsStream final : public BodyStream {
 public:
  // `start` holds the bytes that were already read from `source`.
  PartsStream(std::shared_ptr<server::ByteSource> source, std::string start)
      : source_(std::move(source)) {
    if (!start.empty()) next_->bytes = std::move(start);
  }

  std::optional<std::string> Next(Ready ready) override {
    next_->ready = std::move(ready);
    if (!next_->bytes.has_value()) {
      if (!std::exchange(next_->asked, true)) Ask();
      return "";
    }
    next_->asked = false;
    std::string bytes = *std::exchange(next_->bytes, std::nullopt);
    if (bytes.empty()) return std::nullopt;
    return bytes;
  }

 private:
  // The pending read. It may outlive the stream.
  struct Awaited {
    bool asked = false;
    std::optional<std::string> bytes;
    Ready ready;
  };

  void Ask() {
    source_->Next([next = next_](absl::StatusOr<std::string> bytes) {
      next->bytes = bytes.ok() ? *std::move(bytes) : "";
      next->ready();
    });
  }

  const std::shared_ptr<server::ByteSource> source_;
  const std::shared_ptr<Awaited> next_ = std::make_shared<Awaited>();
};

// Returns a reply that sends the archive as the body, with an RFC 3230 digest
// if that is known in advance.
server::Reply<server::ArchiveResponse> Archived(
    Answer answer, absl::string_view content_type) {
  return std::move(answer).Then<server::ArchiveResponse>(
      [content_type](server::ArchiveResponse response) {
        if (response.parts != nullptr) {
          return HttpResponse{.content_type = "application/octet-stream",
                              .stream = std::make_unique<PartsStream>(
                                  response.parts, std::move(response.archive))};
        }
        std::string digest =
            absl::StrCat("sha-256=", absl::Base64Escape(response.sha256));
        return HttpResponse{.body = std::move(response.archive),
                            .content_type = std::string(content_type),
                            .digest = std::move(digest)};
      });
}

void Backup(RouteCall call) {
  call.Get<server::BackupApi>().Backup(
      call.caller,
      Archived(std::move(call.answer), "application/octet-stream"));
}

absl::StatusOr<server::RestoreRequest> RestoreRequestOf(const RouteCall& call) {
  const auto offset = call.query.Number("offset");
  const auto more = call.query.Flag("more");
  if (!offset.ok()) return offset.status();
  if (!more.ok()) return more.status();
  return server::RestoreRequest{.archive = std::string(call.body),
                                .offset = offset->value_or(0),
                                .more = *more};
}

void Restore(RouteCall call) {
  auto request = RestoreRequestOf(call);
  if (!request.ok()) return call.answer.Fail(request.status());
  call.Get<server::BackupApi>().Restore(
      call.caller, *std::move(request),
      std::move(call.answer).Json(EncodeRestoreResponse));
}

// Nomad's clients need the digest before the body, so the archive is buffered
// for them. jaco's own clients, recognized by their request for JSON, do not
// need the digest.
void SaveSnapshot(RouteCall call) {
  const bool wants_digest = !call.answer.asker().wants_json;
  auto reply = Archived(std::move(call.answer), "application/x-gzip");
  if (wants_digest) reply = server::BufferArchive(std::move(reply));
  call.Get<server::BackupApi>().SaveSnapshot(call.caller, call.stale,
                                             std::move(reply));
}

// As in Nomad, the response is empty on success.
void RestoreSnapshot(RouteCall call) {
  auto request = RestoreRequestOf(call);
  if (!request.ok()) return call.answer.Fail(request.status());
  call.Get<server::BackupApi>().RestoreSnapshot(
      call.caller, *std::move(request),
      std::move(call.answer)
          .Then<server::RestoreSnapshotResponse>(
              [](const server::RestoreSnapshotResponse&) {
                return HttpResponse();
              }));
}

constexpr RouteTraits kArchive = {.archive = true};

constexpr Route kBackupRoutes[] = {
    {"GET", "/v1/cluster/backup", Access::kPrivileged, ReadFrom::kLeader,
     Backup, kArchive},
    {"POST",
     "/v1/cluster/restore",
     Access::kThisHost,
     ReadFrom::kNothing,
     Restore,
     {.before_cluster = true, .archive = true}},
    {"POST",
     "/v1/etcd/kv/import",
     Access::kOperator,
     ReadFrom::kNothing,
     ImportKeys,
     {.has_value = true}},
    {"POST", "/v1/etcd/kv/import/status", Access::kOperator, ReadFrom::kNothing,
     ReadImportStatus},
    {"POST",
     "/v1/etcd/kv/import/users",
     Access::kPrivileged,
     ReadFrom::kNothing,
     ImportUsers,
     {.has_value = true}},
};

constexpr Route kSnapshotRoutes[] = {
    {"GET", "/v1/operator/snapshot", Access::kPrivileged,
     ReadFrom::kLeaderUnlessStale, SaveSnapshot, kArchive},
    {"PUT", "/v1/operator/snapshot", Access::kPrivileged, ReadFrom::kNothing,
     RestoreSnapshot, kArchive},
    {"POST", "/v1/operator/snapshot", Access::kPrivileged, ReadFrom::kNothing,
     RestoreSnapshot, kArchive},
};

}  // namespace

RouteList BackupRoutes() { return {&kJacoPaths, kBackupRoutes}; }
RouteList SnapshotRoutes() { return {&kNomadPaths, kSnapshotRoutes}; }

}  // namespace jaco::net
