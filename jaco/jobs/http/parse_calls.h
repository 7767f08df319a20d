// Serves the routes that convert a file to a job.

#ifndef JACO_JOBS_HTTP_PARSE_CALLS_H_
#define JACO_JOBS_HTTP_PARSE_CALLS_H_

#include <string>
#include <utility>

#include "jaco/jobs/service/parse_queue.h"
#include "jaco/net/api/route.h"

namespace jaco::jobs::http {

// Responds with the JSON that `Parser` makes of the request's body. Uses the
// ParseQueue if the server has one.
template <ParseQueue::Parser Parser>
void AnswerParsed(net::RouteCall call) {
  auto* const queue = call.services().Find<ParseQueue>();
  auto reply = std::move(call.answer).Then<std::string>([](std::string json) {
    return net::HttpResponse{.body = std::move(json)};
  });
  if (queue == nullptr) return reply(Parser(call.body));
  queue->Parse(Parser, std::string(call.body), std::move(reply));
}

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_PARSE_CALLS_H_
