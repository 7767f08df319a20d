#ifndef JACO_SIM_CLUSTER_JOBS_UPLOADS_UPLOAD_CLIENT_H_
#define JACO_SIM_CLUSTER_JOBS_UPLOADS_UPLOAD_CLIENT_H_

#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/sim/cluster/world/world.h"

namespace jaco::sim {

std::string DigestOfBlob(absl::string_view content);

// Uploads blobs in small chunks, and sends each request to a random server.
class UploadClient {
 public:
  static constexpr uint32_t kChunkBytes = 16;

  struct Upload {
    std::string content;
    std::string digest;
    int rounds = 0;  // The client gives up after opening the blob this often.
    // Receives the last error. It may not be called if a server crashes.
    std::function<void(absl::Status)> done;
  };

  // `world` must outlive the client.
  explicit UploadClient(World& world)
      : world_(world), owner_(world.queue().NewOwner()), prng_(world.seed()) {}
  ~UploadClient() { Stop(); }
  UploadClient(const UploadClient&) = delete;
  UploadClient& operator=(const UploadClient&) = delete;

  void Start(Upload upload);
  // Runs `call` after `delay` in an event of a random server that is up.
  void Call(Duration delay, std::function<void(server::Server&)> call);
  // Abandons all present and future calls.
  void Stop();

 private:
  void SendChunk(const Upload& upload, uint64_t number);

  World& world_;
  const EventOwner owner_;
  Prng prng_;
  bool stopped_ = false;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_UPLOADS_UPLOAD_CLIENT_H_
