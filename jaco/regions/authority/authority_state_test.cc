// Runs random writes, restores, polls and leader changes in three regions, and
// checks the invariants of authority_state.h.

#include "jaco/regions/authority/authority_state.h"

#include <array>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/base/prng.h"
#include "jaco/fsm/testing.h"
#include "jaco/regions/authority/testing/test_region.h"

namespace jaco::regions {
namespace {

// Returns the policies and namespaces of a region, by key.
std::map<std::string, std::string> ContentOf(
    const testing::TestRegion& region) {
  std::map<std::string, std::string> content;
  for (const std::string& key : region.own().AllKeys()) {
    const auto row = region.own().FindRow(key);
    if (row && !row->has_token())
      content[key] = row->policy().source() + row->name_space().description();
  }
  return content;
}

class RandomFederation {
 public:
  explicit RandomFederation(uint64_t seed) : prng_(seed) {
    for (const int i : {1, 2}) {
      regions_[i].Follow(east());
      regions_[i].Sync(east());
    }
  }

  void Step() {
    const size_t at = prng_.Below(3);
    testing::TestRegion& region = regions_[at];
    const std::string name = absl::StrCat("n", prng_.Below(3));
    const uint64_t choice = prng_.Below(16);
    if (choice < 6) Write(name);
    if (choice == 6) Revoke(at, name);
    if (choice == 7) snapshots_[at] = region.Save();
    if (choice == 8 && !snapshots_[at].empty()) region.Restore(snapshots_[at]);
    if (choice == 9) region.ChangeLeader();
    if (choice == 9 && prng_.Chance(1, 2)) region.Restart();
    if (choice == 10 && !region.report().plan().empty()) region.Accept();
    if (choice > 10 && at != 0) Copy(at);
    for (size_t i = 0; i < regions_.size(); ++i) {
      for (const uint64_t secret : dead_[i])
        ASSERT_FALSE(regions_[i].Accepts(secret)) << secret << " in " << i;
    }
  }

  void ExpectConvergence() {
    for (const int i : {1, 2, 1, 2, 1, 2}) {
      Copy(i);
      if (!regions_[i].report().plan().empty()) regions_[i].Accept();
    }
    for (const int i : {1, 2}) {
      EXPECT_EQ(regions_[i].report().DebugString(), "");
      EXPECT_EQ(ContentOf(regions_[i]), ContentOf(east()));
      for (uint64_t secret = 1; secret <= last_secret_; ++secret)
        EXPECT_EQ(regions_[i].Accepts(secret), east().Accepts(secret))
            << secret;
      for (const uint64_t secret : dead_[i])
        EXPECT_FALSE(east().Accepts(secret));
    }
  }

 private:
  testing::TestRegion& east() { return regions_[0]; }

  // Many of these fail, because the row exists or does not.
  void Write(const std::string& name) {
    const uint64_t secret = ++last_secret_;
    const uint64_t choice = prng_.Below(7);
    if (choice < 2 && east().Issue(name, secret).ok())
      token_of_[secret] = secret;
    if (choice == 2) {
      const uint64_t token = TokenNamed(0, name);
      if (east().Rotate(name, secret, prng_.Chance(1, 2) ? 1000 : 0).ok())
        token_of_[secret] = token;
    }
    absl::Status ignored;
    if (choice == 3) ignored = east().PutPolicy(name, absl::StrCat(secret));
    if (choice == 4) ignored = east().RunAcl("remove: '" + name + "'");
    if (choice == 5) {
      ignored = east().RunJobs(absl::StrCat("namespace_put { name: '", name,
                                            "' description: '", secret, "' }"));
    }
    if (choice == 6)
      ignored = east().RunJobs("namespace_delete: '" + name + "'");
  }

  // Returns the first secret of the token that a region has, or 0.
  uint64_t TokenNamed(size_t at, const std::string& name) const {
    const auto row = regions_[at].own().FindRow("t/" + name);
    for (const auto& [secret, token] : token_of_) {
      if (row && row->token().hash() == fsm::testing::Hash(secret))
        return token;
    }
    return 0;
  }

  void Revoke(size_t at, const std::string& name) {
    const uint64_t revoked = TokenNamed(at, name);
    std::vector<uint64_t> secrets;
    for (const auto& [secret, token] : token_of_) {
      if (token == revoked && regions_[at].Accepts(secret))
        secrets.push_back(secret);
    }
    if (regions_[at].Revoke(name).ok())
      dead_[at].insert(secrets.begin(), secrets.end());
  }

  void Copy(size_t at) {
    testing::TestRegion& region = regions_[at];
    const Following before = region.own().following();
    const auto content = ContentOf(region);
    region.Sync(east());
    dead_[0].insert(dead_[at].begin(), dead_[at].end());
    dead_[at] = dead_[0];
    const auto& identity = east().state().Get<FederationState>().identity();
    if (!identity || !before.accepted_plan().empty() ||
        before.source().restore_index() == identity->restore_index())
      return;
    // Without consent, a restored authority only adds.
    auto now = ContentOf(region);
    for (const auto& [key, value] : content) EXPECT_EQ(now[key], value) << key;
  }

  Prng prng_;
  std::array<testing::TestRegion, 3> regions_ = {
      {{"east", 1}, {"west", 2}, {"south", 3}}};
  std::array<std::string, 3> snapshots_;
  std::array<std::set<uint64_t>, 3> dead_;  // Secrets known to be revoked.
  std::map<uint64_t, uint64_t> token_of_;   // The first secret of each.
  uint64_t last_secret_ = 0;
};

TEST(AuthorityStateTest, RandomHistoriesKeepTheInvariantsAndConverge) {
  for (uint64_t seed = 1; seed <= 60 && !HasFailure(); ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    RandomFederation federation(seed);
    for (int step = 0; step < 200 && !HasFailure(); ++step) federation.Step();
    federation.ExpectConvergence();
  }
}

}  // namespace
}  // namespace jaco::regions
