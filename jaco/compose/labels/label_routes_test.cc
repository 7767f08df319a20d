#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/compose/compose.h"

namespace jaco::compose {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

class LabelRoutesTest : public ::testing::Test {
 protected:
  // Returns the routes of a service, and then the warnings. In `labels`, "r."
  // and "m." begin the keys of routers and middlewares.
  std::string Routes(const std::vector<std::string>& labels,
                     const std::string& keys = "expose: [80]") {
    const std::string list = absl::StrReplaceAll(
        absl::StrCat("\"", absl::StrJoin(labels, "\", \""), "\""),
        {{"\"r.", "\"traefik.http.routers."},
         {"\"m.", "\"traefik.http.middlewares."}});
    const std::map<std::string, std::string> files = {
        {"compose.yaml", absl::StrCat("services:\n  web: {image: i, ", keys,
                                      ", labels: [", list, "]}\n", proxy_)},
        {"jaco.yaml", overlay_},
        {"/src/shop/guard.env", "TRAEFIK_PROVIDERS_FILE_DIRECTORY=/rules"},
        {"/src/shop/dns.env", "CF_DNS_API_TOKEN=t\nTRAEFIK_HOST=t.test"}};
    files_.workstation.read =
        [files](const std::string& path) -> absl::StatusOr<std::string> {
      for (const std::string& name : {path, "/src/shop/" + path}) {
        if (files.contains(name)) return files.at(name);
      }
      return MakeError(ErrorCode::kNotFound, "no " + path);
    };
    const auto read = ReadCompose(files_);
    if (!read.ok()) return std::string(read.status().message());
    std::string text;
    for (const jobs::IngressRoute& route : read->job.groups(0).routes())
      absl::StrAppend(&text, route.ShortDebugString(), "; ");
    return absl::StrReplaceAll(text + absl::StrJoin(read->warnings, "; "),
                               {{"\"", ""}});
  }

  static auto IsRefusedFor(const std::string& reason) {
    return AllOf(Not(HasSubstr("domain: ")), HasSubstr(reason));
  }

