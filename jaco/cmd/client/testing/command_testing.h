// A test fixture that runs the CLI against a server with scripted responses.

#ifndef JACO_CMD_CLIENT_TESTING_COMMAND_TESTING_H_
#define JACO_CMD_CLIENT_TESTING_COMMAND_TESTING_H_

#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "jaco/cli/command_answer.h"
#include "jaco/cmd/client/testing/cli_test.h"

namespace jaco::cmd {

// Scripted responses write ' in place of " in JSON. A response that starts with
// ! is an error, such as "!not_found job not found".
class JobCliTest : public CliTest {
 protected:
  JobCliTest() {
    world_.in = &in_;
    world_.retry_for = absl::Milliseconds(500);
    world_.follow_every = absl::Milliseconds(4);
    server_ = std::make_unique<net::HttpServer>(
        context_, &logger_,
        [this](const net::HttpRequest& request, const server::Caller&,
               net::HttpReply reply) { reply(AnswerTo(request)); });
    EXPECT_TRUE(server_->ListenUnix(*world_.socket).ok());
    loop_ = std::thread([this] { context_.run(); });
  }

  // Sets the responses to a request such as "GET /v1/jobs". The last response
  // is repeated indefinitely.
  void On(const std::string& request, std::deque<std::string> answers) {
    const std::lock_guard lock(mutex_);
    script_[request] = std::move(answers);
  }
  // Returns the bodies received so far for `request`.
  std::vector<std::string> Sent(const std::string& request) {
    const std::lock_guard lock(mutex_);
    return sent_[request];
  }

  static std::string List(const std::vector<std::string>& items) {
    return absl::StrCat("[", absl::StrJoin(items, ","), "]");
  }
  // Returns the JSON of the allocation web.g[`slot`] on node-`host`. JSON
  // members in `more` override the defaults.
  static std::string Alloc(absl::string_view id, int slot, int host,
                           absl::string_view status,
                           absl::string_view more = "") {
    return absl::StrCat("{'ID':'", id, "','Name':'web.g[", slot,
                        "]','JobID':'web','TaskGroup':'g','NodeID':'n", host,
                        "','NodeName':'node-", host,
                        "','DesiredStatus':'run','ClientStatus':'", status,
                        "','TaskStates':{'t':{'State':'running'}}",
                        more.empty() ? "" : ",", more, "}");
  }
  static std::string Host(int number, absl::string_view more = "") {
    return absl::StrCat(
        "{'ID':'n", number, "','Name':'node-", number,
        "','Datacenter':'dc1','Status':'ready','SchedulingEligibility':"
        "'eligible','NodeResources':{'Cpu':{'CpuShares':4000},'Memory':{"
        "'MemoryMB':",
        1000 * number, "}}", more.empty() ? "" : ",", more, "}");
  }

  static constexpr char kHosts[] = "GET /v1/nodes?prefix=&resources=true";
  static constexpr char kAllocs[] = "GET /v1/job/web/allocations";
  static constexpr char kEvals[] = "GET /v1/job/web/evaluations";
  static constexpr char kWeb[] =
      "{'ID':'web','Type':'service','Status':'running','Version':1,"
      "'Datacenters':['dc9'],'TaskGroups':[{'Name':'g','Count':2,'Tasks':[{"
      "'Name':'t','Resources':{'CPU':100,'MemoryMB':5000}}]}]}";

  std::istringstream in_;

 private:
  net::HttpResponse AnswerTo(const net::HttpRequest& request) {
    const std::lock_guard lock(mutex_);
    const std::string key = absl::StrCat(request.method, " ", request.target);
    sent_[key].emplace_back(request.body);
    std::deque<std::string>& answers = script_[key];
    if (answers.empty()) answers = {"!not_found no such path: " + key};
    const std::string text = answers.front();
    if (answers.size() > 1) answers.pop_front();
    if (text.empty() || text[0] != '!') {
      return {.body = absl::StrReplaceAll(text, {{"'", "\""}})};
    }
    const size_t blank = text.find(' ');
    return {.status = 500,
            .body = absl::StrCat(
                R"({"code":)", JsonString(text.substr(1, blank - 1)),
                R"(,"message":)", JsonString(text.substr(blank + 1)), "}")};
  }

  std::mutex mutex_;
  std::map<std::string, std::deque<std::string>> script_;
  std::map<std::string, std::vector<std::string>> sent_;
};

}  // namespace jaco::cmd

#endif  // JACO_CMD_CLIENT_TESTING_COMMAND_TESTING_H_
