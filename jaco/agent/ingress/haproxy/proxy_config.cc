#include "jaco/agent/ingress/haproxy/proxy_config.h"

#include <cstddef>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/substitute.h"
#include "jaco/agent/ingress/haproxy/route_guards.h"
#include "jaco/jobs/model/mesh_names.h"

namespace jaco::agent {
namespace {

// The master of HAProxy 2.6.12 fails if it has too many old workers.
constexpr char kProxyPreamble[] = R"(global
  user haproxy
  group haproxy
  chroot $0/empty
  server-state-file $0/health
  fd-hard-limit 65536
  noreuseport
  tune.bufsize 32768
  hard-stop-after 24h
  mworker-max-reloads 50
  ssl-default-bind-options ssl-min-ver TLSv1.2
  ssl-load-extra-files none
$1defaults
  load-server-state-from-file global
  balance roundrobin
  retries 3
  option redispatch 1
  option tcpka
  clitcpka-idle 60s
  srvtcpka-idle 10s
  srvtcpka-intvl 5s
  srvtcpka-cnt 6
  timeout connect 1s
  timeout client 10m
  timeout server 10m
  timeout tunnel 24h
  timeout http-request 30s
  timeout http-keep-alive 2m)";

// After a reload, the old worker keeps idle connections open, because closing
// one would race with its next request. The servers of that worker can no
// longer be updated, so it relays such a request to the new worker.
constexpr char kProxyFrontend[] = R"(backend relay
  mode http
  option http-server-close
  http-reuse never
  server successor unix@/relay
backend no_route
  mode http
  http-request return status 404 content-type text/plain string "no route\n"
frontend routes
  mode http
  option idle-close-on-response
  bind unix@$0/empty/relay name relay user haproxy mode 600
  acl relayed so_name -m str relay
  acl challenge path_reg ^/[.]well-known/acme-challenge/[-_A-Za-z0-9]+\z
  http-request set-var(txn.domain) req.hdr(host),field(1,:),lower,rtrim(.)
  # Clients send URLs with raw UTF-8. The rules restore the other checks that
  # this option turns off, except that of the protocol's name.
  option accept-invalid-http-request
  acl malformed req.hdr_names(:) -m reg '[^-:!\x23-\x27*+.0-9A-Z^-z|~]'
  acl malformed req.hdrs -m reg '\x00'
  acl malformed req.hdr_cnt(host) gt 1
  acl malformed url_reg '\x23|^[^/]+//[^/]*@'
  acl known_version req.ver 1.0 1.1 2.0
  acl same_host url_reg '^(/|[*]\z)'
  acl same_host url,field(3,/),field(1,:?),lower,rtrim(.),strcmp(txn.domain) eq 0
  http-request deny deny_status 400 if malformed || !known_version || !same_host
  acl trusted src -f $1
  acl hop1 req.hdr_ip(x-forwarded-for,-1) -f $1
  acl hop2 req.hdr_ip(x-forwarded-for,-2) -f $1
  acl offloaded var(txn.scheme) -m str https
  http-request set-var(txn.scheme) req.hdr(x-forwarded-proto) if trusted
  http-request set-var(txn.client) src
  http-request set-var(txn.client) req.hdr_ip(x-forwarded-for,-1) if trusted
  http-request set-var(txn.client) req.hdr_ip(x-forwarded-for,-2) if trusted hop1
  http-request set-var(txn.client) req.hdr_ip(x-forwarded-for,-3) if trusted hop1 hop2
  http-request set-var(txn.client) req.hdr_ip(x-forwarded-for) if relayed
  http-request del-header forwarded
  # CGI programs cannot tell an underscore from a dash.
  http-request del-header x_forwarded -m beg
  http-request del-header x-forwarded_ -m beg
  http-request del-header x_real_ip
  http-request del-header x_real-ip
  http-request del-header x-real_ip
  http-request del-header x-forwarded- -m beg if !relayed
  http-request set-header X-Forwarded-For %[var(txn.client)] if !relayed
  http-request set-header X-Real-IP %[var(txn.client)] if !relayed
  http-request set-header X-Forwarded-Host %[req.hdr(host)] if !relayed
  http-request set-header X-Forwarded-Port %[dst_port] if !relayed
  http-request set-header X-Forwarded-Proto %[ssl_fc,iif(https,http)] if !relayed
  http-request set-header X-Forwarded-Port 443 if offloaded
  http-request set-header X-Forwarded-Proto https if offloaded)";

