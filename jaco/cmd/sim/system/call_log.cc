#include "jaco/cmd/sim/system/call_log.h"

#include <netinet/in.h>
#include <sys/syscall.h>

#include <cstring>

#include "absl/strings/str_cat.h"
#include "jaco/cmd/sim/system/tracer/calls/call_table.h"
#include "jaco/hcl/tree.h"

namespace jaco::sim {

namespace {

// Returns the argument that says most about a call.
std::string MainArgumentOf(const CallRecord& call) {
  // Small first arguments are mostly descriptors. Addresses would only
  // distract.
  constexpr uint64_t kShownArgumentMax = 65536;
  constexpr size_t kPathBytesMax = 200;
  const Tracee& tracee = call.thread.tracee;
  const auto path = [&tracee](int index) {
    return hcl::Escaped(tracee.ReadString(tracee.argument(index)),
                        kPathBytesMax);
  };
  sockaddr_in peer{};
  switch (call.number) {
    case SYS_access:
    case SYS_lstat:
    case SYS_mkdir:
    case SYS_open:
    case SYS_rename:
    case SYS_rmdir:
    case SYS_stat:
    case SYS_unlink:
      return path(0);
    case SYS_faccessat:
    case SYS_faccessat2:
    case SYS_mkdirat:
    case SYS_newfstatat:
    case SYS_openat:
    case SYS_renameat:
    case SYS_renameat2:
    case SYS_unlinkat:
      return path(1).empty() ? absl::StrCat(call.first_argument) : path(1);
    case SYS_execve:
      return call.result.has_value() || call.thread.process.vdso == 0 ? ""
                                                                      : path(0);
    case SYS_bind:
    case SYS_connect:
      tracee.Read(tracee.argument(1), &peer, sizeof(peer));
      if (peer.sin_family != AF_INET) break;
      return absl::StrCat(call.first_argument, ", ",
                          IpText(ntohl(peer.sin_addr.s_addr)), ":",
                          ntohs(peer.sin_port));
    default:
      break;
  }
  return call.first_argument < kShownArgumentMax
             ? absl::StrCat(call.first_argument)
             : "";
}

}  // namespace

std::string DescribeCall(const CallRecord& call) {
  std::string text =
      absl::StrCat(call.thread.process.name, "[", call.thread.id, "] ",
                   SystemCallName(call.number), "(", MainArgumentOf(call), ")");
  if (!call.result.has_value()) return text;
  const char* const error =
      *call.result < 0 ? strerrorname_np(static_cast<int>(-*call.result))
                       : nullptr;
  return error != nullptr ? absl::StrCat(text, " = ", error)
                          : absl::StrCat(text, " = ", *call.result);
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
