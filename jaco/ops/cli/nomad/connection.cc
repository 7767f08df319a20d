#include "jaco/ops/cli/nomad/connection.h"

#include <openssl/ssl.h>

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/base/host_port.h"
#include "jaco/base/secret_text.h"
#include "jaco/cli/io/input_file.h"
#include "jaco/net/api/query.h"
#include "jaco/net/pki/openssl_handles.h"

namespace jaco::cmd::nomad {
namespace {

// Long enough for the list of all jobs in a large namespace.
constexpr absl::Duration kNomadTimeout = absl::Seconds(60);
constexpr size_t kErrorBytesMax = 300;

absl::Status BadOption(absl::string_view message) {
  return MakeError(ErrorCode::kValidationFailed, message);
}

void FillFromEnvironment(ConnectionOptions& options, const CliWorld& world) {
  const std::pair<std::string*, const char*> variables[] = {
      {&options.address, "NOMAD_ADDR"},
      {&options.region, "NOMAD_REGION"},
      {&options.ca_cert, "NOMAD_CACERT"},
      {&options.ca_cert, "NOMAD_CAPATH"},
      {&options.cert, "NOMAD_CLIENT_CERT"},
      {&options.key, "NOMAD_CLIENT_KEY"},
      {&options.server_name, "NOMAD_TLS_SERVER_NAME"}};
  for (const auto& [value, name] : variables) {
    if (value->empty()) *value = world.environment(name).value_or("");
  }
  if (options.address.empty()) options.address = "http://127.0.0.1:4646";
}

absl::StatusOr<std::string> FindNomadToken(const std::string& file,
                                           const CliWorld& world) {
  absl::StatusOr<std::string> token =
      file.empty() ? world.environment("NOMAD_TOKEN").value_or("")
                   : ReadInput(file, kSecretBytesMax, world.in);
  if (!token.ok()) return token;
  token = CleanSecret(*token);
  // It becomes part of a header.
  const auto fits = [](char c) { return c > ' ' && c < 127; };
  if (token.ok() && std::ranges::all_of(*token, fits) &&
      (file.empty() || !token->empty())) {
    return token;
  }
  return BadOption(absl::StrCat(
      file.empty() ? "NOMAD_TOKEN" : file,
      " must contain only a token, which is one line of printable ASCII"));
}

absl::StatusOr<std::string> ReadPem(const std::string& path) {
  const auto bytes = ReadInput(path, kSecretBytesMax, nullptr);
  if (!bytes.ok()) return bytes.status();
  auto text = ReadText(*bytes);
  if (text.ok()) return text;
  return BadOption(absl::StrCat(path, ": ", text.status().message()));
}

absl::StatusOr<std::vector<net::CertificatePtr>> ReadCertificates(
    const std::string& path) {
  const auto pem = ReadPem(path);
  if (!pem.ok()) return pem.status();
  auto certificates = net::ParseCertificates(*pem);
  if (certificates.ok()) return certificates;
  return BadOption(absl::StrCat(path, ": ", certificates.status().message()));
}

// `path` is a file, or a directory of such files.
absl::Status TrustAuthorities(const std::string& path, SSL_CTX* context) {
  std::vector<std::string> files;
  std::error_code error;
  for (std::filesystem::directory_iterator it(path, error), end;
       !error && it != end; it.increment(error)) {
    if (it->is_regular_file(error)) files.push_back(it->path().string());
  }
  if (files.empty()) files.push_back(path);
  for (const std::string& file : files) {
    const auto authorities = ReadCertificates(file);
    if (!authorities.ok()) return authorities.status();
    for (const net::CertificatePtr& authority : *authorities) {
      X509_STORE_add_cert(SSL_CTX_get_cert_store(context), authority.get());
    }
  }
  return absl::OkStatus();
}

absl::Status PresentCertificate(const ConnectionOptions& options,
                                SSL_CTX* context) {
  if (options.cert.empty() != options.key.empty()) {
    return BadOption(
        "a client certificate for Nomad needs both --nomad-cert and "
        "--nomad-key, or $NOMAD_CLIENT_CERT and $NOMAD_CLIENT_KEY");
  }
  if (options.cert.empty()) return absl::OkStatus();
  const auto chain = ReadCertificates(options.cert);
  if (!chain.ok()) return chain.status();
  const auto pem = ReadPem(options.key);
  if (!pem.ok()) return pem.status();
  const auto key = net::ParseKey(*pem);
  bool fits = key.ok() &&
              SSL_CTX_use_certificate(context, chain->front().get()) == 1 &&
              SSL_CTX_use_PrivateKey(context, key->get()) == 1;
  for (size_t i = 1; fits && i < chain->size(); ++i) {
    fits = SSL_CTX_add1_chain_cert(context, (*chain)[i].get()) == 1;
  }
  if (fits) return absl::OkStatus();
  return BadOption(absl::StrCat(
      options.key, " is not the unencrypted private key of ", options.cert));
}

// Sends the name that will be verified, which a proxy in front of Nomad needs.
// A context has no setting for this.
void AnnounceServerName(const SSL* connection, int where, int /*result*/) {
  if (where != SSL_CB_HANDSHAKE_START) return;
  SSL* const ssl = const_cast<SSL*>(connection);
  char* const name = X509_VERIFY_PARAM_get0_host(SSL_get0_param(ssl), 0);
  if (name != nullptr) {
    SSL_ctrl(ssl, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name,
             name);
  }
}

// Nomad's certificates usually name a role such as "server.global.nomad"
// instead of the host, which net::HttpRemote alone cannot verify.
absl::StatusOr<std::shared_ptr<SSL_CTX>> MakeTlsContext(
    const ConnectionOptions& options, const std::string& host) {
  std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_client_method()),
                                   SSL_CTX_free);
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_info_callback(context.get(), AnnounceServerName);
  X509_VERIFY_PARAM* const rules = SSL_CTX_get0_param(context.get());
  X509_VERIFY_PARAM_set_flags(rules, X509_V_FLAG_PARTIAL_CHAIN);
  const std::string& name =
      options.server_name.empty() ? host : options.server_name;
  if (X509_VERIFY_PARAM_set1_ip_asc(rules, name.c_str()) != 1 &&
      X509_VERIFY_PARAM_set1_host(rules, name.data(), name.size()) != 1) {
    return BadOption("the TLS server name of Nomad is not valid");
  }
  absl::Status status = PresentCertificate(options, context.get());
  if (options.ca_cert.empty()) {
    SSL_CTX_set_default_verify_paths(context.get());
  } else {
    status.Update(TrustAuthorities(options.ca_cert, context.get()));
  }
  if (!status.ok()) return status;
  return context;
}

