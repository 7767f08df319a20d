#include "jaco/compose/cli/images/image_requests.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <numeric>
#include <optional>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/jobs/file/job_file.h"
#include "jaco/jobs/images/image_facts.h"

namespace jaco::compose::cli {
namespace {

// Longer than the timeouts of the pulls on three nodes.
constexpr absl::Duration kImageWaitMax = absl::Hours(2);

// Also gives the task the settings that it will have with a login.
boost::json::object JsonOfQuestion(const ImageQuestion& question,
                                   const char* step, jobs::Job& job) {
  jobs::Group& group = *job.mutable_groups(question.slot.group);
  jobs::Task& task = *group.mutable_tasks(question.slot.task);
  boost::json::object json;
  json["RequestID"] = absl::StrCat(absl::ToUnixNanos(absl::Now()));
  json["Step"] = step;
  json["Group"] = group.name();
  json["Task"] = task.name();
  json["Offline"] = question.offline;
  json["Newest"] = question.newest;
  json["Spare"] = question.spare;
  json["StoredLogin"] = question.stored_login;
  if (question.login) {
    json["Username"] = question.login->user;
    json["Password"] = question.login->password;
  }
  if (question.login || !question.stored_login.empty())
    task.mutable_container()->set_auth_soft_fail(true);
  return json;
}

}  // namespace

std::optional<std::vector<cmd::Json>> AskAboutImages(
    jobs::cli::JobClient& client, jobs::Job job, const char* step,
    const std::vector<ImageQuestion>& questions, bool is_optional) {
  boost::json::array all;
  for (const ImageQuestion& one : questions)
    all.push_back(JsonOfQuestion(one, step, job));
  boost::json::object body;
  body["Job"] = jobs::JobToJson(job);
  std::vector<cmd::Json> results(questions.size());
  std::vector<size_t> open(questions.size());
  std::iota(open.begin(), open.end(), 0);
  jobs::cli::PollBackoff backoff(client.world());
  while (!open.empty() && backoff.waited() < kImageWaitMax) {
    const size_t count = std::min(open.size(), images::kQueriesMax);
    boost::json::array& asked = body["Images"].emplace_array();
    for (size_t i = 0; i < count; ++i) asked.push_back(all[open[i]]);
    const auto outcome =
        client.Repeat({"PUT", "/v1/jobs/images", boost::json::serialize(body),
                       absl::Minutes(1)});
    if (is_optional && outcome.error) return results;
    const auto response = client.Read(outcome);
    if (!response) return std::nullopt;
    std::vector<cmd::Json> items = response->Items();
    items.resize(count);
    for (size_t i = count; i-- > 0;) {
      if (items[i]["Pending"].IsTrue()) continue;
      results[open[i]] = items[i];
      open.erase(open.begin() + static_cast<ptrdiff_t>(i));
    }
    if (!open.empty()) backoff.Pause();
  }
  if (open.empty()) return results;
  client.Fail(ErrorCode::kTimeout,
              "the nodes have not finished pulling the images; try again");
  return std::nullopt;
}

}  // namespace jaco::compose::cli
