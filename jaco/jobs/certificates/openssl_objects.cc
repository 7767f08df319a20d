#include "jaco/jobs/certificates/openssl_objects.h"

#include <openssl/pem.h>

#include <cstddef>

namespace jaco::jobs {
namespace {

std::string TextInBio(const OwnedBio& bio) {
  char* data = nullptr;
  const auto size =
      BIO_ctrl(bio.get(), BIO_CTRL_INFO, 0, static_cast<void*>(&data));
  return size > 0 ? std::string(data, static_cast<size_t>(size)) : "";
}

}  // namespace

std::string PemOf(const X509& certificate) {
  const OwnedBio bio(BIO_new(BIO_s_mem()));
  PEM_write_bio_X509(bio.get(), &certificate);
  return TextInBio(bio);
}

std::string PemOf(const X509_REQ& request) {
  const OwnedBio bio(BIO_new(BIO_s_mem()));
  PEM_write_bio_X509_REQ(bio.get(), &request);
  return TextInBio(bio);
}

// lego reads only the traditional form of an elliptic-curve key.
std::string PemOf(const EVP_PKEY& key) {
  const OwnedBio bio(BIO_new(BIO_s_mem()));
  PEM_write_bio_PrivateKey_traditional(bio.get(), &key, nullptr, nullptr, 0,
                                       nullptr, nullptr);
  return TextInBio(bio);
}

}  // namespace jaco::jobs
