// Answers of Nomad's API, as commands read them.

#ifndef JACO_RESOURCES_JOB_COMMAND_ANSWER_H_
#define JACO_RESOURCES_JOB_COMMAND_ANSWER_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"

// The library's header takes the compiler seconds for each source.
namespace boost::json {
class value;  // NOLINT(readability-identifier-naming): the library's
}  // namespace boost::json

namespace jaco::cmd {

// A part of an answer, which it keeps alive. Nomad leaves empty members out or
// writes null, so a part that is missing or of another type reads as empty.
class Json {
 public:
  Json() = default;  // null

  // nullopt: `text` is no JSON.
  static std::optional<Json> Parse(absl::string_view text);

  Json operator[](absl::string_view name) const;
  std::vector<Json> Items() const;
  std::vector<std::pair<std::string, Json>> Members() const;

  std::string Text() const;
  // Within 2^48 of zero, so that sums do not overflow.
  int64_t Number() const;
  int64_t Nanoseconds() const;
  bool IsTrue() const;
  bool IsNull() const;
  bool IsList() const;

  std::string Serialize() const;

 private:
  Json Part(const boost::json::value& part) const;

  std::shared_ptr<const boost::json::value> value_;
};

// `text` as a string of JSON.
std::string JsonString(absl::string_view text);
// `texts` as a list of JSON.
std::string JsonStrings(const std::vector<std::string>& texts);

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_JOB_COMMAND_ANSWER_H_
