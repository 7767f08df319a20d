#include "jaco/jobs/service/lookups/workload.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/auth/token/token_permissions.h"
#include "jaco/base/hash.h"
#include "jaco/base/time.h"
#include "jaco/base/uuid.h"
#include "jaco/hcl/go_text.h"
#include "jaco/jobs/images/image_facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/template/template.h"

namespace jaco::jobs {
namespace {

constexpr Duration kVaultIdentityTtl = Seconds(3600);

// Omits a claim whose value is empty.
void AppendClaim(absl::string_view name, absl::string_view value,
                 std::string& json) {
  if (value.empty()) return;
  absl::StrAppend(&json, ",\"", name, "\":", hcl::GoJsonString(value));
}

void AppendAudiences(const Identity& identity, std::string& json) {
  const auto& audiences = identity.audiences();
  if (audiences.size() == 1) return AppendClaim("aud", audiences[0], json);
  if (audiences.empty())
    return AppendClaim("aud", identity.name().empty() ? "nomadproject.io" : "",
                       json);
  const auto quote = [](std::string* out, const std::string& audience) {
    *out += hcl::GoJsonString(audience);
  };
  absl::StrAppend(&json, R"(,"aud":[)", absl::StrJoin(audiences, ",", quote),
                  "]");
}

}  // namespace

absl::string_view Workload::name_space() const { return NamespaceOf(job.id()); }

absl::string_view Workload::job_id() const {
  return JobIdOf(images::OwnerOf(job));
}

// A name with a slash gets no path. Otherwise the job "a/b" could read the
// variable of the group "b" in the job "a".
std::vector<std::string> Workload::VariablePaths() const {
  std::vector<std::string> paths = {"nomad/jobs"};
  const absl::string_view names[] = {job_id(), allocation.group(), task.name()};
  for (const absl::string_view name : names) {
    if (absl::StrContains(name, '/')) break;
    paths.push_back(absl::StrCat(paths.back(), "/", name));
  }
  return paths;
}

server::Permissions Workload::AttachedPermissions(
    const fsm::ClusterState& state) const {
  fsm::PolicyWorkload self;
  self.set_name_space(std::string(name_space()));
  self.set_job(std::string(job_id()));
  self.set_group(allocation.group());
  self.set_task(task.name());
  return server::PermissionsOfTask(self, state.Get<fsm::AclState>());
}

std::optional<Identity> Workload::FindIdentity(absl::string_view name) const {
  for (const Identity& one : task.identities()) {
    if (one.name() == name) return one;
  }
  if (name != kVaultIdentity || !task.has_vault()) return std::nullopt;
  Identity identity;
  identity.set_name(std::string(name));
  identity.add_audiences("vault.io");
  identity.set_ttl_ns(kVaultIdentityTtl.nanoseconds());
  return identity;
}

std::string Workload::Claims(const Identity& identity, absl::string_view issuer,
                             int64_t now_unix_ms) const {
  const int64_t period_ms = RenewalPeriodMs(identity);
  int64_t issued_ms = allocation.create_unix_ms();
  if (period_ms != 0 && now_unix_ms > issued_ms)
    issued_ms = now_unix_ms - (now_unix_ms - issued_ms) % period_ms;
  std::string json = absl::StrCat(R"({"iat":)", issued_ms / 1000, R"(,"nbf":)",
                                  issued_ms / 1000);
  if (period_ms != 0)
    absl::StrAppend(&json, R"(,"exp":)", (issued_ms + 2 * period_ms) / 1000);
  AppendAudiences(identity, json);
  AppendClaim("iss", issuer, json);
  const std::string region = job.is_in_region() && !job.keeps_global_subject()
                                 ? job.region()
                                 : "global";
  AppendClaim(
      "sub",
      absl::StrCat(region, ":", name_space(), ":", job_id(), ":",
                   allocation.group(), ":", task.name(), ":",
                   identity.name().empty() ? "default" : identity.name()),
      json);
  AppendClaim("nomad_namespace", name_space(), json);
  AppendClaim("nomad_job_id", job_id(), json);
  AppendClaim("nomad_allocation_id", allocation.id(), json);
  AppendClaim("nomad_task", task.name(), json);
  if (identity.name() == kVaultIdentity) {
    AppendClaim("vault_role", task.vault().role(), json);
    AppendClaim("vault_namespace", task.vault().vault_namespace(), json);
  }
  const Hash128 hash = Murmur3(json);
  AppendClaim("jti", UuidOf(hash.high, hash.low), json);
  return json + "}";
}

int64_t RenewalPeriodMs(const Identity& identity) {
  if (identity.ttl_ns() == 0) return 0;
  return std::max(Nanoseconds(identity.ttl_ns()) / 2, Seconds(1))
      .milliseconds();
}

}  // namespace jaco::jobs
