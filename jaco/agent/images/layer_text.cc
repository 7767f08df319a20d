#include "jaco/agent/images/layer_text.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "absl/strings/ascii.h"

namespace jaco::agent {
namespace {

constexpr size_t kLayerIdDigits = 64;

boost::json::value JsonOrNull(absl::string_view text) {
  boost::json::error_code error;
  return boost::json::parse({text.data(), text.size()}, error);
}

// Returns the layer ID in a field of `entry`, an empty string if the field is
// absent, or nullopt if the entry is malformed.
std::optional<std::string> LayerIdIn(const boost::json::value& entry,
                                     const char* field) {
  if (!entry.is_object()) return std::nullopt;
  const auto* const value = entry.get_object().if_contains(field);
  if (value == nullptr) return "";
  if (!value->is_string()) return std::nullopt;
  std::string id(value->get_string().data(), value->get_string().size());
  if (!IsLayerId(id)) return std::nullopt;
  return id;
}

std::optional<LayerRecord> LayerRecordOf(const boost::json::value& entry) {
  const auto id = LayerIdIn(entry, "id"), parent = LayerIdIn(entry, "parent");
  if (!id || id->empty() || !parent) return std::nullopt;
  return LayerRecord{*id, *parent, boost::json::serialize(entry)};
}

std::optional<LayerRecord> FindLayerRecord(const boost::json::value& layers,
                                           const std::string& id) {
  if (!layers.is_array()) return std::nullopt;
  for (const boost::json::value& entry : layers.get_array()) {
    if (LayerIdIn(entry, "id") == id) return LayerRecordOf(entry);
  }
  return std::nullopt;
}

}  // namespace

bool IsLayerId(absl::string_view text) {
  return text.size() == kLayerIdDigits &&
         std::all_of(text.begin(), text.end(), absl::ascii_isxdigit);
}

std::optional<LayerRecord> ParseLayerRecord(absl::string_view text) {
  return LayerRecordOf(JsonOrNull(text));
}

std::optional<std::vector<LayerRecord>> ParseLayerChain(
    absl::string_view images_json, absl::string_view layers_json) {
  const boost::json::value images = JsonOrNull(images_json);
  const boost::json::value layers = JsonOrNull(layers_json);
  if (!images.is_array() || images.get_array().size() != 1) return std::nullopt;
  const auto top = LayerIdIn(images.get_array()[0], "layer");
  if (!top) return std::nullopt;
  std::vector<LayerRecord> chain;
  for (std::string id = *top; !id.empty(); id = chain.back().parent) {
    const auto record = FindLayerRecord(layers, id);
    if (!record || chain.size() == kImageLayersMax) return std::nullopt;
    chain.push_back(*record);
  }
  std::reverse(chain.begin(), chain.end());
  return chain;
}

}  // namespace jaco::agent
