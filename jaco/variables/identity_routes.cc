#include "jaco/variables/identity_routes.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstddef>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/net/api/json_fields.h"
#include "jaco/net/api/nomad_calls.h"
#include "jaco/net/api/nomad_fields.h"
#include "jaco/variables/variables.h"

namespace jaco::net {
namespace {

constexpr absl::string_view kKeySetPath = "/.well-known/jwks.json";
constexpr size_t kIssuerBytesMax = 512;

bool IsIssuerUrl(absl::string_view url) {
  const auto is_plain = [](char c) {
    return absl::ascii_isgraph(static_cast<unsigned char>(c)) && c != '?' &&
           c != '#';
  };
  return url.size() <= kIssuerBytesMax &&
         (absl::ConsumePrefix(&url, "https://") ||
          absl::ConsumePrefix(&url, "http://")) &&
         !url.empty() && std::all_of(url.begin(), url.end(), is_plain);
}

std::string IssuerJson(const std::string& issuer) {
  return boost::json::serialize(boost::json::object{{"Issuer", issuer}});
}

void ShowKeySet(server::Variables& variables, RouteCall& call) {
  const auto keys = variables.OpenIdentityKeys();
  if (!keys.ok()) return call.answer.Fail(keys.status());
  call.answer.Send({.body = keys->KeySet()});
}

void ShowDiscovery(server::Variables& variables, RouteCall& call) {
  const std::string issuer = variables.state().mark().issuer();
  if (issuer.empty()) {
    return call.answer.Fail(NotFound(
        "OIDC discovery needs an issuer; set it with `jaco var issuer URL`"));
  }
  const boost::json::object document = {
      {"issuer", issuer},
      {"jwks_uri", absl::StrCat(absl::StripSuffix(issuer, "/"), kKeySetPath)},
      {"id_token_signing_alg_values_supported", boost::json::array{"EdDSA"}},
      {"response_types_supported", boost::json::array{"code"}},
      {"subject_types_supported", boost::json::array{"public"}}};
  call.answer.Send({.body = boost::json::serialize(document)});
}

void ShowIssuer(server::Variables& variables, RouteCall& call) {
  call.answer.Send({.body = IssuerJson(variables.state().mark().issuer())});
}

void PutIssuer(server::Variables& variables, RouteCall& call) {
  const auto object = ParseObject(call.body);
  if (!object.ok()) return call.answer.Fail(object.status());
  absl::Status status;
  const std::string issuer = NomadFields(*object, &status).String("Issuer");
  if (!issuer.empty() && !IsIssuerUrl(issuer)) {
    status.Update(FieldError(
        "Issuer",
        absl::StrCat("the issuer must be an HTTP or HTTPS URL of at most ",
                     kIssuerBytesMax, " bytes, without a query")));
  }
  if (!status.ok()) return call.answer.Fail(status);
  variables.SetIssuer(call.caller, issuer,
                      std::move(call.answer)
                          .Then<server::VariableChange>(
                              [issuer](const server::VariableChange& change) {
                                return Changed(change.index,
                                               IssuerJson(issuer));
                              }));
}

template <void (*kHandler)(server::Variables&, RouteCall&)>
void WithVariables(RouteCall call) {
  auto* const variables = call.services().Find<server::Variables>();
  variables == nullptr ? call.answer.Fail(NoService())
                       : kHandler(*variables, call);
}

constexpr Route kIdentityRoutes[] = {
    {"GET", kKeySetPath, Access::kAnybody, ReadFrom::kThisServer,
     WithVariables<ShowKeySet>},
    {"GET", "/.well-known/openid-configuration", Access::kAnybody,
     ReadFrom::kThisServer, WithVariables<ShowDiscovery>},
    {"GET", "/v1/operator/keyring/issuer", Access::kReadCluster,
     ReadFrom::kThisServer, WithVariables<ShowIssuer>},
    PutRoute("/v1/operator/keyring/issuer", WithVariables<PutIssuer>,
             Access::kWriteCluster),
};

}  // namespace

absl::Span<const Route> IdentityRoutes() { return kIdentityRoutes; }

}  // namespace jaco::net
