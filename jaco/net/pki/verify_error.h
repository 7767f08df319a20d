// Describes certificate verification errors. Internal to net.

#ifndef JACO_NET_PKI_VERIFY_ERROR_H_
#define JACO_NET_PKI_VERIFY_ERROR_H_

#include <openssl/x509.h>

#include <string>

namespace jaco::net {

// Returns why X509_verify_cert failed for `context`: OpenSSL's message,
// followed by the details that help to diagnose it, such as the certificate's
// validity period, its host names or its cluster.
std::string DescribeVerifyError(X509_STORE_CTX* context);

}  // namespace jaco::net

#endif  // JACO_NET_PKI_VERIFY_ERROR_H_
