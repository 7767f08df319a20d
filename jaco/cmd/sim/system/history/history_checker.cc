#include "jaco/cmd/sim/system/history/history_checker.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace jaco::sim {
namespace {

using CheckerMaker = std::unique_ptr<HistoryChecker> (*)(Findings&);
constexpr std::pair<absl::string_view, CheckerMaker> kHistoryCheckers[] = {
    {"register", MakeRegisterChecker},
    {"set", MakeSetChecker},
    {"counter", MakeCounterChecker},
    {"lock", MakeLockChecker},
    {"none", nullptr}};

std::string SpacedJson(const boost::json::value& value) {
  return value.is_null() ? "" : " " + ShortJson(value);
}

}  // namespace

std::string ClientOperation::RequestText() const {
  return absl::StrCat(request.f, SpacedJson(request.key),
                      SpacedJson(request.value));
}

std::string ClientOperation::ResponseText() const {
  if (Succeeded()) {
    if (request.f == "read") return ShortJson(response.value);
    return "ok" +
           (response.value == request.value ? "" : SpacedJson(response.value));
  }
  return absl::StrCat(Failed() ? "failed" : "unknown",
                      response.error.empty() ? "" : ": ", response.error);
}

Evidence ClientOperation::AsEvidence() const {
  const bool is_known = Succeeded() || Failed();
  return {track, invoked_at, is_known ? completed_at : std::nullopt,
          absl::StrCat(RequestText(), " -> ", ResponseText())};
}

std::string ClientOperation::Partition() const {
  return request.key.is_null() ? ""
                               : "key " + boost::json::serialize(request.key);
}

std::vector<std::string> HistoryCheckerNames() {
  std::vector<std::string> names;
  for (const auto& [name, make] : kHistoryCheckers) names.emplace_back(name);
  return names;
}

std::unique_ptr<HistoryChecker> MakeHistoryChecker(absl::string_view name,
                                                   Findings& findings) {
  for (const auto& [known, make] : kHistoryCheckers) {
    if (known == name && make != nullptr) return make(findings);
  }
  return nullptr;
}

}  // namespace jaco::sim
