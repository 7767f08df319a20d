#include "jaco/jobs/cli/ingress_commands.h"

#include <memory>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/base/unicode.h"
#include "jaco/cli/command_words.h"
#include "jaco/cli/io/input_file.h"
#include "jaco/jobs/certificates/limits.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {
namespace {

struct CertificateOptions {
  std::string Path(absl::string_view rest = "") const {
    return PathOf("ingress/certificate", domain, rest);
  }

  std::string domain;
  std::string chain_file;
  std::string key_file;
};

int ShowIngressStatus(JobClient& client,
                      const CertificateOptions& /*options*/) {
  const auto status = client.Get("/v1/ingress");
  if (!status) return 1;
  if (!client.wants_table())
    return client.session().PrintBody(status->Serialize());
  cmd::Rows rows = {{"DOMAIN", "STATE", "SOURCE", "EXPIRES", "NEXT ATTEMPT"}};
  std::string problems;
  for (const cmd::Json& one : (*status)["Certificates"].Items()) {
    rows.push_back({one["Domain"].Text(), one["State"].Text(),
                    one["Source"].Text(), cmd::Moment(one["NotAfter"]),
                    cmd::Moment(one["NextAttempt"])});
    if (!one["Error"].Text().empty())
      problems +=
          cmd::Line("  ", one["Domain"].Text(), ": ", one["Error"].Text());
  }
  for (const cmd::Json& one : (*status)["Problems"].Items()) {
    problems += cmd::Line("  node ", one["NodeName"].Text(), ": ",
                          one["Problem"].Text());
  }
  return client.Say(absl::StrCat(
      rows.size() > 1 ? cmd::Columns(rows) : "No route uses HTTPS\n",
      problems.empty() ? "" : "\nProblems:\n", problems));
}

// Returns the file as a JSON string, or nullopt after printing an error.
std::optional<std::string> ReadPemFile(JobClient& client,
                                       const std::string& path) {
  const auto text = cmd::ReadInput(path, kPemBytesMax, client.world().in);
  if (text.ok() && IsUtf8(*text)) return cmd::JsonString(*text);
  client.Fail(ErrorCode::kValidationFailed,
              text.ok() ? path + " is not in PEM format"
                        : std::string(text.status().message()));
  return std::nullopt;
}

int PutCertificate(JobClient& client, const CertificateOptions& options) {
  const auto chain = ReadPemFile(client, options.chain_file);
  if (!chain) return 1;
  const auto key = ReadPemFile(client, options.key_file);
  if (!key) return 1;
  const std::string body =
      absl::StrCat(R"({"Chain":)", *chain, R"(,"Key":)", *key, "}");
  if (!client.Put(options.Path(), body)) return 1;
  return client.Say(cmd::Line("Stored the certificate of ", options.domain));
}

int DeleteCertificate(JobClient& client, const CertificateOptions& options) {
  if (!client.Delete(options.Path())) return 1;
  return client.Say(cmd::Line("Deleted the certificate of ", options.domain));
}

int RenewCertificate(JobClient& client, const CertificateOptions& options) {
  if (!client.PutOnce(options.Path("/renew"), "{}")) return 1;
  return client.Say(cmd::Line("Requested a certificate for ", options.domain,
                              "; `jaco ingress status` shows the result"));
}

}  // namespace

void AddIngressCommands(cmd::CommandLine& line) {
  const auto options = std::make_shared<CertificateOptions>();
  line.Group("ingress", "Manage the proxy for routes and published ports");
  line.Add("ingress status", "Show TLS certificates and the nodes' problems",
           "ingress status", WithClient(options, ShowIngressStatus))
      .Output();
  line.Group("ingress cert", "Manage the TLS certificates of routes");
  line.Add("ingress cert put", "Store your own certificate for a domain",
           "ingress cert put shop.example.com fullchain.pem privkey.pem",
           WithClient(options, PutCertificate))
      .Required("domain", &options->domain,
                "Domain, or a wildcard such as *.example.com")
      .Required("chain", &options->chain_file,
                "PEM file with the certificate, followed by its issuers")
      .Required("key", &options->key_file, "PEM file with the private key");
  line.Add("ingress cert delete", "Delete the certificate of a domain",
           "ingress cert delete shop.example.com",
           WithClient(options, DeleteCertificate))
      .Required("domain", &options->domain, "Domain or wildcard");
  line.Add("ingress cert renew", "Order a certificate by ACME now",
           "ingress cert renew shop.example.com",
           WithClient(options, RenewCertificate))
      .Required("domain", &options->domain, "Domain of a route");
}

}  // namespace jaco::jobs::cli
