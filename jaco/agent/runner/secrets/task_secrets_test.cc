#include "jaco/agent/runner/secrets/task_secrets.h"

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/agent/env/task_vault.h"
#include "jaco/env/seeded_entropy.h"
#include "jaco/jobs/testing/job_rig.h"
#include "jaco/kv/service/testing/manual_loop.h"

namespace jaco::agent {
namespace {

constexpr char kLoginPath[] = "auth/jwt/login";
constexpr char kRenewSelfPath[] = "auth/token/renew-self";
constexpr char kLeasedTemplate[] = "{{ (secret `db/creds`).Data.user }}";

VaultResponse TokenResponse(const char* token, int seconds) {
  return {200, absl::StrCat(R"({"auth":{"renewable":true,"client_token":")",
                            token, R"(","lease_duration":)", seconds, "}}")};
}

VaultResponse LeaseResponse(const char* user) {
  return {200,
          absl::StrCat(R"({"lease_id":"l","lease_duration":40,)",
                       R"("renewable":true,"data":{"user":")", user, "\"}}")};
}

// Acts as a Vault with one fixed response per path.
class TaskSecretsTest : public ::testing::Test, public TaskVault {
 public:
  std::string AuthPath() const override { return "jwt"; }
  void Call(VaultRequest request, Done done) override {
    ++calls_[request.path];
    last_body_ = request.body;
    responses_.try_emplace(request.path, VaultResponse{404, "{}"});
    loop_.Post([response = responses_[request.path],
                done = std::move(done)]() mutable { done(response); });
  }

 protected:
  TaskSecretsTest() {
    outside_.clock = &loop_;
    outside_.loop = &loop_;
    outside_.entropy = &entropy_;
    outside_.vault = this;
    inputs_[{jobs::Input::KIND_IDENTITY, "a/t/vault_default"}].set_value("jwt");
    inputs_[{jobs::Input::KIND_STATE_KEY, "a/t/"}].set_value(
        std::string(64, '1'));
    responses_[kLoginPath] = responses_[kRenewSelfPath] =
        TokenResponse("token1", 60);
    responses_["db/creds"] = responses_["sys/leases/renew"] =
        LeaseResponse("user1");
    StartAgent("");
  }

  void StartAgent(std::string state) {
    secrets_.emplace(outside_, inputs_, assignment_, 0, std::move(state),
                     [] {});
  }

  // Returns the token and the output, or the reason for waiting.
  std::string Rendered(const char* text) {
    const jobs::Job& job = assignment_.job();
    const jobs::HostFacts facts;
    const jobs::Variables variables({"", facts, "a", 0, assignment_.ports()},
                                    job, job.groups(0), nullptr);
    for (int round = 0; round < 4; ++round, loop_.Run()) {
      const auto tokens = secrets_->Tokens();
      const absl::StatusOr<std::string> output =
          tokens.ok() ? secrets_->Render(0, text, variables) : tokens.status();
      if (output.ok()) return absl::StrCat(tokens->front().value, " ", *output);
      if (!absl::IsFailedPrecondition(output.status()))
        return std::string(output.status().message());
    }
    return "unfetched";
  }

  const jobs::Assignment assignment_ = jobs::testing::Parsed<jobs::Assignment>(
      "id: 'a' job { groups { tasks { name: 't' vault {} templates {} } } }");
  server::testing::ManualLoop loop_;
  env::SeededEntropy entropy_;
  AgentDeps outside_;
  jobs::Inputs inputs_;
  std::map<std::string, VaultResponse> responses_;
  std::map<std::string, int> calls_;
  std::string last_body_;
  std::optional<TaskSecrets> secrets_;
};

TEST_F(TaskSecretsTest, DoesNotSeeTheVariablesOfAnotherTask) {
  inputs_[{jobs::Input::KIND_VARIABLE, "a/other/p"}].add_variables();
  EXPECT_EQ(Rendered("{{ nomadVar `p` }}"), "unfetched");
  EXPECT_TRUE(
      secrets_->WantedInputs().contains({jobs::Input::KIND_VARIABLE, "a/t/p"}));
}

