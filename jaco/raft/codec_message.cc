// Frames: the half of the codec that peers exchange.

#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/endian.h"
#include "jaco/raft/codec.h"
#include "jaco/raft/codec_internal.h"

namespace jaco::raft {
namespace {

using internal::kEntryHeaderBytes;

constexpr uint8_t kFrameVersion = 1;

// On the wire for ever: never renumber.
enum class MessageType : uint8_t {
  kRequestVoteRequest = 1,
  kRequestVoteResponse = 2,
  kAppendEntriesRequest = 3,
  kAppendEntriesResponse = 4,
  kTimeoutNow = 5,
  kReadIndexRequest = 6,
  kReadIndexResponse = 7,
  kRelay = 8,
};

// Of a frame without its entries.
constexpr size_t kEntrylessBytesMax = 72;

size_t EncodedSizeOf(const std::vector<EntryPtr>& entries) {
  size_t size = 0;
  for (const EntryPtr& entry : entries) size += EncodedEntrySize(*entry);
  return size;
}

size_t SizeBound(const Message& message) {
  size_t size = kEntrylessBytesMax;
  if (const auto* append = std::get_if<AppendEntriesRequest>(&message)) {
    size += append->address.size() + EncodedSizeOf(append->entries);
  } else if (const auto* relay = std::get_if<Relay>(&message)) {
    size +=
        relay->onward.size() * sizeof(uint64_t) + EncodedSizeOf(relay->entries);
  } else if (const auto* vote = std::get_if<RequestVoteRequest>(&message)) {
    size += vote->address.size();
  }
  return size;
}

// Appends the integers `fields` with a single update of `out`.
template <typename... Ints>
void AppendFields(std::string* out, Ints... fields) {
  char bytes[(sizeof(Ints) + ...)];
  size_t size = 0;
  ((StoreLittleEndian(fields, bytes + size), size += sizeof(Ints)), ...);
  out->append(bytes, size);
}

// Appends the header that all messages share, followed by `fields`.
template <typename... Ints>
void BeginFrame(std::string* out, MessageType type, Term term, Ints... fields) {
  AppendFields(out, kFrameVersion, static_cast<uint8_t>(type), term.value(),
               fields...);
}

uint8_t BoolField(bool value) { return value ? 1 : 0; }

void AppendEntryList(const std::vector<EntryPtr>& entries, std::string* out) {
  AppendLittleEndian(static_cast<uint32_t>(entries.size()), out);
  for (const EntryPtr& entry : entries) AppendEntry(*entry, out);
}

void AppendMessage(const RequestVoteRequest& request, std::string* out) {
  BeginFrame(out, MessageType::kRequestVoteRequest, request.term,
             request.last.term.value(), request.last.index.value());
  AppendSized(request.address, out);
  AppendFields(out, BoolField(request.pre_vote), request.transfer);
}

void AppendMessage(const RequestVoteResponse& response, std::string* out) {
  BeginFrame(out, MessageType::kRequestVoteResponse, response.term,
             BoolField(response.pre_vote), BoolField(response.granted));
}

void AppendMessage(const AppendEntriesRequest& request, std::string* out) {
  BeginFrame(out, MessageType::kAppendEntriesRequest, request.term,
             request.previous.term.value(), request.previous.index.value(),
             request.commit.value(), request.round, request.session.value(),
             request.transfers_over);
  AppendSized(request.address, out);
  AppendEntryList(request.entries, out);
}

void AppendMessage(const AppendEntriesResponse& response, std::string* out) {
  BeginFrame(out, MessageType::kAppendEntriesResponse, response.term,
             BoolField(response.success), response.round,
             response.session.value(), response.match.value(),
             response.hint.term.value(), response.hint.index.value(),
             response.promise.nanoseconds(), response.priority);
}

void AppendMessage(const TimeoutNow& request, std::string* out) {
  BeginFrame(out, MessageType::kTimeoutNow, request.term, request.transfer);
}

void AppendMessage(const ReadIndexRequest& request, std::string* out) {
  BeginFrame(out, MessageType::kReadIndexRequest, request.term,
             request.id.value());
}

void AppendMessage(const ReadIndexResponse& response, std::string* out) {
  BeginFrame(out, MessageType::kReadIndexResponse, response.term,
             response.id.value(), BoolField(response.success),
             response.index.value(), BoolField(response.rate_limited));
}

void AppendMessage(const Relay& relay, std::string* out) {
  BeginFrame(out, MessageType::kRelay, relay.term, relay.previous.term.value(),
             relay.previous.index.value(),
             static_cast<uint32_t>(relay.onward.size()));
  for (const NodeId node : relay.onward) AppendLittleEndian(node.value(), out);
  AppendEntryList(relay.entries, out);
}

Term TakeTerm(ByteReader& reader) { return Term(reader.Read<uint64_t>()); }
LogIndex TakeIndex(ByteReader& reader) {
  return LogIndex(reader.Read<uint64_t>());
}
EntryId TakeId(ByteReader& reader) {
  const Term term = TakeTerm(reader);
  return {term, TakeIndex(reader)};
}

std::string TakeString(ByteReader& reader) {
  return std::string(reader.ReadBytes(reader.Read<uint32_t>()));
}

// A boolean that is neither 0 nor 1 leaves `defect` set.
bool TakeBool(ByteReader& reader, absl::Status* defect) {
  const auto value = reader.Read<uint8_t>();
  if (value > 1) {
    *defect = absl::InvalidArgumentError(
        absl::StrCat("boolean with the value ", value));
  }
  return value == 1;
}

absl::StatusOr<Message> ReadRequestVoteRequest(ByteReader& reader) {
  absl::Status defect;
  RequestVoteRequest request;
  request.term = TakeTerm(reader);
  request.last = TakeId(reader);
  request.address = TakeString(reader);
  request.pre_vote = TakeBool(reader, &defect);
  request.transfer = reader.Read<uint64_t>();
  if (!defect.ok()) return defect;
  return request;
}

absl::StatusOr<Message> ReadRequestVoteResponse(ByteReader& reader) {
  absl::Status defect;
  RequestVoteResponse response;
  response.term = TakeTerm(reader);
  response.pre_vote = TakeBool(reader, &defect);
  response.granted = TakeBool(reader, &defect);
  if (!defect.ok()) return defect;
  return response;
}

// Whether `entry` may come right after `before` in a message of `term`.
absl::Status CheckFollows(const EntryId& entry, const EntryId& before,
                          Term term) {
  if (entry.index != before.index.Next()) {
    return absl::InvalidArgumentError(
        absl::StrCat("entry ", entry.index.value(), " comes after entry ",
                     before.index.value()));
  }
  if (entry.term < before.term || entry.term > term) {
    return absl::InvalidArgumentError(absl::StrCat(
        "entry ", entry.index.value(), " has term ", entry.term.value(),
        ", outside ", before.term.value(), " to ", term.value()));
  }
  return absl::OkStatus();
}

// `request` has everything but its entries.
template <typename Request>
absl::Status TakeEntries(ByteReader& reader, Request* request) {
  const auto count = reader.Read<uint32_t>();
  if (count > reader.remaining() / kEntryHeaderBytes) {
    return absl::InvalidArgumentError(
        absl::StrCat(count, " entries in ", reader.remaining(), " bytes"));
  }
  request->entries.reserve(count);
  EntryId before = request->previous;
  for (uint32_t i = 0; i < count; ++i) {
    absl::StatusOr<EntryPtr> entry = internal::ReadEntry(reader);
    if (!entry.ok()) return entry.status();
    const absl::Status follows =
        CheckFollows((*entry)->id, before, request->term);
    if (!follows.ok()) return follows;
    before = (*entry)->id;
    request->entries.push_back(*std::move(entry));
  }
  return absl::OkStatus();
}

absl::StatusOr<Message> ReadAppendEntriesRequest(ByteReader& reader) {
  AppendEntriesRequest request;
  request.term = TakeTerm(reader);
  request.previous = TakeId(reader);
  request.commit = TakeIndex(reader);
  request.round = reader.Read<uint64_t>();
  request.session = TakeIndex(reader);
  request.transfers_over = reader.Read<uint64_t>();
  request.address = TakeString(reader);
  const absl::Status entries = TakeEntries(reader, &request);
  if (!entries.ok()) return entries;
  return request;
}

absl::StatusOr<Message> ReadAppendEntriesResponse(ByteReader& reader) {
  absl::Status defect;
  AppendEntriesResponse response;
  response.term = TakeTerm(reader);
  response.success = TakeBool(reader, &defect);
  response.round = reader.Read<uint64_t>();
  response.session = TakeIndex(reader);
  response.match = TakeIndex(reader);
  response.hint = TakeId(reader);
  response.promise = Nanoseconds(reader.Read<int64_t>());
  response.priority = reader.Read<uint8_t>();
  if (response.promise < Duration()) {
    return absl::InvalidArgumentError("a negative lease promise");
  }
  if (response.priority > kPriorityMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("a priority of ", response.priority));
  }
  if (!defect.ok()) return defect;
  return response;
}

absl::StatusOr<Message> ReadTimeoutNow(ByteReader& reader) {
  TimeoutNow request;
  request.term = TakeTerm(reader);
  request.transfer = reader.Read<uint64_t>();
  return request;
}

absl::StatusOr<Message> ReadReadIndexRequest(ByteReader& reader) {
  ReadIndexRequest request;
  request.term = TakeTerm(reader);
  request.id = ReadId(reader.Read<uint64_t>());
  return request;
}

absl::StatusOr<Message> ReadReadIndexResponse(ByteReader& reader) {
  absl::Status defect;
  ReadIndexResponse response;
  response.term = TakeTerm(reader);
  response.id = ReadId(reader.Read<uint64_t>());
  response.success = TakeBool(reader, &defect);
  response.index = TakeIndex(reader);
  response.rate_limited = TakeBool(reader, &defect);
  if (!defect.ok()) return defect;
  return response;
}

absl::StatusOr<Message> ReadRelay(ByteReader& reader) {
  Relay relay;
  relay.term = TakeTerm(reader);
  relay.previous = TakeId(reader);
  const auto count = reader.Read<uint32_t>();
  if (count > reader.remaining() / sizeof(uint64_t)) {
    return absl::InvalidArgumentError(
        absl::StrCat(count, " servers in ", reader.remaining(), " bytes"));
  }
  relay.onward.resize(count);
  for (NodeId& node : relay.onward) node = NodeId(reader.Read<uint64_t>());
  const absl::Status entries = TakeEntries(reader, &relay);
  if (!entries.ok()) return entries;
  return relay;
}

absl::StatusOr<Message> ReadBody(uint8_t type, ByteReader& reader) {
  switch (static_cast<MessageType>(type)) {
    case MessageType::kRequestVoteRequest:
      return ReadRequestVoteRequest(reader);
    case MessageType::kRequestVoteResponse:
      return ReadRequestVoteResponse(reader);
    case MessageType::kAppendEntriesRequest:
      return ReadAppendEntriesRequest(reader);
    case MessageType::kAppendEntriesResponse:
      return ReadAppendEntriesResponse(reader);
    case MessageType::kTimeoutNow:
      return ReadTimeoutNow(reader);
    case MessageType::kReadIndexRequest:
      return ReadReadIndexRequest(reader);
    case MessageType::kReadIndexResponse:
      return ReadReadIndexResponse(reader);
    case MessageType::kRelay:
      return ReadRelay(reader);
  }
  return absl::InvalidArgumentError(
      absl::StrCat("frame has unknown message type ", type));
}

// Has a single return statement, so that the message is not moved.
absl::StatusOr<Message> ReadWholeBody(uint8_t type, ByteReader& reader) {
  absl::StatusOr<Message> message = ReadBody(type, reader);
  if (message.ok() && !reader.AtEnd()) {
    message = absl::InvalidArgumentError(
        reader.ok() ? absl::StrCat("frame is followed by ", reader.remaining(),
                                   " surplus bytes")
                    : "frame is truncated");
  }
  return message;
}

}  // namespace

std::string EncodeMessage(const Message& message) {
  std::string frame;
  const size_t bound = SizeBound(message);
  frame.reserve(bound);
  std::visit([&frame](const auto& m) { AppendMessage(m, &frame); }, message);
  JACO_CHECK(frame.size() <= bound);
  return frame;
}

bool IsShortMessage(absl::string_view frame) {
  return frame.size() > 2 && static_cast<uint8_t>(frame[0]) == kFrameVersion &&
         static_cast<MessageType>(frame[1]) !=
             MessageType::kAppendEntriesRequest;
}

absl::StatusOr<Message> DecodeMessage(absl::string_view frame) {
  ByteReader reader(frame);
  const auto version = reader.Read<uint8_t>();
  const auto type = reader.Read<uint8_t>();
  if (!reader.ok()) return absl::InvalidArgumentError("frame is truncated");
  if (version != kFrameVersion) {
    return absl::InvalidArgumentError(
        absl::StrCat("frame has unknown version ", version,
                     "; this build knows ", kFrameVersion));
  }
  return ReadWholeBody(type, reader);
}

}  // namespace jaco::raft
