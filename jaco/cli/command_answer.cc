#include "jaco/cli/command_answer.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

namespace jaco::cmd {

std::optional<Json> Json::Parse(absl::string_view text) {
  boost::json::error_code error;
  auto value = boost::json::parse({text.data(), text.size()}, error);
  if (error) return std::nullopt;
  Json whole;
  whole.value_ = std::make_shared<boost::json::value>(std::move(value));
  return whole;
}

Json Json::Part(const boost::json::value& part) const {
  Json json;
  json.value_ = {value_, &part};
  return json;
}

Json Json::operator[](absl::string_view name) const {
  if (value_ == nullptr || !value_->is_object()) return {};
  const auto* member =
      value_->get_object().if_contains({name.data(), name.size()});
  return member == nullptr ? Json() : Part(*member);
}

std::vector<Json> Json::Items() const {
  std::vector<Json> items;
  if (!IsList()) return items;
  for (const auto& item : value_->get_array()) items.push_back(Part(item));
  return items;
}

std::vector<std::pair<std::string, Json>> Json::Members() const {
  std::vector<std::pair<std::string, Json>> members;
  if (value_ == nullptr || !value_->is_object()) return members;
  for (const auto& member : value_->get_object()) {
    members.emplace_back(std::string(member.key()), Part(member.value()));
  }
  return members;
}

std::string Json::Text() const {
  if (value_ == nullptr || !value_->is_string()) return "";
  return {value_->get_string().data(), value_->get_string().size()};
}

int64_t Json::Number() const {
  constexpr int64_t kNumberMax = int64_t{1} << 48;
  return std::clamp(Nanoseconds(), -kNumberMax, kNumberMax);
}

int64_t Json::Nanoseconds() const {
  return value_ != nullptr && value_->is_int64() ? value_->get_int64() : 0;
}

bool Json::IsTrue() const {
  return value_ != nullptr && value_->is_bool() && value_->get_bool();
}

bool Json::IsNull() const { return value_ == nullptr || value_->is_null(); }

bool Json::IsList() const { return value_ != nullptr && value_->is_array(); }

std::string Json::Serialize() const {
  return value_ == nullptr ? "null" : boost::json::serialize(*value_);
}

std::string JsonString(absl::string_view text) {
  return boost::json::serialize(
      boost::json::string_view(text.data(), text.size()));
}

std::string JsonStrings(const std::vector<std::string>& texts) {
  std::string list;
  for (const std::string& text : texts) {
    list += (list.empty() ? "" : ",") + JsonString(text);
  }
  return "[" + list + "]";
}

}  // namespace jaco::cmd
