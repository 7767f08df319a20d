// Everything that happened in a run, as one number and, for whoever watches,
// line by line.
//
// The hash covers what any two builds must agree on: kinds, nodes, simulated
// times, sizes, terms, indices, names of files; never contents, which RocksDB
// salts with random ids. README.md has the legend of the text.

#ifndef JACO_SIM_TRACE_H_
#define JACO_SIM_TRACE_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/observer.h"

namespace jaco::sim {

// How far a run is.
struct RunMoment {
  uint64_t event = 0;  // the present one; 0: none has begun
  Instant at;
  EventLabel label;
};

class Trace {
 public:
  // Prints to `out`, in fixed columns, unless it is nullptr.
  explicit Trace(std::FILE* out);
  explicit Trace(std::nullptr_t) {}
  // Tells `observer`, which outlives the trace, unless it is nullptr.
  explicit Trace(Observer* observer) { SetObserver(observer); }
  ~Trace();
  Trace(const Trace&) = delete;
  Trace& operator=(const Trace&) = delete;

  // Tells `observer`, which outlives the trace, instead; nullptr: nobody.
  void SetObserver(Observer* observer);
  // The moment of the run that this process is at. It is the process that a
  // failed check ends, so there is one for all traces.
  static RunMoment& moment() { return *moment_; }
  // From now on that is kept in `place`, which outlives all traces. In memory
  // that processes share it outlives this process, too.
  static void KeepMomentIn(RunMoment& place) { moment_ = &place; }

  // Whether somebody wants lines: their text need not be made otherwise.
  bool watched() const { return watched_; }

  // Describes a frame between servers, for observers.
  using FrameText = std::string (*)(absl::string_view frame);
  void SetFrameText(FrameText text) { frame_text_ = text; }
  std::string TextOf(absl::string_view frame) const {
    return frame_text_ == nullptr ? "" : frame_text_(frame);
  }

  // An event is about to run. `frame` and `text` are for observers.
  void Begin(Instant now, const EventLabel& label, uint64_t frame = 0,
             absl::string_view text = {}) {
    ++events_;
    now_ = now;
    *moment_ = {events_, now_, label};
    Fold(label);
    Show(label, text, frame);
  }

  // Something happened within the present event. `text` is hashed as well.
  void Note(const EventLabel& label, absl::string_view text = {},
            uint64_t frame = 0) {
    Fold(label);
    if (!text.empty()) FoldText(text);
    Show(label, text, frame);
  }

  // The same, but observers are told `shown`, which is not hashed.
  void NoteAs(const EventLabel& label, absl::string_view text,
              absl::string_view shown) {
    Fold(label);
    if (!text.empty()) FoldText(text);
    Show(label, shown);
  }

  // The same for observers only.
  void Show(const EventLabel& label, absl::string_view text = {},
            uint64_t frame = 0) {
    if (!watched_) return;
    observer_->OnLine({events_, now_, label, frame, text});
  }

  // Tells observers what happened to a client or an object. `kind` is kInvoke
  // or a later kind, and `server` may be kWorld. A track has at most one
  // operation in progress. For objects, the first word of `text` is the new
  // status.
  void ShowOn(absl::string_view track, EventKind kind, NodeNumber server,
              absl::string_view text) {
    if (!watched_) return;
    observer_->OnLine({events_, now_, {kind, server}, 0, text, track});
  }

  // A node's file operation.
  void File(NodeNumber node, absl::string_view operation,
            absl::string_view path, uint64_t size);

  // Where a node stands after the present event.
  void State(NodeNumber node, const Standing& standing);

  uint64_t events() const { return events_; }
  uint64_t hash() const { return hash_; }

 private:
  struct HashedPath {
    std::string path;
    uint64_t hash = 0;
  };

  void Fold(uint64_t word) { hash_ = Mix64(hash_ ^ word); }
  void Fold(const EventLabel& label) {
    Fold(static_cast<uint64_t>(label.kind) | uint64_t{label.node} << 8 |
         uint64_t{label.peer} << 16 | uint64_t{label.amount} << 32);
    Fold(static_cast<uint64_t>(now_.nanoseconds()));
  }
  void FoldText(absl::string_view text);
  void FoldPath(NodeNumber node, absl::string_view path);

  static inline RunMoment own_moment_;
  static inline RunMoment* moment_ = &own_moment_;

  std::unique_ptr<Observer> printer_;
  Observer* observer_ = nullptr;
  bool watched_ = false;
  FrameText frame_text_ = nullptr;
  Instant now_;
  uint64_t events_ = 0;
  uint64_t hash_ = 0;
  // By node. Consecutive operations usually go to the same file.
  std::array<HashedPath, kNodesMax + 1> last_paths_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_TRACE_H_
