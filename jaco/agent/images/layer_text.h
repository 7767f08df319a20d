// Parsers for the index files of containers-storage, the format in which skopeo
// writes unpacked layers.

#ifndef JACO_AGENT_IMAGES_LAYER_TEXT_H_
#define JACO_AGENT_IMAGES_LAYER_TEXT_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace jaco::agent {

// The paths of all layers must fit in one page of mount options.
inline constexpr size_t kImageLayersMax = 200;

struct LayerRecord {
  // A SHA-256 digest of the contents of this layer and of all layers below it.
  std::string id;
  std::string parent;  // Empty for the lowest layer.
  std::string json;    // The layer's whole entry in layers.json.
};

// Returns true if `text` consists of 64 hexadecimal digits.
bool IsLayerId(absl::string_view text);

// Parses one entry of layers.json. Returns nullopt if it is malformed.
std::optional<LayerRecord> ParseLayerRecord(absl::string_view text);

// Returns the layers of the only image in `images_json`, lowest first. Returns
// nullopt if a file is malformed, a layer is missing, or the image has more
// than kImageLayersMax layers.
std::optional<std::vector<LayerRecord>> ParseLayerChain(
    absl::string_view images_json, absl::string_view layers_json);

}  // namespace jaco::agent

#endif  // JACO_AGENT_IMAGES_LAYER_TEXT_H_
