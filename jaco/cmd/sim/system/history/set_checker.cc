// A read of a set has every element that was acknowledged or read before it
// began, and no element that nobody has added.

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/cmd/sim/system/history/history_checker.h"

namespace jaco::sim {
namespace {

// Returns a text that does not depend on the order of an object's keys.
std::string CanonicalJson(const boost::json::value& value) {
  std::vector<std::string> parts;
  if (const auto* array = value.if_array()) {
    for (const auto& item : *array) parts.push_back(CanonicalJson(item));
    return absl::StrCat("[", absl::StrJoin(parts, ","), "]");
  }
  if (!value.is_object()) return boost::json::serialize(value);
  for (const auto& member : value.get_object()) {
    parts.push_back(absl::StrCat(boost::json::serialize(member.key()), ":",
                                 CanonicalJson(member.value())));
  }
  std::ranges::sort(parts);
  return absl::StrCat("{", absl::StrJoin(parts, ","), "}");
}

class SetHistoryChecker final : public HistoryChecker {
 public:
  explicit SetHistoryChecker(Findings& findings) : findings_(findings) {}

  absl::Status OnInvoke(const ClientOperation& operation) override {
    if (operation.request.f == "read") return absl::OkStatus();
    if (operation.request.f != "add" || operation.request.value.is_null()) {
      return absl::InvalidArgumentError("a set has add with a value, and read");
    }
    ++ElementOf(operation).possible_adds;
    return absl::OkStatus();
  }

  absl::Status OnComplete(const ClientOperation& operation) override {
    if (operation.request.f == "add") {
      OnAdded(operation);
    } else if (operation.Succeeded()) {
      if (!operation.response.value.is_array()) {
        return absl::InvalidArgumentError("a read of a set returns an array");
      }
      CheckRead(operation);
    }
    return absl::OkStatus();
  }

 private:
  struct Element {
    int possible_adds = 0;  // Those that have not failed.
    // The first operation that has shown the element to be in the set.
    const ClientOperation* proof = nullptr;
  };

  Element& ElementOf(const ClientOperation& add) {
    return sets_[add.Partition()][CanonicalJson(add.request.value)];
  }

  void OnAdded(const ClientOperation& add) {
    Element& element = ElementOf(add);
    if (add.Succeeded() && element.proof == nullptr) element.proof = &add;
    if (!add.Failed() || --element.possible_adds > 0 ||
        element.proof == nullptr)
      return;
    findings_.Report(
        "set_unexpected",
        absl::StrCat("a read has returned ", ShortJson(add.request.value),
                     ", although adding it failed"),
        {add.AsEvidence(), element.proof->AsEvidence()});
  }

  void CheckRead(const ClientOperation& read) {
    std::map<std::string, Element>& elements = sets_[read.Partition()];
    std::set<std::string> returned;
    for (const boost::json::value& value : read.response.value.get_array()) {
      Element& element = elements[*returned.insert(CanonicalJson(value)).first];
      if (element.proof == nullptr) element.proof = &read;
      if (element.possible_adds > 0) continue;
      findings_.Report("set_unexpected",
                       absl::StrCat("a read returns ", ShortJson(value),
                                    ", which no client can have added"),
                       {read.AsEvidence()});
    }
    size_t expected = 0;
    size_t missing = 0;
    const std::pair<const std::string, Element>* first = nullptr;
    for (const auto& entry : elements) {
      const ClientOperation* proof = entry.second.proof;
      if (proof == nullptr || proof->completed > read.invoked) continue;
      ++expected;
      if (returned.contains(entry.first)) continue;
      ++missing;
      if (first == nullptr || proof->completed < first->second.proof->completed)
        first = &entry;
    }
    if (first == nullptr) return;
    const std::string element = ShortJson(boost::json::parse(first->first));
    Evidence lacking = read.AsEvidence();
    lacking.text = absl::StrCat(read.RequestText(), " -> ", returned.size(),
                                " elements, without ", element);
    findings_.Report(
        "set_missing",
        absl::StrCat(
            "a read lacks ", missing, " of ", expected,
            " elements that were acknowledged or read before; the first is ",
            element),
        {first->second.proof->AsEvidence(), lacking});
  }

  Findings& findings_;
  std::map<std::string, std::map<std::string, Element>> sets_;
};

}  // namespace

std::unique_ptr<HistoryChecker> MakeSetChecker(Findings& findings) {
  return std::make_unique<SetHistoryChecker>(findings);
}

}  // namespace jaco::sim
