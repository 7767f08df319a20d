#include "jaco/jobs/http/client/file_cursor.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/jobs/http/allocation_json.h"
#include "jaco/jobs/http/client/inspect_json.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::jobs::http {

AgentRequest AllocFileCursor::NextRequest() const {
  inspect::Request request;
  inspect::FileRead& read = *request.mutable_read();
  read.set_path(next_.path);
  read.set_offset(next_.offset);
  read.set_from_end(next_.from_end);
  read.set_bytes_max(
      static_cast<uint32_t>(std::min<uint64_t>(next_.limit, kLogReadBytesMax)));
  AgentRequest wrapped;
  wrapped.set_allocation_id(next_.allocation_id);
  wrapped.set_inspect(request.SerializeAsString());
  return wrapped;
}

AgentCursor::Step AllocFileCursor::Take(const AgentRequestResult& result) {
  inspect::FileChunk chunk;
  if (!chunk.ParseFromString(result.data()) ||
      chunk.data().size() > next_.limit)
    return {.ended = true, .broken = true};
  const auto previous = std::exchange(inode_, chunk.inode());
  if (!previous && !next_.follow)
    next_.limit = std::min(next_.limit, chunk.file_bytes() - chunk.offset());
  if (previous && (previous != inode_ || chunk.file_bytes() < next_.offset)) {
    if (!next_.follow) return {.ended = true, .broken = true};
    next_.offset = 0;
    return {.bytes = Frame("", "file truncated")};
  }
  const std::string& data = chunk.data();
  next_.from_end = false;
  next_.offset = chunk.offset() + data.size();
  next_.limit -= std::min<uint64_t>(next_.limit, data.size());
  const bool broken = data.empty() && !next_.follow && next_.limit > 0;
  return {.bytes = data.empty() ? "" : Frame(data, ""),
          .pause = data.empty() || next_.offset >= chunk.file_bytes(),
          .ended = broken || next_.limit == 0,
          .broken = broken};
}

std::string AllocFileCursor::BreakOff(const absl::Status& status) const {
  if (!next_.follow) return "";
  if (CodeOf(status) == ErrorCode::kNotFound) return Frame("", "file deleted");
  return Frame(absl::StrCat("\njaco: the file breaks off here: ",
                            absl::Utf8SafeCHexEscape(status.message()), "\n"),
               "log broken off");
}

std::string AllocFileCursor::Frame(absl::string_view data,
                                   absl::string_view event) const {
  if (!next_.framed) return std::string(data);
  return EncodeLogFrame(FileNameText(next_.path), next_.offset, data, event);
}

}  // namespace jaco::jobs::http
