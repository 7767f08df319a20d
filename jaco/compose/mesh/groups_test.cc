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
#include "jaco/env/posix/program/run_program.h"
#include "jaco/jobs/file/job_file.h"

namespace jaco::compose {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

struct MeshCase {
  std::string web;  // The keys of the service "web", on line 2.
  // Parts of the job's text or of the warnings. A part that begins with ! must
  // be absent. For a refusal, the start of the error.
  std::vector<std::string> wanted;
  std::string rest;  // The compose file from line 3 on.
  std::string overlay;
};

class ComposeMeshTest : public ::testing::Test {
 protected:
  absl::StatusOr<ComposedJob> Read(const MeshCase& one) {
    const std::map<std::string, std::string> files = {
        {"compose.yaml", absl::StrCat("services:\n  web: {image: i, ", one.web,
                                      "}\n", one.rest)},
        {"jaco.yaml", one.overlay},
        {".env", "TOKEN=hunter2"}};
    options_.workstation.read =
        [files](const std::string& path) -> absl::StatusOr<std::string> {
      if (files.contains(path)) return files.at(path);
      return MakeError(ErrorCode::kNotFound, "no " + path);
    };
    options_.workstation.kind_of = [this](const std::string& path) {
      return kinds_[path];
    };
    return ReadCompose(options_);
  }

  void ExpectJobs(const std::vector<MeshCase>& cases) {
    for (const MeshCase& one : cases) ExpectJob(one);
  }

  void ExpectJob(const MeshCase& one) {
    SCOPED_TRACE(one.web + one.rest + one.overlay);
    const auto read = Read(one);
    ASSERT_TRUE(read.ok()) << read.status();
    const auto again = jobs::JobFromJson(jobs::JobToJson(read->job));
    ASSERT_TRUE(again.ok()) << again.status();
    EXPECT_EQ(again->job.DebugString(), read->job.DebugString());
    const std::string text = absl::StrReplaceAll(
        read->job.ShortDebugString() + absl::StrJoin(read->warnings, "\n"),
        {{"\"", ""}});
    for (const std::string& part : one.wanted) {
      if (part[0] == '!') {
        EXPECT_THAT(text, ::testing::Not(HasSubstr(part.substr(1))));
      } else {
        EXPECT_THAT(text, HasSubstr(part));
      }
    }
  }

