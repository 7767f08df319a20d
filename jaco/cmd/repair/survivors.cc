#include "jaco/cmd/repair/survivors.h"

#include <algorithm>
#include <boost/json.hpp>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "jaco/base/error.h"
#include "jaco/base/unicode.h"

namespace jaco::cmd {
namespace {

namespace json = boost::json;
using Part = Recovery::Part;

absl::Status Refuse(absl::string_view message) {
  return MakeError(ErrorCode::kValidationFailed, message);
}

std::string Text(const raft::EntryId& id) {
  return absl::StrCat("term ", id.term.value(), ", index ", id.index.value());
}

// Reads fields from one server's output, and remembers the first missing field.
class Reader {
 public:
  explicit Reader(const json::value& root) : root_(root) {}

  // Returns the value at `path`, which is a JSON pointer (RFC 6901).
  const json::value* Find(const std::string& path) {
    json::error_code error;
    const json::value* const found = root_.find_pointer(path, error);
    if (found == nullptr && missing_.empty()) missing_ = path;
    return found;
  }
  std::string String(const std::string& path) {
    const json::value* const value = Find(path);
    if (value == nullptr || !value->is_string()) return Miss(path), "";
    return std::string(value->get_string().c_str());
  }
  uint64_t Number(const std::string& path) {
    const json::value* const value = Find(path);
    uint64_t number = 0;
    const bool read =
        value != nullptr &&
        (value->is_string()
             ? absl::SimpleAtoi(value->get_string().c_str(), &number)
             : absl::SimpleAtoi(json::serialize(*value), &number));
    if (!read) Miss(path);
    return number;
  }
  raft::EntryId Id(const std::string& path) {
    return {raft::Term(Number(path + "/term")),
            raft::LogIndex(Number(path + "/index"))};
  }
  template <typename Function>
  void Each(const std::string& path, Function function) {
    const json::value* const list = Find(path);
    if (list == nullptr || !list->is_array()) return Miss(path);
    for (size_t i = 0; i < list->get_array().size(); ++i) {
      function(absl::StrCat(path, "/", i));
    }
  }
  void Miss(const std::string& path) {
    if (missing_.empty()) missing_ = path;
  }
  const std::string& missing() const { return missing_; }