// A server that stops responding is down after at most 3.6 s: one interval,
// three checks that each time out after an interval, and two fast intervals.
constexpr char kServerCheck[] =
    " check inter 800ms fastinter 200ms fall 3 rise 1";

constexpr char kNeighborCheck[] = " check inter 3s fall 1 rise 1";

// The query is left out, because it can contain secrets.
constexpr char kAccessLog[] =
    R"(  log /log len 2048 local0 info
  log-tag jaco-ingress
  option dontlognull
  log-format '%[var(txn.client)] %{+Q,+E}[var(txn.domain)] %HM %{+Q,+E}HPO %ST %B %Ta %s')";

// txn.site may contain slashes, but no colon. The longest prefix wins.
//
// A replica may or may not decode the path or ignore its case, so on a domain
// with a guard all these spellings must lead to the same path. Unicode folds
// four more letters to ASCII. The end of a section's name is the kind of match.
constexpr char kRouteChoice[] = R"(  http-request set-var(txn.path) path
  http-request set-var(txn.route) var(txn.site),concat(:,txn.path,?),map_beg($0,no_route)
  acl strict var(txn.site) -m str -f $1
  http-request set-var(txn.plain) 'path,url_dec,regsub(";[^/]*",,g),regsub("[/\x5c]+",/,g),regsub("[?]",!,g)' if strict
  http-request deny deny_status 400 if strict !{ var(txn.plain) -m found }
  http-request deny deny_status 400 if strict { path_sub %00 }
  http-request deny deny_status 400 if strict { var(txn.plain) -m reg '/[.][.]?(/|$$)' }
  http-request deny deny_status 400 if strict !{ var(txn.site),concat(:,txn.plain,?),map_beg($0,no_route),strcmp(txn.route) eq 0 }
  http-request set-var(txn.lower_route) 'var(txn.route),lower,regsub("_[bep]\z",)' if strict
  http-request set-var(txn.plain) 'var(txn.plain),regsub("\xc4[\xb0\xb1]",i,g),regsub("\xc5\xbf",s,g),regsub("\xe2\x84\xaa",k,g)' if strict
  http-request deny deny_status 400 if strict !{ 'var(txn.site),concat(:,txn.plain,?),lower,map_beg($2,no_route),regsub("_[bep]\z",),strcmp(txn.lower_route)' eq 0 }
  use_backend relay if { stopping } !relayed
  use_backend %[var(txn.route)]
  default_backend no_route)";

// Maps what txn.site, a colon, the path and "?" begin with to a backend.
std::map<std::string, std::string> BackendsByPrefix(
    const std::vector<ProxyRoute>& routes) {
  using Match = ProxyRoute::Match;
  std::map<std::string, std::string> backends;
  for (const ProxyRoute& route : routes) {
    const std::string start = route.domain + ":" + route.path;
    const std::string section = SectionOf(route);
    if (route.match == Match::kSegments) {
      backends.try_emplace(start + "/", section);
      backends.try_emplace(start + "?", section);
    } else if (route.match == Match::kExact) {
      backends[start + (route.path.empty() ? "/?" : "?")] = section;
    } else {
      backends[route.match == Match::kBelow ? start + "/" : start] = section;
    }
  }
  return backends;
}

class ProxyConfigWriter {
 public:
  explicit ProxyConfigWriter(const ProxyInputs& inputs) : inputs_(inputs) {}

  ProxyConfig Write(const IngressSpec& spec) && {
    std::string script;
    if (NeedsGuardScript(spec.routes)) {
      config_.files["guards.lua"] = std::string(GuardScript());
      script = absl::StrCat("  lua-load ", inputs_.directory, "/guards.lua\n");
    }
    Line(absl::Substitute(kProxyPreamble, inputs_.directory, script));
    Line(GuardSections(spec.routes));
    AddFrontend(spec.routes);
    for (const ProxyRoute& route : spec.routes) AddBackend(route);
    for (size_t i = 0; i < spec.ports.size(); ++i)
      AddPort(spec.ports[i], inputs_.listeners.ports[i],
              spec.keeps_client_addresses);
    AddNeighbor(spec);
    config_.binds = inputs_.listeners.All();
    return std::move(config_);
  }

