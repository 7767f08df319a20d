#include "jaco/sim/replica/frame_text.h"

#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/raft/codec.h"
#include "jaco/raft/describe.h"
#include "jaco/server/replica/forward_codec.h"
#include "jaco/server/replica/removal_notice.h"

namespace jaco::sim {
namespace {

constexpr char kUndecodable[] = "undecodable";

std::string Text(const raft::SnapshotChunk& chunk) {
  return absl::StrCat("SnapshotChunk term=", chunk.term.value(),
                      " of=", raft::Describe(chunk.id.last),
                      " bytes=", chunk.offset, "+", chunk.data.size(), "/",
                      chunk.id.size);
}

std::string Text(const raft::SnapshotChunkAck& ack) {
  static constexpr const char* kNames[] = {"more", "installed", "refused"};
  return absl::StrCat("SnapshotAck term=", ack.term.value(),
                      " of=", raft::Describe(ack.id.last), " at=", ack.offset,
                      " ", kNames[static_cast<int>(ack.status)]);
}

std::string Text(const server::ForwardRequest& request) {
  return absl::StrCat(request.call ? "Ask" : "Forward",
                      " term=", request.term.value(), " #", request.sequence);
}

std::string Text(const server::ForwardResponse& response) {
  return absl::StrCat(
      "Answer #", response.sequence, " ",
      response.status.ok() ? "ok" : ErrorCodeName(CodeOf(response.status)),
      " index=", response.index.value());
}

std::string Text(const server::ForwardAddress& address) {
  return absl::StrCat("Address node=", address.node.value(), " ",
                      address.address);
}

// Commands are binary, so entries are shown by their IDs only.
std::string Text(raft::Message message) {
  std::vector<raft::EntryPtr> entries;
  if (auto* append = std::get_if<raft::AppendEntriesRequest>(&message)) {
    entries.swap(append->entries);
  } else if (auto* relay = std::get_if<raft::Relay>(&message)) {
    entries.swap(relay->entries);
  }
  if (entries.empty()) return raft::Describe(message);
  return absl::StrCat(raft::Describe(message),
                      " entries=", raft::Describe(entries.front()->id), "..",
                      raft::Describe(entries.back()->id));
}

template <typename Decoded>
std::string TextOfAny(const absl::StatusOr<Decoded>& decoded) {
  if (!decoded.ok()) return kUndecodable;
  return std::visit([](const auto& message) { return Text(message); },
                    *decoded);
}

}  // namespace

std::string DescribeFrame(absl::string_view frame) {
  if (raft::IsSnapshotFrame(frame)) {
    return TextOfAny(raft::DecodeSnapshotMessage(frame));
  }
  if (server::IsForwardFrame(frame)) {
    return TextOfAny(server::DecodeForward(frame));
  }
  if (server::IsRemovalNotice(frame)) return "Removed";
  auto message = raft::DecodeMessage(frame);
  return message.ok() ? Text(*std::move(message)) : kUndecodable;
}

}  // namespace jaco::sim