  static constexpr char kRule[] = "r.a.rule=Host(`a.test`)";
  std::string overlay_;
  std::string proxy_;  // The YAML of another service, which sorts last.
  ComposeFiles files_ = {.workstation = {.working_directory = "/src/shop"}};
};

TEST_F(LabelRoutesTest, ExpandsTheAlternativesOfARule) {
  EXPECT_EQ(Routes({"r.a.rule=(Host(`A.test`) || Host(`b.test`)) && "
                    "PathPrefix(`/api`)",
                    "r.a.entrypoints=websecure", "r.a.middlewares=s@docker",
                    "m.s.stripPrefix.prefixes=/api"}),
            "domain: a.test path: /api strips_path: true port: 80 "
            "match: MATCH_PREFIX; "
            "domain: b.test path: /api strips_path: true port: 80 "
            "match: MATCH_PREFIX; ");
}

TEST_F(LabelRoutesTest, TheUsualRedirectToHttpsNeedsNoRoute) {
  EXPECT_EQ(
      Routes({kRule, "r.a.middlewares=up", "m.up.redirectscheme.scheme=https",
              "r.b.rule=Host(`a.test`)", "r.b.tls=true"}),
      "domain: a.test port: 80; ");
}

TEST_F(LabelRoutesTest, ServesNothingThatAGuardWouldHaveKeptPrivate) {
  EXPECT_THAT(Routes({kRule, "r.a.middlewares=authelia@file"}),
              IsRefusedFor("do not define its middleware authelia@file"));
  EXPECT_THAT(Routes({kRule, "r.a.middlewares=f", "m.f.forwardauth.address=x"}),
              IsRefusedFor("cannot apply forwardauth.address"));
  EXPECT_THAT(
      Routes({kRule, "r.a.middlewares=f", "m.f.basicauth.users=a:plain"}),
      IsRefusedFor("NAME:HASH"));
  EXPECT_THAT(Routes({kRule, "r.a.entrypoints=vpn"}),
              IsRefusedFor("may be private"));
  EXPECT_THAT(Routes({kRule, "r.a.tls.options=mtls@file"}),
              IsRefusedFor("client certificates"));
  EXPECT_THAT(Routes({"r.a.rule=Host(`a.test`) && ClientIP(`10.0.0.0/8`)"}),
              IsRefusedFor("uses ClientIP"));
  EXPECT_THAT(Routes({kRule, "r.b.rule=Host(`a.test`) && PathRegexp(`^/adm`)",
                      "r.b.middlewares=sso@file"}),
              IsRefusedFor("would get the requests that router b guards"));
  EXPECT_EQ(Routes({kRule, "traefik.enable=false"}), "");
}

TEST_F(LabelRoutesTest, NoGuardIsLostOnTheWay) {
  constexpr char kList[] = "m.l.ipallowlist.sourcerange=10.0.0.0/8";
  EXPECT_THAT(Routes({kRule, "r.a.middleware=l", kList}),
              IsRefusedFor("unknown option middleware"));
  EXPECT_THAT(Routes({kRule, "r.a.service=other"}),
              IsRefusedFor("its service is not one"));
  EXPECT_THAT(Routes({kRule, "r.a.tls=true", "r.b.middlewares=l", kList,
                      "r.b.rule=Host(`a.test`) && Path(`/admin`)"}),
              HasSubstr("path: /admin port: 80 match: MATCH_EXACT allowed"));
  EXPECT_THAT(
      Routes({kRule, "r.a.middlewares=sso@file", "r.b.middlewares=l", kList,
              "r.b.rule=Host(`a.test`, `b.test`) && Path(`/admin`)",
              "r.c.rule=Host(`b.test`)"}),
      IsRefusedFor("the requests that router b guards"));
}

TEST_F(LabelRoutesTest, RedirectsOnlyWholeDomains) {
  const auto routes = [this](const std::string& regex) {
    return Routes({"r.a.rule=Host(`a.test`, `www.a.test`)", "r.a.middlewares=w",
                   "m.w.redirectregex.regex=" + regex,
                   "m.w.redirectregex.replacement=http://$${1}",
                   "m.w.redirectregex.permanent=true"});
  };
  EXPECT_EQ(routes(R"(^https?://www\\.(.+))"),
            "domain: a.test port: 80 tls: TLS_OFF; "
            "domain: www.a.test tls: TLS_OFF redirect: http://a.test; ");
  EXPECT_THAT(routes("^http://(.*)/admin"), IsRefusedFor("cannot apply"));
}

TEST_F(LabelRoutesTest, AGuardWithAHigherPriorityHidesALongerPath) {
  EXPECT_EQ(Routes({kRule, "r.a.priority=900", "r.a.middlewares=l",
                    "m.l.ipwhitelist.sourcerange=10.0.0.0/8, ::1",
                    "r.b.rule=Host(`a.test`) && Path(`/open`)"}),
            "domain: a.test port: 80 tls: TLS_OFF allowed: 10.0.0.0/8 "
            "allowed: ::1; ");
}

TEST_F(LabelRoutesTest, LeavesTheLabelsToAnOwnProxyOrAnUpgradedCluster) {
  EXPECT_THAT(Routes({kRule}, "ports: ['80:80']"),
              IsRefusedFor("publishes port 80"));
  files_.why_no_label_routes = "upgraded";
  EXPECT_THAT(Routes({kRule}), IsRefusedFor("because upgraded"));
  overlay_ = "label_routes: true";
  EXPECT_EQ(Routes({kRule}), "domain: a.test port: 80 tls: TLS_OFF; ");
  overlay_ = "label_routes: false";
  EXPECT_EQ(Routes({kRule}), "");
}

TEST_F(LabelRoutesTest, ReadsTheVariablesOfNginxProxy) {
  EXPECT_EQ(Routes({"a=b"},
                   "environment: {VIRTUAL_HOST: 'a.test, b.test', "
                   "VIRTUAL_PORT: 3000, LETSENCRYPT_HOST: b.test}"),
            "domain: a.test port: 3000 tls: TLS_OFF; "
            "domain: b.test port: 3000; ");
}

TEST_F(LabelRoutesTest, ServesNothingThatTraefikItselfMayGuard) {
  for (const char* keys :
       {"command: ['--entryPoints.web.http.middlewares=auth@docker']",
        "command: '--api --providers.file.directory=/rules'",
        "command: ['--entrypoints.https.http.tls.options=mtls']",
        "environment: [TRAEFIK_ENTRYPOINTS_WEB_HTTP_MIDDLEWARES=auth]",
        "volumes: ['./t.yml:/etc/traefik/traefik.yml:ro']",
        "volumes: ['./traefik:/etc/traefik/'], profiles: [old]"}) {
    proxy_ = absl::StrCat("  z: {image: 'traefik:v3', ", keys, "}");
    EXPECT_THAT(Routes({kRule}), IsRefusedFor("guards that service z")) << keys;
  }
  overlay_ = "routes: [{domain: a.test, service: web, port: 80}]";
  EXPECT_THAT(Routes({kRule}), HasSubstr("domain: a.test"));
  overlay_ = "";
  proxy_ = "  z: {image: traefik, command: ['--entrypoints.web.address=:80']}";
  EXPECT_EQ(Routes({kRule}), "domain: a.test port: 80 tls: TLS_OFF; ");
}

TEST_F(LabelRoutesTest, ServesNothingThatNginxProxyItselfMayGuard) {
  constexpr char kHost[] = "environment: {VIRTUAL_HOST: a.test}";
  const auto routes = [&](const char* image, const char* target) {
    proxy_ = absl::StrCat("  z: {image: ", image, ", volumes: ['./x:", target,
                          "']}");
    return Routes({"a=b"}, kHost);
  };
  const auto is_refused = IsRefusedFor("guards that service z");
  constexpr char kInFront[] = "nginx, profiles: [old], ports: ['80:80']";
  EXPECT_THAT(routes(kInFront, "/etc/nginx/htpasswd"), is_refused);
  EXPECT_THAT(routes(kInFront, "/etc/nginx/vhost.d/a.test"), is_refused);
  EXPECT_THAT(routes(kInFront, "/etc/nginx/conf.d/a.conf"), is_refused);
  EXPECT_THAT(routes("me/front, profiles: [old], ports: ['80:80'], "
                     "environment: [TRAEFIK_PROVIDERS_DOCKER=true]",
                     "/etc/nginx/htpasswd"),
              is_refused);
  EXPECT_THAT(routes("a/nginx-proxy", "/app/nginx.tmpl"), is_refused);
  EXPECT_THAT(routes("a/nginx-proxy", "/etc/nginx/conf.d/a.conf"), is_refused);
  const auto is_served = HasSubstr("domain: a.test");
  EXPECT_THAT(routes("nginx", "/etc/nginx/conf.d/a.conf"), is_served);
  EXPECT_THAT(routes("a/nginx-proxy", "/etc/nginx/certs"), is_served);
  EXPECT_THAT(routes("nginx", "/etc/nginx/htpasswd"), is_served);
  files_.workstation.kind_of = [](const std::string& path) {
    return path == "/src/shop/x/a.test.ca.crt" ? PathKind::kFile
                                               : PathKind::kMissing;
  };
  EXPECT_THAT(routes("a/nginx-proxy", "/etc/nginx/certs"), is_refused);
  proxy_ = "";
  EXPECT_THAT(Routes({"a=b"}, absl::StrCat(kHost,
                                           ", volumes: "
                                           "['./x:/etc/nginx/htpasswd']")),
              is_served);
}

TEST_F(LabelRoutesTest, ExaminesAllSettingsOfAnInactiveTraefik) {
  for (const char* keys :
       {"traefik, env_file: guard.env", "traefik, env_file: missing.env",
        "traefik, configs: [traefik.yml]",
        "traefik, volumes: ['./t:/root/.config']",
        "traefik, ports: ['127.0.0.1:80:80', '8080:8080']",
        "traefik, ports: ['127.0.0.1:8000:8000']",
        "traefik, command: '--entrypoints.web.address 10.0.0.1:80'",
        "traefik, command: ['--providers.docker.constraints=Label(`a`,`b`)']",
        "traefik, command: [--providers.redis.endpoints=r]",
        "me/proxy, command: [--configFile=/conf/traefik.yml]",
        "me/proxy, ports: ['80:80'], command: [--configFile=/a.yml]",
        "me/proxy, ports: ['80:80'], volumes: ['./t:/conf/traefik.yml']",
        "me/proxy, ports: ['80:80'], volumes: ['./t:/etc/traefik/rules']",
        "me/proxy, network_mode: host, env_file: guard.env",
        "a, ports: ['80:80'], env_file: guard.env, volumes: [./x:/etc/nginx/a]",
        "me/proxy, environment: [DOCKER_HOST=a], env_file: guard.env",
        "me/proxy, ports: ['80:80'], env_file: guard.env"}) {
    proxy_ = absl::StrCat("  z: {profiles: [old], image: ", keys, "}");
    EXPECT_THAT(Routes({kRule}), AllOf(IsRefusedFor("guards that service z"),
                                       HasSubstr("remove service z")))
        << keys;
  }
}

TEST_F(LabelRoutesTest, APlainTraefikGuardsOnlyWhatIsNotEnabled) {
  proxy_ = R"(  z:
    image: traefik:v3
    profiles: [old]
    env_file: dns.env
    environment: {GCE_SERVICE_ACCOUNT_FILE: /gcp.json}
    secrets: [token]
    command:
      - --providers.consulcatalog.prefix=traefik
      - --entrypoints.web.allowACMEByPass=true
      - --api.dashboard=true
      - --log.level=INFO
      - --accesslog.filepath=/out/access.log
      - --providers.docker
      - --providers.docker.network=proxy
      - --providers.docker.exposedByDefault=false
      - --entrypoints.web.address=:80
      - --entrypoints.web.http.redirections.entrypoint.to=websecure
      - --entrypoints.websecure.address=:443
      - --entrypoints.websecure.http.tls.certresolver=le
      - --entrypoints.metrics.address=127.0.0.1:8082
      - --certificatesresolvers.le.acme.storage=data/acme.json
    labels: [traefik.http.middlewares.a.basicauth.usersfile=/users]
    ports: ['80:80', '443:443', '127.0.0.1:8080:8080']
    volumes: ['/var/run/docker.sock:/var/run/docker.sock:ro', './data:/data',
              './out:/out', './users:/users', './le:/letsencrypt',
              './aws:/root/.aws', './gcp:/gcp.json', './tls:/tls']
)";
  EXPECT_EQ(Routes({kRule, "traefik.enable=true"}),
            "domain: a.test port: 80 tls: TLS_OFF; ");
  EXPECT_THAT(Routes({kRule}), IsRefusedFor("traefik.enable=true"));
}

