#include "jaco/cmd/sim/system/tracer/virtual_file.h"

#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <iterator>
#include <utility>

#include "jaco/base/check.h"

namespace jaco::sim {
namespace {

// A Unix socket is not writable while a quarter of its send buffer is in use.
// The kernel raises a buffer of this size to its minimum of about 4.5 KiB.
constexpr int kSmallestSendBuffer = 1;
constexpr size_t kPlugBytes = 2048;

void DiscardInput(int fd) {
  char bytes[2 * kPlugBytes];
  while (recv(fd, bytes, sizeof(bytes), MSG_DONTWAIT) == sizeof(bytes)) {
  }
}

}  // namespace

void VirtualFile::MarkChanged() {
  table_->changed_.insert(number_);
  table_->on_change_();
}

void VirtualFile::MakeReadable() {
  send(own_end_.get(), "", 1, MSG_DONTWAIT | MSG_NOSIGNAL);
}

void VirtualFile::MakeUnreadable(int fd) { DiscardInput(fd); }

void VirtualFile::MakeWritable() {
  if (!std::exchange(is_writable_, true)) DiscardInput(own_end_.get());
}

void VirtualFile::MakeUnwritable(int fd) {
  static constexpr char kPlug[kPlugBytes] = {};
  if (!std::exchange(is_writable_, false)) return;
  send(fd, kPlug, sizeof(kPlug), MSG_DONTWAIT | MSG_NOSIGNAL);
}

void VirtualFile::EndInput() { shutdown(own_end_.get(), SHUT_WR); }

VirtualFiles::VirtualFiles(absl::AnyInvocable<void()> on_change)
    : on_change_(std::move(on_change)),
      closings_(epoll_create1(EPOLL_CLOEXEC)) {
  JACO_CHECK(closings_.ok());
}

void VirtualFiles::Add(int fd, env::Descriptor own_end,
                       std::unique_ptr<VirtualFile> file) {
  struct stat status {};
  // Without any event, epoll still reports a hang-up.
  epoll_event event{.events = 0, .data = {.u64 = ++created_}};
  JACO_CHECK(fstat(fd, &status) == 0 &&
             setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &kSmallestSendBuffer,
                        sizeof(kSmallestSendBuffer)) == 0 &&
             epoll_ctl(closings_.get(), EPOLL_CTL_ADD, own_end.get(), &event) ==
                 0);
  file->table_ = this;
  file->number_ = created_;
  file->own_end_ = std::move(own_end);
  if (file->WatchesSignals()) signal_watchers_.insert(created_);
  file->MarkChanged();
  by_inode_[status.st_ino] = file.get();
  files_[created_] = {status.st_ino, std::move(file)};
}

VirtualFile* VirtualFiles::Find(ino_t inode) const {
  const auto found = by_inode_.find(inode);
  return found == by_inode_.end() ? nullptr : found->second;
}

void VirtualFiles::RemoveClosed() {
  epoll_event events[64];
  int count = 0;
  do {
    count = epoll_wait(closings_.get(), events, std::size(events), 0);
    std::set<uint64_t> closed;
    for (int i = 0; i < count; ++i) closed.emplace(+events[i].data.u64);
    for (const uint64_t number : closed) {
      const auto entry = files_.extract(number);
      by_inode_.erase(entry.mapped().inode);
      signal_watchers_.erase(number);
    }
  } while (count == std::size(events));
}

void VirtualFiles::OnSignalSent() {
  changed_.insert(signal_watchers_.begin(), signal_watchers_.end());
}

bool VirtualFiles::Update() {
  const bool any = !changed_.empty();
  for (const uint64_t number : std::exchange(changed_, {})) {
    const auto entry = files_.find(number);
    if (entry != files_.end()) entry->second.file->Update();
  }
  return any;
}

}  // namespace jaco::sim
