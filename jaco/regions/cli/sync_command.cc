#include "jaco/regions/cli/sync_command.h"

#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "jaco/base/error.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cli/command_answer.h"
#include "jaco/cli/command_words.h"

namespace jaco::regions::cli {
namespace {

struct SyncOptions {
  bool accept = false;
  std::string plan;
  bool keep_tokens = false;
};

std::string FormatDifferences(absl::string_view title, const cmd::Json& list,
                              int64_t count) {
  if (count == 0) return "";
  cmd::Rows rows = {{"ACTION", "KIND", "NAME", "NOTE"}};
  for (const cmd::Json& one : list.Items()) {
    rows.push_back({one["action"].Text(), one["kind"].Text(),
                    one["name"].Text(), one["note"].Text()});
  }
  const int64_t more = count + 1 - static_cast<int64_t>(rows.size());
  return absl::StrCat("\n", title, "\n", cmd::Columns(rows),
                      more > 0 ? cmd::Line("and ", more, " more") : "");
}

std::string FormatFollowers(const cmd::Json& followers) {
  cmd::Rows rows = {{"FOLLOWER", "STATE", "REASON"}};
  bool all_in_sync = true;
  for (const cmd::Json& one : followers.Items()) {
    const std::string state = one["state"].Text();
    all_in_sync &= state == "in_sync";
    rows.push_back({one["region"].Text(),
                    absl::StrReplaceAll(state, {{"_", " "}}),
                    one["reason"].Text()});
  }
  if (rows.size() == 1) return "";
  return absl::StrCat("\n", cmd::Columns(rows),
                      all_in_sync ? ""
                                  : "\nA region that is not in sync may still "
                                    "accept revoked tokens and removed "
                                    "permissions.\n");
}

std::string FormatSyncState(const cmd::Json& sync, absl::Time now) {
  const std::string authority = sync["authoritative_region"].Text();
  if (sync["region"].Text().empty())
    return "This cluster is not a region: it has no `region` setting.\n";
  if (authority.empty())
    return cmd::Line("Region ", sync["region"].Text(), " follows no other.");
  const std::string reason = sync["reason"].Text();
  const std::string contact = cmd::Ago(sync["last_contact"], now);
  return cmd::Line("Authority:    ", authority) +
         cmd::Line("State:        ",
                   absl::StrReplaceAll(sync["state"].Text(), {{"_", " "}})) +
         (reason.empty() ? "" : cmd::Line("Reason:       ", reason)) +
         cmd::Line("Last contact: ", contact.empty()
                                         ? "none since this server started"
                                         : contact);
}

std::string FormatSync(const cmd::Json& sync, absl::Time now) {
  std::string text =
      FormatSyncState(sync, now) + FormatFollowers(sync["followers"]) +
      FormatDifferences("These changes to this region are held:", sync["held"],
                        sync["held_count"].Number()) +
      FormatDifferences("These changes cannot be made:", sync["skipped"],
                        sync["skipped_count"].Number());
  if (const std::string plan = sync["plan"].Text(); !plan.empty()) {
    text += "\n" +
            cmd::Line(
                "To keep something, create it in the authoritative "
                "region. To make the changes, run:") +
            cmd::Line("  jaco region sync --accept --plan ", plan);
  }
  if (const int64_t count = sync["suspended_tokens"].Number(); count > 0) {
    text += "\n" +
            cmd::Line("Suspended: ", cmd::Counted(count, "global token"),
                      " from a backup or a former authority (see `jaco "
                      "token list`).") +
            cmd::Line(
                "First join the other regions, which know what was revoked "
                "meanwhile. Then, to use") +
            cmd::Line(
                "the rest as this region's own, run `jaco region sync "
                "--keep-tokens`.");
  }
  return text;
}

cmd::CliSession::Request SyncRequestOf(const SyncOptions& options) {
  if (options.keep_tokens)
    return {"POST", "/v1/federation/sync/keep-tokens", ""};
  if (!options.accept) return {"GET", "/v1/federation/sync", ""};
  return {"POST", "/v1/federation/sync/accept",
          absl::StrCat(R"({"plan":)", cmd::JsonString(options.plan), "}")};
}

int Sync(cmd::CliSession& session, const SyncOptions& options) {
  if ((options.accept && options.keep_tokens) ||
      (!options.accept && !options.plan.empty())) {
    return session.Fail(
        MakeError(ErrorCode::kValidationFailed,
                  "--plan needs --accept, and --keep-tokens excludes both"));
  }
  const auto outcome = session.CallLeader(SyncRequestOf(options));
  if (outcome.error) return session.Fail(*outcome.error);
  const cmd::Json sync = cmd::Json::Parse(outcome.body).value_or(cmd::Json());
  const int code = session.output() == "table"
                       ? session.Say(FormatSync(sync, absl::Now()))
                       : session.PrintBody(outcome.body);
  if (code != 0 || !options.accept || sync["state"].Text() != "held")
    return code;
  return session.Fail(MakeError(
      ErrorCode::kConflict,
      "changes are still held: they are in progress, or new ones have come"));
}

}  // namespace

void AddSyncCommand(cmd::CommandLine& line) {
  const auto options = std::make_shared<SyncOptions>();
  line.Add("region sync",
           "Show or accept what is copied from the authoritative region",
           "region sync",
           [options](cmd::CliSession& session) {
             return Sync(session, *options);
           })
      .Flag("--accept", &options->accept,
            "Make the changes that are held, including deletions")
      .Option("--plan", &options->plan,
              "With --accept, fail unless the changes are still those that "
              "were shown with this ID")
      .Flag("--keep-tokens", &options->keep_tokens,
            "Make the suspended global tokens of a backup or a former "
            "authority valid again")
      .Output();
}

}  // namespace jaco::regions::cli
