#include "jaco/server/crypto/bcrypt_hash.h"

#include <crypt.h>
#include <sodium.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"

namespace jaco::server {
namespace {

bool IsBcryptBase64(absl::string_view text) {
  return std::all_of(text.begin(), text.end(), [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '.' || c == '/';
  });
}

}  // namespace

bool IsBcryptSetting(absl::string_view setting) {
  if (setting.size() != kBcryptSettingBytes) return false;
  const absl::string_view version = setting.substr(0, 4);
  const absl::string_view cost = setting.substr(4, 2);
  return (version == "$2a$" || version == "$2b$" || version == "$2y$") &&
         cost >= "04" && cost <= "31" && cost[1] >= '0' && cost[1] <= '9' &&
         setting[6] == '$' && IsBcryptBase64(setting.substr(7));
}

bool IsBcryptHash(absl::string_view hash) {
  constexpr size_t kHashBytes = 60;
  return hash.size() == kHashBytes &&
         IsBcryptSetting(hash.substr(0, kBcryptSettingBytes)) &&
         IsBcryptBase64(hash.substr(kBcryptSettingBytes));
}

std::string MakeBcryptSetting(uint32_t cost, absl::string_view salt) {
  char setting[CRYPT_GENSALT_OUTPUT_SIZE] = {};
  const char* const made =
      crypt_gensalt_rn("$2a$", cost, salt.data(), static_cast<int>(salt.size()),
                       setting, sizeof(setting));
  JACO_CHECK(made != nullptr);
  return setting;
}

std::string BcryptHash(absl::string_view password, absl::string_view setting) {
  JACO_CHECK(IsBcryptSetting(setting));
  if (absl::StrContains(password, '\0')) return "*";
  // etcd hashes all versions alike. libcrypt treats some passwords that are not
  // ASCII differently in version 2a.
  const std::string standard = absl::StrCat("$2b$", setting.substr(4));
  std::string phrase(password.substr(0, kBcryptPasswordBytesMax));
  const auto scratch = std::make_unique<crypt_data>();
  const char* const hash = crypt_rn(phrase.c_str(), standard.c_str(),
                                    scratch.get(), sizeof(crypt_data));
  sodium_memzero(phrase.data(), phrase.size());
  return hash == nullptr ? "*"
                         : absl::StrCat(setting, hash + kBcryptSettingBytes);
}

}  // namespace jaco::server
