#include "jaco/sim/cluster/kv/history/key_text.h"

#include <google/protobuf/text_format.h>

#include <cstddef>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace jaco::sim {

std::string MessageText(const google::protobuf::Message& message) {
  constexpr int kValueBytesMax = 24;
  constexpr size_t kTextBytesMax = 1200;
  google::protobuf::TextFormat::Printer printer;
  printer.SetSingleLineMode(true);
  printer.SetTruncateStringFieldLongerThan(kValueBytesMax);
  std::string text;
  printer.PrintToString(message, &text);
  if (absl::StartsWith(text, "header {")) {
    const auto& header = static_cast<const etcdserverpb::ResponseHeader&>(
        message.GetReflection()->GetMessage(
            message, message.GetDescriptor()->FindFieldByName("header")));
    text.replace(0, text.find('}') + 1,
                 absl::StrCat("revision: ", header.revision()));
  }
  absl::StrReplaceAll({{"request_", ""},
                       {"response_", ""},
                       {"_revision: ", "_rev="},
                       {": true", ""},
                       {": ", "="},
                       {" { ", "{"},
                       {" }", "}"}},
                      &text);
  absl::StripTrailingAsciiWhitespace(&text);
  if (text.size() > kTextBytesMax)
    text.replace(kTextBytesMax, text.size(), "...");
  return text;
}

std::string RequestText(absl::string_view method,
                        const google::protobuf::Message& request) {
  return absl::StrCat(method.substr(method.rfind('/') + 1), " ",
                      MessageText(request));
}

std::string EventText(const mvccpb::Event& event) {
  const mvccpb::KeyValue& kv = event.kv();
  const std::string key = absl::CEscape(kv.key());
  if (event.type() == mvccpb::Event::DELETE) {
    return absl::StrCat("delete ", key, "@", kv.mod_revision());
  }
  return absl::StrCat("put ", key, "=\"",
                      absl::CEscape(kv.value().substr(0, 16)), "\"@",
                      kv.mod_revision());
}

std::string DeliveryText(const etcdserverpb::WatchResponse& response) {
  constexpr int kEventsShown = 8;
  if (response.events().empty()) {
    return absl::StrCat(response.canceled()  ? "canceled "
                        : response.created() ? "created "
                                             : "progress ",
                        MessageText(response));
  }
  std::string text =
      absl::StrCat("events for watch ", response.watch_id(), ":");
  for (int i = 0; i < response.events_size(); ++i) {
    if (i >= kEventsShown && i + 1 < response.events_size()) {
      if (i == kEventsShown) text += " ...";
      continue;
    }
    absl::StrAppend(&text, " ", EventText(response.events(i)));
  }
  return text;
}

}  // namespace jaco::sim
