// Files that the tracer implements: IP sockets, timerfd and signalfd.
//
// The program's descriptor is one end of a Unix socket, and the tracer has the
// other. No data passes through it. The tracer only makes it readable and
// writable, so that the kernel can serve dup, fork, close and epoll.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_TRACER_VIRTUAL_FILE_H_
#define JACO_JACO_CMD_SIM_SYSTEM_TRACER_VIRTUAL_FILE_H_

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <memory>
#include <set>

#include "absl/functional/any_invocable.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::sim {

class VirtualFiles;

class VirtualFile {
 public:
  virtual ~VirtualFile() = default;

  // Brings the descriptor's readiness up to date after a change from outside.
  virtual void Update() = 0;
  // Returns true if the file needs an `Update` whenever a signal is sent.
  virtual bool WatchesSignals() const { return false; }

 protected:
  // Asks for a call of `Update` before the next thread runs.
  void MarkChanged();

  // Each call wakes the programs that wait, also by an edge-triggered epoll.
  void MakeReadable();
  void MakeWritable();
  // `fd` is a duplicate of the program's descriptor.
  static void MakeUnreadable(int fd);
  void MakeUnwritable(int fd);
  // These make the descriptor report POLLRDHUP and POLLHUP for ever.
  void EndInput();
  void HangUp() { own_end_ = env::Descriptor(); }

 private:
  friend class VirtualFiles;

  VirtualFiles* table_ = nullptr;
  uint64_t number_ = 0;  // In the order of creation.
  env::Descriptor own_end_;
  bool is_writable_ = true;
};

// The virtual files of one node.
class VirtualFiles {
 public:
  // `on_change` is called when `Update` has work to do.
  explicit VirtualFiles(absl::AnyInvocable<void()> on_change);
  VirtualFiles(const VirtualFiles&) = delete;
  VirtualFiles& operator=(const VirtualFiles&) = delete;

  // `fd` is the program's end of the socket, and `own_end` the other.
  void Add(int fd, env::Descriptor own_end, std::unique_ptr<VirtualFile> file);
  // Returns the file whose socket has this inode, or nullptr.
  VirtualFile* Find(ino_t inode) const;

  // Destroys the files whose last descriptor the programs have closed.
  void RemoveClosed();
  void OnSignalSent();
  // Updates the files that have changed. Returns true if there were any.
  bool Update();

 private:
  friend class VirtualFile;

  struct Entry {
    ino_t inode;
    std::unique_ptr<VirtualFile> file;
  };

  absl::AnyInvocable<void()> on_change_;
  const env::Descriptor closings_;  // An epoll instance.
  uint64_t created_ = 0;
  std::set<uint64_t> changed_;
  std::set<uint64_t> signal_watchers_;
  // Inode numbers differ between runs, so they must not determine an order.
  std::map<ino_t, VirtualFile*> by_inode_;
  std::map<uint64_t, Entry> files_;
};

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_TRACER_VIRTUAL_FILE_H_
