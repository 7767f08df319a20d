#include "jaco/resources/backup/backup_routes.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/net/sansio/api_json.h"
#include "jaco/net/sansio/nomad_paths.h"
#include "jaco/server/security/archive.h"
#include "jaco/server/security/sha256.h"

namespace jaco::net {
namespace {

// An archive in parts, on its way to a client. An error ends it where it is:
// the archive says itself that it is cut short.
class PartsStream final : public BodyStream {
 public:
  // `start` was taken from the source already.
  explicit PartsStream(std::shared_ptr<server::ByteSource> source,
                       std::string start = "")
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
  // The bytes to come. Outlives the stream.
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

// Nomad's clients want the digest before the body. So an archive in parts is
// gathered, as far as a whole one could be large.
struct Gathering {
  static void GoOn(std::unique_ptr<Gathering> self) {
    server::ByteSource& source = *self->source;
    source.Next([self = std::move(self)](
                    const absl::StatusOr<std::string>& part) mutable {
      if (!part.ok()) return self->answer.Fail(part.status());
      self->digest.Add(*part);
      self->bytes += *part;
      if (!part->empty() && self->bytes.size() <= server::kArchiveBytesMax)
        return GoOn(std::move(self));
      HttpResponse response{.content_type = "application/octet-stream"};
      if (part->empty()) {
        response.body = std::move(self->bytes);
        response.digest =
            "sha-256=" + absl::Base64Escape(self->digest.Finish());
      } else {
        response.stream =
            std::make_unique<PartsStream>(self->source, std::move(self->bytes));
      }
      self->answer.Send(std::move(response));
    });
  }

  Answer answer;
  std::shared_ptr<server::ByteSource> source;
  std::string bytes = {};
  server::Sha256 digest = {};
};

// The body is an archive; the digest is as in RFC 3230, where it is known
// before.
server::Reply<server::ArchiveResponse> Archived(
    Answer answer, absl::string_view content_type) {
  return std::move(answer).Then<server::ArchiveResponse>(
      [content_type](server::ArchiveResponse response) {
        if (response.parts != nullptr) {
          return HttpResponse{
              .content_type = "application/octet-stream",
              .stream = std::make_unique<PartsStream>(response.parts)};
        }
        std::string digest =
            absl::StrCat("sha-256=", absl::Base64Escape(response.sha256));
        return HttpResponse{.body = std::move(response.archive),
                            .content_type = std::string(content_type),
                            .digest = std::move(digest)};
      });
}

void Backup(RouteCall call) {
  call.api().Backup(call.caller, Archived(std::move(call.answer),
                                          "application/octet-stream"));
}

void Restore(RouteCall call) {
  const auto offset = call.query.Number("offset");
  const auto more = call.query.Flag("more");
  if (!offset.ok()) return call.answer.Fail(offset.status());
  if (!more.ok()) return call.answer.Fail(more.status());
  call.api().Restore(call.caller,
                     {.archive = std::string(call.body),
                      .offset = offset->value_or(0),
                      .more = *more},
                     std::move(call.answer).Json(EncodeRestoreResponse));
}

void SaveSnapshot(RouteCall call) {
  call.api().SaveSnapshot(
      call.caller, call.stale,
      [answer = std::move(call.answer)](
          absl::StatusOr<server::ArchiveResponse> made) mutable {
        if (!made.ok() || made->parts == nullptr || answer.asker().wants_json) {
          return Archived(std::move(answer),
                          "application/x-gzip")(std::move(made));
        }
        Gathering::GoOn(std::unique_ptr<Gathering>(
            new Gathering{std::move(answer), made->parts}));
      });
}

// As Nomad: nothing is said when all is well.
void RestoreSnapshot(RouteCall call) {
  call.api().RestoreSnapshot(
      call.caller, {.archive = std::string(call.body)},
      std::move(call.answer)
          .Then<server::RestoreSnapshotResponse>(
              [](const server::RestoreSnapshotResponse&) {
                return HttpResponse();
              }));
}

constexpr RouteTraits kArchive = {.archive = true};

constexpr Route kRoutes[] = {
    {"GET", "/v1/cluster/backup", Access::kPrivileged, ReadFrom::kLeader,
     Backup, kArchive},
    {"POST",
     "/v1/cluster/restore",
     Access::kThisHost,
     ReadFrom::kNothing,
     Restore,
     {.before_cluster = true, .archive = true}},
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

RouteList BackupRoutes() { return {&kJacoPaths, kRoutes}; }
RouteList SnapshotRoutes() { return {&kNomadPaths, kSnapshotRoutes}; }

}  // namespace jaco::net
