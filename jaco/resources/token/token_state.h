// Operators' tokens in the replicated state, as hashes.

#ifndef JACO_RESOURCES_TOKEN_TOKEN_STATE_H_
#define JACO_RESOURCES_TOKEN_TOKEN_STATE_H_

#include <cstddef>
#include <cstdint>
#include <map>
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
  static Key KeyOf(const Token& token) { return token.identity(); }
};

// The id by which Nomad's clients know a token, as long as it lives.
std::string AccessorOf(const Token& token);

// Tokens by identity, with four indexes.
class TokenTable final : public Table<Token> {
 public:
  explicit TokenTable(Tables* tables) : Table(tables, OnRestore::kReplaced) {}

  // Null when there is none. The hash may be the token's former one.
  const Token* FindByHash(absl::string_view hash) const;
  const std::map<std::string, const Token*>& by_accessor() const {
    return by_accessor_;
  }
  // The token whose revocation is the oldest; null when none is revoked.
  const Token* FirstRevoked() const;
  size_t revoked() const { return revoked_.size(); }
  // The first token to end by itself, but for revoked ones; null when none
  // does.
  const Token* FirstToEnd() const;
  // The number of such tokens that have ended by then.
  size_t CountEnded(int64_t time_unix_ms) const;

  void TakeFrom(AnyTable& other) override;

 private:
  void OnPut(const Token& token) override;
  void OnRemove(const Token& token) override;
  absl::Status CheckLoaded(const Token& token) const override;

  // Only ever looked up: its order reaches nobody.
  absl::flat_hash_map<absl::string_view, const Token*> by_hash_;
  std::map<std::string, const Token*> by_accessor_;  // unless revoked
  // Revoked tokens by the index that revoked them.
  std::set<std::pair<uint64_t, std::string>> revoked_;
  // Tokens that are not revoked by the time when they end.
  std::set<std::pair<int64_t, std::string>> ends_;
};

class TokenState final : public Resource {
 public:
  static constexpr absl::string_view kName = "token";
  // Tokens that are revoked or have ended are forgotten after this time.
  static constexpr int64_t kRevokedMemoryMs = int64_t{90} * 24 * 3600 * 1000;

  static constexpr int kScopeNamesMax = 64;  // of roles, and of policies
  static constexpr size_t kLabelBytesMax = 256;
  static constexpr int64_t kGraceMaxMs = int64_t{30} * 24 * 3600 * 1000;

  TokenState(Tables* tables, const StateLimits& limits)
      : limits_(limits), tokens_(tables) {}

  const std::map<std::string, Token>& tokens() const {  // by identity
    return tokens_.rows();
  }
  // These are not revoked.
  const std::map<std::string, const Token*>& by_accessor() const {
    return tokens_.by_accessor();
  }
  // The token whose hash (lower-case hex SHA-256 of its text) is `hash`, or was
  // before its last rotation; null when there is none.
  const Token* FindByHash(absl::string_view hash) const {
    return tokens_.FindByHash(hash);
  }

  void AddCommands(Commands* commands) override;
  absl::Status CheckFounding(const CommandContext& context,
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
  // A copy of the token that is to change.
  absl::StatusOr<Token> Unchanged(const std::string& identity,
                                  uint64_t modify_index) const;
  absl::Status CheckHash(absl::string_view hash) const;
  // `replaces`: see TokenIssue.
  absl::Status CheckNew(const std::string& identity, absl::string_view hash,
                        int64_t time_unix_ms, uint64_t replaces) const;
  std::string Add(const CommandContext& context, Token token);
  void ForgetRevoked(int64_t time_unix_ms);
  void ForgetEnded(int64_t time_unix_ms);

  const StateLimits limits_;
  TokenTable tokens_;
};

}  // namespace jaco::fsm

#endif  // JACO_RESOURCES_TOKEN_TOKEN_STATE_H_
