// Takes a project from its files to a job that is ready to be submitted.

#ifndef JACO_COMPOSE_CLI_STACK_UPDATE_H_
#define JACO_COMPOSE_CLI_STACK_UPDATE_H_

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "jaco/cli/command_answer.h"
#include "jaco/compose/cli/form_choice.h"
#include "jaco/compose/cli/images/image_choice.h"
#include "jaco/compose/cli/secret_store.h"
#include "jaco/compose/compose.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::compose::cli {

// Returns the member "Job" of a request's body.
std::string JobMember(const jobs::Job& job);

// Finds problems such as a domain in use before anything is built or stored.
// Returns true after printing an error.
bool IsRefused(jobs::cli::JobClient& client, const jobs::Job& job);

// Returns true if the job needs files, images or secrets from the workstation.
bool HasPlaceholders(const ComposedJob& composed);

// Call the methods in the order in which they are declared. Those that return
// false or nullopt have printed an error.
class StackUpdate {
 public:
  struct Options {
    ImageChoice::Options images;
    std::vector<std::string> recreate = {};  // Names of services.
    // If true, the result is a job beside the stack, which stays as it is.
    bool is_run = false;
    bool warns = true;  // If false, the warnings about the files are omitted.
    bool reports_to_stderr = false;
  };
  // Makes the job to submit from the job of the whole project.
  using Finish = std::function<jobs::Job(const jobs::Job&)>;

  // `client` must outlive this object.
  StackUpdate(jobs::cli::JobClient* client, ComposeFiles files, Options options)
      : client_(*client),
        files_(std::move(files)),
        options_(std::move(options)) {}

  bool Translate();
  const ComposedJob& composed() const { return chosen_.composed; }
  // Returns the stack's job at the time of Translate, or a null value.
  const cmd::Json& deployed() const { return chosen_.deployed; }

  // Limits the next step to `groups`. `finish` must use no other group of its
  // argument. The whole project is still translated, because the other services
  // decide which paths are shared volumes.
  void Restrict(std::set<std::string> groups, Finish finish);
  void Recreate(const std::string& service) {
    options_.recreate.push_back(service);
  }

  // Chooses the images, and stores the secrets and files unless it is a dry
  // run.
  bool Prepare();
  const jobs::Job& job() const { return job_; }

  // Prints what would change, and returns the exit code.
  int ShowPlan();
  // Replaces the revision `was`, which may be null, and updates the schedules.
  // Returns the servers' response.
  std::optional<cmd::Json> Submit(const cmd::Json& was);

 private:
  jobs::Job Finished() const;
  bool Fail(ErrorCode code, absl::string_view message);
  bool CompareWithDeployed();
  bool PinImages();
  void AddImagesOfOthers(ComposeFiles& files) const;
  std::set<std::string> ServicesLeftAlone() const;
  bool PrepareContainers();
  bool AddLogins(SecretStore& secrets);

  jobs::cli::JobClient& client_;
  const ComposeFiles files_;
  Options options_;
  ChosenForm chosen_;
  std::optional<std::set<std::string>> groups_;
  Finish finish_;
  jobs::Job job_;
};

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_STACK_UPDATE_H_
