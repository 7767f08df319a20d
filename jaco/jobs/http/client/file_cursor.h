// Reads a file of an allocation for the cat, readat and stream routes.

#ifndef JACO_JOBS_HTTP_CLIENT_FILE_CURSOR_H_
#define JACO_JOBS_HTTP_CLIENT_FILE_CURSOR_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "jaco/jobs/http/client/agent_stream.h"

namespace jaco::jobs::http {

class AllocFileCursor final : public AgentCursor {
 public:
  struct Options {
    std::string allocation_id;
    std::string path;
    uint64_t offset = 0;
    bool from_end = false;
    uint64_t limit = UINT64_MAX;
    bool framed = false;
    // If true, the body starts over when the file shrinks or is replaced. If
    // false, that breaks the body, which otherwise ends at the initial size.
    bool follow = false;
  };

  explicit AllocFileCursor(Options options) : next_(std::move(options)) {}

  bool IsFramed() const override { return next_.framed; }
  bool IsDownload() const override { return !next_.follow; }
  AgentRequest NextRequest() const override;
  Step Take(const AgentRequestResult& result) override;
  std::string BreakOff(const absl::Status& status) const override;

 private:
  std::string Frame(absl::string_view data, absl::string_view event) const;

  Options next_;  // Describes the rest of the body.
  std::optional<uint64_t> inode_;
};

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_CLIENT_FILE_CURSOR_H_
