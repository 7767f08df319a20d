#include "jaco/kv/etcd/testing/etcd_world.h"

#include <google/protobuf/text_format.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/message.h"
#include "jaco/base/check.h"
#include "jaco/kv/mvcc/testing.h"
#include "jaco/kv/proto/gateway_json.h"
#include "jaco/kv/proto/methods.h"

namespace jaco::server::testing {
namespace {

using google::protobuf::Message;

// Looks up a method by its name without the package.
const etcd::Method* MethodOf(absl::string_view name) {
  for (const etcd::Method& method : etcd::Methods()) {
    if (absl::EndsWith(method.grpc_path, absl::StrCat(".", name))) {
      return &method;
    }
  }
  JACO_CHECK_MSG(false, name);
  return nullptr;
}

// Formats a response as one line. Omits all header fields except the revision,
// because they are the same in every response.
std::string TextOf(const Message& message) {
  return absl::StrReplaceAll(kv::testing::Line(message),
                             {{"cluster_id: 77 member_id: 1 ", ""},
                              {" raft_term: 2", ""},
                              {"raft_term: 2 ", ""}});
}

}  // namespace

TestCall::TestCall(EtcdWorld* world, absl::string_view method,
                   CallMetadata metadata)
    : world_(world),
      method_(MethodOf(method)),
      call_(world->service().Begin(*method_, std::move(metadata), this)) {}

TestCall::~TestCall() { call_->Cancel(); }

void TestCall::Send(const std::string& request) {
  const std::unique_ptr<Message> message =
      etcd::NewMessage(method_->descriptor->input_type());
  const bool parsed =
      google::protobuf::TextFormat::ParseFromString(request, message.get());
  JACO_CHECK_MSG(parsed, request);
  call_->Receive(std::move(*message));
}

void TestCall::SetWritable(bool has_room) {
  has_room_ = has_room;
  if (has_room) call_->Resume();
}

void TestCall::Send(const Message& message) {
  JACO_CHECK(!status_.has_value());
  JACO_CHECK(message.GetDescriptor() == method_->descriptor->output_type());
  std::unique_ptr<Message> copy(message.New());
  copy->CopyFrom(message);
  messages_.push_back(std::move(copy));
}

void TestCall::End(const absl::Status& status) {
  JACO_CHECK(!status_.has_value());
  status_ = status;
}

std::vector<std::unique_ptr<Message>> TestCall::TakeAnswers() {
  world_->loop().Run();
  return std::exchange(messages_, {});
}

std::vector<std::string> TestCall::Take() {
  std::vector<std::string> lines;
  for (const auto& message : TakeAnswers()) lines.push_back(TextOf(*message));
  if (status_.has_value() && !std::exchange(told_end_, true)) {
    lines.push_back(status_->ok() ? "end" : kv::testing::ErrorLine(*status_));
  }
  return lines;
}

std::unique_ptr<TestCall> EtcdWorld::Open(absl::string_view method,
                                          CallMetadata metadata) {
  return std::make_unique<TestCall>(this, method, std::move(metadata));
}

std::string EtcdWorld::Do(absl::string_view method, const std::string& request,
                          CallMetadata metadata) {
  const auto call = Open(method, std::move(metadata));
  call->Send(request);
  call->HalfClose();
  const std::vector<std::string> lines = call->Take();
  if (lines.empty()) return "no answer";
  if (lines.size() == 2 && lines[1] == "end") return lines[0];
  return lines.size() == 1 ? lines[0] : "several answers";
}

std::string EtcdWorld::Post(absl::string_view path, absl::string_view body) {
  const etcd::Method* method =
      etcd::FindGatewayMethod(absl::StrCat("/v3", path));
  JACO_CHECK_MSG(method != nullptr, path);
  const std::unique_ptr<Message> request =
      etcd::NewMessage(method->descriptor->input_type());
  JACO_CHECK(etcd::ParseGatewayJson(&body, request.get()).ok());
  std::string name = method->grpc_path.substr(1);
  name = name.substr(name.rfind('.') + 1);
  const auto call = Open(name);
  call->Send(std::move(*request));
  const auto answers = call->TakeAnswers();
  JACO_CHECK_MSG(call->status().has_value(), path);
  if (!call->status()->ok()) return etcd::GatewayError(*call->status());
  std::string json;
  etcd::AppendGatewayJson(*answers.at(0), &json);
  return json;
}

}  // namespace jaco::server::testing