TEST_F(LabelRoutesTest, APlainNginxProxyGuardsNothing) {
  proxy_ = R"(  y:
    image: nginxproxy/acme-companion
    profiles: [old]
    volumes: ['/var/run/docker.sock:/var/run/docker.sock:ro',
              'certs:/etc/nginx/certs', 'vhost:/etc/nginx/vhost.d',
              './acme:/etc/acme.sh']
  z:
    image: nginxproxy/nginx-proxy
    profiles: [old]
    ports: ['80:80', '443:443']
    volumes: ['/var/run/docker.sock:/tmp/docker.sock:ro',
              'certs:/etc/nginx/certs', './le:/etc/letsencrypt',
              './html:/usr/share/nginx/html']
volumes: {certs: {}, vhost: {}}
)";
  EXPECT_EQ(Routes({"a=b"}, "environment: {VIRTUAL_HOST: a.test}"),
            "domain: a.test port: 80 tls: TLS_OFF; ");
  // People write `deny` and `auth_basic` into this volume.
  absl::StrReplaceAll({{"./le:/etc/letsencrypt", "vhost:/etc/nginx/vhost.d"}},
                      &proxy_);
  EXPECT_THAT(Routes({"a=b"}, "environment: {VIRTUAL_HOST: a.test}"),
              IsRefusedFor("guards that service z"));
}