 private:
  template <typename... Parts>
  void Line(const Parts&... parts) {
    absl::StrAppend(&config_.text, parts..., "\n");
    absl::StrAppend(&config_.structure, parts..., "\n");
  }

  void AddServer(const std::string& section, const IngressBackend& backend,
                 const std::string& port_and_options) {
    const std::string name = absl::StrCat(backend.address, ":", backend.port);
    const std::string rest = backend.address + ":" + port_and_options;
    if (config_.servers.emplace(ServerOf(section, backend), rest).second)
      absl::StrAppend(&config_.text, "  server ", name, " ", rest, "\n");
  }

  // Returns the path of a new map file. HAProxy searches a map as a tree, while
  // it would try a rule for each domain in turn.
  std::string AddMap(const std::string& name,
                     const std::map<std::string, std::string>& entries) {
    std::string& text = config_.files[name];
    for (const auto& [key, value] : entries)
      absl::StrAppend(&text, key, " ", value, "\n");
    config_.structure += text;
    return absl::StrCat(inputs_.directory, "/", name);
  }

  void AddFrontend(const std::vector<ProxyRoute>& routes) {
    std::string& trusted = config_.files["trusted.acl"];
    for (const std::string& subnet : inputs_.trusted_proxies)
      absl::StrAppend(&trusted, subnet, "\n");
    config_.structure += trusted;
    Line(absl::Substitute(kProxyFrontend, inputs_.directory,
                          inputs_.directory + "/trusted.acl"));
    if (inputs_.has_access_log) Line(kAccessLog);
    for (const std::string& place : inputs_.listeners.http)
      Line("  bind ", place);
    for (const std::string& place : inputs_.listeners.https) {
      Line("  bind ", place, " ssl alpn h2,http/1.1 crt-list ",
           inputs_.certificate_list, " # ", inputs_.certificates_mark);
    }
    Line("  http-request set-var(txn.thumbprint) var(txn.domain),map_str(",
         AddMap("thumbprints.map", inputs_.thumbprints), ") if challenge");
    Line("  http-request return status 200 content-type text/plain",
         " lf-string %[path,field(-1,/)].%[var(txn.thumbprint)]",
         " if { var(txn.thumbprint) -m found }");
    AddSites(routes);
    AddRedirects(routes);
    AddPaths(routes);
  }

  // Sets txn.site to the domain, or to its wildcard if it has no route itself.
  void AddSites(const std::vector<ProxyRoute>& routes) {
    std::map<std::string, std::string> sites;
    for (const ProxyRoute& route : routes) sites[route.domain] = route.domain;
    const std::string map = AddMap("sites.map", sites);
    Line("  http-request set-var(txn.site) var(txn.domain),map_str(", map, ")");
    Line("  http-request set-var(txn.site,ifnotset) 'var(txn.domain),",
         R"(regsub("^[-a-z0-9]+[.]",*.),map_str()", map, ")'");
  }

  void AddPaths(const std::vector<ProxyRoute>& routes) {
    std::set<std::string> guarded;
    for (const ProxyRoute& route : routes) {
      if (!route.users.empty() || !route.allowed.empty())
        guarded.insert(route.domain);
    }
    config_.structure += config_.files["strict.acl"] =
        absl::StrJoin(guarded, "\n") + "\n";
    const auto backends = BackendsByPrefix(routes);
    std::map<std::string, std::string> lower;
    for (const auto& [prefix, section] : backends) {
      if (guarded.contains(prefix.substr(0, prefix.find(':'))))
        lower[absl::AsciiStrToLower(prefix)] = absl::AsciiStrToLower(section);
    }
    const std::string map = AddMap("routes.map", backends);
    Line(absl::Substitute(kRouteChoice, map, inputs_.directory + "/strict.acl",
                          AddMap("lower.map", lower)));
  }

