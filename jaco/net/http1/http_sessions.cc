#include "jaco/net/http1/http_sessions.h"

#include <utility>

namespace jaco::net {

bool HttpSessions::MakeRoom(const std::string& address) {
  const auto crowd = crowds_.find(address);
  if (crowd != crowds_.end() && crowd->second.size() >= strangers_of_one_max_) {
    Close(crowd->second.begin()->second);
  }
  while (strangers_ > 0 &&
         (strangers_ >= strangers_max_ || size() >= sessions_max_)) {
    Close(oldest_.begin()->second);
  }
  if (size() < sessions_max_) return true;
  if (idle_.empty()) return false;
  Close(idle_.front());
  return true;
}

void HttpSessions::Add(std::shared_ptr<HttpSession> session) {
  Entry& entry = entries_[session.get()];
  entry.session = std::move(session);
  entry.number = ++added_;
  File(entry);
}

void HttpSessions::OnRequest(const HttpSession* session) {
  const auto found = entries_.find(session);
  if (found == entries_.end()) return;
  Unfile(found->second);
  File(found->second);
}

void HttpSessions::OnChanged(const HttpSession* session) {
  const auto found = entries_.find(session);
  if (found == entries_.end()) return;
  if (found->second.standing == StandingOf(*session)) return;
  Unfile(found->second);
  File(found->second);
}

void HttpSessions::Forget(const HttpSession* session) {
  auto node = entries_.extract(session);
  if (!node.empty()) Unfile(node.mapped());
}

// Sessions that end at once are forgotten meanwhile.
void HttpSessions::Finish() {
  for (const auto& [number, session] : All()) session->Finish();
}

void HttpSessions::CloseAll() {
  for (const auto& [number, session] : All()) Close(session.get());
}

HttpSessions::Standing HttpSessions::StandingOf(const HttpSession& session) {
  if (!session.known()) return Standing::kStranger;
  return session.idle() ? Standing::kIdle : Standing::kBusy;
}

HttpSessions::Rank HttpSessions::RankOf(const Crowd& crowd) {
  return {-static_cast<int64_t>(crowd.size()), crowd.begin()->first};
}

void HttpSessions::File(Entry& entry) {
  const HttpSession* const session = entry.session.get();
  entry.standing = StandingOf(*session);
  if (entry.standing == Standing::kIdle) {
    entry.place = idle_.insert(idle_.end(), session);
  }
  if (entry.standing != Standing::kStranger) return;
  Crowd& crowd = crowds_[session->address()];
  if (!crowd.empty()) oldest_.erase(RankOf(crowd));
  entry.turn = ++turns_;
  crowd.emplace(entry.turn, session);
  oldest_.emplace(RankOf(crowd), crowd.begin()->second);
  ++strangers_;
}

void HttpSessions::Unfile(Entry& entry) {
  if (entry.standing == Standing::kIdle) idle_.erase(entry.place);
  if (entry.standing != Standing::kStranger) return;
  const auto found = crowds_.find(entry.session->address());
  Crowd& crowd = found->second;
  oldest_.erase(RankOf(crowd));
  crowd.erase(entry.turn);
  --strangers_;
  if (crowd.empty()) {
    crowds_.erase(found);
  } else {
    oldest_.emplace(RankOf(crowd), crowd.begin()->second);
  }
}

void HttpSessions::Close(const HttpSession* session) {
  const std::shared_ptr<HttpSession> closed = entries_.at(session).session;
  Forget(session);
  closed->Close();
}

std::map<uint64_t, std::shared_ptr<HttpSession>> HttpSessions::All() const {
  std::map<uint64_t, std::shared_ptr<HttpSession>> all;
  for (const auto& [key, entry] : entries_) all[entry.number] = entry.session;
  return all;
}

}  // namespace jaco::net
