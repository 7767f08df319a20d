#include "jaco/sim/cluster/api/calls/event_calls.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/sim/cluster/api/access_model.h"
#include "jaco/sim/cluster/api/call_plan.h"
#include "jaco/sim/cluster/api/calls/event_model.h"
#include "jaco/sim/cluster/api/json_pattern.h"
#include "jaco/sim/cluster/api/random_choice.h"
#include "jaco/sim/cluster/api/state_history.h"

namespace jaco::sim::api {
namespace {

// Compares the lines of a stream with the committed changes.
class EventStreamCheck {
 public:
  EventStreamCheck(const Subscription& subscription, const View& view)
      : subscription_(subscription),
        view_(view),
        latest_(view.state.history(), view.exchange.after.applied),
        first_required_(
            subscription.from != 0
                ? subscription.from
                : std::min(view.exchange.opened_at, latest_.index()) + 1),
        lines_(absl::StrSplit(view.exchange.response.body, '\n')) {
    lines_.pop_back();  // It is empty or incomplete.
    std::erase(lines_, "{}");
  }

  // Describes the first error, or returns an empty string.
  std::string Problem() const {
    uint64_t first_allowed = subscription_.from != 0
                                 ? subscription_.from
                                 : view_.exchange.before.applied + 1;
    uint64_t required = first_required_;
    for (const absl::string_view line : lines_) {
      const json::value frame = ParseJson(line);
      const uint64_t index = NumberIn(frame, "Index");
      const json::array* const events = Field(frame, "Events").if_array();
      if (events == nullptr || events->empty())
        return absl::StrCat("a line is malformed: ", line);
      const json::value& gap =
          Field(Field(events->front(), "Payload"), "Stream");
      const uint64_t start = gap.is_null() ? index : NumberIn(gap, "From");
      if (start < first_allowed || start > index || index > latest_.index()) {
        return absl::StrCat("index ", start, " arrived, expected ",
                            first_allowed, " to ", latest_.index());
      }
      std::string why = MissingIn(required, start);
      if (why.empty())
        why = gap.is_null() ? FrameProblem(index, *events)
                            : GapProblem(index, gap);
      if (!why.empty()) return why;
      required = first_allowed = index + 1;
    }
    return "";
  }

  bool IsBehind() const {
    const uint64_t next = lines_.empty()
                              ? first_required_
                              : NumberIn(ParseJson(lines_.back()), "Index") + 1;
    return !MissingIn(next, latest_.index() + 1).empty();
  }

 private:
  bool Selects(const ModelEvent& event) const {
    for (const auto& [topic, pattern] : subscription_.filters) {
      if (topic != "*" && topic != event.topic) continue;
      for (const std::string& key : event.keys) {
        if (key == kAny || GlobMatches(pattern, key)) return true;
      }
    }
    return false;
  }

  // A server sends an event with the permissions of some later moment.
  std::vector<ModelEvent> Deliverable(uint64_t index) const {
    std::vector<ModelEvent> deliverable;
    if (index > view_.exchange.expired_at) return deliverable;
    const auto wanted = [&](absl::string_view topic) {
      return std::ranges::any_of(
          subscription_.filters, [&](const auto& filter) {
            return filter.first == "*" || filter.first == topic;
          });
    };
    for (ModelEvent& event : EventsAt(index, latest_, wanted)) {
      if (!Selects(event)) continue;
      bool visible = false;
      for (const Principal& caller : view_.callers) {
        if (!caller.valid() || caller.index < index) continue;
        (event.IsVisibleTo(caller) ? visible : event.optional) = true;
      }
      if (visible) deliverable.push_back(std::move(event));
    }
    return deliverable;
  }

  std::string MissingIn(uint64_t begin, uint64_t end) const {
    std::string why;
    for (uint64_t index = begin; index < end && why.empty(); ++index) {
      why = FrameProblem(index, {});
    }
    return why;
  }

