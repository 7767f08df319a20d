#include "jaco/compose/mesh/known_images.h"

#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/compose/loader/values.h"
#include "jaco/compose/mesh/bind_sources.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/mounts.h"

namespace jaco::compose {
namespace {

// The data is in data/ before version 18, and in VERSION/docker/ since then.
constexpr char kPostgresHome[] = "/var/lib/postgresql";
constexpr char kCacheImages[] = "redis valkey";

// Each member is a list of words.
struct KnownImage {
  const char* names;
  const char* directories;
  const char* servers;  // The commands that start the server.
};

// Deployments find their volumes by these directories, so never change one.
constexpr KnownImage kKnownImages[] = {
    {"cassandra", "/var/lib/cassandra", "cassandra"},
    {"clickhouse clickhouse-server", "/var/lib/clickhouse", ""},
    {"couchdb", "/opt/couchdb/data", "couchdb"},
    {"ghost", "/var/lib/ghost/content", "node"},
    {"influxdb", "/var/lib/influxdb /var/lib/influxdb2", "influxd"},
    {"joomla matomo nextcloud wordpress", "/var/www/html",
     "apache2-foreground php-fpm"},
    {"mariadb mysql", "/var/lib/mysql", "mariadbd mysqld"},
    {"minio neo4j", "/data", "minio neo4j server"},
    {"mongo", "/data/db", "mongod"},
    {"pgvector postgis postgres timescaledb", kPostgresHome, "postgres"},
    {"prometheus", "/prometheus", ""},
    {"rabbitmq", "/var/lib/rabbitmq", "rabbitmq-server"},
    {kCacheImages, "/data", "redis-server valkey-server"},
    {"registry", "/var/lib/registry", "registry"},
};

const KnownImage* FindKnownImage(absl::string_view image) {
  // These publishers use the same names for images with other directories.
  for (const char* publisher : {"bitnami", "linuxserver/"}) {
    if (absl::StrContains(image, publisher)) return nullptr;
  }
  image.remove_prefix(image.rfind('/') + 1);
  for (const KnownImage& known : kKnownImages) {
    if (IsOneOf(image.substr(0, image.find_first_of(":@")), known.names))
      return &known;
  }
  return nullptr;
}

// Migrations and backups use the same images for their clients.
bool RunsItsServer(const MeshService& service, const KnownImage& image) {
  const auto& args = service.task.args();
  if (service.task.container().entrypoint().empty() &&
      (args.empty() || args[0].starts_with("-") ||
       IsOneOf(args[0], image.servers)))
    return true;
  return !ItemsAt(service.value, "ports").empty() ||
         !ItemsAt(service.value, "expose").empty() ||
         service.stack.IsAwaited(service.value, "service_healthy");
}

bool AsksForPersistence(const jobs::Task& task) {
  const std::string command = absl::StrJoin(task.args(), " ");
  const std::vector<std::string> saves = absl::StrSplit(command, "--save ");
  return absl::StrContains(command, "--appendonly yes") ||
         (saves.size() > 1 && absl::ascii_isdigit(saves.back()[0]));
}

bool CoversData(const jobs::Task& task, absl::string_view target,
                const std::string& directory) {
  if (jobs::IsWithin(directory, target)) return true;
  if (directory != kPostgresHome) return false;
  if (const std::string* data = jobs::FindValue(task.env(), "PGDATA"))
    return jobs::IsWithin(*data, target);
  return absl::ConsumePrefix(&target, directory + "/") &&
         (target == "data" || target.find_first_of("123456789") == 0);
}

}  // namespace

std::vector<std::string> AllDataDirectories() {
  std::vector<std::string> all;
  for (const KnownImage& known : kKnownImages) {
    for (const absl::string_view one : absl::StrSplit(known.directories, ' '))
      all.emplace_back(one);
  }
  return all;
}

std::vector<std::string> DataDirectoriesOf(absl::string_view image) {
  const KnownImage* known = FindKnownImage(image);
  if (known == nullptr) return {};
  return absl::StrSplit(known->directories, ' ');
}

std::vector<std::string> UnmountedDataOf(const MeshService& service) {
  const jobs::Task& task = service.task;
  const std::string image = TextAt(service.value, "image");
  const KnownImage* known = FindKnownImage(image);
  if (known == nullptr || !RunsItsServer(service, *known)) return {};
  // A cache without a volume can move when its node fails.
  if (absl::string_view(known->names) == kCacheImages &&
      !AsksForPersistence(task))
    return {};
  std::vector<std::string> targets;
  for (const jobs::Mount& mount : task.container().mounts())
    targets.push_back(mount.target());
  for (const jobs::VolumeMount& mount : task.volume_mounts())
    targets.push_back(mount.destination());
  const auto is_covered = [&](const std::string& directory) {
    return absl::c_any_of(targets, [&](const std::string& target) {
      return CoversData(task, target, directory);
    });
  };
  // Several directories are those of different versions.
  std::vector<std::string> directories = DataDirectoriesOf(image);
  if (absl::c_any_of(directories, is_covered)) return {};
  return directories;
}

}  // namespace jaco::compose
