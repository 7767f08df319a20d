#include "jaco/ops/backup/gathering.h"

#include <memory>
#include <string>
#include <utility>

#include "jaco/ops/backup/backup_api.h"
#include "jaco/server/crypto/archive.h"
#include "jaco/server/crypto/sha256.h"

namespace jaco::server {
namespace {

struct Gathering {
  ArchiveResponse response;
  Sha256 digest;
  Reply<ArchiveResponse> reply;
};

void GatherOn(std::unique_ptr<Gathering> gathering) {
  const std::shared_ptr<ByteSource> source = gathering->response.parts;
  source->Next([gathering = std::move(gathering)](
                   const absl::StatusOr<std::string>& part) mutable {
    if (!part.ok()) return gathering->reply(part.status());
    ArchiveResponse& response = gathering->response;
    gathering->digest.Add(*part);
    response.archive += *part;
    if (part->empty()) {
      response.sha256 = gathering->digest.Finish();
      response.parts = nullptr;
    } else if (response.archive.size() <= kArchiveBytesMax) {
      return GatherOn(std::move(gathering));
    }
    gathering->reply(std::move(response));
  });
}

}  // namespace

Reply<ArchiveResponse> BufferArchive(Reply<ArchiveResponse> reply) {
  return
      [reply = std::move(reply)](absl::StatusOr<ArchiveResponse> made) mutable {
        if (!made.ok() || made->parts == nullptr) return reply(std::move(made));
        auto gathering = std::make_unique<Gathering>();
        gathering->response = *std::move(made);
        gathering->reply = std::move(reply);
        GatherOn(std::move(gathering));
      };
}

}  // namespace jaco::server
