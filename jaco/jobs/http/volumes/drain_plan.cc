#include "jaco/jobs/http/volumes/drain_plan.h"

#include <boost/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/http/values_json.h"
#include "jaco/jobs/http/volumes/volume_access.h"
#include "jaco/jobs/model/volume_copies.h"
#include "jaco/jobs/scheduler/data_warnings.h"
#include "jaco/jobs/scheduler/volume_moves.h"
#include "jaco/jobs/state/copies/copy_queries.h"

namespace jaco::jobs::http {
namespace {

namespace json = boost::json;

// Planning a move examines every job of a namespace.
constexpr size_t kPlannedMovesMax = 200;

struct NodeDependent {
  // volume, node_volume (which never moves), standby, copy or repository.
  const char* kind;
  std::string text;
  std::string move;       // What a drain that moves volumes does with it.
  bool is_stuck = false;  // True if such a drain cannot move it.
};

class NodeDependents {
 public:
  // If `filter` is null, the list names no volume or repository.
  NodeDependents(const JobTables& tables, const Host& host,
                 const CopyFilter* filter, bool moves)
      : tables_(tables), host_(host), filter_(filter), moves_(moves) {}

  json::array List() && {
    for (const auto& [directory, copy] : tables_.copies().On(host_.id())) {
      if (!copy->deleting()) AddCopy(*copy);
    }
    for (const auto& [id, volume] : tables_.volumes()) {
      if (IsCurrent(volume) && volume.standby().host_id() == host_.id())
        Add(IsVisible(volume), {"standby", "the standby of " + Label(volume)});
    }
    for (const auto& [name, repository] : tables_.repositories()) {
      if (repository.host_id() == host_.id())
        Add(filter_ != nullptr && filter_->is_operator(),
            {"repository", "the backups in repository " + name});
    }
    for (const StaticVolume& volume : host_.facts().volumes()) {
      if (!volume.read_only())
        Add(true, {"node_volume",
                   absl::StrCat("static volume \"", volume.name(), "\"")});
    }
    return std::move(list_);
  }

 private:
  static std::string Label(const Volume& copy) {
    if (copy.name().empty()) return "a volume without a name";
    return absl::StrCat("volume \"", copy.name(), "\"",
                        copy.name_space() == kDefaultNamespace
                            ? ""
                            : " in namespace " + copy.name_space());
  }

  bool IsVisible(const Volume& copy) const {
    return filter_ != nullptr && filter_->Has(tables_, copy);
  }

  void Add(bool is_visible, const NodeDependent& one) {
    const json::value entry = json::object{
        {"Kind", one.kind},
        {"Text", is_visible ? one.text : "data that this token may not read"},
        {"Move", is_visible ? one.move : ""},
        {"Stuck", one.is_stuck}};
    if (is_visible || !absl::c_linear_search(list_, entry))
      list_.push_back(entry);
  }

  void AddCopy(const Volume& copy) {
    const bool is_visible = IsVisible(copy);
    if (const VolumeOperation* move = MoveOf(copy)) {
      return Add(
          is_visible,
          {"volume", Label(copy),
           absl::StrCat(move->phase() == VolumeOperation::PHASE_COPYING
                            ? "is being copied"
                            : "is switching",
                        " to node ", HostNameOf(tables_, move->host_id()))});
    }
    if (IsCurrent(copy)) return Add(is_visible, OfCurrent(copy));
    if (IsArriving(tables_, copy)) return Add(is_visible, OfArriving(copy));
    // An older copy matters once the volume itself is out of reach.
    const Volume* current = ReplacedBy(tables_, copy);
    const bool is_last = current == nullptr || current->missing() ||
                         !IsHostReady(tables_, current->host_id());
    const bool is_older = copy.state() == VOLUME_STATE_STANDBY ||
                          copy.state() == VOLUME_STATE_RETIRED;
    if (copy.missing() ||
        (copy.state() != VOLUME_STATE_FOUND && !(is_older && is_last)))
      return;
    Add(is_visible,
        {"copy", absl::StrCat("the ", StateName(copy.state()), " copy ",
                              copy.id().substr(0, 8), " of ", Label(copy))});
  }

