// Fuzzes the image parsers. Their input is untrusted, because it comes from
// jobs and from the contents of images.

#include <cstddef>
#include <cstdint>
#include <string>
#include <tuple>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "jaco/agent/images/image_text.h"
#include "jaco/agent/images/layer_text.h"
#include "jaco/agent/images/manifest_text.h"
#include "jaco/base/check.h"
#include "jaco/jobs/images/image_facts.h"
#include "jaco/jobs/images/stored_login.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace agent = jaco::agent;
  const absl::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto name = agent::ParseImageName(text); name.ok()) {
    JACO_CHECK(name->path.empty() == (name->transport == "docker"));
    JACO_CHECK(!absl::StrContains(name->path, ':'));
  }
  std::ignore = agent::ParseImageConfig(text);
  const auto account =
      agent::FindAccount(text.substr(0, text.find('\n')), text, text);
  JACO_CHECK(!account.ok() || account->uid <= INT32_MAX);
  const size_t line_end = text.find('\n');
  if (const auto chain = agent::ParseLayerChain(text.substr(0, line_end),
                                                text.substr(line_end + 1))) {
    JACO_CHECK(chain->size() <= agent::kImageLayersMax);
    for (const agent::LayerRecord& layer : *chain) {
      JACO_CHECK(agent::IsLayerId(layer.id));
      std::ignore = agent::ParseLayerRecord(layer.json);
    }
  }
  std::ignore = agent::DigestsOfImage("", {std::string(text)});
  if (const auto layers = agent::LayersOfConfig(text)) {
    const std::string manifest = agent::UncompressedManifest(text, *layers);
    JACO_CHECK(agent::DigestsOfImage(text, {manifest}).size() == 2);
  }
  const agent::RegistryHeaders headers = agent::ParseRegistryHeaders(text);
  const std::string words = headers.realm + agent::ParseRegistryToken(text);
  JACO_CHECK(words.find_first_of("\"\n") == std::string::npos);
  std::ignore = agent::ConfiguresRegistry(text, "docker.io");
  JACO_CHECK(jaco::jobs::Container().ParseFromString(
      jaco::images::FactsOfConfig(text).SerializeAsString()));
  jaco::images::Target target;
  target.set_name("a:1/b");
  jaco::images::UseStoredLogin(
      "a:1", {{"jaco_compose_x613a31", absl::Base64Escape(text)}}, target);
  return 0;
}
