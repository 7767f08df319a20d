// Interfaces for reading the size of a server's key store and exporting its
// contents.

#ifndef JACO_KV_ETCD_KEY_STORAGE_H_
#define JACO_KV_ETCD_KEY_STORAGE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "jaco/server/api.h"

namespace jaco::server {

// A snapshot of all keys and their history, read sequentially. The destructor
// releases the snapshot.
class KeyExport {
 public:
  virtual ~KeyExport() = default;
  // Returns an estimate of the bytes not yet read. The result is at least 1
  // while any remain.
  virtual uint64_t bytes_left() const = 0;
  // Replies with the next `size` bytes, or with all that remain. Only one read
  // may be in progress.
  virtual void Read(size_t size, Reply<std::string> reply) = 0;
};

// Must be used on the event loop thread.
class KeyStorage {
 public:
  virtual ~KeyStorage() = default;

  virtual int64_t size_bytes() const = 0;
  // Returns the part of size_bytes() that is not waiting to be freed.
  virtual int64_t used_bytes() const = 0;
  // Returns the size above which writes are refused, or 0 if there is no limit.
  virtual int64_t quota_bytes() const = 0;

  // Takes a snapshot of the current state.
  virtual void Export(Reply<std::unique_ptr<KeyExport>> reply) = 0;
};

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_KEY_STORAGE_H_
