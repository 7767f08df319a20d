// Simulates jaco's own clusters. Used by a jaco_sim_test that has no sources.

#include "jaco/base/check.h"
#include "jaco/server/crypto/crypto_library.h"
#include "jaco/sim/cluster/run/simulation.h"
#include "jaco/sim/make_subject.h"

std::unique_ptr<jaco::sim::Subject> jaco::sim::MakeSubject() {
  const absl::Status crypto = server::PrepareCryptoLibrary();
  JACO_CHECK_MSG(crypto.ok(), crypto.ToString());
  return std::make_unique<ClusterSubject>();
}
