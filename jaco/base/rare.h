// Marks situations that are rare and therefore likely to hide bugs:
//
//   if (start == compacted) JACO_RARE("watch: starts at the compacted
//   revision");
//
// The simulator reports which of them a hunt has reached. Marked code never
// reads the counts, so a mark does not change a run.

#ifndef JACO_BASE_RARE_H_
#define JACO_BASE_RARE_H_

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace jaco {

// A named counter. All situations of a program are registered before main().
class RareSituation {
 public:
  explicit RareSituation(const char* name) noexcept
      : name_(name), next_(std::exchange(first_, this)) {}

  // May be called on any thread.
  void Hit() { hits_.fetch_add(1, std::memory_order_relaxed); }

  const char* name() const { return name_; }
  uint64_t hits() const { return hits_.load(std::memory_order_relaxed); }

  // The situations form a list whose order depends on the linker.
  static const RareSituation* first() { return first_; }
  const RareSituation* next() const { return next_; }

 private:
  static inline const RareSituation* first_ = nullptr;

  const char* const name_;
  const RareSituation* const next_;
  std::atomic<uint64_t> hits_ = 0;
};

namespace rare_internal {

// A string literal as a template argument.
template <size_t kSize>
struct Name {
  explicit constexpr Name(const char (&literal)[kSize]) {
    std::copy_n(literal, kSize, text);
  }
  char text[kSize] = {};
};

template <Name kName>
inline RareSituation situation(kName.text);

}  // namespace rare_internal
}  // namespace jaco

// `name` is a string literal of the form "area: what happens".
#define JACO_RARE(name) \
  ::jaco::rare_internal::situation<::jaco::rare_internal::Name(name)>.Hit()

#endif  // JACO_BASE_RARE_H_
