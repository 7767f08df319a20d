#include "jaco/jobs/service/uploads/blob_reads.h"

#include <cstdint>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "jaco/base/error.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/service/job_log.h"
#include "jaco/jobs/service/uploads/chunk_store.h"

namespace jaco::jobs {
namespace {

bool NamesBlob(const Group& group, const std::string& digest) {
  for (const Task& task : group.tasks()) {
    for (const Upload& upload : task.uploads()) {
      if (absl::c_linear_search(upload.digests(), digest)) return true;
    }
  }
  return false;
}

Work RefusedBlobRead(const absl::Status& error) {
  Work work;
  work.mutable_result()->set_error_code(
      std::string(ErrorCodeName(CodeOf(error))));
  work.mutable_result()->set_error(std::string(error.message()));
  return work;
}

void SendChunk(const ChunkStore& chunks, const Blob& blob, uint64_t offset,
               server::Reply<Work> reply) {
  chunks.Get(blob, offset / blob.chunk_bytes(),
             [blob, offset, reply = std::move(reply)](
                 absl::StatusOr<std::string> bytes) mutable {
               if (!bytes.ok()) {
                 return CodeOf(bytes.status()) == ErrorCode::kNotFound
                            ? reply(RefusedBlobRead(bytes.status()))
                            : reply(bytes.status());
               }
               bytes->erase(0, offset % blob.chunk_bytes());
               Work work;
               AgentRequestResult& result = *work.mutable_result();
               result.set_finished(offset + bytes->size() >= blob.bytes());
               result.set_data(*std::move(bytes));
               reply(std::move(work));
             });
}

}  // namespace

absl::StatusOr<Blob> FindReadableBlob(const JobTables& tables,
                                      const AgentCall& call) {
  const BlobRead& read = call.blob_read();
  const Host* host = tables.FindHostBySecret(call.secret());
  const Allocation* user = tables.FindAllocation(read.allocation_id());
  if (host == nullptr || user == nullptr || user->host_id() != host->id() ||
      IsFinished(*user) || !NamesBlob(tables.GroupOf(*user), read.digest())) {
    return MakeError(ErrorCode::kPermissionDenied,
                     "the node has no unfinished allocation that uses it");
  }
  const Blob* blob =
      tables.blobs().FindBlob(NamespaceOf(user->job_id()), read.digest());
  if (blob == nullptr || !blob->complete()) {
    return MakeError(ErrorCode::kNotFound, "it is missing or incomplete");
  }
  if (read.offset() < blob->bytes()) return *blob;
  return MakeError(ErrorCode::kValidationFailed,
                   "the offset is beyond its end");
}

void ServeBlobRead(server::NodeHandle* node, server::KvService* keys,
                   AgentCall call, server::Reply<Work> reply) {
  node->Read([node, keys, call = std::move(call),
              reply = std::move(reply)](const absl::Status& read) mutable {
    if (!read.ok()) return reply(read);
    const auto blob = FindReadableBlob(JobTablesOf(*node), call);
    if (!blob.ok()) return reply(RefusedBlobRead(blob.status()));
    SendChunk(ChunkStore(node, keys), *blob, call.blob_read().offset(),
              std::move(reply));
  });
}

}  // namespace jaco::jobs
