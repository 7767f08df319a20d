#ifndef JACO_APP_ETCD_STORAGE_H_
#define JACO_APP_ETCD_STORAGE_H_

#include <cstdint>
#include <memory>

#include "jaco/app/server.h"
#include "jaco/kv/etcd/key_storage.h"

namespace jaco::app {

// Implements KeyStorage for this server's key store.
class EtcdStorage final : public server::KeyStorage {
 public:
  // `server` must outlive this object.
  explicit EtcdStorage(server::Server* server) : server_(server) {}

  int64_t size_bytes() const override;
  int64_t used_bytes() const override;
  int64_t quota_bytes() const override;
  void Export(server::Reply<std::unique_ptr<server::KeyExport>> reply) override;

 private:
  server::Server* const server_;
};

}  // namespace jaco::app

#endif  // JACO_APP_ETCD_STORAGE_H_
