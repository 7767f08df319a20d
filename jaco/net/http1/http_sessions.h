// The connections of one HTTP server. Internal to HttpService.

#ifndef JACO_NET_HTTP1_HTTP_SESSIONS_H_
#define JACO_NET_HTTP1_HTTP_SESSIONS_H_

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>

#include "jaco/net/http1/http_session.h"

namespace jaco::net {

// Knows who has to go when there are too many: strangers, who have not said who
// they are, before those who are known. So a crowd of strangers keeps out
// nobody who is known, and one source's crowd no stranger from elsewhere. Only
// Finish and CloseAll walk all connections.
class HttpSessions {
 public:
  HttpSessions(size_t sessions_max, size_t strangers_max,
               size_t strangers_of_one_max)
      : sessions_max_(sessions_max),
        strangers_max_(strangers_max),
        strangers_of_one_max_(strangers_of_one_max) {}

  // Closes as many as it takes to Add one of a stranger from `address`: of
  // `strangers_of_one_max` there the oldest, of `strangers_max` or
  // `sessions_max` the oldest stranger of the address that has the most of
  // them, or else the known one that has been idle for longest. False when all
  // are known and busy.
  bool MakeRoom(const std::string& address);
  void Add(std::shared_ptr<HttpSession> session);
  // The next three have no effect for a session that is not one of these.
  // A request of `session` is handled.
  void OnRequest(const HttpSession* session);
  // The session's idle() or known() may have changed.
  void OnChanged(const HttpSession* session);
  void Forget(const HttpSession* session);
  // Each ends, see HttpSession.
  void Finish();
  void CloseAll();
  size_t size() const { return entries_.size(); }

 private:
  enum class Standing { kStranger, kIdle, kBusy };
  using Queue = std::list<const HttpSession*>;
  struct Entry {
    std::shared_ptr<HttpSession> session;
    uint64_t number = 0;  // in the order of Add
    Standing standing = Standing::kBusy;
    uint64_t turn = 0;      // of a stranger, in its crowd
    Queue::iterator place;  // of an idle one
  };
  // The strangers of one address, in the order of their last requests.
  using Crowd = std::map<uint64_t, const HttpSession*>;
  // Larger crowds come first, then those with an older stranger.
  using Rank = std::pair<int64_t, uint64_t>;

  static Standing StandingOf(const HttpSession& session);
  static Rank RankOf(const Crowd& crowd);
  void File(Entry& entry);
  void Unfile(Entry& entry);
  void Close(const HttpSession* session);
  // Returns the sessions by number, so that their order is reproducible.
  std::map<uint64_t, std::shared_ptr<HttpSession>> All() const;

  const size_t sessions_max_, strangers_max_, strangers_of_one_max_;
  std::unordered_map<const HttpSession*, Entry> entries_;
  Queue idle_;                           // known ones, the longest idle first
  std::map<std::string, Crowd> crowds_;  // by address; none is empty
  std::map<Rank, const HttpSession*> oldest_;  // of each crowd
  size_t strangers_ = 0;
  uint64_t added_ = 0;
  uint64_t turns_ = 0;
};

}  // namespace jaco::net

#endif  // JACO_NET_HTTP1_HTTP_SESSIONS_H_
