// A JSON reader for the CLI's responses from Nomad's API.

#ifndef JACO_CLI_COMMAND_ANSWER_H_
#define JACO_CLI_COMMAND_ANSWER_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"

// Forward-declared, because Boost.JSON's header adds seconds to the compile
// time of each source file.
namespace boost::json {
class value;  // NOLINT(readability-identifier-naming): the library's
}  // namespace boost::json

namespace jaco::cmd {

// A JSON value within a response. Each Json object keeps the whole response
// alive. Nomad omits empty members or writes null, so a value that is missing
// or has the wrong type reads as empty.
class Json {
 public:
  Json() = default;  // Creates a null value.

  // Returns nullopt if `text` is not valid JSON.
  static std::optional<Json> Parse(absl::string_view text);

  Json operator[](absl::string_view name) const;
  std::vector<Json> Items() const;
  std::vector<std::pair<std::string, Json>> Members() const;

  std::string Text() const;
  // Returns the integer clamped to [-2^48, 2^48], so that sums cannot overflow.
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

// Returns `text` as a JSON string.
std::string JsonString(absl::string_view text);
// Returns `texts` as a JSON array.
std::string JsonStrings(const std::vector<std::string>& texts);

}  // namespace jaco::cmd

#endif  // JACO_CLI_COMMAND_ANSWER_H_
