// The boundary between a recorded or replayed server and the outside world. The
// code on both sides is the same in either mode; only `InputLog` knows whether
// the outside is real.

#ifndef JACO_APP_RECORD_INPUT_LOG_H_
#define JACO_APP_RECORD_INPUT_LOG_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/app/record/records.h"
#include "jaco/app/record/values.h"
#include "jaco/base/time.h"
#include "jaco/env/clock.h"

namespace jaco::record {

// The kinds of inputs. Those up to kReply run a handler registered with
// InputLog::Expect.
enum class Input : uint8_t {
  kTask,
  kTimer,
  kDiskDone,
  kReply,
  kCreate,
  kStart,
  kFrame,
  kPeer,
  kRequest,
  kToken,
  kStream,
  kEtcd,
  kHealth,
  kOrder,
};
inline constexpr size_t kInputKinds = 14;
// Returns the name of `input`, such as "frame".
absl::string_view InputName(Input input);

// Receives notifications about the progress of a replay.
class Observer {
 public:
  virtual ~Observer() = default;
  // Called at the start of an event, which is an input that is not nested in
  // another input.
  virtual void OnEvent(uint64_t number, absl::Time time, Input input) = 0;
  // Receives a description of the event. `text` never contains secrets, keys or
  // values.
  virtual void OnNote(absl::string_view text) = 0;
  virtual void OnFrame(bool sent, uint64_t peer, absl::string_view frame) = 0;
};

// Holds the results of the environment calls that a job makes off the event
// loop thread. While an instance exists, InputLog::Ask on the same thread uses
// the instance instead of the input log.
class OffThreadResults {
 public:
  // `answers` is filled while recording and read during a replay. It must
  // outlive this object.
  explicit OffThreadResults(std::vector<std::string>* answers);
  ~OffThreadResults();
  OffThreadResults(const OffThreadResults&) = delete;
  OffThreadResults& operator=(const OffThreadResults&) = delete;

 private:
  friend class InputLog;
  std::vector<std::string>* const answers_;
  size_t next_ = 0;
};

// Must be used on the event loop thread, except for `Ask`, `Now` and WallNow.
class InputLog {
 public:
  using Handler = absl::AnyInvocable<void(Unpacker& arguments)>;

  // The first constructor records and the second replays. The arguments must
  // outlive the input log.
  InputLog(Sink* sink, const env::Clock* clock) : sink_(sink), clock_(clock) {}
  InputLog(Source* source, Observer* observer)
      : source_(source), observer_(observer) {}

  bool replays() const { return source_ != nullptr; }
  // Returns the observer, or null while recording.
  Observer* observer() const { return observer_; }

  // ---- From the outside to the server.

  void On(Input input, Handler handler) {
    handlers_.at(static_cast<size_t>(input)) = std::move(handler);
  }
  // Records the input and runs its handler.
  template <typename... Arguments>
  void Enter(Input input, const Arguments&... arguments) {
    EnterPacked(input, Packer::Pack(arguments...));
  }
  // Registers `handler` and returns a number. The handler runs when an input
  // with that number is entered, and receives the remaining arguments.
  uint64_t Expect(Handler handler);
  void Forget(uint64_t number);

  // ---- From the server to the outside. A replay never calls `outside`.

  // Calls `outside` and records its result. In a replay, returns the recorded
  // result.
  template <typename T>
  T Ask(absl::FunctionRef<T()> outside) {
    if (replays()) {
      const std::string bytes = TakeAnswer();
      return bytes.empty() ? T() : Unpacker(bytes).Take<T>();
    }
    T answer = outside();
    PutAnswer(Packer::Pack(answer));
    return answer;
  }
  Instant Now();
  absl::Time WallNow();
  // Calls `outside`, which may submit nested inputs. A replay runs those inputs
  // at the same point.
  void CallOut(absl::FunctionRef<void()> outside);
  // Adds `fact` to a checksum that detects when a replay diverges from the
  // recording.
  void Check(uint64_t fact);

  // These two methods are called when the server is destroyed.
  void StopRecording();
  void ForgetAll();

  // ---- Replay.

  // Runs the next event. Returns false at the end of the recording or after a
  // divergence; see divergence().
  bool PlayEvent();
  uint64_t events() const { return events_; }
  // Returns how the server diverged from the recording, or an empty string.
  const std::string& divergence() const { return divergence_; }
  void Diverge(absl::string_view how);

 private:
  struct Head {
    Input input = Input::kTask;
    uint64_t call_out = 0;  // enclosing CallOut; 0 if none
    uint32_t checks = 0;
    // The time since the previous input, by the monotonic and the wall clock.
    int64_t later_ns = 0;
    int64_t wall_later_ns = 0;
  };

  void EnterPacked(Input input, const std::string& arguments);
  void Run(const Head& head, absl::string_view arguments);
  // Runs the next record if it is an input nested in `call_out`. Returns true
  // if it ran.
  bool PlayInput(uint64_t call_out);
  std::string TakeAnswer();
  void PutAnswer(std::string bytes);
  bool IsInside() const;

  Sink* sink_ = nullptr;
  const env::Clock* const clock_ = nullptr;
  Source* const source_ = nullptr;
  Observer* const observer_ = nullptr;
  std::array<Handler, kInputKinds> handlers_;
  std::map<uint64_t, Handler> expected_;
  uint64_t numbers_ = 0;
  uint64_t call_outs_ = 0;
  uint64_t call_out_ = 0;  // the CallOut in progress
  uint64_t checks_ = 0;
  // The time of the last input, by the monotonic and the wall clock.
  int64_t now_ns_ = 0;
  int64_t wall_ns_ = 0;
  uint64_t events_ = 0;
  std::string divergence_;
};

}  // namespace jaco::record

#endif  // JACO_APP_RECORD_INPUT_LOG_H_
