// The boundary of a server that is recorded or replayed. The same code stands
// on both of its sides either way; only the tape knows whether the outside is
// real.

#ifndef JACO_RECORD_TAPE_H_
#define JACO_RECORD_TAPE_H_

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
#include "jaco/base/time.h"
#include "jaco/env/clock.h"
#include "jaco/record/records.h"
#include "jaco/record/values.h"

namespace jaco::record {

// The kinds of inputs. Those up to kReply resume what Expect has noted.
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
// As "frame".
absl::string_view InputName(Input input);

// Hears of a replay as it goes.
class Observer {
 public:
  virtual ~Observer() = default;
  // An event begins: an input that no other one has caused.
  virtual void OnEvent(uint64_t number, absl::Time time, Input input) = 0;
  // The text has no secret, no key and no value.
  virtual void OnNote(absl::string_view text) = 0;
  virtual void OnFrame(bool sent, uint64_t peer, absl::string_view frame) = 0;
};

// The answers that the outside gave to work on another thread. While an object
// of this class lives, Ask on its thread is about them.
class SideAnswers {
 public:
  // `answers` are borrowed: filled while recording, read in a replay.
  explicit SideAnswers(std::vector<std::string>* answers);
  ~SideAnswers();
  SideAnswers(const SideAnswers&) = delete;
  SideAnswers& operator=(const SideAnswers&) = delete;

 private:
  friend class Tape;
  std::vector<std::string>* const answers_;
  size_t next_ = 0;
};

// Loop thread, but for Ask, Now and WallNow.
class Tape {
 public:
  using Handler = absl::AnyInvocable<void(Unpacker& arguments)>;

  // The first records, the second replays. All are borrowed.
  Tape(Sink* sink, const env::Clock* clock) : sink_(sink), clock_(clock) {}
  Tape(Source* source, Observer* observer)
      : source_(source), observer_(observer) {}

  bool replays() const { return source_ != nullptr; }
  // The result is null while recording.
  Observer* observer() const { return observer_; }

  // ---- From the outside to the server.

  void On(Input input, Handler handler) {
    handlers_.at(static_cast<size_t>(input)) = std::move(handler);
  }
  // Records the input, and has its handler run.
  template <typename... Arguments>
  void Enter(Input input, const Arguments&... arguments) {
    EnterPacked(input, Packer::Pack(arguments...));
  }
  // `handler` runs when the number is entered, with the arguments behind that.
  uint64_t Expect(Handler handler);
  void Forget(uint64_t number);

  // ---- From the server to the outside. In a replay no `outside` runs.

  // Gives what the outside answers, or answered.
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
  // The outside may enter meanwhile, and does so at the same place in a replay.
  void CallOut(absl::FunctionRef<void()> outside);
  // A replay in which the server does something else is noticed by this.
  void Check(uint64_t fact);

  // These two are for the end of the server.
  void StopRecording();
  void ForgetAll();

  // ---- A replay.

  // Runs the next event. False: there is none, or see divergence().
  bool PlayEvent();
  uint64_t events() const { return events_; }
  // Empty, or how the server has left the recorded way.
  const std::string& divergence() const { return divergence_; }
  void Diverge(absl::string_view how);

 private:
  struct Head {
    Input input = Input::kTask;
    uint64_t call_out = 0;  // during which it came; 0: none
    uint32_t checks = 0;
    int64_t later_ns = 0;  // than the input before, by each clock
    int64_t wall_later_ns = 0;
  };

  void EnterPacked(Input input, const std::string& arguments);
  void Run(const Head& head, absl::string_view arguments);
  // Runs the next record if it is an input during this call-out.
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
  uint64_t call_out_ = 0;  // that is under way
  uint64_t checks_ = 0;
  int64_t now_ns_ = 0;  // of the last input
  int64_t wall_ns_ = 0;
  uint64_t events_ = 0;
  std::string divergence_;
};

}  // namespace jaco::record

#endif  // JACO_RECORD_TAPE_H_
