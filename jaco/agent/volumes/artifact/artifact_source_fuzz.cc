// Fuzzes the parsers of artifact sources, redirects and checksum files.

#include <cstddef>
#include <cstdint>
#include <string>
#include <tuple>

#include "absl/strings/match.h"
#include "jaco/agent/volumes/artifact/source.h"
#include "jaco/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace agent = jaco::agent;
  const std::string text(reinterpret_cast<const char*>(data), size);
  std::ignore = agent::FindChecksum(text, "a.zip");
  const auto source = agent::ParseArtifactSource({.source = text});
  if (!source.ok()) return 0;
  const std::string url = source->url.Text();
  JACO_CHECK(!absl::StrContains(url, '\n'));
  const auto again = agent::ParseHttpUrl(url);
  JACO_CHECK(again.ok() && again->Text() == url && again->credentials.empty());
  JACO_CHECK(again->host == source->url.host);
  for (const std::string& name : source->subdirectory) JACO_CHECK(name != "..");
  return 0;
}
