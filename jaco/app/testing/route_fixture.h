// The test fixture for the job routes.

#ifndef JACO_APP_TESTING_ROUTE_FIXTURE_H_
#define JACO_APP_TESTING_ROUTE_FIXTURE_H_

#include <boost/json.hpp>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "google/protobuf/text_format.h"
#include "gtest/gtest.h"
#include "jaco/app/server_routes.h"
#include "jaco/cluster/testing/mock_services.h"
#include "jaco/jobs/http/testing/route_jobs.h"
#include "jaco/net/api/api_router.h"
#include "jaco/net/api/body_stream.h"
#include "jaco/server/testing/mock_request_gate.h"

namespace jaco::net {

inline constexpr char kJob[] = R"("Job":{"ID":"a/b","TaskGroups":[{"Name":"g",
    "Count":2,"Tasks":[{"Name":"t","Driver":"raw_exec",
    "Config":{"command":"/bin/true"}}]}]})";

struct Got {
  // Returns the serialized JSON at `pointer`, or "absent".
  std::string At(const char* pointer) const {
    boost::json::error_code error;
    const boost::json::value all = boost::json::parse(body, error);
    const boost::json::value* value = all.find_pointer(pointer, error);
    return value == nullptr ? "absent" : boost::json::serialize(*value);
  }
  std::vector<std::string> Ids() const {
    std::vector<std::string> ids;
    const boost::json::value all = boost::json::parse(body);
    for (const boost::json::value& row : all.as_array()) {
      ids.emplace_back(row.at("ID").as_string().c_str());
    }
    return ids;
  }
  std::string Said() const { return absl::StrCat(status, " ", body); }

  int status = 0;
  std::string body;
  std::map<std::string, std::string> headers;
  int pieces = 0;  // The number of chunks, if the response was streamed.
};

class JobRoutesTest : public testing::Test {
 protected:
  JobRoutesTest() {
    ON_CALL(gate_, lifecycle)
        .WillByDefault(testing::Return(server::Lifecycle::kMember));
  }

  HttpResponse Begin(const HttpRequest& request) {
    HttpResponse response{.status = -1};
    router_.Handle(request, caller_,
                   [&](HttpResponse r) { response = std::move(r); });
    return response;
  }
  Got Ask(const HttpRequest& request) {
    const HttpResponse response = Begin(request);
    Got got{response.status,
            response.body,
            {response.headers.begin(), response.headers.end()}};
    while (response.stream != nullptr) {
      const auto piece = response.stream->Next([] {});
      if (!piece) break;
      got.body += *piece;
      ++got.pieces;
    }
    return got;
  }
  Got Get(const std::string& target) { return Ask({"GET", target, ""}); }
  Got Put(const std::string& target, const std::string& body = "") {
    return Ask({"PUT", target, body});
  }
  static std::string Body(absl::string_view more = "") {
    return absl::StrCat("{", kJob, more, "}");
  }
  // Merges `text`, in protobuf text format, into `row` and stores the row.
  template <typename Row>
  void PutRow(Row row, const std::string& text) {
    ASSERT_TRUE(google::protobuf::TextFormat::MergeFromString(text, &row));
    jobs_.rows.Put(std::move(row));
  }
  void ChangeAllocation(const std::string& id, const std::string& text) {
    PutRow(*jobs_.rows.FindAllocation(id), text);
  }
  // Sends a PUT. Returns the command that it produced, or the response if it
  // produced none.
  std::string Asked(const std::string& target, const std::string& body = "") {
    jobs_.commands.clear();
    const Got got = Put(target, body);
    return jobs_.commands.empty() ? got.Said()
                                  : jobs_.commands[0].ShortDebugString();
  }

  server::Services services_;
  server::MockRequestGate& gate_ =
      services_.Add<testing::NiceMock<server::MockRequestGate>>();
  server::MockClusterApi& cluster_ =
      services_.Add<testing::NiceMock<server::MockClusterApi>>();
  jobs::http::RouteJobs& jobs_ = services_.Add<jobs::http::RouteJobs>();
  ApiRouter router_{&ServerRoutes(), &services_};
  server::Caller caller_{"ops"};
  const std::string host_ =
      absl::StrCat("/v1/node/", jobs::http::RouteJobs::kHost);
  const std::string allocation_ = jobs::http::RouteJobs::kAllocation;
  const std::string log_ =
      "/v1/client/fs/logs/" + allocation_ + "?task=t&type=stdout";
};

}  // namespace jaco::net

#endif  // JACO_APP_TESTING_ROUTE_FIXTURE_H_
