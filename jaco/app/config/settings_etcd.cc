#include "jaco/app/config/settings_etcd.h"

#include <sys/un.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "jaco/app/config/etcd_config.h"
#include "jaco/app/config/setting_values.h"
#include "jaco/base/host_port.h"
#include "jaco/base/time.h"
#include "jaco/fsm/validate.h"
#include "jaco/kv/etcd/etcd_endpoint.h"

namespace jaco::cmd {
namespace {

using Serves = net::EtcdEndpoint::Serves;

constexpr uint16_t kEtcdPort = 2379;

bool IsUnixUrl(const std::string& url) {
  return url.starts_with("unix://") || url.starts_with("unixs://");
}

absl::Status ParseUnixUrl(const std::string& url, net::EtcdEndpoint* endpoint) {
  endpoint->tls = url.starts_with("unixs");
  absl::Status status =
      ParsePath(url.substr(url.find("//") + 2), &endpoint->socket_path);
  // The URL may be advertised.
  if (status.ok()) status = fsm::ValidateAddress(url);
  constexpr size_t kPathBytesMax = sizeof(sockaddr_un::sun_path) - 1;
  const std::string& path = endpoint->socket_path;
  if (!status.ok() || path.size() <= kPathBytesMax) return status;
  return InvalidValue(absl::StrCat("the socket path \"", path, "\" has ",
                                   path.size(), " bytes; 1 to ", kPathBytesMax,
                                   " are allowed"));
}

template <Serves kServes>
absl::Status AddEtcdListener(const std::string& value, Config* config) {
  net::EtcdEndpoint endpoint = {.serves = kServes};
  absl::Status status = IsUnixUrl(value)
                            ? ParseUnixUrl(value, &endpoint)
                            : ParseListenUrl(value, kEtcdPort, &endpoint.tls,
                                             &endpoint.host_port);
  if (status.ok()) config->etcd.listeners.push_back(std::move(endpoint));
  return status;
}

absl::Status AddUrl(const std::string& value, std::vector<std::string>* urls) {
  absl::string_view rest = value;
  std::string address;
  if (!absl::ConsumePrefix(&rest, "http://") &&
      !absl::ConsumePrefix(&rest, "https://")) {
    return InvalidValue(absl::StrCat(
        QuotedValue(value), " is not a URL such as https://10.0.0.5:2379"));
  }
  absl::ConsumeSuffix(&rest, "/");
  absl::Status status = ParseHostAndPort(std::string(rest), &address);
  if (status.ok() && !ParseHostPort(address).ok()) {
    status = InvalidValue(absl::StrCat(QuotedValue(value), " has no port"));
  }
  if (status.ok()) {
    urls->push_back(
        absl::StrCat(value.substr(0, value.find(':')), "://", address));
  }
  return status;
}

absl::Status AddClientUrl(const std::string& value,
                          std::vector<std::string>* urls) {
  if (!IsUnixUrl(value)) return AddUrl(value, urls);
  urls->push_back(value);
  return fsm::ValidateAddress(value);
}

absl::Status ParseTlsVersion(const std::string& value, TlsVersion* out) {
  if (value != "TLS1.2" && value != "TLS1.3") {
    return InvalidValue(
        absl::StrCat(QuotedValue(value), " is not TLS1.2 or TLS1.3"));
  }
  *out = value == "TLS1.2" ? TlsVersion::k12 : TlsVersion::k13;
  return absl::OkStatus();
}

template <typename Number>
absl::Status ParseLimit(const std::string& value, int64_t max, Number* out) {
  int64_t number = 0;
  const absl::Status status = ParseNumber(value, 1, max, &number);
  if (status.ok()) *out = static_cast<Number>(number);
  return status;
}

absl::Status ParseEtcdDuration(const std::string& value, absl::Duration min,
                               Duration* out) {
  constexpr absl::Duration kMax = absl::Hours(1'000'000);
  absl::Duration time;
  if (!absl::ParseDuration(value, &time) || time < min || time > kMax) {
    return InvalidValue(absl::StrCat(
        QuotedValue(value), " is not a duration from ",
        absl::FormatDuration(min), " to ", absl::FormatDuration(kMax)));
  }
  *out = Nanoseconds(absl::ToInt64Nanoseconds(time));
  return absl::OkStatus();
}

constexpr Setting kEtcdSettings[] = {
    {.key = "etcd_listen",
     .parse = AddEtcdListener<Serves::kAll>,
     .list = true,
     .example = "[unix:///run/jaco/etcd.sock]",
     .help = "List of addresses on which to serve [etcd clients](api/etcd.md). "
             "Each is `https://HOST:PORT`, `http://HOST:PORT` on loopback, or "
             "a Unix socket: `unix:///PATH`, or `unixs:///PATH` with TLS"},
    {.key = "etcd_http_listen",
     .parse = AddEtcdListener<Serves::kHttp>,
     .list = true,
     .example = "[unix:///run/jaco/etcd-http.sock]",
     .help = "List of additional addresses like those in `etcd_listen`, but "
             "without gRPC"},
    {.key = "etcd_metrics_listen",
     .parse = AddEtcdListener<Serves::kMetrics>,
     .list = true,
     .example = "[http://127.0.0.1:2381]",
     .help =
         "List of addresses that serve only `/metrics`, `/health`, `/livez`, "
         "`/readyz` and `/version`. `http://` is allowed on any address"},
    {.key = "etcd_advertise_urls",
     .parse =
         [](const std::string& value, Config* config) {
           return AddClientUrl(value, &config->etcd.advertise_urls);
         },
     .list = true,
     .fallback = "see `etcd_listen`",
     .example = "[https://10.0.0.5:2379]",
     .help = "List of this server's client URLs to advertise to etcd clients"},
    {.key = "etcd_advertise_peer_urls",
     .parse =
         [](const std::string& value, Config* config) {
           return AddUrl(value, &config->etcd.advertise_peer_urls);
         },
     .list = true,
     .fallback = "see `listen_addr`",
     .example = "[https://10.0.0.5:7000]",
     .help = "List of this server's peer URLs to report to etcd clients"},
    {.key = "etcd_cert_file",
     .parse =
         [](const std::string& value, Config* config) {
           return ParsePath(value, &config->etcd.cert_file);
         },
     .path = true,
     .fallback = "the server's own certificate",
     .example = "/etc/jaco/etcd.crt",
     .help = "PEM file with the certificate to present to etcd clients"},
    {.key = "etcd_key_file",
     .parse =
         [](const std::string& value, Config* config) {
           return ParsePath(value, &config->etcd.key_file);
         },
     .path = true,
     .example = "/etc/jaco/etcd.key",
     .help = "File with the private key for `etcd_cert_file`"},
    {.key = "etcd_trusted_ca_file",
     .parse =
         [](const std::string& value, Config* config) {
           return ParsePath(value, &config->etcd.trusted_ca_file);
         },
     .path = true,
     .example = "/etc/jaco/etcd-clients.crt",
     .help = "File with the CA certificates for verifying etcd clients"},
    {.key = "etcd_client_cert_auth",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseBool(value, &config->etcd.client_cert_auth);
         },
     .fallback = "`false`",
     .help = "Whether etcd clients must present a certificate. The "
             "certificate's common name is used as the user name"},
    {.key = "etcd_allow_cleartext",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseBool(value, &config->etcd.allow_cleartext);
         },
     .fallback = "`false`",
     .help = "Whether `etcd_listen` may use `http://` on addresses other than "
             "loopback. Anyone on the network path can then read and modify "
             "the traffic"},
    {.key = "etcd_client_crl_file",
     .parse =
         [](const std::string& value, Config* config) {
           return ParsePath(value, &config->etcd.client_crl_file);
         },
     .path = true,
     .example = "/etc/jaco/etcd-clients.crl",
     .help = "Certificate revocation list for etcd clients, in PEM or DER "
             "format. A change applies to new connections within a second"},
    {.key = "etcd_client_hostnames",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseHost(value,
                            &config->etcd.client_hostnames.emplace_back());
         },
     .list = true,
     .fallback = "all",
     .example = "[api.example.net]",
     .help = "List of host names and addresses. An etcd client's certificate "
             "must be valid for one of them"},
    {.key = "etcd_tls_min_version",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseTlsVersion(value, &config->etcd.tls_min_version);
         },
     .fallback = "`TLS1.2`",
     .help = "Oldest TLS version for etcd clients: `TLS1.2` or `TLS1.3`"},
    {.key = "etcd_tls_max_version",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseTlsVersion(value, &config->etcd.tls_max_version);
         },
     .fallback = "`TLS1.3`",
     .help = "Newest TLS version for etcd clients"},
    {.key = "etcd_cipher_suites",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseText(value, &config->etcd.cipher_suites.emplace_back());
         },
     .list = true,
     .fallback = "OpenSSL's defaults",
     .example = "[TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384]",
     .help = "List of the TLS 1.2 cipher suites for etcd clients, by their "
             "IANA names. It does not restrict TLS 1.3"},
    {.key = "etcd_auth_token_ttl",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseEtcdDuration(value, absl::Seconds(1),
                                    &config->etcd.options.auth_token_ttl);
         },
     .fallback = "`720h`",
     .help = "Lifetime of an etcd token, which each use extends with strict "
             "access"},
    {.key = "etcd_gateway",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseBool(value, &config->etcd.gateway);
         },
     .fallback = "`true`",
     .help = "Whether to serve etcd's JSON gateway at `/v3`"},
    {.key = "etcd_cors_origins",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseText(value, &config->etcd.cors_origins.emplace_back());
         },
     .list = true,
     .fallback = "all",
     .example = "[https://app.example.net]",
     .help = "List of the web origins that may call the JSON gateway"},
    {.key = "etcd_allowed_hosts",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseText(value, &config->etcd.allowed_hosts.emplace_back());
         },
     .list = true,
     .fallback = "all",
     .example = "[localhost, 127.0.0.1]",
     .help = "List of the names that the JSON gateway accepts in the `Host` "
             "header of requests without TLS. This prevents DNS rebinding"},
    {.key = "etcd_max_request_bytes",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseLimit(value, kEtcdRequestBytesLimit,
                             &config->etcd.options.request_bytes_max);
         },
     .fallback = "`1572864`",
     .help = "Maximum size in bytes of an etcd client's write, up to 10485760"},
    {.key = "etcd_max_txn_ops",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseLimit(value, kEtcdTxnOperationsLimit,
                             &config->etcd.options.txn_operations_max);
         },
     .fallback = "`128`",
     .help = "Maximum number of operations in an etcd client's transaction"},
    {.key = "etcd_max_concurrent_streams",
     .parse =
         [](const std::string& value, Config* config) {
           config->etcd.limits_gateway = true;
           return ParseLimit(value, UINT32_MAX, &config->etcd.streams_max);
         },
     .fallback = "`16384`",
     .help = "Maximum number of open calls on one HTTP/2 connection of an etcd "
             "client"},
    {.key = "etcd_client_thread",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseBool(value, &config->etcd.client_thread.emplace());
         },
     .variable = "JACO_ETCD_CLIENT_THREAD",
     .fallback = "`true` with four or more cores",
     .example = "true",
     .help = "Whether the connections of etcd clients have a thread of their "
             "own. That takes more CPU time, but relieves the main thread"},
    {.key = "etcd_watch_progress_interval",
     .parse =
         [](const std::string& value, Config* config) {
           return ParseEtcdDuration(
               value, absl::Milliseconds(100),
               &config->etcd.options.watch_progress_interval);
         },
     .fallback = "`10m`",
     .help = "Time between progress notifications to idle watches that request "
             "them, at least `100ms`"},
};

}  // namespace

absl::Span<const Setting> EtcdSettings() { return kEtcdSettings; }

}  // namespace jaco::cmd