TEST_F(TaskSecretsTest, RenewsTheSameGrantsAfterARestart) {
  EXPECT_EQ(Rendered(kLeasedTemplate), "token1 user1");
  EXPECT_FALSE(absl::StrContains(secrets_->sealed_state(), "token1"));
  StartAgent(secrets_->sealed_state());
  EXPECT_EQ(Rendered(kLeasedTemplate), "token1 user1");
  loop_.Advance(Seconds(60));
  EXPECT_EQ(calls_[kLoginPath] + calls_["db/creds"], 2);
  EXPECT_EQ(calls_[kRenewSelfPath], 2);
  EXPECT_EQ(calls_["sys/leases/renew"], 3);
  EXPECT_EQ(Rendered("none"), "token1 none");
  loop_.Advance(Seconds(60));
  EXPECT_EQ(calls_["sys/leases/renew"], 3);
}

TEST_F(TaskSecretsTest, ReplacesTokenAndLeasesBeforeTheMaximumTtl) {
  Rendered(kLeasedTemplate);
  responses_[kRenewSelfPath] = TokenResponse("token1", 40);
  responses_[kLoginPath] = TokenResponse("token2", 60);
  responses_["db/creds"] = LeaseResponse("user2");
  loop_.Advance(Seconds(60));
  EXPECT_EQ(Rendered(kLeasedTemplate), "token1 user1");
  loop_.Advance(Seconds(5));
  EXPECT_EQ(Rendered(kLeasedTemplate), "token2 user2");
}

TEST_F(TaskSecretsTest, KeepsItsTokenInAnOutageButNotAfterRevocation) {
  Rendered("");
  responses_[kLoginPath] = {400, R"({"errors":["no role"]})"};
  responses_[kRenewSelfPath] = {503, ""};
  loop_.Advance(Seconds(50));
  EXPECT_EQ(Rendered(""), "token1 ");
  responses_[kRenewSelfPath] = {403, ""};
  loop_.Advance(Seconds(50));
  EXPECT_EQ(Rendered(""), "Vault token: no role (HTTP 400)");
  responses_[kLoginPath] = TokenResponse("token2", 60);
  loop_.Advance(Seconds(16));
  EXPECT_EQ(Rendered(""), "token2 ");
}

TEST_F(TaskSecretsTest, RereadsAVersionedSecret) {
  constexpr char kText[] = "{{ (secret `kv/a b?version=2`).Data.n }}";
  responses_["sys/internal/ui/mounts/kv/a%20b"] = {
      200, R"({"data":{"path":"kv/","options":{"version":"2"}}})"};
  EXPECT_EQ(Rendered(kText),
            "Vault secret kv/a b?version=2: not found (HTTP 404)");
  for (const int n : {1, 2}) {
    responses_["kv/data/a%20b?version=2"] = {
        200, absl::StrCat(R"({"data":{"n":)", n, "}}")};
    loop_.Advance(Seconds(300));
    EXPECT_EQ(Rendered(kText), absl::StrCat("token1 ", n));
  }
}

TEST_F(TaskSecretsTest, ReadsAPathAsNomadDoes) {
  responses_["sys/internal/ui/mounts/child/kv/a%20b"] = {
      200, R"({"data":{"path":"own/child/kv/","options":{"version":"2"}}})"};
  responses_["child/kv/data/a%20b?q=%2F"] = {200, R"({"data":{"n":1}})"};
  EXPECT_EQ(Rendered("{{ (secret ` /child/kv//a%20b?q=%2F`).Data.n }}"),
            "token1 1");
}

TEST_F(TaskSecretsTest, KeepsAnAppRoleSecretIdForMostOfItsLifetime) {
  responses_["id"] = {200,
                      R"({"data":{"secret_id":"s","secret_id_ttl":1000}})"};
  EXPECT_EQ(Rendered("{{ (secret `id` ``).Data.secret_id }}"), "token1 s");
  loop_.Advance(Seconds(840));
  EXPECT_EQ(calls_["id"], 1);
  loop_.Advance(Seconds(20));
  EXPECT_EQ(calls_["id"], 2);
}

TEST_F(TaskSecretsTest, WritesOnlyCompleteArgumentsAndHidesThem) {
  constexpr char kText[] =
      "{{ secret `w` (print `a=` (keyOrDefault `k` ``)) }}";
  responses_["w"] = {500, R"({"errors":["pw\" is bad"]})"};
  EXPECT_EQ(Rendered(kText), "unfetched");
  EXPECT_EQ(calls_["w"], 0);
  inputs_[{jobs::Input::KIND_KEY, "k"}].set_value("pw\"");
  EXPECT_EQ(Rendered(kText), "Vault secret w: *** is bad (HTTP 500)");
  EXPECT_EQ(last_body_, R"({"a":"pw\""})");
}

}  // namespace
}  // namespace jaco::agent
