// One-time tokens and browser sessions in the replicated state.

#ifndef JACO_AUTH_SESSION_SESSION_STATE_H_
#define JACO_AUTH_SESSION_SESSION_STATE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "jaco/auth/session/session_state.pb.h"
#include "jaco/fsm/resource.h"
#include "jaco/fsm/table.h"

namespace jaco::fsm {

template <>
struct RowTraits<BrowserSession> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "session/";
  static Key KeyOf(const BrowserSession& session) { return session.hash(); }
};

class SessionState final : public Resource {
 public:
  static constexpr absl::string_view kName = "session";
  // The field number of SessionChange in a `Command`.
  static constexpr int kCommand = 1008;
  static constexpr int64_t kOneTimeMs = int64_t{10} * 60 * 1000;
  static constexpr int64_t kSessionMs = int64_t{12} * 3600 * 1000;
  // The longest that a copy outlives the session in its home region.
  static constexpr int64_t kCopyMs = int64_t{10} * 60 * 1000;
  static constexpr size_t kRowsMax = 4096;
  // A further row replaces the identity's row that expires first.
  static constexpr size_t kRowsPerIdentityMax = 32;

  SessionState(Tables* tables, const StateLimits& /*limits*/)
      : sessions_(tables, OnRestore::kReplaced) {}

  static Command CommandOf(const SessionChange& change);

  // Returns the rows by hash, including expired ones that are not yet purged.
  const std::map<std::string, BrowserSession>& sessions() const {
    return sessions_.rows();
  }
  const BrowserSession* Find(const std::string& hash) const {
    return sessions_.Find(hash);
  }

  void AddCommands(Commands* commands) override;
  bool HasSecret(absl::string_view hash) const override {
    return Find(std::string(hash)) != nullptr;
  }

 private:
  absl::StatusOr<std::string> Apply(const CommandContext& context,
                                    const SessionChange& change);
  absl::StatusOr<std::string> Create(const CommandContext& context,
                                     BrowserSession session);
  absl::StatusOr<std::string> Exchange(const CommandContext& context,
                                       const SessionExchange& exchange);
  absl::StatusOr<std::string> Copy(const CommandContext& context,
                                   const SessionCopy& copy);
  // Makes space for a new row with `hash`.
  absl::Status Reserve(const CommandContext& context, const std::string& hash,
                       const std::string& identity);
  absl::Status CheckNewHash(const std::string& hash) const;
  void PurgeFor(const std::string& identity, int64_t time_unix_ms);

  Table<BrowserSession> sessions_;
};

// Returns the token_invalid error for a one-time token that cannot be used.
absl::Status InvalidOneTimeToken();

}  // namespace jaco::fsm

#endif  // JACO_AUTH_SESSION_SESSION_STATE_H_
