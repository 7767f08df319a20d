// Writes a request in one of the many forms that HTTP allows.

#ifndef JACO_SIM_CLUSTER_WORLD_HTTP_REQUEST_WRITER_H_
#define JACO_SIM_CLUSTER_WORLD_HTTP_REQUEST_WRITER_H_

#include <cstdint>
#include <string>

#include "jaco/base/prng.h"
#include "jaco/sim/cluster/world/http/api_client.h"

namespace jaco::sim {

struct RequestStyle {
  static RequestStyle Draw(Prng& prng);

  bool http10 = false;
  bool close = false;            // Asks the server to close the connection.
  bool chunked = false;          // Not with `http10`.
  bool expect_continue = false;  // A server must ignore it with `http10`.
};

struct RequestBytes {
  std::string header;
  std::string body;
};

// `tag` is put in front of the content type; see HttpLedger. `prng` chooses the
// spelling and the chunks.
RequestBytes WriteRequest(const ApiRequest& request, uint64_t tag,
                          const RequestStyle& style, Prng& prng);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_HTTP_REQUEST_WRITER_H_