 private:
  const json::value& root_;
  std::string missing_;
};

Survivor Read(Reader& reader) {
  Survivor survivor;
  survivor.id = reader.Number("/node/id");
  survivor.name = reader.String("/node/name");
  survivor.cluster_id = reader.String("/cluster/id");
  survivor.start = reader.Id("/log/compacted_to");
  survivor.last = reader.Id("/log/last");
  reader.Each("/log/terms", [&](const std::string& at) {
    const raft::EntryId first = reader.Id(at);
    survivor.terms[first.index] = first.term;
  });
  survivor.committed = reader.Id("/committed");
  survivor.configuration_index =
      raft::LogIndex(reader.Number("/configuration/index"));
  reader.Each("/configuration/members", [&](const std::string& at) {
    const json::value* const voter = reader.Find(at + "/voter");
    survivor.members.push_back(
        {reader.Number(at + "/id"), reader.String(at + "/name"),
         reader.String(at + "/address"),
         voter != nullptr && voter->is_bool() && voter->get_bool()});
  });
  reader.Each("/damage", [&](const std::string& at) {
    if (survivor.damage.empty()) survivor.damage = reader.String(at);
  });
  return survivor;
}

const Survivor::Member* MemberIn(const Survivor& survivor, uint64_t id) {
  for (const Survivor::Member& member : survivor.members) {
    if (member.id == id) return &member;
  }
  return nullptr;
}

absl::Status CheckSameCluster(const std::vector<Survivor>& survivors) {
  std::map<uint64_t, const Survivor*> seen;
  for (const Survivor& survivor : survivors) {
    if (survivor.cluster_id != survivors[0].cluster_id) {
      return Refuse(absl::StrCat(survivor.source, " is from cluster ",
                                 survivor.cluster_id, ", ", survivors[0].source,
                                 " from cluster ", survivors[0].cluster_id));
    }
    const auto [other, fresh] = seen.emplace(survivor.id, &survivor);
    if (fresh) continue;
    return Refuse(absl::StrCat(other->second->source, " and ", survivor.source,
                               " are both from ", survivor.name, " (id ",
                               survivor.id,
                               "): pass one file for each server"));
  }
  return absl::OkStatus();
}

// Returns the first index at which two logs differ even though they share a
// later entry, or 0 if there is none. Raft's log matching property guarantees
// that there is none.
raft::LogIndex Contradiction(const Survivor& a, const Survivor& b) {
  const raft::LogIndex begin = std::max(a.start.index, b.start.index).Next();
  // Compare only the indexes at which a term starts in either log, because both
  // logs keep their terms between those indexes.
  std::set<raft::LogIndex> changes = {begin};
  for (const Survivor* survivor : {&a, &b}) {
    for (const auto& [first, term] : survivor->terms) {
      if (first > begin) changes.insert(first);
    }
  }
  raft::LogIndex differs;
  for (const raft::LogIndex i : changes) {
    if (i > std::min(a.last.index, b.last.index)) break;
    const raft::Term term = std::prev(a.terms.upper_bound(i))->second;
    const bool same = b.Has({term, i});
    if (!same && differs.value() == 0) differs = i;
    if (same && differs.value() != 0) return differs;
  }
  return raft::LogIndex();
}

// Decides the role of `survivor`, given that the cluster continues with the log
// of `best`.
Recovery::Row ChooseRole(const Survivor& survivor, const Survivor& best) {
  if (MemberIn(best, survivor.id) == nullptr) {
    return {&survivor, Part::kMustBeWiped, "it was removed from the cluster"};
  }
  if (!survivor.damage.empty()) {
    return {&survivor, Part::kCatchesUp,
            absl::StrCat("corrupt: ", survivor.damage)};
  }
  if (!best.Has(survivor.committed)) {
    return {&survivor, Part::kMustBeWiped,
            absl::StrCat("its entry at ", Text(survivor.committed),
                         " is committed, but ", best.name, " lacks it")};
  }
  if (const raft::LogIndex at = Contradiction(survivor, best);
      at.value() != 0) {
    return {&survivor, Part::kMustBeWiped,
            absl::StrCat("from index ", at.value(),
                         " on, its log differs from that of ", best.name)};
  }
  if (survivor.last == best.last) return {&survivor, Part::kVotes, ""};
  return {&survivor, Part::kCatchesUp,
          absl::StrCat("lacks entries that ", best.name, " has")};
}

std::string PeersJson(const Recovery& recovery) {
  const Survivor& best = *recovery.rows.front().survivor;
  std::string text = "[";
  for (const Recovery::Row& row : recovery.rows) {
    if (row.part == Part::kMustBeWiped) continue;
    const Survivor& survivor = *row.survivor;
    absl::StrAppend(&text, text.size() > 1 ? ",\n" : "\n", "  ",
                    json::serialize(json::object{
                        {"id", absl::StrCat(survivor.id)},
                        {"address", MemberIn(best, survivor.id)->address},
                        {"non_voter", row.part != Part::kVotes}}));
  }
  return text + "\n]\n";
}

absl::string_view Words(Part part) {
  switch (part) {
    case Part::kVotes:
      return "votes";
    case Part::kCatchesUp:
      return "catches up";
    case Part::kMustBeWiped:
      return "WIPE";
  }
  return "";
}

}  // namespace

bool Survivor::Has(const raft::EntryId& id) const {
  if (id.index < start.index || id.index.value() == 0) return true;
  if (id.index == start.index) return id.term == start.term;
  if (id.index > last.index) return false;
  const auto after = terms.upper_bound(id.index);
  return after != terms.begin() && std::prev(after)->second == id.term;
}

absl::StatusOr<Survivor> ParseSurvivor(absl::string_view source,
                                       absl::string_view text) {
  json::error_code error;
  // Some shells write UTF-16 when they redirect output to a file.
  const std::string utf8 = DecodeText(text).value_or("");
  const json::value root = json::parse(utf8, error);
  if (error) {
    return Refuse(absl::StrCat(
        source,
        " is not JSON: create it with `jaco operator raft info -o json`"));
  }
  Reader reader(root);
  Survivor survivor = Read(reader);
  survivor.source = std::string(source);
  const bool whole =
      survivor.last.index <= survivor.start.index ||
      (!survivor.terms.empty() &&
       survivor.terms.begin()->first == survivor.start.index.Next());
  if (reader.missing().empty() && !whole) reader.Miss("/log/terms");
  if (!reader.missing().empty()) {
    return Refuse(absl::StrCat(
        source, " lacks ", reader.missing().substr(1),
        ": create it with this version's `jaco operator raft info -o json`"));
  }
  return survivor;
}

absl::StatusOr<Recovery> PlanRecovery(const std::vector<Survivor>& survivors) {
  if (const absl::Status together = CheckSameCluster(survivors);
      !together.ok()) {
    return together;
  }
  std::vector<const Survivor*> order;
  order.reserve(survivors.size());
  for (const Survivor& survivor : survivors) order.push_back(&survivor);
  const auto rank = [](const Survivor* s) {
    return std::tuple(s->damage.empty(), s->last.term, s->last.index);
  };
  std::stable_sort(
      order.begin(), order.end(),
      [&](const auto* a, const auto* b) { return rank(a) > rank(b); });
  if (!order[0]->damage.empty()) {
    return MakeError(ErrorCode::kDataLoss,
                     "all of these servers have corrupt files, so none of them "
                     "can vote: restore a backup (`jaco restore`)");
  }
  const Survivor& best = *order[0];
  if (MemberIn(best, best.id) == nullptr) {
    return Refuse(absl::StrCat(
        best.name, " was removed from the cluster: leave out ", best.source));
  }
  Recovery recovery;
  std::set<uint64_t> here;
  for (const Survivor* survivor : order) {
    recovery.rows.push_back(ChooseRole(*survivor, best));
    if (survivor->damage.empty()) here.insert(survivor->id);
  }
  size_t voters = 0, present = 0;
  for (const auto& member : best.members) {
    const bool known = std::any_of(
        survivors.begin(), survivors.end(),
        [&](const Survivor& survivor) { return survivor.id == member.id; });
    if (!known) recovery.missing.push_back(member);
    voters += member.voter ? 1 : 0;
    present += member.voter && here.contains(member.id) ? 1 : 0;
  }
  recovery.has_quorum = present > voters / 2;
  recovery.peers_json = PeersJson(recovery);
  return recovery;
}

std::string FormatRecovery(const Recovery& recovery) {
  constexpr char kRow[] = "%-20s %-9s %-12s %-11s %s\n";
  std::string out =
      absl::StrFormat(kRow, "NODE", "LAST TERM", "LAST INDEX", "", "");
  for (const Recovery::Row& row : recovery.rows) {
    const Survivor& survivor = *row.survivor;
    absl::StrAppendFormat(
        &out, kRow, survivor.name, absl::StrCat(survivor.last.term.value()),
        absl::StrCat(survivor.last.index.value()), Words(row.part),
        row.why.empty() ? "has the most up-to-date log" : row.why);
  }
  for (const Survivor::Member& member : recovery.missing) {
    absl::StrAppend(&out, "\nNo output from ",
                    member.name.empty() ? absl::StrCat(member.id) : member.name,
                    " @ ", member.address,
                    ": if its disk is readable, add its output. Otherwise, "
                    "entries that only this server has are lost, and it must "
                    "never be started with that disk.");
  }
  if (!recovery.missing.empty()) out += "\n";
  if (recovery.has_quorum) {
    return absl::StrCat(out,
                        "\nThese servers can elect a leader as they are: start "
                        "them all, without a peers.json.\n");
  }
  return absl::StrCat(out,
                      "\n"
                      "Write this to raft/peers.json in the data directory of "
                      "each listed server, then start them all:\n\n",
                      recovery.peers_json);
}

}  // namespace jaco::cmd