TEST_F(LabelRoutesTest, FindsTheConfigurationInATraefiksDirectories) {
  bool exists = false;
  files_.workstation.kind_of = [&](const std::string& path) {
    if (!path.ends_with("/cfg/traefik.yml")) return PathKind::kMissing;
    return exists ? PathKind::kFile : PathKind::kMissing;
  };
  for (const char* keys :
       {"traefik, environment: [A_FILE=/root/.config/key], "
        "volumes: ['./cfg:/root/.config']",
        "traefik, working_dir: /data, environment: [A_FILE=/data/key], "
        "volumes: ['./cfg:/data']",
        "me/proxy, ports: ['80:80'], volumes: ['./cfg:/root/.config']"}) {
    proxy_ = absl::StrCat("  z: {profiles: [old], image: ", keys, "}");
    exists = false;
    EXPECT_THAT(Routes({kRule}), HasSubstr("domain: a.test")) << keys;
    exists = true;
    EXPECT_THAT(Routes({kRule}), IsRefusedFor("guards that service z")) << keys;
  }
  proxy_ =
      "  z: {profiles: [old], image: traefik, volumes: ['v:/root/.config']}\n"
      "volumes: {v: {}}";
  EXPECT_THAT(Routes({kRule}), IsRefusedFor("guards that service z"));
}

