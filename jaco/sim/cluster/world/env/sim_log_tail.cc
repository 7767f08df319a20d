#include "jaco/sim/cluster/world/env/sim_log_tail.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/time.h"
#include "jaco/net/api/log_tail.h"

namespace jaco::sim::api {
namespace {

constexpr Duration kLineInterval = Milliseconds(100);
constexpr uint64_t kLinesKept = 200;

}  // namespace

uint64_t SimLogTail::NewestAt(Instant now) {
  return kLinesKept + 1 +
         static_cast<uint64_t>(now.nanoseconds() / kLineInterval.nanoseconds());
}

net::LogLine SimLogTail::Line(uint64_t number) {
  const bool warning = number % 2 == 0;
  return {
      number, warning ? LogLevel::kWarning : LogLevel::kInfo,
      absl::StrCat("time ", warning ? "warn" : "info", "  sim: line ", number)};
}

net::LogPage SimLogTail::Read(const net::LogRequest& request) {
  net::LogPage page;
  page.run = "sim";
  page.next = NewestAt(clock_->Now());
  const uint64_t after = std::max(request.after, page.next - kLinesKept);
  if (request.after != 0) page.lost = after - request.after;
  for (uint64_t number = after + 1; number <= page.next; ++number) {
    net::LogLine line = Line(number);
    if (line.level >= request.least) page.lines.push_back(std::move(line));
  }
  if (page.lines.size() <= request.limit) return page;
  if (request.after == 0) {
    page.lines.erase(page.lines.begin(),
                     page.lines.end() - static_cast<int64_t>(request.limit));
  } else {
    page.lines.resize(request.limit);
    page.more = true;
    page.next = page.lines.back().number;
  }
  return page;
}

net::LogTail::Watcher SimLogTail::Watch(absl::AnyInvocable<void()> changed) {
  auto watcher =
      std::make_shared<absl::AnyInvocable<void()>>(std::move(changed));
  loop_->After(kLineInterval, [weak = std::weak_ptr(watcher)] {
    if (const auto callback = weak.lock()) (*callback)();
  });
  return watcher;
}

}  // namespace jaco::sim::api