  void AddRedirects(const std::vector<ProxyRoute>& routes) {
    const std::string port =
        inputs_.https_port == 443 ? "" : absl::StrCat(":", inputs_.https_port);
    std::map<std::string, std::string> origins;
    for (const ProxyRoute& route : routes) {
      if (route.tls != ProxyRoute::Tls::kOff) origins[route.domain] = "https";
    }
    Line("  http-request redirect code 308 prefix https://%[var(txn.domain)]",
         port, " if !{ ssl_fc } !relayed !offloaded { var(txn.site),map_str(",
         AddMap("redirects.map", origins), ") -m found }");
  }

  void AddBackend(const ProxyRoute& route) {
    const std::string name = SectionOf(route);
    Line("backend ", name);
    Line("  mode http");
    if (const std::string guards = GuardRules(route); !guards.empty())
      Line(guards);
    Line("  retry-on conn-failure empty-response");
    Line("  http-request disable-l7-retry unless { method GET HEAD OPTIONS }");
    // The replica would resolve /public/../admin to a path outside the route.
    if (!route.path.empty()) {
      Line("  http-request deny deny_status 400 if { path_reg -i ",
           R"('(/|\\|%2f|%5c)([.]|%2e){2}(/|\\|%2f|%5c|;|$)' })");
    }
    if (route.strips_path && !route.path.empty()) {
      Line("  http-request replace-path ^.{", route.path.size(),
           R"(}/?(.*) /\1)");
      Line("  http-request set-header X-Forwarded-Prefix ", route.path);
    }
    if (!route.redirect.empty())
      Line("  http-request redirect code 308 prefix ", route.redirect);
    for (const IngressBackend& backend : route.backends) {
      AddServer(name, backend, absl::StrCat(backend.port, kServerCheck));
    }
  }

  // A range has no port that must be open, so BackendProber checks it instead.
  void AddPort(const ProxyPort& port, const Binds& binds, bool is_forwarded) {
    if (binds.empty()) return;
    const std::string name = SectionOf(port);
    Line("listen ", name);
    // Other clients get here only while the kernel's rules are missing.
    if (is_forwarded)
      Line("  tcp-request connection reject unless { src_is_local }");
    for (const std::string& place : binds) Line("  bind ", place);
    for (const IngressBackend& backend : port.backends) {
      AddServer(name, backend,
                port.count == 1
                    ? absl::StrCat(backend.port, kServerCheck)
                    : absl::StrFormat("%+d", backend.port - port.published));
    }
  }

  void AddNeighbor(const IngressSpec& spec) {
    Line("backend ", kNeighborBackend);
    if (!jobs::IsListenAddress(spec.neighbor_address)) return;
    const auto add = [&](uint16_t port) {
      AddServer(kNeighborBackend, {spec.neighbor_address, port},
                absl::StrCat(port, kNeighborCheck));
    };
    for (const ProxyRoute& route : spec.routes) {
      add(inputs_.http_port);
      if (route.tls != ProxyRoute::Tls::kOff) add(inputs_.https_port);
    }
    for (const ProxyPort& port : spec.ports) {
      if (!port.udp && port.count == 1 && port.address.empty())
        add(port.published);
    }
  }

  const ProxyInputs& inputs_;
  ProxyConfig config_;
};

}  // namespace

std::string SectionOf(const ProxyRoute& route) {
  return absl::StrCat(
      "route:",
      absl::StrReplaceAll(route.domain + route.path,
                          {{"/", ":"}, {"_", "__"}, {"~", "_t"}, {"*", "_w"}}),
      route.match == ProxyRoute::Match::kSegments ? ""
      : route.match == ProxyRoute::Match::kExact  ? "_e"
      : route.match == ProxyRoute::Match::kBelow  ? "_b"
                                                  : "_p");
}

std::string SectionOf(const ProxyPort& port) {
  return absl::StrCat("port:", port.address, ":", port.published, ":",
                      port.count);
}

std::string ServerOf(const std::string& section,
                     const IngressBackend& backend) {
  return absl::StrCat(section, "/", backend.address, ":", backend.port);
}

ProxyConfig RenderProxyConfig(const IngressSpec& spec,
                              const ProxyInputs& inputs) {
  return ProxyConfigWriter(inputs).Write(spec);
}

}  // namespace jaco::agent
