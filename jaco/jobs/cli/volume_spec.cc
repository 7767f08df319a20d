#include "jaco/jobs/cli/volume_spec.h"

#include <boost/json.hpp>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"
#include "jaco/hcl/hcl_tree.h"
#include "jaco/hcl/tree.h"

namespace jaco::jobs::cli {
namespace {

// A key of the file, and its member in the API.
using SpecKey = std::pair<const char*, const char*>;
constexpr SpecKey kVolumeKeys[] = {{"id", "ID"},
                                   {"name", "Name"},
                                   {"namespace", "Namespace"},
                                   {"plugin_id", "PluginID"},
                                   {"node_id", "NodeID"},
                                   {"node_pool", "NodePool"},
                                   {"host_path", "HostPath"}};
constexpr SpecKey kCapabilityKeys[] = {{"access_mode", "AccessMode"},
                                       {"attachment_mode", "AttachmentMode"}};
constexpr SpecKey kConstraintKeys[] = {
    {"attribute", "LTarget"}, {"operator", "Operand"}, {"value", "RTarget"}};
constexpr SpecKey kParameterKeys[] = {
    {"mode", "mode"}, {"uid", "uid"}, {"gid", "gid"}};

class VolumeSpecReader {
 public:
  using Value = hcl::Value;

  // `source` must outlive the reader.
  explicit VolumeSpecReader(hcl::Source* source) : source_(*source) {}

  boost::json::object Read(const Value& body) {
    boost::json::object volume;
    boost::json::array capabilities;
    boost::json::array constraints;
    for (const Value& item : body.items) {
      if (item.name == "type") {
        if (item.text != "host")
          source_.Fail(item.line,
                       "only volumes of the type \"host\" are supported");
      } else if (item.name == "capability") {
        capabilities.push_back(Block(item, kCapabilityKeys));
      } else if (item.name == "constraint") {
        constraints.push_back(Block(item, kConstraintKeys));
      } else if (item.name == "parameters") {
        volume["Parameters"] = Block(item, kParameterKeys);
      } else if (item.name == "capacity_min") {
        volume["RequestedCapacityMinBytes"] = Bytes(item);
      } else if (item.name == "capacity_max") {
        volume["RequestedCapacityMaxBytes"] = Bytes(item);
      } else {
        Copy(item, kVolumeKeys, volume);
      }
    }
    volume["RequestedCapabilities"] = std::move(capabilities);
    volume["Constraints"] = std::move(constraints);
    return volume;
  }

 private:
  void Copy(const Value& item, absl::Span<const SpecKey> keys,
            boost::json::object& to) {
    std::vector<std::string> known;
    for (const auto& [key, member] : keys) {
      known.emplace_back(key);
      if (item.name != key) continue;
      if (!item.IsScalar()) source_.Fail(item.line, key, " must be a string");
      to[member] = item.text;
      return;
    }
    source_.Fail(item.line, hcl::Quoted(item.name), " is not known here",
                 hcl::DidYouMean(item.name, known));
  }

  boost::json::object Block(const Value& block,
                            absl::Span<const SpecKey> keys) {
    if (block.kind != Value::kObject) {
      source_.Fail(block.line, block.name, " must be a block");
    }
    boost::json::object object;
    for (const Value& item : block.items) Copy(item, keys, object);
    return object;
  }

  int64_t Bytes(const Value& item) {
    const std::string lower = absl::AsciiStrToLower(item.text);
    absl::string_view text = absl::StripSuffix(lower, "b");
    const double base = absl::ConsumeSuffix(&text, "i") ? 1024 : 1000;
    const size_t unit = text.empty()
                            ? std::string::npos
                            : absl::string_view("kmgtp").find(text.back());
    double scale = 1;
    if (unit != std::string::npos) {
      text.remove_suffix(1);
      scale = std::pow(base, static_cast<double>(unit + 1));
    }
    double number = 0;
    if (absl::SimpleAtod(text, &number) && number >= 0 &&
        number * scale < 1e18) {
      return static_cast<int64_t>(number * scale);
    }
    source_.Fail(item.line, item.name, " must be a size such as \"10GiB\"");
    return 0;
  }

  hcl::Source& source_;
};

}  // namespace

absl::StatusOr<std::string> VolumeSpecToJson(absl::string_view name,
                                             absl::string_view bytes) {
  auto text = hcl::TextOfFile(name, bytes);
  if (!text.ok()) return text.status();
  // Nomad reads these files as HCL 1, in which "${" is plain text.
  absl::StrReplaceAll({{"$${", "$${"}, {"${", "$${"}}, &*text);
  hcl::Source source(name, *text);
  const boost::json::object volume =
      VolumeSpecReader(&source).Read(hcl::ReadHcl(source));
  if (!source.ok()) return source.status();
  return boost::json::serialize(volume);
}

}  // namespace jaco::jobs::cli