TEST_F(LabelRoutesTest, FindsSharedMountsOfAnNginxProxy) {
  for (const char* keys :
       {"volumes_from: ['d:ro']",
        "ports: ['80:80'], environment: [TRAEFIK_PROVIDERS_DOCKER=true], "
        "volumes: ['./x:/etc/nginx/htpasswd']"}) {
    proxy_ = absl::StrCat(
        "  d: {profiles: [old], image: a, volumes: "
        "['./x:/etc/nginx/htpasswd']}\n"
        "  z: {profiles: [old], image: a/nginx-proxy, ",
        keys, "}");
    EXPECT_THAT(Routes({"a=b"}, "environment: {VIRTUAL_HOST: a.test}"),
                IsRefusedFor("guards that service z"))
        << keys;
  }
}

TEST_F(LabelRoutesTest, AnApplicationIsNoProxy) {
  constexpr char kServed[] = "domain: a.test port: 80 tls: TLS_OFF; ";
  EXPECT_EQ(Routes({kRule}, "expose: [80], env_file: guard.env"), kServed);
  proxy_ =
      "  z: {image: prometheus, profiles: [metrics], volumes: "
      "['./x:/etc/prometheus/traefik.yml']}";
  EXPECT_EQ(Routes({kRule}), kServed);
  proxy_ =
      "  z: {image: crowdsec, profiles: [a], environment: [DOCKER_HOST=a], "
      "volumes: ['./x:/etc/crowdsec/acquis.d/traefik.yaml']}";
  EXPECT_EQ(Routes({kRule}), kServed);
  proxy_ =
      "  z: {image: app, profiles: [dev], ports: ['80:3000'], volumes: "
      "['./x:/app'], environment: [TRAEFIK_PROVIDERS_DOCKER=true]}";
  EXPECT_EQ(Routes({kRule}), kServed);
}

TEST_F(LabelRoutesTest, TheAdviceToRemoveAProxyNamesItsGuards) {
  for (const char* keys :
       {"ports: ['80:80']", "volumes: ['/run/docker.sock:/run/docker.sock']"}) {
    proxy_ = absl::StrCat(
        "  z: {image: traefik, command: [--providers.file.filename=a], ", keys,
        "}");
    EXPECT_THAT(Routes({kRule}),
                AllOf(IsRefusedFor("--providers.file.filename"),
                      HasSubstr("before you remove that service")));
  }
}

}  // namespace
}  // namespace jaco::compose
