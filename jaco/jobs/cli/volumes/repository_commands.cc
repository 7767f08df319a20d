// The commands for the repositories that receive backups.

#include <boost/json.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "jaco/cli/command_words.h"
#include "jaco/cli/io/input_file.h"
#include "jaco/cli/secret_input.h"
#include "jaco/jobs/cli/output/command_tables.h"
#include "jaco/jobs/cli/volumes/copy_commands.h"
#include "jaco/jobs/cli/volumes/copy_tables.h"
#include "jaco/jobs/cli/volumes/operation_runner.h"

namespace jaco::jobs::cli {
namespace {

struct RepositoryOptions {
  std::string name;
  std::string location;
  std::string passphrase_file;
  std::string ca_file;
  std::string every = "24h";
  std::vector<std::string> volumes;
  std::map<std::string, std::optional<uint64_t>> keep;  // By member of the API.
  bool cluster = false;
  bool open_on_any_node = false;
  bool accept_loss = false;
  bool detach = false;
};

std::string RetentionText(const cmd::Json& repository) {
  std::vector<std::string> parts;
  for (const char* unit : {"Last", "Daily", "Weekly", "Monthly"}) {
    const int64_t count = repository[absl::StrCat("Keep", unit)].Number();
    if (count > 0)
      parts.push_back(absl::StrCat(count, " ", absl::AsciiStrToLower(unit)));
  }
  return parts.empty() ? "all" : absl::StrJoin(parts, ", ");
}

std::string DataReadText(const cmd::Json& repository) {
  for (const cmd::Json& status : repository["Statuses"].Items()) {
    if (status["ReadTime"].Nanoseconds() != 0)
      return cmd::Ago(status["ReadTime"], absl::Now());
  }
  return "never";
}

std::string FormatRepository(const cmd::Json& repository) {
  const int64_t interval = repository["Interval"].Nanoseconds();
  const std::string volumes = cmd::Joined(repository["Volumes"]);
  cmd::Rows rows = {
      {"Name:", repository["Name"].Text()},
      {"Location:", repository["Location"].Text()},
      {"Schedule:",
       interval == 0
           ? "none"
           : "every " + absl::FormatDuration(absl::Nanoseconds(interval))},
      {"Backs up:",
       absl::StrCat(volumes.empty() ? "all volumes" : volumes,
                    repository["Cluster"].IsTrue() ? " and the cluster" : "")},
      {"Keeps:", RetentionText(repository)}};
  if (repository["Statuses"].Items().empty())
    rows.push_back({"Opened:", "not yet, so no backups are made"});
  AddCopyStatusRows(repository, rows);
  rows.push_back({"All data read:", DataReadText(repository)});
  const std::string unrestored = cmd::Joined(repository["Unrestored"]);
  if (!unrestored.empty())
    rows.push_back(
        {"Not restored:",
         absl::StrCat(unrestored, "; run `jaco volume restore --all`",
                      unrestored.starts_with("*/*")
                          ? ", then add the repository again with a schedule"
                          : "")});
  return cmd::Columns(rows);
}

int ShowRepositories(JobClient& client, const RepositoryOptions& options) {
  const auto all = client.Get("/v1/volumes/repositories");
  if (!all) return 1;
  if (!client.wants_table())
    return client.session().PrintBody(all->Serialize());
  std::vector<std::string> texts;
  for (const cmd::Json& one : all->Items()) {
    if (options.name.empty() || options.name == one["Name"].Text())
      texts.push_back(FormatRepository(one));
  }
  return client.Say(texts.empty() ? "No repositories.\n"
                                  : absl::StrJoin(texts, "\n"));
}

absl::StatusOr<std::string> RepositoryBody(const RepositoryOptions& options,
                                           const cmd::CliWorld& world) {
  const auto interval = ParseCopyInterval(options.every);
  if (!interval.ok()) return interval.status();
  const auto passphrase =
      cmd::NewSecret(cmd::kPassphrase, options.passphrase_file,
                     "Passphrase of the repository: ", world);
  if (!passphrase.ok()) return passphrase.status();
  boost::json::object body{{"Location", options.location},
                           {"Passphrase", *passphrase},
                           {"Interval", *interval},
                           {"Cluster", options.cluster},
                           {"OpenOnAnyNode", options.open_on_any_node}};
  body["Volumes"] = boost::json::value_from(options.volumes);
  for (const auto& [member, count] : options.keep) {
    if (count) body[member] = *count;
  }
  if (options.location.starts_with("s3:")) {
    body["AccessKeyID"] = world.environment("AWS_ACCESS_KEY_ID").value_or("");
    body["SecretAccessKey"] =
        world.environment("AWS_SECRET_ACCESS_KEY").value_or("");
    body["Region"] = world.environment("AWS_DEFAULT_REGION").value_or("");
  }
  if (!options.ca_file.empty()) {
    const auto certificate =
        cmd::ReadInput(options.ca_file, cmd::kSecretBytesMax, world.in);
    if (!certificate.ok()) return certificate.status();
    body["CACertificate"] = *certificate;
  }
  return boost::json::serialize(body);
}

int AddRepository(JobClient& client, const RepositoryOptions& options) {
  const auto body = client.Take(RepositoryBody(options, client.world()));
  if (!body) return 1;
  OperationRunner runner(&client, options.detach);
  runner.Follow(client.Put(PathOf("volumes/repository", options.name), *body));
  const int code = runner.Finish();
  if (code != 0 || options.detach || !client.wants_table()) return code;
  client.Say(
      "The repository is ready. Keep its passphrase outside the cluster: no "
      "backup can be read without it.\n");
  return ShowRepositories(client, options);
}

int RemoveRepository(JobClient& client, const RepositoryOptions& options) {
  const auto all = client.Get("/v1/volumes/repositories");
  if (!all || !client.Delete(PathOf("volumes/repository", options.name)))
    return 1;
  for (const cmd::Json& one : all->Items()) {
    for (const cmd::Json& status : one["Statuses"].Items()) {
      if (one["Name"].Text() == options.name && status["Damaged"].IsTrue())
        client.session().Tell(cmd::Line(
            "Warning: this repository has missing or corrupt data. Repair it "
            "before you add it again, or new backups can rely on that data."));
    }
  }
  return client.Say(
      cmd::Line("Removed repository ", options.name,
                " from the cluster. Its backups remain where they are."));
}

int CheckRepository(JobClient& client, const RepositoryOptions& options) {
  OperationRunner runner(&client, options.detach);
  runner.Run({{"Kind", "check"},
              {"Repository", options.name},
              {"AcceptLoss", options.accept_loss}});
  return runner.Finish();
}

}  // namespace

void AddRepositoryCommands(cmd::CommandLine& line) {
  constexpr char kName[] = "Name of the repository";
  constexpr char kDetach[] = "Do not wait for the operation to finish";
  const auto options = std::make_shared<RepositoryOptions>();
  line.Group("volume repository",
             "Manage the places that receive the backups of volumes");
  line.Add(
          "volume repository add",
          "Create or open a repository and schedule backups, or replace its "
          "settings",
          "volume repository add main node:node-3 --passphrase-file passphrase",
          WithClient(options, AddRepository))
      .Required("name", &options->name, kName)
      .Required("location", &options->location,
                "s3:URL (with $AWS_ACCESS_KEY_ID and $AWS_SECRET_ACCESS_KEY), "
                "a directory that all nodes share, or node:NODE")
      .Option("--passphrase-file", &options->passphrase_file,
              "File with the passphrase that encrypts the backups (or "
              "$JACO_BACKUP_PASSPHRASE)")
      .Option("--every", &options->every,
              "Time between backups, or 0 for no schedule (default: 24h)")
      .Each("--volumes", &options->volumes,
            "Back up only the volumes that match NAME or NAMESPACE/NAME, with "
            "* as a wildcard")
      .Flag("--cluster", &options->cluster,
            "Back up the cluster's state as well")
      .Flag("--open-on-any-node", &options->open_on_any_node,
            "Skip a server's check for backups of a cluster before another "
            "node gets the passphrase")
      .Option("--keep-last", &options->keep["KeepLast"],
              "Keep the newest N backups (without any such option: 10 last, 7 "
              "daily, 4 weekly, 6 monthly)")
      .Option("--keep-daily", &options->keep["KeepDaily"],
              "Keep one backup for each of N days")
      .Option("--keep-weekly", &options->keep["KeepWeekly"],
              "Keep one backup for each of N weeks")
      .Option("--keep-monthly", &options->keep["KeepMonthly"],
              "Keep one backup for each of N months")
      .Option("--s3-ca-cert", &options->ca_file,
              "File with the CA certificate of the S3 server")
      .Flag("--detach", &options->detach, kDetach)
      .Output();
  line.Add("volume repository list",
           "List the repositories and their schedules",
           "volume repository list", WithClient(options, ShowRepositories))
      .Output();
  line.Add("volume repository check",
           "Verify a repository, and prune its expired backups",
           "volume repository check main", WithClient(options, CheckRepository))
      .Required("name", &options->name, kName)
      .Flag("--accept-loss", &options->accept_loss,
            "Prune although something else has deleted backups")
      .Flag("--detach", &options->detach, kDetach)
      .Output();
  line.Add("volume repository remove",
           "Stop using a repository, without deleting its backups",
           "volume repository remove main",
           WithClient(options, RemoveRepository))
      .Required("name", &options->name, kName);
}

}  // namespace jaco::jobs::cli
