// The rows of one server, and how they outlast it. A restart finds them as they
// were at durable(), or later; the Raft log has what came after that.
//
//   if (kept.WantsFlush()) {
//     Submit(kept.BeginFlush(), [&](absl::Status status) {
//       Check(kept.EndFlush(status));  // the log may be cut up to durable()
//     });
//   }

#ifndef JACO_KV_KEPT_ROWS_H_
#define JACO_KV_KEPT_ROWS_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/rows.h"
#include "jaco/raft/types.h"

namespace jaco::kv {

// All rows as they were at one moment, in chunks, for another server. Lives as
// long as it is needed, whatever becomes of the rows. Any thread, one at a
// time.
class RowsCopy {
 public:
  virtual ~RowsCopy() = default;

  // The last entry that the rows contain.
  virtual raft::LogIndex applied() const = 0;
  // The chunk that begins at `position`: "" or what a receiver says. Errors:
  // kInvalidArgument for another position, else those of Rows.
  virtual absl::StatusOr<std::string> Read(absl::string_view position) = 0;
  // Where the chunk behind `chunk`, which Read has given, begins; "": there is
  // none.
  virtual std::string After(absl::string_view chunk) const = 0;
};

// Makes rows of such chunks. One at a time.
class RowsReceiver {
 public:
  virtual ~RowsReceiver() = default;

  // Where the next chunk has to begin. Unless that is "", the chunk has to be
  // of the same copy as those before.
  virtual std::string position() const = 0;
  // All of it is there, and durable.
  virtual bool done() const = 0;
  // Errors: kInvalidArgument for a chunk that is damaged, of another copy, or
  // not the next one; those of the file system.
  virtual absl::Status Add(absl::string_view chunk) = 0;
};

// One thread calls, and hands the jobs of BeginFlush to another.
class KeptRows {
 public:
  // Runs once, and shares what it needs.
  using FlushJob = absl::AnyInvocable<absl::Status(env::FileSystem&)>;

  virtual ~KeptRows() = default;

  // Lives as long as this. Changes are to be written only while HasRoom().
  virtual Rows& rows() = 0;

  // False when the disk is slower than the writes: what is committed waits.
  virtual bool HasRoom() const = 0;

  // As Rows::Expect, but it reads no file. True: neither does what reads or
  // writes the present rows of these keys, until a flush or a call for others,
  // and their values have no more than `bytes_max` together.
  virtual bool HasAtHand(absl::Span<const absl::string_view> keys,
                         size_t bytes_max) = 0;

  // Enough has changed, and no flush is under way.
  virtual bool WantsFlush() const = 0;
  virtual bool flushing() const = 0;
  // Makes everything so far durable, once the job has run. Not while another
  // flush is under way.
  virtual FlushJob BeginFlush() = 0;
  // Takes what the job returned, and gives it back. After kResourceExhausted
  // the rows can be used, but nothing more becomes durable before they are
  // opened anew. Other errors are final.
  virtual absl::Status EndFlush(absl::Status status) = 0;

  // A restart finds what the log did up to here.
  virtual raft::LogIndex durable() const = 0;

  // A copy of the rows as they were at durable(). Not while a flush is under
  // way. Errors: those of Rows.
  virtual absl::StatusOr<std::shared_ptr<RowsCopy>> Copy() = 0;

  // Rows and history take about so many bytes, those that are not durable yet
  // among them. Space that was given up counts until it is free.
  virtual uint64_t bytes() const = 0;
  // Has the next flush free such space, as far as that takes seconds and not
  // minutes.
  virtual void TidyUp() = 0;
};

// How rows are kept. Errors of both: kDataLoss for damage, kResourceExhausted
// where there is no room, and those of the file system, which outlives what
// they give.
struct RowsFormat {
  // Opens the rows in a directory; without any it is an empty store. The
  // directory is created when it is first needed; its parent exists.
  std::function<absl::StatusOr<std::unique_ptr<KeptRows>>(
      env::FileSystem&, const std::string& directory)>
      open;
  // Begins to receive rows into a directory, or goes on with what is there.
  std::function<absl::StatusOr<std::unique_ptr<RowsReceiver>>(
      env::FileSystem&, const std::string& directory)>
      receive;
  // Rows that could not become durable are not opened anew before there are so
  // many bytes of room.
  uint64_t room_to_open = 0;
};

}  // namespace jaco::kv

#endif  // JACO_KV_KEPT_ROWS_H_
