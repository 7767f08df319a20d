#include "jaco/compose/cli/uploads/project_uploads.h"

#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/cli/command_words.h"
#include "jaco/compose/cli/uploads/file_pack.h"
#include "jaco/compose/cli/uploads/image_build.h"
#include "jaco/jobs/model/blob_digest.h"

namespace jaco::compose::cli {
namespace {

// How often one blob may be garbage-collected or lose a chunk during an upload.
constexpr int kUploadRestartsMax = 3;
// The cluster keeps a blob that no job names for an hour.
constexpr absl::Duration kReopenUploadsAfter = absl::Minutes(10);

std::string UploadSizeText(uint64_t bytes) {
  return bytes < (10 << 20) ? absl::StrCat((bytes + 1023) >> 10, " KiB")
                            : absl::StrCat(bytes >> 20, " MiB");
}

cmd::CliSession::Outcome OpenBlob(jobs::cli::JobClient& client,
                                  const LocalBlob& blob) {
  return client.Repeat(
      {"PUT", jobs::cli::PathOf("upload", blob.digest,
                                absl::StrCat("?size=", blob.bytes))});
}

// The server rejects a chunk that a read error has cut short.
cmd::CliSession::Outcome SendMissingChunks(jobs::cli::JobClient& client,
                                           const LocalBlob& blob,
                                           const cmd::Json& progress) {
  const auto chunk_bytes =
      static_cast<uint64_t>(progress["ChunkSize"].Number());
  for (const cmd::Json& missing : progress["Missing"].Items()) {
    const auto number = static_cast<uint64_t>(missing.Number());
    lseek(blob.file.get(), static_cast<off_t>(number * chunk_bytes), SEEK_SET);
    cmd::CliSession::Outcome outcome = client.Repeat(
        {"PUT",
         jobs::cli::PathOf("upload", blob.digest,
                           absl::StrCat("/chunk?number=", number)),
         env::ReadRest(blob.file.get(), chunk_bytes), absl::Minutes(1)});
    if (outcome.error) return outcome;
  }
  return {};
}

class BlobSender {
 public:
  explicit BlobSender(jobs::cli::JobClient& client) : client_(client) {}

  // `blob` must outlive this object. Returns false after printing an error.
  bool Send(const LocalBlob& blob) {
    int restarts = 0;
    for (uint64_t round = 0; round < jobs::kBlobChunksMax; ++round) {
      KeepSentBlobs();
      cmd::CliSession::Outcome outcome = OpenBlob(client_, blob);
      const cmd::Json progress =
          cmd::Json::Parse(outcome.body).value_or(cmd::Json());
      if (progress["Complete"].IsTrue()) {
        sent_.push_back(&blob);
        return true;
      }
      if (!outcome.error) {
        Report(blob, progress);
        outcome = SendMissingChunks(client_, blob, progress);
      }
      if (outcome.error &&
          (!jobs::cli::HasCode(outcome, ErrorCode::kNotFound) ||
           ++restarts > kUploadRestartsMax)) {
        return client_.Read(outcome).has_value();
      }
    }
    client_.Fail(ErrorCode::kInternal,
                 absl::StrCat("the server does not complete ", blob.label));
    return false;
  }

 private:
  void Report(const LocalBlob& blob, const cmd::Json& progress) {
    const std::vector<cmd::Json> missing = progress["Missing"].Items();
    if (missing.empty()) return;
    const uint64_t done = static_cast<uint64_t>(missing[0].Number()) *
                          static_cast<uint64_t>(progress["ChunkSize"].Number());
    client_.session().Tell(
        cmd::Line("Uploading ", blob.label, " (",
                  done == 0 ? "" : UploadSizeText(done) + " of ",
                  UploadSizeText(blob.bytes), ")"));
  }

  // If this fails, the job is refused with an error that names the blob.
  void KeepSentBlobs() {
    if (absl::Now() - reopened_ < kReopenUploadsAfter) return;
    reopened_ = absl::Now();
    for (const LocalBlob* blob : sent_) OpenBlob(client_, *blob);
  }

  jobs::cli::JobClient& client_;
  std::vector<const LocalBlob*> sent_;
  absl::Time reopened_ = absl::Now();
};

}  // namespace

void AssignBlobs(std::vector<LocalBlob> made,
                 const std::vector<ComposeSlot>& slots, jobs::Job& job,
                 std::vector<LocalBlob>& all) {
  for (const ComposeSlot& slot : slots) {
    jobs::Upload& upload = *job.mutable_groups(slot.group)
                                ->mutable_tasks(slot.task)
                                ->mutable_uploads(slot.index);
    upload.clear_digests();
    for (const LocalBlob& blob : made) upload.add_digests(blob.digest);
  }
  for (LocalBlob& blob : made) {
    if (std::ranges::count(all, blob.digest, &LocalBlob::digest) == 0) {
      all.push_back(std::move(blob));
    }
  }
}

absl::StatusOr<std::vector<LocalBlob>> PrepareUploads(cmd::CliSession& session,
                                                      ComposedJob& composed) {
  std::vector<LocalBlob> all;
  for (const ComposePack& pack : composed.packs) {
    auto blob =
        PackFiles(session.world(), pack.path, kComposePackEntry, pack.holes);
    if (!blob.ok()) return blob.status();
    std::vector<LocalBlob> made;
    made.push_back(*std::move(blob));
    AssignBlobs(std::move(made), pack.uploads, composed.job, all);
  }
  for (const ComposeBuild& build : composed.builds) {
    session.Tell(cmd::Line("Building ", build.service));
    auto made = BuildImage(session.world(), build);
    if (!made.ok()) return made.status();
    AssignBlobs(*std::move(made), build.uploads, composed.job, all);
  }
  return all;
}

bool SendUploads(jobs::cli::JobClient& client,
                 const std::vector<LocalBlob>& blobs) {
  BlobSender sender(client);
  return std::ranges::all_of(
      blobs, [&sender](const LocalBlob& blob) { return sender.Send(blob); });
}

}  // namespace jaco::compose::cli
