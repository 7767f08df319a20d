#include "jaco/ops/cli/etcd_client.h"

#include <boost/json.hpp>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/base/host_port.h"
#include "jaco/cli/io/input_file.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/gateway_json.h"

namespace jaco::cmd {
namespace {

namespace json = boost::json;

constexpr absl::Duration kTimeout = absl::Seconds(30);
constexpr uint16_t kPort = 2379;

absl::Status SetTarget(absl::string_view url, net::HttpRemote* remote) {
  const absl::Status invalid = MakeError(
      ErrorCode::kValidationFailed,
      absl::StrCat("\"", url, "\" is not an address such as http://HOST:2379"));
  absl::string_view rest = url;
  remote->tls = absl::ConsumePrefix(&rest, "https://");
  if (!remote->tls && !absl::ConsumePrefix(&rest, "http://")) return invalid;
  absl::ConsumeSuffix(&rest, "/");
  const auto address = CompleteHostPort(rest, kPort);
  if (!address.ok()) return invalid;
  const auto target = ParseHostPort(*address);
  remote->host = target->host;
  remote->port = target->port;
  return absl::OkStatus();
}

absl::Status ReadFileTo(const std::string& path, std::string* to) {
  if (path.empty()) return absl::OkStatus();
  auto text = ReadInput(path, kSecretBytesMax, nullptr);
  if (!text.ok()) return text.status();
  *to = *std::move(text);
  return absl::OkStatus();
}

absl::Status SetCertificates(const EtcdAddress& address,
                             net::HttpRemote* remote) {
  if (address.cert.empty() != address.key.empty()) {
    return MakeError(ErrorCode::kValidationFailed,
                     "--etcd-cert and --etcd-key must be given together");
  }
  if (!remote->tls) return absl::OkStatus();
  remote->host_authorities = address.ca_cert.empty();
  absl::Status status = ReadFileTo(address.ca_cert, &remote->authorities);
  status.Update(ReadFileTo(address.cert, &remote->certificates));
  status.Update(ReadFileTo(address.key, &remote->key));
  return status;
}

// Returns the message of a response body {"error": ..., "message": ...}.
std::string MessageOf(const net::HttpAnswer& answer) {
  json::error_code error;
  const json::value value = json::parse(answer.body, error);
  const json::object* const object = error ? nullptr : value.if_object();
  for (const char* const name : {"message", "error"}) {
    const json::value* const text =
        object == nullptr ? nullptr : object->if_contains(name);
    if (text != nullptr && text->is_string()) {
      return std::string(text->get_string().data(), text->get_string().size());
    }
  }
  return absl::StrCat("HTTP status ", answer.status);
}

// Returns advice for an error from etcd, or an empty string if there is none.
absl::string_view AdviceFor(absl::string_view message, bool tls,
                            bool has_cert) {
  const auto says = [&](absl::string_view part) {
    return absl::StrContains(message, part);
  };
  // A jacod that requires a client certificate rejects the connection just as
  // its peer port does, so the "port for servers" error is matched too.
  if (!has_cert &&
      (says("port for servers") || says("alert bad certificate") ||
       says("certificate required") || says("alert handshake failure"))) {
    return "the server requires a client certificate: pass `--etcd-cert` and "
           "`--etcd-key`";
  }
  if (says("user name is empty") || says("invalid auth token")) {
    return "the server requires authentication: pass `--etcd-user`";
  }
  if (says("HTTP status 404")) {
    return "check that this is the client port, which etcd's "
           "`--listen-client-urls` sets";
  }
  if (tls &&
      (says("closed the connection without") || says("wrong version number"))) {
    return "try `http://` instead";
  }
  if (!tls &&
      (says("closed the connection without") || says("HTTP status 400"))) {
    return "try `https://` instead";
  }
  return "";
}

// Removes the {"result": ...} wrapper that the gateway puts around the
// responses of streaming calls.
std::string Unwrapped(std::string body) {
  absl::string_view inside = absl::StripAsciiWhitespace(body);
  if (!absl::ConsumePrefix(&inside, "{\"result\":")) return body;
  inside.remove_suffix(1);
  return std::string(inside);
}

absl::Status TakeSnapshotLine(std::string line, EtcdClient::TakeBytes take) {
  if (!absl::StartsWith(line, "{\"result\":")) {
    return absl::UnknownError(line.substr(0, 200));
  }
  const std::string result = Unwrapped(std::move(line));
  absl::string_view text = result;
  etcdserverpb::SnapshotResponse response;
  const absl::Status parsed = etcd::ParseGatewayJson(&text, &response);
  return parsed.ok() ? take(response.blob()) : parsed;
}

}  // namespace

absl::StatusOr<net::HttpRemote> EtcdRemoteOf(const EtcdAddress& address) {
  net::HttpRemote remote;
  absl::Status status = SetTarget(address.url, &remote);
  if (status.ok()) status = SetCertificates(address, &remote);
  if (!status.ok()) return status;
  return remote;
}

absl::string_view EtcdAdviceFor(absl::string_view message,
                                const net::HttpRemote& remote) {
  if (absl::StrContains(message, "is not trusted")) {
    return "pass its CA certificate with `--etcd-ca-cert`";
  }
  return AdviceFor(message, remote.tls, !remote.certificates.empty());
}

EtcdClient::EtcdClient(net::HttpRemote remote)
    : remote_(std::move(remote)),
      conversation_(std::make_unique<net::HttpConversation>(remote_)) {}

absl::StatusOr<std::unique_ptr<EtcdClient>> EtcdClient::Create(
    const EtcdAddress& address) {
  auto remote = EtcdRemoteOf(address);
  if (!remote.ok()) return remote.status();
  std::unique_ptr<EtcdClient> client(new EtcdClient(*std::move(remote)));
  if (address.user.empty()) return client;
  if (absl::Status s = client->LogIn(address); !s.ok()) return s;
  return client;
}

absl::Status EtcdClient::LogIn(const EtcdAddress& address) {
  etcdserverpb::AuthenticateRequest request;
  request.set_name(address.user);
  request.set_password(address.password);
  const auto answer =
      Ask<etcdserverpb::AuthenticateResponse>("/auth/authenticate", request);
  if (!answer.ok()) return answer.status();
  remote_.token = answer->token();
  remote_.bare_token = true;
  conversation_ = std::make_unique<net::HttpConversation>(remote_);
  return absl::OkStatus();
}

// The gateway sends each message of the stream on its own line.
absl::Status EtcdClient::DownloadSnapshot(TakeBytes take) {
  constexpr absl::Duration kSilenceMax = absl::Minutes(5);
  constexpr size_t kLineBytesMax = size_t{16} << 20;
  std::string line;
  absl::Status status;
  const auto split = [&](absl::string_view bytes) {
    while (status.ok() && !bytes.empty()) {
      const size_t end = bytes.find('\n');
      absl::StrAppend(&line, bytes.substr(0, end));
      if (end == absl::string_view::npos) break;
      bytes.remove_prefix(end + 1);
      if (!line.empty())
        status = TakeSnapshotLine(std::exchange(line, ""), take);
    }
    return status.ok() && line.size() <= kLineBytesMax;
  };
  const auto answer = net::CallRemote(
      remote_, "POST", "/v3/maintenance/snapshot", "{}", kSilenceMax, split);
  if (!answer.ok()) return answer.status();
  if (answer->status / 100 != 2) return absl::UnknownError(MessageOf(*answer));
  split("\n");
  return status;
}

// Retries once if the server is unavailable, which is safe for reads and
// unconditional writes.
absl::StatusOr<std::string> EtcdClient::Post(absl::string_view path,
                                             const std::string& json) {
  const std::string target = absl::StrCat("/v3", path);
  const bool has_cert = !remote_.certificates.empty();
  auto answer = conversation_->Call("POST", target, json, kTimeout);
  if (absl::IsUnavailable(answer.status())) {
    answer = conversation_->Call("POST", target, json, kTimeout);
  }
  if (!answer.ok()) {
    const ErrorCode code = CodeOf(answer.status());
    const absl::string_view advice =
        AdviceFor(answer.status().message(), remote_.tls, has_cert);
    if (!advice.empty()) {
      return MakeError(ErrorCode::kPeerUnreachable,
                       absl::StrCat(answer.status().message(), "; ", advice));
    }
    if (code == ErrorCode::kPeerUntrusted) {
      return MakeError(
          code,
          absl::StrCat(answer.status().message(),
                       "; pass its CA certificate with `--etcd-ca-cert`"));
    }
    if (code != ErrorCode::kInternal) return answer.status();
    return absl::UnknownError(answer.status().message());
  }
  if (answer->status / 100 == 2) return Unwrapped(std::move(answer->body));
  const std::string message = absl::StrCat(
      JoinHostPort(remote_.host, remote_.port), ": ", MessageOf(*answer));
  const absl::string_view advice = AdviceFor(message, remote_.tls, has_cert);
  if (advice.empty()) return absl::UnknownError(message);
  return MakeError(ErrorCode::kPermissionDenied,
                   absl::StrCat(message, "; ", advice));
}

}  // namespace jaco::cmd
