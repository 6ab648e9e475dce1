#include "runtime/sidecars/serve/certificates.h"

#include <gnutls/abstract.h>
#include <gnutls/gnutls.h>

#include <array>
#include <list>

namespace m31::runtime::serve {
namespace {

struct Loaded {
  std::array<gnutls_pcert_st, 16> chain{};
  unsigned count = 16;
  gnutls_privkey_t key = nullptr;
};

// A handshake that is under way may still refer to an earlier one, so none is freed.
std::list<Loaded>& loaded() {
  static auto* const all = new std::list<Loaded>;
  return *all;
}

gnutls_datum_t datum_of(const std::string& text) {
  return {reinterpret_cast<unsigned char*>(const_cast<char*>(text.data())), static_cast<unsigned>(text.size())};
}

int present(gnutls_session_t, const gnutls_cert_retr_st*, gnutls_pcert_st** chain, unsigned* count,
            gnutls_ocsp_data_st**, unsigned* ocsp_count, gnutls_privkey_t* key, unsigned* flags) {
  Loaded& newest = loaded().back();
  *chain = newest.chain.data();
  *count = newest.count;
  *key = newest.key;
  *ocsp_count = 0;
  *flags = 0;
  return 0;
}

}  // namespace

std::string use_certificate(const publish::Certificate& certificate) {
  const gnutls_datum_t chain = datum_of(certificate.chain), key = datum_of(certificate.key);
  // Only credentials check that the key belongs to the certificate, which it does not in the middle of a renewal.
  gnutls_certificate_credentials_t trial = nullptr;
  int status = gnutls_certificate_allocate_credentials(&trial);
  if (status >= 0) {
    status = gnutls_certificate_set_x509_key_mem(trial, &chain, &key, GNUTLS_X509_FMT_PEM);
    gnutls_certificate_free_credentials(trial);
  }
  Loaded next;
  if (status >= 0)
    status = gnutls_pcert_list_import_x509_raw(next.chain.data(), &next.count, &chain, GNUTLS_X509_FMT_PEM, 0);
  if (status >= 0) status = gnutls_privkey_init(&next.key);
  if (status >= 0) status = gnutls_privkey_import_x509_raw(next.key, &key, GNUTLS_X509_FMT_PEM, nullptr, 0);
  if (status < 0) return gnutls_strerror(status);
  loaded().push_back(next);
  return {};
}

void* certificate_callback() {
  gnutls_certificate_retrieve_function3* const callback = present;
  return reinterpret_cast<void*>(callback);
}

}  // namespace m31::runtime::serve
