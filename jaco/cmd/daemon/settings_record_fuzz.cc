// Fuzzes the comparison of recorded settings with their file. The input is both
// the record and the file.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "jaco/base/check.h"
#include "jaco/cmd/daemon/running_settings.h"

namespace {

// Every file of this host has the same text.
class UniformHost : public jaco::cmd::ConfigHost {
 public:
  explicit UniformHost(absl::string_view text) : text_(text) {}

  std::string Name() const override { return "host"; }
  absl::StatusOr<std::optional<std::string>> ReadFile(
      const std::string&, size_t bytes_max) const override {
    return std::string(text_.substr(0, bytes_max));
  }
  absl::StatusOr<std::string> CheckPrivate(absl::string_view,
                                           const std::string&) const override {
    return "";
  }
  absl::StatusOr<std::string> AbsolutePath(
      const std::string& path) const override {
    return path;
  }
  uint64_t DiskBytes(const std::string&) const override { return 0; }
  std::optional<int64_t> MemoryBytes() const override { return std::nullopt; }

 private:
  const absl::string_view text_;
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const absl::string_view text(reinterpret_cast<const char*>(data), size);
  const UniformHost host(text);
  jaco::cmd::CompareSettings(text, host);
  const auto drift = jaco::cmd::CompareSettings(
      jaco::cmd::RecordSettings({"/nowhere/jacod.yaml"}, host), host);
  JACO_CHECK(!drift || drift->changed.empty());
  return 0;
}
