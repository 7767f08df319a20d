#include "jaco/cmd/sim/system/call_log.h"

#include "absl/strings/str_cat.h"
#include "jaco/cmd/sim/system/tracer/calls/call_table.h"

namespace jaco::sim {

std::string DescribeCall(const CallRecord& call) {
  // Small first arguments are mostly descriptors. Addresses would only
  // distract.
  constexpr uint64_t kShownArgumentMax = 65536;
  return absl::StrCat(
      call.thread.process.name, "[", call.thread.id, "] ",
      SystemCallName(call.number), "(",
      call.first_argument < kShownArgumentMax
          ? absl::StrCat(call.first_argument)
          : "",
      ")", call.result.has_value() ? absl::StrCat(" = ", *call.result) : "");
}

std::optional<std::string> CallLog::Add(NodeNumber node,
                                        const CallRecord& call) {
  const Entry entry{static_cast<uint32_t>(call.digest), call.thread.id,
                    static_cast<uint16_t>(call.number), node};
  if (!next_.has_value()) {
    entries_.push_back(entry);
    return std::nullopt;
  }
  const size_t index = (*next_)++;
  if (index < entries_.size() && entries_[index] == entry) return std::nullopt;
  std::string before = "the first run had already ended";
  if (index < entries_.size()) {
    const Entry& first = entries_[index];
    before = first.node == node && first.thread == entry.thread &&
                     first.number == entry.number
                 ? "in the first run, it had other data, another result or "
                   "another caller"
                 : absl::StrCat("in the first run, thread ", first.thread,
                                " of node ", first.node, " called ",
                                SystemCallName(first.number));
  }
  return absl::StrCat("the runs first differ at ", DescribeCall(call), "; ",
                      before);
}

}  // namespace jaco::sim