  std::string FrameProblem(uint64_t index, const json::array& received) const {
    std::vector<ModelEvent> events = Deliverable(index);
    std::ranges::stable_sort(events, {}, &ModelEvent::optional);
    for (const json::value& actual : received) {
      const auto match =
          std::ranges::find_if(events, [&](const ModelEvent& event) {
            return TextIn(actual, "Topic") == event.topic &&
                   NumberIn(actual, "Index") == index &&
                   Mismatch(json::object{{"Type", event.type},
                                         {"Key", event.keys[0]}},
                            actual)
                       .empty() &&
                   Mismatch(event.payload,
                            Field(Field(actual, "Payload"), event.topic))
                       .empty();
          });
      if (match == events.end()) {
        return absl::StrCat("this event should not be sent: ",
                            json::serialize(actual).substr(0, 400));
      }
      if (match->type != kAny) events.erase(match);
    }
    if (events.empty() || events[0].optional) return "";
    return absl::StrCat("the event ", events[0].type, " for ",
                        events[0].keys[0], " at index ", index, " is missing");
  }

  // No run fills the buffer, so only a loaded snapshot justifies a gap.
  std::string GapProblem(uint64_t index, const json::value& gap) const {
    if (NumberIn(gap, "Until") == index &&
        index <= view_.exchange.after.snapshot)
      return "";
    return absl::StrCat("a gap ends at index ", index,
                        ", but the server has all events after ",
                        view_.exchange.after.snapshot);
  }

  const Subscription& subscription_;
  const View& view_;
  const StateAt latest_;
  const uint64_t first_required_;
  std::vector<absl::string_view> lines_;
};

// Half of the filters come from a recent event, so that they select something.
std::pair<std::string, std::string> DrawEventFilter(const StateAt& now,
                                                    Prng& prng) {
  const uint64_t index =
      now.index() - prng.Below(std::min<uint64_t>(now.index(), 20) + 1);
  const auto events =
      EventsAt(index, now, [](absl::string_view) { return true; });
  if (events.empty() || prng.Chance(1, 2)) {
    return {OneOf(prng, {"*", "Job", "Allocation", "Evaluation", "Deployment",
                         "Service", "Node", "Variable", "Variable", "Member",
                         "ACLToken", "ACLPolicy", "Audit", "NodePool"}),
            "*"};
  }
  const ModelEvent event = Pick(prng, events);
  std::string key = Pick(prng, event.keys);
  if (key.empty() || prng.Chance(1, 3)) key = key.substr(0, 2) + "*";
  return {prng.Chance(1, 3) ? "*" : event.topic, key};
}

}  // namespace

CallPlan Subscribe(const Subscription& subscription) {
  CallPlan plan("GET /v1/event/stream");
  plan.invariant = "api_events";
  for (const auto& [topic, key] : subscription.filters) {
    if (topic == "*" && key == "*" && subscription.filters.size() == 1) break;
    plan.AddQuery("topic", key == "*" ? topic : absl::StrCat(topic, ":", key));
  }
  if (subscription.from != 0) plan.AddQuery("index", subscription.from);
  plan.model = [subscription](const View& view) -> Expected {
    for (const auto& [topic, key] : subscription.filters) {
      if (!MaySubscribe(view.caller, topic))
        return Denied(*view.exchange.plan.rule);
    }
    return {.problem = EventStreamCheck(subscription, view).Problem()};
  };
  plan.is_behind = [subscription](const View& view) {
    return EventStreamCheck(subscription, view).IsBehind();
  };
  return plan;
}

CallPlan DrawEventStream(const StateAt& now, uint64_t snapshot, Prng& prng) {
  Subscription subscription;
  do {
    subscription.filters.push_back(DrawEventFilter(now, prng));
  } while (prng.Chance(1, 3));
  if (prng.Chance(2, 3)) {
    subscription.from =
        now.index() + 3 - prng.Below(std::min<uint64_t>(now.index() + 3, 40));
  }
  if (snapshot != 0 && snapshot + 60 > now.index() && prng.Chance(1, 2)) {
    subscription.from = snapshot + prng.Below(2);
  }
  CallPlan plan = Subscribe(subscription);
  if (subscription.from == 0 && prng.Chance(1, 2)) plan.AddQuery("index", 0);
  plan.listen = prng.Between(Milliseconds(1), Seconds(2));
  plan.SetStale(prng.Chance(1, 3), prng);
  return plan;
}

}  // namespace jaco::sim::api