  const VolumeOperation* MoveOf(const Volume& copy) const {
    const auto* busy =
        tables_.copies().OperationOn(copy.name_space(), copy.name());
    const auto has_copy = [&](const auto& item) {
      return item.source_id() == copy.id() || item.target_id() == copy.id();
    };
    return busy != nullptr && busy->kind() == COPY_KIND_MOVE &&
                   absl::c_any_of(busy->items(), has_copy)
               ? busy
               : nullptr;
  }

  // An import never ends if its client is gone.
  NodeDependent OfArriving(const Volume& copy) const {
    const auto* operation =
        tables_.copies().OperationOn(copy.name_space(), copy.name());
    if (operation->kind() != COPY_KIND_IMPORT)
      return {"volume", Label(copy), "is arriving"};
    return {"volume", Label(copy),
            "stays until its import ends; `jaco volume cancel` ends it",
            moves_};
  }

  NodeDependent OfCurrent(const Volume& volume) const {
    if (IsPerNode(tables_, volume))
      return {"node_volume", "this node's own " + Label(volume)};
    NodeDependent one{"volume", Label(volume)};
    if (!moves_ || list_.size() >= kPlannedMovesMax) return one;
    const auto start = PlanMove(tables_, volume, "");
    const std::string why =
        start.ok() ? ObstacleTo(*start) : std::string(start.status().message());
    const std::string& error =
        StatusOf(volume.statuses(), COPY_KIND_MOVE).error();
    one.is_stuck = !why.empty();
    one.move =
        one.is_stuck
            ? "stays: " + why
            : absl::StrCat(
                  "will move to node ", HostNameOf(tables_, start->host_id()),
                  error.empty() ? "" : "; the last attempt has failed: ",
                  error);
    return one;
  }

  std::string ObstacleTo(const VolumeStart& move) const {
    if (move.items_size() > kOperationItemsMax)
      return absl::StrCat("at most ", kOperationItemsMax,
                          " volumes can move together");
    for (const VolumeStart::Item& item : move.items()) {
      const Volume& volume = *tables_.FindVolume(item.id());
      if (volume.missing())
        return Label(volume) + " is missing from the node's disk";
    }
    return WhyHostCannotCopy(tables_, host_.id());
  }

  const JobTables& tables_;
  const Host& host_;
  const CopyFilter* const filter_;
  const bool moves_;
  json::array list_;
};

json::array DrainWarningsValue(const std::vector<DrainWarning>& all,
                               const NamespaceFilter& readable) {
  json::array warnings;
  for (const DrainWarning& one : all) {
    if (readable.HasJob(one.job_id)) warnings.push_back(net::Text(one.text));
  }
  if (warnings.size() < all.size())
    warnings.emplace_back(
        "Jobs that this token may not read have data on the node.");
  return warnings;
}

}  // namespace

void PlanDrain(net::RouteCall call) {
  const auto moves = call.query.Flag("move_volumes");
  if (!moves.ok()) return call.answer.Fail(moves.status());
  const std::string id = call.argument;
  Show show = [id, moves = *moves,
               readable = NamespaceFilter::All(call, server::kReadJobs),
               copies = CopyFilter(
                   call, NamespaceFilter::All(call, server::kReadVolumes))](
                  Jobs& jobs) -> net::Shown {
    const JobTables& tables = jobs.tables();
    const Host* const host = tables.FindHost(id);
    if (host == nullptr) return net::NotFound("node not found");
    return net::HttpResponse{
        .body = json::serialize(json::object{
            {"DataWarnings",
             DrainWarningsValue(DrainWarnings(tables, id, moves), readable)},
            {"Dependents",
             NodeDependents(tables, *host, &copies, moves).List()}})};
  };
  AnswerRead(std::move(call), {Topic::kHost, id}, std::move(show));
}

// Nomad's clients wait until a drain is complete, and print no text of the
// server about it except the node's events.
std::optional<HostEvent> RemainingDataEvent(const JobTables& tables,
                                            const Host& host) {
  if (!host.ineligible() || host.last_drain().status() != "complete" ||
      NodeDependents(tables, host, nullptr, /*moves=*/false).List().empty())
    return std::nullopt;
  HostEvent event;
  event.set_subsystem("Drain");
  event.set_message(absl::StrCat(
      "Volumes or backups remain on the node, so it must not be wiped; `jaco "
      "node drain ",
      host.facts().name(), " --dry-run` lists them"));
  event.set_unix_ms(host.last_drain().update_unix_ms());
  event.set_index(host.modify_index());
  return event;
}

}  // namespace jaco::jobs::http
