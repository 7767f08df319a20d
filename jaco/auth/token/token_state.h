// Tokens in the replicated state. Only hashes of their secrets are stored.

#ifndef JACO_AUTH_TOKEN_TOKEN_STATE_H_
#define JACO_AUTH_TOKEN_TOKEN_STATE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/fsm/resource.h"
#include "jaco/fsm/table.h"

namespace jaco::fsm {

template <>
struct RowTraits<Token> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "t/";
  static const Key& KeyOf(const Token& token) { return token.identity(); }
};

// Returns the accessor ID by which Nomad's clients identify a token. It is
// stable for the token's lifetime.
std::string AccessorOf(const Token& token);

// The additional rules for tokens in a federation of regions. Implemented by
// another resource of the same state; see jaco/regions/authority.
class GlobalTokenRules {
 public:
  virtual ~GlobalTokenRules() = default;

  // Called after the table has changed. Both may change the table further.
  virtual void OnRevoked(const CommandContext& context, const Token& token) = 0;
  virtual void OnRotated(const CommandContext& context, const Token& before,
                         const std::string& new_hash) = 0;
  // Returns true if a global token had this hash and was revoked or rotated.
  virtual bool WasWithdrawn(absl::string_view hash) const = 0;
  // Returns true if only the authoritative region may change `token`.
  virtual bool IsCopy(const Token& token) const = 0;
  // Returns true if `token` came from a region that is no longer trusted.
  virtual bool IsSuspended(const Token& token) const = 0;
};

// Tokens by identity, with four indexes.
class TokenTable final : public Table<Token> {
 public:
  explicit TokenTable(Tables* tables) : Table(tables, OnRestore::kReplaced) {}

  // Returns the token whose current or previous secret has `hash`, or null.
  const Token* FindByHash(absl::string_view hash) const;
  const std::map<std::string, const Token*>& by_accessor() const;
  // Returns the token that was revoked first, or null if none is revoked.
  const Token* FirstRevoked() const;
  size_t revoked() const { return revoked_.size(); }
  // Returns the unrevoked token that expires first, or null if none expires.
  const Token* FirstToExpire() const;
  // Returns the number of unrevoked tokens that have expired by `time_unix_ms`.
  size_t CountExpired(int64_t time_unix_ms) const;

  // Marks `token`, an unrevoked row of this table, as revoked. `time_unix_ms`
  // must not be 0. Returns the serialized row, as `Put` does.
  const std::string& Revoke(const Token& token, uint64_t index,
                            int64_t time_unix_ms);

  void TakeFrom(AnyTable& other) override;

  // Returns null if the state has no such resource.
  GlobalTokenRules* rules() const { return rules_; }
  void set_rules(GlobalTokenRules* rules) { rules_ = rules; }

 private:
  void OnPut(const Token& token) override;
  void OnRemove(const Token& token) override;
  absl::Status CheckLoaded(const Token& token) const override;
  // These update the indexes that depend on whether `token` is revoked.
  void IndexStatus(const Token& token);
  void UnindexStatus(const Token& token);

  // Used only for lookups, so its nondeterministic order does not matter.
  absl::flat_hash_map<absl::string_view, const Token*> by_hash_;
  // Built on first use. Omits revoked tokens.
  mutable std::optional<std::map<std::string, const Token*>> by_accessor_;
  // Revoked tokens, ordered by the log index of their revocation.
  std::map<std::pair<uint64_t, absl::string_view>, const Token*> revoked_;
  // Unrevoked tokens, ordered by expiry time.
  std::set<std::pair<int64_t, std::string>> ends_;
  GlobalTokenRules* rules_ = nullptr;
};

class TokenState final : public Resource {
 public:
  static constexpr absl::string_view kName = "token";
  // Revoked and expired tokens are purged after this time.
  static constexpr int64_t kRevokedMemoryMs = int64_t{90} * 24 * 3600 * 1000;

  // The maximum number of roles, and of policies, that a token may have.
  static constexpr int kScopeNamesMax = 64;
  static constexpr size_t kLabelBytesMax = 256;
  static constexpr int64_t kGraceMaxMs = int64_t{30} * 24 * 3600 * 1000;

  TokenState(Tables* tables, const StateLimits& limits)
      : limits_(limits), tokens_(tables) {}

  const std::map<std::string, Token>& tokens() const {  // by identity
    return tokens_.rows();
  }
  size_t unrevoked() const { return tokens().size() - tokens_.revoked(); }
  // Returns the unrevoked tokens by accessor ID.
  const std::map<std::string, const Token*>& by_accessor() const {
    return tokens_.by_accessor();
  }
  // Returns the token whose secret has `hash` (lower-case hex SHA-256), now or
  // before its last rotation. Returns null if there is none.
  const Token* FindByHash(absl::string_view hash) const {
    return tokens_.FindByHash(hash);
  }

  // See GlobalTokenRules.
  bool IsSuspended(const Token& token) const {
    return tokens_.rules() != nullptr && tokens_.rules()->IsSuspended(token);
  }

  void AddCommands(Commands* commands) override;
  absl::Status CheckClusterInit(const CommandContext& context,
                                const ClusterInit& init) const override;
  void Found(const CommandContext& context, const ClusterInit& init) override;
  bool HasSecret(absl::string_view hash) const override {
    return FindByHash(hash) != nullptr;
  }

 private:
  absl::StatusOr<std::string> Issue(const CommandContext& context,
                                    const TokenIssue& issue);
  absl::StatusOr<std::string> Revoke(const CommandContext& context,
                                     const TokenRevoke& revoke);
  absl::StatusOr<std::string> Rotate(const CommandContext& context,
                                     const TokenRotate& rotate);
  absl::StatusOr<std::string> Update(const CommandContext& context,
                                     const TokenUpdate& update);
  // Returns a copy of the token to modify, after checking that it is still at
  // `modify_index`.
  absl::StatusOr<Token> Unchanged(const std::string& identity,
                                  uint64_t modify_index) const;
  absl::Status CheckHash(absl::string_view hash) const;
  // The comment on TokenIssue in command.proto explains `replaces`.
  absl::Status CheckNew(const std::string& identity, absl::string_view hash,
                        int64_t time_unix_ms, uint64_t replaces) const;
  std::string Add(const CommandContext& context, Token token);
  void PurgeRevoked(int64_t time_unix_ms);
  void PurgeExpired(int64_t time_unix_ms);

  const StateLimits limits_;
  TokenTable tokens_;
};

}  // namespace jaco::fsm

#endif  // JACO_AUTH_TOKEN_TOKEN_STATE_H_
