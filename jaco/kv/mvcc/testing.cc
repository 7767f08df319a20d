#include "jaco/kv/mvcc/testing.h"

#include <google/protobuf/message.h>
#include <google/protobuf/text_format.h>

#include <cstdint>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "jaco/base/check.h"
#include "jaco/kv/mvcc/check.h"
#include "jaco/kv/mvcc/machine.h"
#include "jaco/kv/mvcc/range.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/store/store.h"
#include "jaco/raft/types.h"

namespace jaco::kv::testing {
namespace {

template <typename Message>
Message Parse(const std::string& text) {
  Message message;
  const bool parsed =
      google::protobuf::TextFormat::ParseFromString(text, &message);
  JACO_CHECK_MSG(parsed, text);
  return message;
}

std::string Line(const ApplyResult& apply_result) {
  if (!apply_result.status.ok()) return ErrorLine(apply_result.status);
  const auto line = [](const auto& response) -> std::string {
    if constexpr (std::is_same_v<decltype(response), const std::monostate&>) {
      return "";
    } else {
      return testing::Line(response);
    }
  };
  return std::visit(line, apply_result.response);
}

}  // namespace

TestKvStore::TestKvStore(int64_t rows_max) : rows_max_(rows_max) { Reopen(); }

void TestKvStore::Reopen() {
  auto machine = Machine::Open(rows_);
  JACO_CHECK_MSG(machine.ok(), machine.status().ToString());
  machine_ = *std::move(machine);
}

ApplyResult TestKvStore::Apply(Command command) {
  machine_->Begin(machine_->applied() + 1, raft::Term(1), std::move(command));
  for (;;) {
    absl::StatusOr<MachineStep> step = machine_->Step(rows_max_);
    JACO_CHECK_MSG(step.ok(), step.status().ToString());
    if (step->events != nullptr) events_.push_back(step->events);
    if (step->apply_result.has_value()) return *std::move(step->apply_result);
  }
}

absl::StatusOr<etcdserverpb::RangeResponse> TestKvStore::Range(
    etcdserverpb::RangeRequest request, int64_t chunk_bytes) {
  if (absl::Status s = Check(request); !s.ok()) return s;
  RangeReader reader(std::move(request));
  reader.SetChunkBytes(chunk_bytes);
  for (;;) {
    const absl::StatusOr<bool> all = reader.Step(rows_, rows_max_);
    if (!all.ok()) return all.status();
    if (*all) return reader.Take();
  }
}

std::string TestKvStore::Do(const std::string& request) {
  if (absl::StartsWith(request, "range") || absl::StartsWith(request, "read")) {
    return DoRead(request);
  }
  return Line(Apply(Parse<Command>(request)));
}

std::string TestKvStore::DoRead(const std::string& request) {
  if (absl::StartsWith(request, "range")) {
    const auto operation =
        Parse<etcdserverpb::RequestOp>(absl::StrCat("request_", request));
    const auto response = Range(operation.request_range());
    return response.ok() ? testing::Line(*response)
                         : ErrorLine(response.status());
  }
  const auto command =
      Parse<Command>(absl::StrReplaceAll(request, {{"read", "txn"}}));
  if (absl::Status s = Check(command); !s.ok()) return ErrorLine(s);
  const absl::StatusOr<ApplyResult> apply_result =
      machine_->Read(command.txn());
  JACO_CHECK(apply_result.ok());
  return Line(*apply_result);
}

std::string ErrorLine(const absl::Status& status) {
  return absl::StrCat("error ", status.raw_code(), " ", status.message());
}

std::string Line(const google::protobuf::Message& message) {
  return absl::StrReplaceAll(message.ShortDebugString(), {{"\"", "'"}});
}

std::string Line(const Events& events) {
  const auto format = [](std::string* out, const Change& change) {
    if (change.now.has_value()) {
      absl::StrAppend(out, change.key, "=", change.now->value.view());
    } else {
      absl::StrAppend(out, "-", change.key);
    }
  };
  return absl::StrCat(events.revision, ": ",
                      absl::StrJoin(events.changes, ", ", format));
}

}  // namespace jaco::kv::testing
