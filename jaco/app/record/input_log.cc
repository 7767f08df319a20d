#include "jaco/app/record/input_log.h"

#include "absl/strings/str_cat.h"
#include "jaco/base/prng.h"

namespace jaco::record {
namespace {

// Set while this thread runs the server to handle an input. At other times the
// program only reads from the server, so the results of calls to the
// environment need not be recorded.
thread_local const InputLog* inside = nullptr;
thread_local OffThreadResults* side = nullptr;

constexpr std::array<absl::string_view, kInputKinds> kInputNames = {
    "task", "timer",   "disk-done", "reply",  "create", "start",  "frame",
    "peer", "request", "token",     "stream", "etcd",   "health", "order"};

}  // namespace

absl::string_view InputName(Input input) {
  return kInputNames.at(static_cast<size_t>(input));
}

OffThreadResults::OffThreadResults(std::vector<std::string>* answers)
    : answers_(answers) {
  side = this;
}
OffThreadResults::~OffThreadResults() { side = nullptr; }

bool InputLog::IsInside() const { return inside == this && side == nullptr; }

// Writes the input to the file before running it, because it may crash the
// process.
void InputLog::EnterPacked(Input input, const std::string& arguments) {
  const Head head{input, call_out_, static_cast<uint32_t>(checks_),
                  clock_->Now().nanoseconds() - now_ns_,
                  absl::ToUnixNanos(clock_->WallNow()) - wall_ns_};
  if (sink_ != nullptr) {
    sink_->Add(Record::Tag::kInput, Packer::Pack(head) + arguments);
    sink_->Flush();
  }
  Run(head, arguments);
}

void InputLog::Run(const Head& head, absl::string_view arguments) {
  now_ns_ += head.later_ns;
  wall_ns_ += head.wall_later_ns;
  if (head.call_out == 0 && observer_ != nullptr) {
    observer_->OnEvent(++events_, absl::FromUnixNanos(wall_ns_), head.input);
  }
  const InputLog* const before = std::exchange(inside, this);
  Unpacker unpacker(arguments);
  if (head.input > Input::kReply) {
    handlers_.at(static_cast<size_t>(head.input))(unpacker);
  } else if (auto expected = expected_.extract(unpacker.Take<uint64_t>())) {
    expected.mapped()(unpacker);
  } else if (replays()) {
    Diverge(absl::StrCat("the server does not expect this input ",
                         InputName(head.input)));
  }
  inside = before;
}

uint64_t InputLog::Expect(Handler handler) {
  if (sink_ != nullptr && !IsInside()) {
    sink_->Add(Record::Tag::kEnd,
               "the server was called in a way that is not recorded");
    StopRecording();
  }
  expected_.emplace(++numbers_, std::move(handler));
  return numbers_;
}

// Extracts the handler before destroying it, because its destructor may call
// `Forget` for other handlers.
void InputLog::Forget(uint64_t number) {
  const auto forgotten = expected_.extract(number);
}

void InputLog::StopRecording() {
  if (sink_ != nullptr) std::exchange(sink_, nullptr)->Flush();
}

void InputLog::ForgetAll() {
  while (!expected_.empty()) Forget(expected_.begin()->first);
}

void InputLog::PutAnswer(std::string bytes) {
  if (side != nullptr) {
    side->answers_->push_back(std::move(bytes));
  } else if (IsInside() && sink_ != nullptr) {
    sink_->Add(Record::Tag::kAnswer, bytes);
  }
}

// The results of the last event are missing if that event crashed the process.
std::string InputLog::TakeAnswer() {
  if (side != nullptr) {
    if (side->next_ < side->answers_->size())
      return (*side->answers_)[side->next_++];
    Diverge("a disk job requests more inputs than were recorded");
    return "";
  }
  const Record* record = IsInside() ? source_->Peek() : nullptr;
  if (record == nullptr || record->tag == Record::Tag::kEnd) return "";
  if (record->tag != Record::Tag::kAnswer) {
    Diverge("the server requests more inputs than were recorded");
    return "";
  }
  std::string bytes = record->bytes;
  source_->Pop();
  return bytes;
}

// Records times relative to the last input to save space. Other threads do not
// know that time and record absolute values.
Instant InputLog::Now() {
  const int64_t base =
      side == nullptr && (IsInside() || replays()) ? now_ns_ : 0;
  return Instant::FromNanoseconds(
      base + Ask<int64_t>([&] { return clock_->Now().nanoseconds() - base; }));
}

absl::Time InputLog::WallNow() {
  const int64_t base =
      side == nullptr && (IsInside() || replays()) ? wall_ns_ : 0;
  return absl::FromUnixNanos(base + Ask<int64_t>([&] {
                               return absl::ToUnixNanos(clock_->WallNow()) -
                                      base;
                             }));
}

void InputLog::CallOut(absl::FunctionRef<void()> outside) {
  const uint64_t before = std::exchange(call_out_, ++call_outs_);
  const InputLog* const was_inside = std::exchange(inside, nullptr);
  if (replays()) {
    while (PlayInput(call_out_)) {
    }
  } else {
    outside();
  }
  inside = was_inside;
  call_out_ = before;
}

void InputLog::Check(uint64_t fact) { checks_ = Mix64(checks_ ^ fact) + 1; }

void InputLog::Diverge(absl::string_view how) {
  if (divergence_.empty()) divergence_ = std::string(how);
}

bool InputLog::PlayInput(uint64_t call_out) {
  const Record* record = source_->Peek();
  if (record == nullptr || record->tag != Record::Tag::kInput ||
      !divergence_.empty())
    return false;
  Unpacker unpacker(record->bytes);
  const auto head = unpacker.Take<Head>();
  if (head.call_out != call_out) return false;
  if (!unpacker.ok() || static_cast<size_t>(head.input) >= kInputKinds) {
    Diverge("this build does not know the input");
  } else if (head.checks != static_cast<uint32_t>(checks_)) {
    Diverge(
        "the server's messages, responses or timers differ from the recording");
  }
  if (!divergence_.empty()) return false;
  const std::string arguments(unpacker.rest());
  source_->Pop();
  Run(head, arguments);
  return true;
}

bool InputLog::PlayEvent() {
  if (PlayInput(/*call_out=*/0)) return true;
  const Record* left = source_->Peek();
  if (left != nullptr && left->tag != Record::Tag::kEnd)
    Diverge("the server requests fewer inputs than were recorded");
  return false;
}

}  // namespace jaco::record
