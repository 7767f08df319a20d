#include "jaco/compose/cli/secret_store.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/cli/command_words.h"
#include "jaco/compose/cli/deployed_job.h"
#include "jaco/jobs/cli/output/command_problems.h"

namespace jaco::compose::cli {
namespace {

// The servers' limits on variables.
constexpr size_t kSecretPathBytesMax = 128;
constexpr size_t kSecretItemsBytesMax = 64 << 10;

constexpr char kSecretItemPrefix[] = "jaco_compose_";
// These surround the path and the item in a template.
constexpr char kBeforeSecretPath[] = "{{ with nomadVar \"";
constexpr char kBeforeSecretItem[] = "\" }}{{ .";
constexpr char kAfterSecretItem[] = ".Value | base64Decode }}{{ end }}";

bool IsLetterOrDigit(char c) {
  return absl::ascii_isalnum(static_cast<unsigned char>(c));
}

bool IsVariablePath(const std::string& path) {
  return path.size() <= kSecretPathBytesMax &&
         std::ranges::all_of(path, [](char c) {
           return IsLetterOrDigit(c) || absl::StrContains("-_~/", c);
         });
}

// Different names must not share an item, and a template can name an item only
// with letters, digits and underscores.
// The servers also read these items; see jobs/images/stored_login.h.
std::string SharedItemOf(const std::string& name) {
  return absl::StrCat(kSecretItemPrefix, "x", absl::BytesToHexString(name));
}

void RenderSecretItem(const std::string& path, const std::string& item,
                      jobs::Template& file) {
  file.set_text(absl::StrCat(kBeforeSecretPath, path, kBeforeSecretItem, item,
                             kAfterSecretItem));
  file.set_error_on_missing_key(true);
}

void AddUsedItems(const cmd::Json& job,
                  std::map<std::string, std::set<std::string>>& used) {
  for (const cmd::Json& task : ServiceTasksOf(job)) {
    for (const cmd::Json& file : task["Templates"].Items()) {
      const std::string text = file["EmbeddedTmpl"].Text();
      std::pair<absl::string_view, absl::string_view> parts =
          absl::StrSplit(text, kBeforeSecretItem);
      if (absl::ConsumePrefix(&parts.first, kBeforeSecretPath) &&
          absl::ConsumeSuffix(&parts.second, kAfterSecretItem)) {
        used[std::string(parts.first)].emplace(parts.second);
      }
    }
  }
}

std::optional<cmd::Json> ReadVariableAnswer(
    jobs::cli::JobClient& client, const std::string& path,
    const cmd::CliSession::Outcome& outcome) {
  if (!jobs::cli::HasCode(outcome, ErrorCode::kPermissionDenied))
    return client.Read(outcome);
  client.Fail(
      ErrorCode::kPermissionDenied,
      absl::StrCat("the deployment keeps secrets in the variable ", path,
                   "; the token needs the role `variables`, or a policy that "
                   "lets it read, write and destroy that variable"));
  return std::nullopt;
}

}  // namespace

bool SecretStore::LoadRevisions(const cmd::Json& current) {
  if (current.IsNull()) return true;
  const auto history =
      client_->Get(jobs::cli::PathOf("job", deployment_, "/versions"));
  const auto allocations =
      history
          ? client_->Get(jobs::cli::PathOf("job", deployment_, "/allocations"))
          : std::nullopt;
  if (!allocations) return false;
  AddUsedItems(current, used_by_current_);
  std::set<int64_t> running;
  for (const cmd::Json& one : allocations->Items()) {
    if (!jobs::cli::HasEnded(one)) running.insert(one["JobVersion"].Number());
  }
  needed_ = used_by_current_;
  bool has_stable = false;
  for (const cmd::Json& version : (*history)["Versions"].Items()) {
    const int64_t number = version["Version"].Number();
    AddUsedItems(version, used_);
    AddUsedItems(version, used_by_version_[number]);
    const bool is_last_stable =
        version["Stable"].IsTrue() && !std::exchange(has_stable, true);
    if (running.erase(number) > 0 || is_last_stable)
      AddUsedItems(version, needed_);
  }
  // After many failed updates, a replica may run a revision that is not listed.
  if (running.empty()) {
    settled_index_ = current["JobModifyIndex"].Number();
  } else {
    used_by_version_.clear();
  }
  return true;
}

std::string SecretStore::PathFor(const jobs::Group& group,
                                 const jobs::Task& task) const {
  const std::string of_job = "nomad/jobs/" + deployment_;
  const std::string of_task =
      absl::StrCat(of_job, "/", group.name(), "/", task.name());
  return IsVariablePath(of_task)  ? of_task
         : IsVariablePath(of_job) ? of_job
                                  : "";
}

bool SecretStore::Add(const std::string& path, const std::string& name,
                      const std::string& value, jobs::Template& file) {
  const std::string encoded = absl::Base64Escape(value);
  return Load(path) != nullptr &&
         Set(path, ItemFor(path, name, encoded), encoded, file);
}

bool SecretStore::Replace(const std::string& path, const std::string& name,
                          const std::string& value, jobs::Template& file) {
  return Load(path) != nullptr &&
         Set(path, SharedItemOf(name), absl::Base64Escape(value), file);
}

bool SecretStore::Reuse(const std::string& path, const std::string& name,
                        jobs::Template& file) const {
  const auto items = used_by_current_.find(path);
  if (items == used_by_current_.end() ||
      !items->second.contains(SharedItemOf(name))) {
    return false;
  }
  // A token that cannot read the variable must assume that the item is there.
  const auto outcome = client_->Repeat({"GET", "/v1/var/" + path});
  const cmd::Json stored =
      cmd::Json::Parse(outcome.body).value_or(cmd::Json())["Items"];
  if (outcome.error ? jobs::cli::HasCode(outcome, ErrorCode::kNotFound)
                    : stored[SharedItemOf(name)].IsNull()) {
    return false;
  }
  RenderSecretItem(path, SharedItemOf(name), file);
  return true;
}

bool SecretStore::Save() {
  if (settled_index_ != 0) LoadUnused();
  return std::ranges::all_of(variables_, [this](const auto& entry) {
    return Write(entry.first, entry.second);
  });
}

bool SecretStore::DeleteAll() {
  const std::string own = "nomad/jobs/" + deployment_ + "/";
  settled_index_ = INT64_MAX;
  for (const auto& [path, items] : std::exchange(used_, {})) {
    if (IsVariablePath(path) && (path + "/").starts_with(own) &&
        Load(path) == nullptr) {
      return false;
    }
  }
  return Save();
}

SecretStore::Variable* SecretStore::Load(const std::string& path) {
  if (variables_.contains(path)) return &variables_[path];
  if (path.empty()) {
    client_->Fail(
        ErrorCode::kValidationFailed,
        absl::StrCat(
            "cannot store the secrets of \"", deployment_,
            "\"; use -p to give the deployment a short name without dots"));
    return nullptr;
  }
  const auto outcome = client_->Repeat({"GET", "/v1/var/" + path});
  const auto json = jobs::cli::HasCode(outcome, ErrorCode::kNotFound)
                        ? cmd::Json()
                        : ReadVariableAnswer(*client_, path, outcome);
  return json ? &Remember(path, *json) : nullptr;
}

SecretStore::Variable& SecretStore::Remember(const std::string& path,
                                             const cmd::Json& json) {
  Variable& variable = variables_[path];
  variable.index = json["ModifyIndex"].Number();
  for (const auto& [item, value] : json["Items"].Members()) {
    variable.stored[item] = value.Text();
    if (variable.index >= settled_index_ ||
        !item.starts_with(kSecretItemPrefix) || used_[path].contains(item)) {
      variable.wanted[item] = value.Text();
    }
  }
  return variable;
}

// Loads the variables of services that no longer have secrets. Errors are
// ignored, because a deployment without secrets needs no access to variables.
void SecretStore::LoadUnused() {
  const std::string own = "nomad/jobs/" + deployment_;
  if (!IsVariablePath(own)) return;
  for (const cmd::Json& entry :
       client_->GetIfAllowed("/v1/vars?prefix=" + own).Items()) {
    const std::string path = entry["Path"].Text();
    if ((path + "/").starts_with(own + "/") && !variables_.contains(path)) {
      Remember(path, client_->GetIfAllowed("/v1/var/" + path));
    }
  }
}

std::string SecretStore::ItemFor(const std::string& path,
                                 const std::string& name,
                                 const std::string& encoded) {
  std::string stem = absl::StrCat(kSecretItemPrefix, name, "_");
  std::ranges::replace_if(
      stem, [](char c) { return !IsLetterOrDigit(c); }, '_');
  const auto number_of = [&stem](absl::string_view item) -> uint64_t {
    uint32_t number = 0;
    return absl::ConsumePrefix(&item, stem) && absl::SimpleAtoi(item, &number)
               ? number
               : 0;
  };
  uint64_t last = 0;
  for (const auto& [item, value] : variables_[path].wanted) {
    if (number_of(item) != 0 && value == encoded) return item;
    last = std::max(last, number_of(item));
  }
  for (const std::string& item : used_[path])
    last = std::max(last, number_of(item));
  return absl::StrCat(stem, last + 1);
}

bool SecretStore::Set(const std::string& path, const std::string& item,
                      const std::string& encoded, jobs::Template& file) {
  variables_[path].wanted[item] = encoded;
  needed_[path].insert(item);
  RenderSecretItem(path, item, file);
  if (MakeRoom(path)) return true;
  client_->Fail(
      ErrorCode::kTooLarge,
      absl::StrCat("the secrets in ", path,
                   " exceed 48 KiB, including the values that they replace; "
                   "move large files to `configs`, or discard the earlier "
                   "values with `jaco var purge ",
                   path, "`"));
  return false;
}

// A certificate could otherwise be renewed only a few times in a row.
bool SecretStore::MakeRoom(const std::string& path) {
  Items& wanted = variables_[path].wanted;
  size_t bytes = 0;
  for (const auto& [name, value] : wanted) bytes += name.size() + value.size();
  std::vector<std::string> discarded;
  for (auto& [version, items] : used_by_version_) {
    for (const std::string& item : items[path]) {
      if (bytes <= kSecretItemsBytesMax || needed_[path].contains(item) ||
          !item.starts_with(kSecretItemPrefix) || !wanted.contains(item)) {
        continue;
      }
      bytes -= item.size() + wanted.extract(item).mapped().size();
      discarded.push_back(item);
    }
  }
  if (bytes > kSecretItemsBytesMax) return false;
  for (const std::string& item : discarded) {
    client_->session().Tell(
        cmd::Line("Warning: ", path, " has no room to keep the old value ",
                  item, ", so the revisions that used it cannot run again"));
  }
  return true;
}

bool SecretStore::Write(const std::string& path, const Variable& variable) {
  if (variable.wanted == variable.stored) return true;
  cmd::CliSession::Request request{
      "DELETE", absl::StrCat("/v1/var/", path, "?cas=", variable.index)};
  std::vector<std::string> members;
  members.reserve(variable.wanted.size());
  for (const auto& [item, value] : variable.wanted) {
    members.push_back(cmd::JsonString(item) + ":" + cmd::JsonString(value));
  }
  if (!members.empty()) {
    request.method = "PUT";
    request.body =
        absl::StrCat(R"({"Items":{)", absl::StrJoin(members, ","), "}}");
  }
  const auto outcome = client_->Repeat(request);
  // The response to a conflict has the variable's items, so it is not printed.
  if (outcome.http_status != 409)
    return ReadVariableAnswer(*client_, path, outcome).has_value();
  client_->Fail(ErrorCode::kConflict,
                absl::StrCat("the variable ", path,
                             " is locked or has just been changed; try again"));
  return false;
}

}  // namespace jaco::compose::cli
