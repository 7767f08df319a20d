#include "jaco/agent/images/manifest_text.h"

#include <sodium.h>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/agent/images/layer_text.h"
#include "jaco/jobs/model/blob_digest.h"

namespace jaco::agent {
namespace {

boost::json::value DocumentOrNull(absl::string_view text) {
  boost::json::error_code error;
  return boost::json::parse({text.data(), text.size()}, error);
}

boost::json::value MemberOrNull(const boost::json::value& object,
                                const char* name) {
  const auto* member =
      object.is_object() ? object.get_object().if_contains(name) : nullptr;
  return member == nullptr ? boost::json::value() : *member;
}

std::string TextOrEmpty(const boost::json::value& value) {
  return value.is_string() ? value.get_string().c_str() : "";
}

bool ManifestLists(const std::string& text, const char* member,
                   const std::string& digest) {
  const auto matches = [&digest](const boost::json::value& descriptor) {
    return TextOrEmpty(MemberOrNull(descriptor, "digest")) == digest;
  };
  const boost::json::value listed = MemberOrNull(DocumentOrNull(text), member);
  return listed.is_array() ? absl::c_any_of(listed.get_array(), matches)
                           : matches(listed);
}

// Returns `text` if it is safe in a header and in a quoted string.
std::string IfPlainWord(absl::string_view text) {
  const bool is_plain = absl::c_all_of(text, [](char c) {
    return absl::ascii_isgraph(c) && c != '"' && c != '\\';
  });
  return std::string(is_plain ? text : "");
}

std::string ChallengeParameter(absl::string_view line,
                               const std::string& name) {
  const size_t at = line.find(name + "=\"");
  if (at == line.npos) return "";
  line.remove_prefix(at + name.size() + 2);
  return IfPlainWord(line.substr(0, line.find('"')));
}

}  // namespace

// OpenSSL would spend 2 ms of each task's start on loading its providers.
std::string HexDigestOf(absl::string_view text) {
  unsigned char digest[crypto_hash_sha256_BYTES];
  crypto_hash_sha256(
      digest, reinterpret_cast<const unsigned char*>(text.data()), text.size());
  return absl::BytesToHexString(
      {reinterpret_cast<char*>(digest), sizeof(digest)});
}

std::vector<std::string> DigestsOfImage(
    absl::string_view config, const std::vector<std::string>& manifests) {
  std::vector<std::string> digests = {"sha256:" + HexDigestOf(config)};
  for (const char* member : {"config", "manifests"}) {
    const auto parent = absl::c_find_if(manifests, [&](const std::string& one) {
      return ManifestLists(one, member, digests.back());
    });
    if (parent == manifests.end()) break;
    digests.push_back("sha256:" + HexDigestOf(*parent));
  }
  return digests;
}

std::optional<std::vector<std::string>> LayersOfConfig(
    absl::string_view config) {
  const boost::json::value list =
      MemberOrNull(MemberOrNull(DocumentOrNull(config), "rootfs"), "diff_ids");
  if (!list.is_array() || list.get_array().size() > kImageLayersMax)
    return std::nullopt;
  std::vector<std::string> layers;
  for (const boost::json::value& one : list.get_array()) {
    const std::string digest = TextOrEmpty(one);
    if (!jobs::IsBlobDigest(digest)) return std::nullopt;
    layers.emplace_back(absl::StripPrefix(digest, "sha256:"));
  }
  return layers;
}

std::string UncompressedManifest(absl::string_view config,
                                 const std::vector<std::string>& layers) {
  constexpr char kType[] = R"({"mediaType":"application/vnd.oci.image.)";
  std::string list;
  for (const std::string& layer : layers) {
    absl::StrAppend(&list, list.empty() ? "" : ",", kType,
                    R"(layer.v1.tar","size":-1,"digest":"sha256:)", layer,
                    "\"}");
  }
  return absl::StrCat(kType, R"(manifest.v1+json","schemaVersion":2,"config":)",
                      kType, R"(config.v1+json","size":)", config.size(),
                      R"(,"digest":"sha256:)", HexDigestOf(config),
                      R"("},"layers":[)", list, "]}");
}

RegistryHeaders ParseRegistryHeaders(absl::string_view text) {
  RegistryHeaders headers;
  bool is_ok = false;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    const absl::string_view value =
        absl::StripAsciiWhitespace(line.substr(line.find_first_of(": ") + 1));
    if (absl::StartsWith(line, "HTTP/")) {
      headers = {.wants_login = absl::StartsWith(value, "401")};
      is_ok = absl::StartsWith(value, "200");
    } else if (absl::StartsWithIgnoreCase(line, "docker-content-digest:")) {
      if (is_ok && jobs::IsBlobDigest(value))
        headers.digest = std::string(value);
    } else if (absl::StartsWithIgnoreCase(line, "www-authenticate: bearer ")) {
      headers.realm = ChallengeParameter(value, "realm");
      headers.service = ChallengeParameter(value, "service");
    }
  }
  return headers;
}

std::string ParseRegistryToken(absl::string_view text) {
  const boost::json::value all = DocumentOrNull(text);
  const std::string token = TextOrEmpty(MemberOrNull(all, "token"));
  return IfPlainWord(
      token.empty() ? TextOrEmpty(MemberOrNull(all, "access_token")) : token);
}

bool ConfiguresRegistry(absl::string_view text, absl::string_view registry) {
  bool in_table = false;
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    line = absl::StripAsciiWhitespace(line.substr(0, line.find('#')));
    if (absl::StartsWith(line, "["))
      in_table = absl::StrContains(line, "registr");
    if (in_table &&
        (absl::StrContains(line, registry) || absl::StrContains(line, '*')))
      return true;
  }
  return false;
}

}  // namespace jaco::agent
