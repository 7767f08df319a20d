#include "jaco/record/tape.h"

#include "absl/strings/str_cat.h"
#include "jaco/base/prng.h"

namespace jaco::record {
namespace {

// The server runs on this thread, for an input of this tape. At other times
// the program only looks at it, and the answers that it gets do not matter.
thread_local const Tape* inside = nullptr;
thread_local SideAnswers* side = nullptr;

constexpr std::array<absl::string_view, kInputKinds> kInputNames = {
    "task", "timer",   "disk-done", "reply",  "create", "start",  "frame",
    "peer", "request", "token",     "stream", "etcd",   "health", "order"};

}  // namespace

absl::string_view InputName(Input input) {
  return kInputNames.at(static_cast<size_t>(input));
}

SideAnswers::SideAnswers(std::vector<std::string>* answers)
    : answers_(answers) {
  side = this;
}
SideAnswers::~SideAnswers() { side = nullptr; }

bool Tape::IsInside() const { return inside == this && side == nullptr; }

// An input is on file before it runs: it may be the one that ends the process.
void Tape::EnterPacked(Input input, const std::string& arguments) {
  const Head head{input, call_out_, static_cast<uint32_t>(checks_),
                  clock_->Now().nanoseconds() - now_ns_,
                  absl::ToUnixNanos(clock_->WallNow()) - wall_ns_};
  if (sink_ != nullptr) {
    sink_->Add(Record::Tag::kInput, Packer::Pack(head) + arguments);
    sink_->Flush();
  }
  Run(head, arguments);
}

void Tape::Run(const Head& head, absl::string_view arguments) {
  now_ns_ += head.later_ns;
  wall_ns_ += head.wall_later_ns;
  if (head.call_out == 0 && observer_ != nullptr) {
    observer_->OnEvent(++events_, absl::FromUnixNanos(wall_ns_), head.input);
  }
  const Tape* const before = std::exchange(inside, this);
  Unpacker unpacker(arguments);
  if (head.input > Input::kReply) {
    handlers_.at(static_cast<size_t>(head.input))(unpacker);
  } else if (auto expected = expected_.extract(unpacker.Take<uint64_t>())) {
    expected.mapped()(unpacker);
  } else if (replays()) {
    Diverge(absl::StrCat("the server does not wait for this ",
                         InputName(head.input)));
  }
  inside = before;
}

uint64_t Tape::Expect(Handler handler) {
  if (sink_ != nullptr && !IsInside()) {
    sink_->Add(Record::Tag::kEnd,
               "the server was called in a way that is not recorded");
    StopRecording();
  }
  expected_.emplace(++numbers_, std::move(handler));
  return numbers_;
}

// The handler may own things that forget others as they go.
void Tape::Forget(uint64_t number) {
  const auto forgotten = expected_.extract(number);
}

void Tape::StopRecording() {
  if (sink_ != nullptr) std::exchange(sink_, nullptr)->Flush();
}

void Tape::ForgetAll() {
  while (!expected_.empty()) Forget(expected_.begin()->first);
}

void Tape::PutAnswer(std::string bytes) {
  if (side != nullptr) {
    side->answers_->push_back(std::move(bytes));
  } else if (IsInside() && sink_ != nullptr) {
    sink_->Add(Record::Tag::kAnswer, bytes);
  }
}

// The answers of the last event are missing where that ended the process.
std::string Tape::TakeAnswer() {
  if (side != nullptr) {
    if (side->next_ < side->answers_->size())
      return (*side->answers_)[side->next_++];
    Diverge("a disk job asks for more than it did");
    return "";
  }
  const Record* record = IsInside() ? source_->Peek() : nullptr;
  if (record == nullptr || record->tag == Record::Tag::kEnd) return "";
  if (record->tag != Record::Tag::kAnswer) {
    Diverge("the server asks for more than it did");
    return "";
  }
  std::string bytes = record->bytes;
  source_->Pop();
  return bytes;
}

// Times are short as differences, but other threads know no input's time.
Instant Tape::Now() {
  const int64_t base =
      side == nullptr && (IsInside() || replays()) ? now_ns_ : 0;
  return Instant::FromNanoseconds(
      base + Ask<int64_t>([&] { return clock_->Now().nanoseconds() - base; }));
}

absl::Time Tape::WallNow() {
  const int64_t base =
      side == nullptr && (IsInside() || replays()) ? wall_ns_ : 0;
  return absl::FromUnixNanos(base + Ask<int64_t>([&] {
                               return absl::ToUnixNanos(clock_->WallNow()) -
                                      base;
                             }));
}

void Tape::CallOut(absl::FunctionRef<void()> outside) {
  const uint64_t before = std::exchange(call_out_, ++call_outs_);
  const Tape* const was_inside = std::exchange(inside, nullptr);
  if (replays()) {
    while (PlayInput(call_out_)) {
    }
  } else {
    outside();
  }
  inside = was_inside;
  call_out_ = before;
}

void Tape::Check(uint64_t fact) { checks_ = Mix64(checks_ ^ fact) + 1; }

void Tape::Diverge(absl::string_view how) {
  if (divergence_.empty()) divergence_ = std::string(how);
}

bool Tape::PlayInput(uint64_t call_out) {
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
    Diverge("the server has sent, answered or planned something else");
  }
  if (!divergence_.empty()) return false;
  const std::string arguments(unpacker.rest());
  source_->Pop();
  Run(head, arguments);
  return true;
}

bool Tape::PlayEvent() {
  if (PlayInput(/*call_out=*/0)) return true;
  const Record* left = source_->Peek();
  if (left != nullptr && left->tag != Record::Tag::kEnd)
    Diverge("the server asks for less than it did");
  return false;
}

}  // namespace jaco::record
