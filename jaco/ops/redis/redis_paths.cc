#include "jaco/ops/redis/redis_paths.h"

#include "jaco/net/api/http_error.h"
#include "jaco/ops/redis/bootstrap_json.h"

namespace jaco::net {
namespace {

HttpResponse RedisError(const absl::Status& status,
                        const ClientTraits& /*asker*/) {
  HttpResponse response = ErrorResponse(status);
  response.body = EncodeBootstrapError(status);
  return response;
}

}  // namespace

const PathFamily kRedisPaths = {.name = "redis", .error = RedisError};

}  // namespace jaco::net
