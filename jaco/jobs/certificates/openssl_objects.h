#ifndef JACO_JOBS_CERTIFICATES_OPENSSL_OBJECTS_H_
#define JACO_JOBS_CERTIFICATES_OPENSSL_OBJECTS_H_

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/x509.h>

#include <memory>
#include <string>

namespace jaco::jobs {

template <auto kFree>
struct FreeWith {
  template <typename Object>
  void operator()(Object* object) const {
    kFree(object);
  }
};
using OwnedBio = std::unique_ptr<BIO, FreeWith<BIO_free>>;
using OwnedKey = std::unique_ptr<EVP_PKEY, FreeWith<EVP_PKEY_free>>;
using OwnedRequest = std::unique_ptr<X509_REQ, FreeWith<X509_REQ_free>>;
using OwnedX509 = std::unique_ptr<X509, FreeWith<X509_free>>;

std::string PemOf(const X509& certificate);
std::string PemOf(const X509_REQ& request);
std::string PemOf(const EVP_PKEY& key);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_CERTIFICATES_OPENSSL_OBJECTS_H_
