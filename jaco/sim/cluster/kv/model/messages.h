// Helpers for handling etcd's requests and responses without knowing their
// types.

#ifndef JACO_SIM_CLUSTER_KV_MODEL_MESSAGES_H_
#define JACO_SIM_CLUSTER_KV_MODEL_MESSAGES_H_

#include <google/protobuf/message.h>

#include <cstdint>
#include <memory>
#include <string>
#include <typeinfo>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/kv/model/error_table.h"

namespace jaco::sim::key_api {

namespace pb = ::etcdserverpb;
using etcd::Error;
using google::protobuf::Message;
using MessagePtr = std::shared_ptr<const Message>;

// Returns nullptr if `message` has another type. This does not compare
// descriptors, because each access to one runs std::call_once.
template <typename T>
const T* As(const Message& message) {
  return typeid(message) == typeid(T) ? &static_cast<const T&>(message)
                                      : nullptr;
}

template <typename... T>
bool Is(const Message& message) {
  return ((As<T>(message) != nullptr) || ...);
}

template <typename T>
MessagePtr Share(T message) {
  return std::make_shared<T>(std::move(message));
}

// A response or an error.
struct Outcome {
  absl::Status status;
  MessagePtr response;  // Set if `status` is OK.

  bool ok() const { return status.ok(); }
  // Compares only the text, because the Lock and Election services change the
  // code.
  bool FailedWith(Error error) const {
    return status.message() == ExpectedText(error);
  }
  template <typename T>
  const T& Get() const {
    JACO_CHECK(ok() && Is<T>(*response));
    return static_cast<const T&>(*response);
  }
  std::string Text() const;
};

bool operator==(const Outcome& a, const Outcome& b);

inline Outcome Failure(Error error) { return {ExpectedStatus(error), nullptr}; }

// Returns `response` with `revision` in its header.
template <typename T>
Outcome Success(T response, int64_t revision) {
  response.mutable_header()->set_revision(revision);
  return {absl::OkStatus(), Share(std::move(response))};
}

// Returns an empty header if the message has none.
const pb::ResponseHeader& HeaderOf(const Message& response);
// Returns a copy of `response` whose header has only the revision.
MessagePtr WithoutSender(const Message& response);

// The range end that stands for all following keys. It is also the first key.
inline std::string NoEnd() { return std::string(1, '\0'); }

// A key and a range end, as requests give them.
struct Span {
  std::string key;
  std::string end = {};

  bool Contains(const std::string& other) const {
    if (end.empty()) return other == key;
    return other >= key && (other < end || end == NoEnd());
  }
  bool empty() const { return !Contains(key); }
  friend auto operator<=>(const Span&, const Span&) = default;
};

template <typename Request>
Span SpanOf(const Request& request) {
  return {request.key().empty() ? NoEnd() : request.key(), request.range_end()};
}

template <typename Request>
Request RequestFor(const Span& span) {
  Request request;
  request.set_key(span.key);
  request.set_range_end(span.end);
  return request;
}

// Returns the keys of the contenders for a lock or an election.
inline Span QueueOf(const std::string& name) {
  return {name + "/", name + "0"};
}
inline std::string ContenderKey(const std::string& name, int64_t lease) {
  return absl::StrCat(name, "/", absl::Hex(lease));
}

}  // namespace jaco::sim::key_api

#endif  // JACO_SIM_CLUSTER_KV_MODEL_MESSAGES_H_
