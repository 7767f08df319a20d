#include "jaco/net/pki/verify_error.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "jaco/net/pki/names.h"
#include "jaco/net/pki/openssl_handles.h"

namespace jaco::net {
namespace {

// Formats `time` in UTC to the minute, because clocks are more often wrong by
// hours than by days.
std::string Text(const ASN1_TIME* time) {
  return absl::FormatTime("%Y-%m-%d %H:%M UTC", ToTime(time),
                          absl::UTCTimeZone());
}

std::string Details(int error, const X509* subject) {
  switch (error) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return absl::StrCat("it is valid from ",
                          Text(X509_get0_notBefore(subject)), " to ",
                          Text(X509_get0_notAfter(subject)));
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH: {
      const auto names = NamesOf(subject);
      if (!names.ok()) return "";
      return absl::StrCat("it is for ", absl::StrJoin(names->hosts, ", "));
    }
    default: {
      const auto names = NamesOf(subject);
      return names.ok()
                 ? absl::StrCat("it belongs to cluster ", names->cluster_id)
                 : "";
    }
  }
}

}  // namespace

std::string DescribeVerifyError(X509_STORE_CTX* context) {
  const int error = X509_STORE_CTX_get_error(context);
  const int depth = X509_STORE_CTX_get_error_depth(context);
  const bool time = error == X509_V_ERR_CERT_HAS_EXPIRED ||
                    error == X509_V_ERR_CERT_NOT_YET_VALID;
  const X509* subject = time ? X509_STORE_CTX_get_current_cert(context)
                             : X509_STORE_CTX_get0_cert(context);
  const std::string details = subject == nullptr ? "" : Details(error, subject);
  return absl::StrCat(time && depth > 0 ? "its authority's " : "",
                      X509_verify_cert_error_string(error),
                      details.empty() ? "" : ": ", details);
}

}  // namespace jaco::net
