#include "jaco/sim/cluster/kv/model/messages.h"

#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/kv/history/key_text.h"

namespace jaco::sim::key_api {

std::string Outcome::Text() const {
  if (absl::IsDeadlineExceeded(status)) return "no response in time";
  return ok() ? absl::StrCat("ok ", MessageText(*response))
              : absl::StrCat("error ", status.message());
}

bool operator==(const Outcome& a, const Outcome& b) {
  if (a.ok() != b.ok()) return false;
  return a.ok() ? a.response->SerializeAsString() ==
                      b.response->SerializeAsString()
                : a.status.message() == b.status.message();
}

const pb::ResponseHeader& HeaderOf(const Message& response) {
  const auto* field = response.GetDescriptor()->FindFieldByName("header");
  if (field == nullptr) return pb::ResponseHeader::default_instance();
  return static_cast<const pb::ResponseHeader&>(
      response.GetReflection()->GetMessage(response, field));
}

MessagePtr WithoutSender(const Message& response) {
  const std::shared_ptr<Message> copy(response.New());
  copy->CopyFrom(response);
  if (const auto* field = copy->GetDescriptor()->FindFieldByName("header")) {
    auto* header = static_cast<pb::ResponseHeader*>(
        copy->GetReflection()->MutableMessage(copy.get(), field));
    header->clear_cluster_id();
    header->clear_member_id();
    header->clear_raft_term();
  }
  return copy;
}

}  // namespace jaco::sim::key_api
