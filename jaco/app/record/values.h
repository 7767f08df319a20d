// Serializes values for recordings. Only the build that wrote a recording reads
// it, so a struct is encoded as its members in order, and adding a member needs
// no change here.

#ifndef JACO_APP_RECORD_VALUES_H_
#define JACO_APP_RECORD_VALUES_H_

#include <boost/pfr/core.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "google/protobuf/message_lite.h"
#include "jaco/app/server.h"
#include "jaco/base/time.h"
#include "jaco/server/crypto/keyring.h"

namespace jaco::record {

template <typename T, template <typename...> typename Template>
inline constexpr bool kIs = false;
template <template <typename...> typename Template, typename... Parts>
inline constexpr bool kIs<Template<Parts...>, Template> = true;

// Serializes values. Raw pointers are skipped.
class Packer {
 public:
  template <typename... Values>
  static std::string Pack(const Values&... values) {
    Packer packer;
    (packer.Put(values), ...);
    return std::move(packer.bytes_);
  }

 private:
  void Number(uint64_t number);
  void Text(absl::string_view text);
  void Status(const absl::Status& status);
  void Time(absl::Time time);

  template <typename T>
  void Put(const T& value) {
    if constexpr (std::is_signed_v<T>) {
      const auto wide = static_cast<int64_t>(value);
      Number(static_cast<uint64_t>(wide) << 1 ^
             static_cast<uint64_t>(wide >> 63));
    } else if constexpr (std::is_integral_v<T> || std::is_enum_v<T>) {
      Number(static_cast<uint64_t>(value));
    } else if constexpr (std::is_pointer_v<T>) {
      return;
    } else if constexpr (std::is_convertible_v<T, absl::string_view>) {
      Text(value);
    } else if constexpr (std::is_same_v<T, absl::Status>) {
      Status(value);
    } else if constexpr (std::is_same_v<T, absl::Time>) {
      Time(value);
    } else if constexpr (std::is_same_v<T, Duration>) {
      Put(value.nanoseconds());
    } else if constexpr (std::is_same_v<T, server::Keyring>) {
      Text(value.Encode());
    } else if constexpr (std::is_base_of_v<google::protobuf::MessageLite, T>) {
      Text(value.SerializeAsString());
    } else if constexpr (kIs<T, absl::StatusOr>) {
      Status(value.status());
      if (value.ok()) Put(*value);
    } else if constexpr (kIs<T, std::optional> || kIs<T, std::shared_ptr>) {
      Put(static_cast<bool>(value));
      if (value) Put(*value);
    } else if constexpr (kIs<T, std::vector>) {
      Number(value.size());
      for (const auto& item : value) Put(item);
    } else if constexpr (std::is_same_v<T, server::ServerOptions>) {
      // Boost.PFR does not support base classes.
      Put(static_cast<const server::NodeOptions&>(value));
      Put(value.keys);
      Put(value.integrity);
      Put(value.etcd_restore);
      Put(value.access);
    } else if constexpr (std::is_aggregate_v<T>) {
      boost::pfr::for_each_field(
          value, [this](const auto& field) { this->Put(field); });
    } else {
      Put(value.value());  // a strong integer
    }
  }

  std::string bytes_;
};

// Deserializes values. If the input is too short, it yields zeros and empty
// strings, and ok() returns false.
class Unpacker {
 public:
  // `bytes` must outlive this object and any string views taken from it.
  explicit Unpacker(absl::string_view bytes) : bytes_(bytes) {}

  bool ok() const { return ok_; }
  absl::string_view rest() const { return bytes_; }

  template <typename T>
  T Take() {
    T value{};
    Get(value);
    return value;
  }

 private:
  uint64_t Number();
  absl::string_view Text();
  absl::Status Status();
  absl::Time Time();
  void Get(std::shared_ptr<const server::Keyring>& keyring);

  template <typename T>
  void Get(T& value) {
    if constexpr (std::is_signed_v<T>) {
      const uint64_t number = Number();
      value = static_cast<T>(
          static_cast<int64_t>(number >> 1 ^ (0 - (number & 1))));
    } else if constexpr (std::is_integral_v<T> || std::is_enum_v<T>) {
      value = static_cast<T>(Number());
    } else if constexpr (std::is_pointer_v<T>) {
      value = nullptr;
    } else if constexpr (std::is_convertible_v<T, absl::string_view>) {
      value = T(Text());
    } else if constexpr (std::is_same_v<T, absl::Status>) {
      value = Status();
    } else if constexpr (std::is_same_v<T, absl::Time>) {
      value = Time();
    } else if constexpr (std::is_same_v<T, Duration>) {
      value = Nanoseconds(Take<int64_t>());
    } else if constexpr (std::is_base_of_v<google::protobuf::MessageLite, T>) {
      ok_ = value.ParseFromString(Take<std::string>()) && ok_;
    } else if constexpr (kIs<T, absl::StatusOr>) {
      const absl::Status status = Status();
      status.ok() ? value = Take<typename T::value_type>() : value = status;
    } else if constexpr (kIs<T, std::optional>) {
      Take<bool>() ? value = Take<typename T::value_type>()
                   : value = std::nullopt;
    } else if constexpr (kIs<T, std::shared_ptr>) {
      using Plain = std::remove_const_t<typename T::element_type>;
      value = Take<bool>() ? std::make_shared<Plain>(Take<Plain>()) : nullptr;
    } else if constexpr (kIs<T, std::vector>) {
      value.clear();
      for (uint64_t left = Number(); left > 0 && ok_; --left)
        Get(value.emplace_back());
    } else if constexpr (std::is_same_v<T, server::ServerOptions>) {
      Get(static_cast<server::NodeOptions&>(value));
      Get(value.keys);
      Get(value.integrity);
      Get(value.etcd_restore);
      Get(value.access);
    } else if constexpr (std::is_aggregate_v<T>) {
      boost::pfr::for_each_field(value,
                                 [this](auto& field) { this->Get(field); });
    } else {
      value = T(Take<decltype(value.value())>());
    }
  }

  absl::string_view bytes_;
  bool ok_ = true;
};

}  // namespace jaco::record

#endif  // JACO_APP_RECORD_VALUES_H_
