#include "jaco/auth/cli/user_commands.h"

#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/auth/user/user_json.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cli/secret_input.h"
#include "jaco/net/api/query.h"

namespace jaco::cmd {
namespace {

struct UserOptions {
  std::string name;
  std::string password_file;
};

std::string FormatUsers(const server::ListUsersResponse& response) {
  std::string text;
  for (const server::UserInfo& user : response.users) {
    absl::StrAppend(&text, user.name, "\n");
  }
  return text;
}

int ListUserNames(CliSession& session) {
  return session.Show(session.CallLeader({"GET", "/v1/users"}),
                      net::DecodeUsers, FormatUsers);
}

std::string PathOf(const UserOptions& options) {
  return absl::StrCat("/v1/user/", net::PercentEncode(options.name));
}

int SetPassword(CliSession& session, const UserOptions& options) {
  auto password = NewSecret(
      kPassword, options.password_file,
      absl::StrCat("New password of ", options.name, ": "), session.world());
  if (!password.ok()) return session.Fail(password.status());
  const auto outcome = session.CallLeader(
      {"PUT", PathOf(options),
       net::EncodeSetUserRequest({options.name, *std::move(password)})});
  if (outcome.error) return session.Fail(*outcome.error);
  return session.Say(absl::StrCat("Set the password of ", options.name, "\n"));
}

int Remove(CliSession& session, const UserOptions& options) {
  const auto outcome = session.CallLeader({"DELETE", PathOf(options)});
  if (outcome.error) return session.Fail(*outcome.error);
  return session.Say(absl::StrCat("Removed user ", options.name, "\n"));
}

}  // namespace

void AddUserCommands(CommandLine& line) {
  const auto options = std::make_shared<UserOptions>();
  line.Group("user", "Manage operators who log in with a password");
  line.Add("user list", "List the users", "user list", ListUserNames).Output();
  line.Add("user set-password", "Add a user, or change the password",
           "user set-password ann",
           [options](CliSession& session) {
             return SetPassword(session, *options);
           })
      .Required("name", &options->name, "User name")
      .Option("--password-file", &options->password_file,
              "File with the password (or $JACO_PASSWORD)");
  line.Add("user remove", "Remove a user", "user remove ann",
           [options](CliSession& session) { return Remove(session, *options); })
      .Required("name", &options->name, "User name");
}

}  // namespace jaco::cmd