  ComposeFiles options_ = {.workstation = {.working_directory = "/src/shop",
                                           .home_directory = "/home/u"}};
  std::map<std::string, PathKind> kinds_ = {
      {"/src/shop", PathKind::kDirectory},
      {"/src/shop/html", PathKind::kDirectory},
      {"/src/common", PathKind::kDirectory},
      {"/src/shop/a.conf", PathKind::kFile},
      {"/src/shop/new", PathKind::kEmptyDirectory},
      {"/src/shop/pipe", PathKind::kSpecial}};
};

TEST_F(ComposeMeshTest, BackupHooksBecomeActions) {
  ExpectJob(
      {"network_mode: 'service:db'",
       {"name: pre-backup command: /bin/sh args: -c", "-o pipefail -ec",
        "args: pre-backup args: dump $DB",
        "name: post-backup command: /bin/sh args: -c",
        "args: post-backup args: rm x"},
       "  db: {image: i}",
       "services: [{name: web, pre_backup: dump $DB, post_backup: rm x}]"});
}

TEST_F(ComposeMeshTest, AScheduledServiceHasNoReplicas) {
  ExpectJob({"restart: always",
             {"!count:", "key: jaco.schedule value: 0 3 * * *",
              "key: jaco.time_zone value: Asia/Tokyo"},
             "",
             "services: [{name: web, schedule: 0 3 * * *, time_zone: "
             "Asia/Tokyo}]"});
  const auto error = [this](const std::string& web, const std::string& keys) {
    return std::string(
        Read({.web = web, .overlay = "services: [{name: web, " + keys + "}]"})
            .status()
            .message());
  };
  EXPECT_THAT(error("", "schedule: often"), HasSubstr("not a cron pattern"));
  EXPECT_THAT(error("", "schedule: 0 0 3 * * *"), HasSubstr("six fields"));
  EXPECT_THAT(error("", "schedule: 0 0 30 2 *"), HasSubstr("matches no date"));
  EXPECT_THAT(error("", "time_zone: UTC"), HasSubstr("needs a schedule"));
  EXPECT_THAT(error("", "schedule: '@daily', replicas: 2"),
              HasSubstr("remove replicas"));
  EXPECT_THAT(error("ports: ['80:80']", "schedule: '@daily'"),
              HasSubstr("cannot have ports"));
  EXPECT_THAT(error("labels: [jaco.stopped=1]", ""), HasSubstr("jaco sets it"));
}

TEST_F(ComposeMeshTest, ANamedServiceActivatesItsProfiles) {
  const MeshCase project = {.rest = "  tool: {image: i, profiles: [tools]}"};
  EXPECT_THAT(Read(project)->inactive, ::testing::ElementsAre("tool"));
  options_.project.services = {"tool"};
  options_.replicas = {{"tool", 3}};
  EXPECT_EQ(Read(project)->job.groups(0).count(), 3);
}

TEST_F(ComposeMeshTest, RefusesAnEmptyTagAndAJobFile) {
  EXPECT_THAT(Read({.rest = "  db: {image: 'db:${TAG}'}"}).status().message(),
              HasSubstr("compose.yaml:3: the image \"db:\" has an empty tag"));
  options_.overlay = "web.nomad";
  EXPECT_THAT(Read({}).status().message(), HasSubstr("`jaco job run`"));
}

TEST_F(ComposeMeshTest, AFailedDumpFailsItsHookWithOrWithoutBash) {
  for (const char* path : {"PATH=/bin", "PATH=/nonexistent"}) {
    const auto run = [&](const std::string& key, const std::string& script) {
      const auto read =
          Read({.overlay = absl::StrCat("services: [{name: web, ", key, ": '",
                                        script, "'}]")});
      const jobs::Action& hook = read->job.groups(0).tasks(0).actions(0);
      env::Program program{hook.command(), {hook.command()}, {path}};
      for (const std::string& word : hook.args())
        program.arguments.push_back(word);
      return *env::RunProgram(program);
    };
    SCOPED_TRACE(path);
    EXPECT_FALSE(run("pre_backup", "false | true").succeeded);
    EXPECT_FALSE(run("pre_backup", "false|true || false").succeeded);
    EXPECT_FALSE(run("pre_backup", "false; true").succeeded);
    EXPECT_TRUE(run("pre_backup", "false || true").succeeded);
    EXPECT_EQ(run("post_backup", "true | echo released").output, "released\n");
  }
}

TEST_F(ComposeMeshTest, ProcessAndLimits) {
  ExpectJobs({
      {"",
       {"driver: docker", "unlimited_memory: true", "!kill_signal",
        "!compose.yaml"}},
      {"entrypoint: a b, command: c, stop_signal: int",
       {"entrypoint: a entrypoint: b", "args: c", "SIGINT"}},
      {"entrypoint: [], command: c", {"container { entrypoint:  "}},
      {"mem_limit: 2g, memswap_limit: 3g, cpus: 4",
       {"cpu_mhz: 100 memory_mb: 64", "hard_limit_mb: 2048",
        "swap_bytes: 3221225472", "millis: 4000", "!unlimited_memory"}},
      {"cpu_quota: 50000, cpu_shares: 512, mem_reservation: 1g",
       {"cpu_mhz: 50 memory_mb: 1024", "millis: 500"}},
      {"cap_add: [cap_net_admin], pid: host, ulimits: {nofile: 9}, sysctls: "
       "[net.a=1], security_opt: ['seccomp:unconfined']",
       {"cap_add: NET_ADMIN", "host_pid", "nofile value: 9:9", "net.a value: 1",
        "seccomp=unconfined"}},
      {"gpus: all, devices: [/dev/a]",
       {"nvidia.com/gpu=all", "container_path: /dev/a"}},
      {"logging: {options: {max-size: 200m, max-file: 3}}",
       {"log_files: 3 log_file_mb: 200", "disk_mb: 601"}},
      {"logging: {driver: none}, labels: [a=b]",
       {"logs_disabled", "labels { key: a"}},
      {"platform: linux/x86_64, deploy: {placement: {constraints: "
       "[node.labels.a != b], max_replicas_per_node: 1}}",
       {"right: amd64",
        "${meta.a} right: b operand: !=", "id} operand: distinct_property"}},
  });
}

TEST_F(ComposeMeshTest, OnlyStatelessServersStartFirst) {
  ExpectJobs({
      {"ports: ['81:80']",
       {"canaries: 1 auto_promote: true", "shutdown_delay_ns: 5",
        "name: port 80", "!may_complete", "unlimited: true"}},
      {"ports: ['81:80'], volumes: ['./html:/h:ro']", {"canaries"}},
      {"ports: ['81:80', '444:443']", {"canaries", "!checks"}},
      {"ports: ['81:80'], scale: 2", {"!canaries", "shutdown_delay"}},
      {"ports: ['81:80'], volumes: [/d]", {"!canaries", "!shutdown_delay"}},
      {"ports: ['81:80'], volumes: ['/srv:/d']", {"!canaries"}},
      {"expose: [80], network_mode: host", {"!canaries", "distinct_hosts"}},
      {"expose: [80], deploy: {update_config: {order: stop-first}}",
       {"!canaries"}},
      {"scale: 3, deploy: {update_config: {order: start-first}}",
       {"canaries: 3"}},
      {"deploy: {update_config: {order: start-first}}",
       {"!canaries", "runs once"},
       "  x: {image: i, depends_on: {web: {condition: "
       "service_completed_successfully}}}"},
      {"restart: always", {"!canaries", "!may_complete"}},
      {"ports: ['81:80'], deploy: {mode: global}",
       {"JOB_TYPE_SYSTEM", "!canaries"}},
      {"deploy: {mode: global, update_config: {failure_action: rollback}}",
       {"JOB_TYPE_SYSTEM", "auto_revert: true"}},
  });
}

TEST_F(ComposeMeshTest, HealthRestartsAndDependencies) {
  const std::string db = "  db: {image: i, expose: [1]}";
  ExpectJobs({
      {"", {"may_complete", "waits: true"}},
      {"restart: 'no'", {"may_complete", "!attempts", "!unlimited: true"}},
      {"restart: 'no', depends_on: {db: {condition: "
       "service_completed_successfully}}",
       {"!attempts", "healthy_deadline_ns: 610000000000 }"},
       db},
      {"restart: 'on-failure:4'", {"attempts: 4", "!waits"}},
      {"deploy: {restart_policy: {delay: 1m}}",
       {"delay_ns: 60000000000 waits", "!may_complete"}},
      {"healthcheck: {test: ok, retries: 5, start_period: 2m}",
       {"critical: 5", "start_period_ns: 120", "!restart_limit"}},
      {"healthcheck: {test: [CMD-SHELL, a, b]}",
       {"/bin/sh args: -c args: a args: b"}},
      {"healthcheck: {disable: true}, ports: ['1:1']", {"!checks"}},
      {"depends_on: {db: {condition: service_healthy}}",
       {"group: db condition: CONDITION_HEALTHY", "from_image"},
       db},
      {"restart: always, depends_on: {db: {condition: "
       "service_completed_successfully, required: false}}",
       {"COMPLETED is_optional", "may_complete", "!canaries"},
       db},
      {"network_mode: 'service:db', restart: always, healthcheck: {test: ok}",
       {"HOOK_POSTSTART sidecar", "!groups { name: web", "!dependencies"},
       db},
      {"network_mode: 'service:db', depends_on: [x]",
       {"web does not wait for x", "{ group: db }"},
       db + "\n  x: {image: i, depends_on: [db]}"},
  });
}

TEST_F(ComposeMeshTest, NetworksPortsAndRoutes) {
  const std::string networks =
      "networks: {a: {internal: true}, b: {external: true}}";
  ExpectJobs({
      {"container_name: C, hostname: h, networks: {a: {aliases: [x]}, b: {}}",
       {"{ name: b aliases: c aliases: h aliases: web }",
        "aliases: x internal: true"},
       networks},
      {"",
       {"name: shop_a", "!shop_default"},
       networks,
       "services: [{name: web, networks: [a]}]"},
      {"links: ['db:sql']",
       {"aliases: shop-db-1 aliases: sql"},
       "  db: {image: i}"},
      {"network_mode: none", {"mode: none", "!meshes"}},
      {"dns: 1.1.1.1, extra_hosts: ['a:host-gateway']",
       {"servers: 1.1.1.1", "a:host-gateway"}},
      {"networks: {default: {ipv4_address: 10.0.0.2}}, hostname: 10.0.0.9",
       {"aliases: 10.0.0.2 aliases: shop-web-1",
        "aliases: 10.0.0.3 aliases: db", "gateway: 10.0.0.1/24", "!no effect"},
       "  db: {image: i}\nnetworks: {default: {ipam: {config: [{subnet: "
       "10.0.0.0/24, ip_range: 10.0.0.0/30}]}}}"},
      {"networks: {b: {ipv4_address: 10.0.0.2}}",
       {"aliases: 10.0.0.2", "only the containers in network b"},
       networks},
      {"ports: ['10-12:20-22/udp', '127.0.0.1:5:6', '7:7', '[::]:7:7']",
       {"published: 10 target: 20 count: 3 udp", "address: 127.0.0.1"}},
      {"ports: [80, {target: 1, published: 2, mode: host}]",
       {"{ label: p80 to: 80 }", "number: 2 to: 1", "!ingress_ports"}},
      {"ports: ['80:3000']",
       {"domain: a.b path: /x strips_path: true port: 3000 acme_email: m@a.b",
        "name: port 3000", "!ingress_ports"},
       "",
       "acme_email: m@a.b\nroutes: [{domain: A.b, service: web, path: /x/, "
       "strip_path: true}]"},
      {"",
       {"port: 1 tls: TLS_OPERATOR", "port: 2 tls: TLS_OFF"},
       "",
       "acme: off\nroutes: [{domain: a, service: web, port: 1}, {domain: b, "
       "service: web, port: 2, tls: off}]"},
      {"", {"driver: exec"}, "", "network: host"},
  });
}

TEST_F(ComposeMeshTest, HooksNamespacesAndGlobalServices) {
  const std::string db = "  db: {image: i}";
  ExpectJobs({
      {"post_start: [{command: a b, user: u, environment: [A=1]}], pre_stop: "
       "[{command: [c], working_dir: /w, privileged: true}]",
       {"post_start { command: a command: b user: u env { key: A value: 1 } }",
        "pre_stop { command: c work_dir: /w privileged: true }",
        "kill_timeout_ns: 20000000000"}},
      {"pid: 'service:db', ipc: 'service:db'",
       {"pid_task: db ipc_task: db", "aliases: web", "different ports"},
       db},
      {"device_cgroup_rules: ['c 13:* rw']", {"device_rules: c 13:* rw"}},
      {"deploy: {mode: global}, depends_on: [db], restart: 'on-failure:3'",
       {"{ group: db } every_node: true", "!JOB_TYPE_SYSTEM"},
       db},
  });
}

TEST_F(ComposeMeshTest, ChecksEachProfileIfNoServiceIsActive) {
  const std::string web = "profiles: [a], ports: ['1:1']";
  const std::string other = "  x: {image: i, profiles: [b], ";
  EXPECT_FALSE(Read({web, {}, other + "ports: ['1:1']}"}).ok());
  EXPECT_THAT(CheckCompose(options_).value_or(ComposedJob()).warnings,
              ::testing::Contains(HasSubstr("--profile with some of: a, b")));
  EXPECT_FALSE(Read({web, {}, other + "runtime: r}"}).ok());
  EXPECT_THAT(CheckCompose(options_).status().ToString(), HasSubstr("runtime"));
}

TEST_F(ComposeMeshTest, EveryWritablePathOfTheProjectIsAVolume) {
  options_.workstation.is_link = [](const std::string& path) {
    return path.ends_with("/link");
  };
  EXPECT_THAT(Read({"volumes: ['./link/x:/x']"}).status().message(),
              HasSubstr("link whose target is missing"));
  kinds_["/src/shop/link"] = PathKind::kDirectory;
  ExpectJobs({
      {"volumes: ['./link:/l']", {"!symbolic link", "!this stack alone"}},
      {"volumes: ['./link:/l', './html:/h']", {"its target has other data"}},
      {"volumes: ['../common:/c']", {"a volume of this stack alone"}},
      {"volumes: ['./html:/h', './a.conf:/a']",
       {"source: shop_html-", "source: shop_a-conf-", "project: shop",
        "write to ./a.conf, ./html is kept", "!uploads"}},
      {"volumes: ['./html:/h:ro', './a.conf:/a:ro']", {"!KIND_VOLUME"}},
      {"volumes: ['./html:/h:ro', './html:/w']", {"!uploads"}},
      {"volumes: ['./html:/h']", {"!KIND_VOLUME"}, "", "paths: {html: files}"},
      {"volumes: ['.:/app', './a.conf:/a:ro', './d:/d']",
       {"subpath: a.conf", "subpath: d", "!shop_d-"}},
      {"volumes: ['.:/app:ro', './d:/d']",
       {"uploads/0/content target: /app ",
        "shop_d-566e7d3e target: /app/d read_only"}},
      {"volumes: ['.:/app', './link/x:/x']", {"shop_link-x-", "!/app/link"}},
      {"volumes: ['/etc/localtime:/l']", {"read_only: true time_zone: true"}},
      {"volumes: ['v:/d:ro']", {"fills_read_only"}, "volumes: {v: {}}"},
      {"volumes: ['v:/d:ro']", {"!fills_read_only"}, "volumes: {v: {name: x}}"},
  });
}

TEST_F(ComposeMeshTest, AWiderMountShowsTheDataOfTheEarlierOne) {
  const auto deploy = [&](const std::string& path) {
    options_.deployed_volumes = {};
    options_.mounted_volumes = options_.deployed_volumes = {
        Read({"volumes: ['" + path + ":/x']"})->binds.begin()->first};
    return *options_.deployed_volumes.begin();
  };
  ExpectJob({"volumes: ['./html:/h']",
             {deploy("./html/my_db/a-1.db") + " target: /h/my_db/a-1.db"}});
  ExpectJob({"volumes: ['.:/h']", {deploy("./.state") + " target: /h/.state"}});
  ExpectJob({"volumes: ['./html:/h']", {"!" + deploy("./html-old")}});
  deploy("./html/a+b");
  EXPECT_THAT(Read({"volumes: ['./html:/h']"}).status().ToString(),
              HasSubstr("may have data that belongs in"));
  ExpectJob({"volumes: ['./html:/h', './html/a+b:/x']", {"target: /h/a+b"}});
}

TEST_F(ComposeMeshTest, Mounts) {
  options_.keeps_data = false;
  ExpectJobs({
      {"volumes: ['./a.conf:/a:ro', '../common:/b:ro']",
       {"uploads/0/content target: /a", "uploads/1/content target: /b",
        "!compose.yaml"}},
      {"volumes: ['./html:/h']",
       {"uploads/0", "an update discards", "!KIND_VOLUME"}},
      {"volumes: ['./html:/var/lib/x']",
       {"seed: uploads/0/content", "only once"}},
      {"volumes: ['./html:/h']",
       {"seed: uploads", "!compose.yaml"},
       "",
       "paths: {html: seeded_volume}"},
      {"volumes: ['./html:/data']",
       {"!KIND_VOLUME"},
       "",
       "paths: {./html: files}"},
      {"volumes: ['./new:/n']",
       {"source: shop_new-", "no_copy: true owned_by_user", "!uploads"}},
      {"volumes: ['./d:/all:ro', './d/x/y:/y']", {"subpath: x/y", "!shop_d-x"}},
      {"volumes: ['.:/app', './d:/d']", {"./d is a separate volume"}},
      {"volumes: ['./d:/d:ro']", {"./d does not exist", "!KIND_VOLUME"}},
      {"volumes: ['~/d:/d']", {"source: /home/u/d", "shop.host-paths"}},
      {"volumes: ['/srv:/d']",
       {"!host-paths"},
       "",
       "services: [{name: web, placement: hosts, hosts: [a]}]"},
      {"volumes: ['/etc/localtime:/l:ro']", {"!host-paths"}},
      {"volumes: ['/run/docker.sock:/s']",
       {"source: /run/docker.sock"},
       "",
       "paths: {/run/docker.sock: host}"},
      {"volumes: [/d]", {"-${NOMAD_ALLOC_INDEX} target: /d"}},
      {"volumes_from: ['db:ro']",
       {"shop_v target: /d read_only"},
       "  db: {image: i, volumes: ['v:/d']}\nvolumes: {v: {}}"},
      {"volumes: ['v:/d']",
       {"volumes { name: v source: v }", "fills_from_image", "!KIND_VOLUME"},
       "volumes: {v: {external: true}}"},
      {"volumes: ['v:/d']",
       {"source: :/e", "file_system: nfs"},
       "volumes: {v: {driver_opts: {type: nfs, device: ':/e'}}}"},
      {"tmpfs: '/t:size=1k,exec,mode=700'",
       {"tmpfs_bytes: 1024 tmpfs_mode: 448 file_system_options: exec"}},
      {"volumes: ['./html:/var/www/html/wp-content/']", {"seed: uploads"}},
      {"volumes: ['./html:/data/migrations']", {"!KIND_VOLUME"}},
  });
}

TEST_F(ComposeMeshTest, KnownImagesKeepTheirData) {
  const std::string added = "-${NOMAD_ALLOC_INDEX} target: ";
  const std::string none = "!gets a volume";
  const std::map<std::string, std::string> cases = {
      {"'postgres:17'", added + "/var/lib/postgresql }"},
      {"postgres, volumes: ['./b:/backup']", added},
      {"postgres, command: psql", none},
      {"postgres, command: sh x, expose: [5432]", added},
      {"postgres, tmpfs: /var/lib/postgresql/data", none},
      {"postgres, volumes: ['./d:/var/lib/postgresql/18/docker']", none},
      {"postgres, volumes: ['./d:/d'], environment: [PGDATA=/d/x]", none},
      {"'r:5000/mysql:8', command: --x", added + "/var/lib/mysql"},
      {"bitnami/mysql", none},
      {"mongo, volumes: ['./d:/data']", none},
      {"redis", none},
      {"redis, command: [--save, '']", none},
      {"redis, command: --save 60 1", added},
      {"redis, command: redis-server --appendonly yes", added},
      {"wordpress, ports: ['80:80']", "!canaries"},
      {"wordpress, volumes: ['./html:/var/www/html']", "source: shop_html-"}};
  for (const auto& [image, wanted] : cases)
    ExpectJob({"", {wanted}, "  db: {image: " + image + "}"});
}

TEST_F(ComposeMeshTest, AnAwaitedCheckStartsAsLateAsInDocker) {
  const std::string client =
      "  x: {image: i, depends_on: {web: {condition: service_healthy}}}";
  ExpectJobs({
      {"healthcheck: {test: ok}", {"!start_interval"}},
      {"healthcheck: {test: ok, interval: 7s, start_interval: 2s}",
       {"start_interval_ns: 7000000000 "},
       client},
      {"healthcheck: {test: ok, start_period: 1m}",
       {"start_interval_ns: 5000000000 "},
       client},
      {"healthcheck: {test: ok, interval: 1h}",
       {"start_interval_ns: 60000000000 "},
       client},
      {"healthcheck: {test: ok}",
       {"!start_interval"},
       client,
       "routes: [{domain: a.b, service: web, port: 1}]"},
  });
}

TEST_F(ComposeMeshTest, ADirectoryKeepsItsVolume) {
  const std::string volume = "shop_d-566e7d3e";
  ExpectJob({"volumes: ['./d:/d']", {volume}});
  options_.workstation.working_directory = "/other/place/shop";
  options_.deployed_volumes = {volume};
  kinds_["/other/place/shop/d"] = PathKind::kDirectory;
  ExpectJobs({{"volumes: ['./d:/d']", {"source: " + volume}},
              {"volumes: ['./d/x:/d']", {"source: " + volume, "subpath: x"}},
              {"volumes: ['.:/a', './d:/d']", {volume + " target: /d"}}});
}

TEST_F(ComposeMeshTest, ListsWhatTheClientMustStore) {
  const MeshCase stack = {
      "build: {context: ., args: [A=1]}, configs: [file, text], secrets: "
      "[outer, {source: token, target: t, uid: '5', mode: 0400}]",
      {"target: /run/secrets/t", "mode: 256 uid: 5", "target: /file",
       "nomad/jobs/shop", "!hunter2"},
      "  worker: {image: 'i:latest', volumes: ['./a.conf:/a:ro']}\n"
      "configs: {file: {file: a.conf}, text: {content: '{{{ x'}}\n"
      "secrets: {token: {environment: TOKEN}, outer: {external: true}}"};
  ExpectJob(stack);
  const ComposedJob read = Read(stack).value_or(ComposedJob());
  ASSERT_EQ(read.builds.size(), 1);
  EXPECT_EQ(read.builds[0].recipe.context, "/src/shop");
  EXPECT_EQ(read.builds[0].recipe.args.at("A"), "1");
  EXPECT_EQ(read.builds[0].uploads.size(), 2);
  ASSERT_EQ(read.packs.size(), 1);
  EXPECT_EQ(read.packs[0].path, "/src/shop/a.conf");
  EXPECT_EQ(read.packs[0].uploads.at(1).group, 1);
  EXPECT_EQ(read.packs[0].uploads.at(1).index, 1);
  ASSERT_EQ(read.secrets.size(), 1);
  EXPECT_EQ(read.secrets[0].source.value, "hunter2");
  EXPECT_EQ(read.secrets[0].slot.index, 2);
  ExpectJob({"build: ., pull_policy: always", {"!force_pull", "!uploads"}});
}

TEST_F(ComposeMeshTest, RefusesByNameAndLine) {
  for (const MeshCase& one : std::vector<MeshCase>{
           {"volumes: ['/var/run/docker.sock:/s:ro']",
            {"2: the Docker socket"}},
           {"volumes: ['./pipe:/p']", {"2: \"./pipe\" is a socket"}},
           {"volumes: ['v:/d']",
            {"3: the volume driver"},
            "volumes: {v: {driver: x}}"},
           {"privileged: true, volumes: ['/a:/a:rshared']",
            {"2: shared propagation"}},
           {R"(volumes: ['c:\d:/d'])", {"2: a Windows path"}},
           {"volumes_from: [web]", {"2: the dependency"}},
           {"post_start: [{command: []}]", {"2: service \"web\": post_start"}},
           {"device_cgroup_rules: [c 1 r]", {"2: service \"web\": The device"}},
           {"pid: 'service:x'",
            {"2: pid or ipc"},
            "  x: {image: i, network_mode: host}"},
           {"pid: 'container:x'", {"2: pid"}},
           {"container_name: x, network_mode: 'container:x'",
            {"2: network_mode"}},
           {"security_opt: [seccomp=a.json]", {"2: security_opt"}},
           {"cap_add: [x]", {"2: service \"web\": Unknown capability"}},
           {"",
            {"3: the network driver"},
            "networks: {default: {driver: macvlan}}"},
           {"networks: {default: {ipv4_address: 10.0.0.2}}",
            {"3: the address \"10.0.0.2\" is already in use"},
            "  x: {image: i, networks: {default: {ipv4_address: 10.0.0.2}}}"},
           {"ports: ['1-3:1-3']",
            {"3: service \"web\" already publishes port 2"},
            "  x: {image: i, ports: ['2:2']}"},
           {"",
            {"1: the route needs a port"},
            "",
            "routes: [{domain: a, service: web}]"},
           {"",
            {"1: \"domain\" takes"},
            "",
            "routes: [{domain: 'a b', service: web, port: 1}]"},
           {"",
            {"1: the compose file has no service"},
            "",
            "routes: [{domain: a, service: x}]"},
           {"",
            {"1: the compose file has no network"},
            "",
            "services: [{name: web, networks: [x]}]"},
       }) {
    EXPECT_THAT(
        std::string(Read(one).status().message()),
        StartsWith((one.overlay.empty() ? "compose.yaml:" : "jaco.yaml:") +
                   one.wanted[0]));
  }
}

}  // namespace
}  // namespace jaco::compose