// Replaces the advice of jaco's HTTP client, which is about jaco's own ports.
absl::Status NomadUnreachable(const absl::Status& status) {
  absl::string_view cause = status.message();
  absl::string_view advice;
  if (absl::StrContains(cause, "(cluster_addr)")) {
    cause = "it requires a client certificate";
    advice = "; pass --nomad-cert and --nomad-key";
  } else if (absl::StrContains(cause, "certificate")) {
    advice =
        "; check --nomad-ca-cert, --nomad-tls-server-name, --nomad-cert and "
        "--nomad-key";
  }
  return absl::UnavailableError(
      absl::StrCat("cannot reach Nomad: ", cause, advice));
}

}  // namespace

absl::StatusOr<net::HttpRemote> ParseAddress(absl::string_view url) {
  if (absl::StrContains(url, '@')) {
    return BadOption("the address of Nomad must not contain a password");
  }
  const std::string lower =
      absl::AsciiStrToLower(absl::StripAsciiWhitespace(url));
  absl::string_view rest = absl::StripSuffix(lower, "/");
  net::HttpRemote remote;
  remote.tls = absl::ConsumePrefix(&rest, "https://");
  const bool has_scheme = remote.tls || absl::ConsumePrefix(&rest, "http://");
  const auto address = CompleteHostPort(rest, remote.tls ? 443 : 80);
  const auto target = ParseHostPort(address.value_or(""));
  if (!has_scheme || !target.ok() || rest.find_first_of("/?# ") != rest.npos) {
    return BadOption(absl::StrCat(
        "the address of Nomad must have the form http://HOST:PORT or "
        "https://HOST:PORT, not \"",
        url, "\""));
  }
  remote.host = target->host;
  remote.port = target->port;
  return remote;
}

Reply ReplyOf(int status, absl::string_view body) {
  if (status == 200) {
    return {.status = status, .body = Json::Parse(body).value_or(Json())};
  }
  return {.status = status,
          .error = absl::StrCat(
              absl::StripAsciiWhitespace(body.substr(0, kErrorBytesMax)),
              body.empty() ? "" : " ", "(HTTP ", status, ")")};
}

absl::StatusOr<Connection> PrepareConnection(ConnectionOptions options,
                                             const CliWorld& world) {
  FillFromEnvironment(options, world);
  auto remote = ParseAddress(options.address);
  if (!remote.ok()) return remote.status();
  auto token = FindNomadToken(options.token_file, world);
  if (!token.ok()) return token.status();
  remote->token = *std::move(token);
  std::shared_ptr<SSL_CTX> context;
  if (remote->tls) {
    auto made = MakeTlsContext(options, remote->host);
    if (!made.ok()) return made.status();
    context = *std::move(made);
    remote->tls_context = context.get();
  }
  const auto conversation = std::make_shared<net::HttpConversation>(*remote);
  const std::string& region = options.region;
  return Connection{
      .name = absl::StrCat(options.address, region.empty() ? "" : ", region ",
                           region),
      .region = region,
      .get = [context, conversation,
              region](std::string target) -> absl::StatusOr<Reply> {
        if (!region.empty()) {
          absl::StrAppend(&target, absl::StrContains(target, '?') ? "&" : "?",
                          "region=", net::PercentEncode(region));
        }
        const auto answer =
            conversation->Call("GET", target, "", kNomadTimeout);
        if (!answer.ok()) return NomadUnreachable(answer.status());
        return ReplyOf(answer->status, answer->body);
      }};
}

}  // namespace jaco::cmd::nomad
