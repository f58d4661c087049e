#include "tls/certificate_authority.h"

#include <strings.h>

#include <algorithm>
#include <cctype>

#include "base/hex.h"
#include "tls/openssl.h"

namespace parley::tls {
namespace {

constexpr std::int64_t kAuthorityLife_s = 20 * 365 * kDay_s;
// Certificates are backdated by this much, to tolerate wrong clocks. Added to a node certificate's lifetime,
// this stays below the 398 days that browsers allow.
constexpr std::int64_t kValidBefore_s = 90 * kDay_s;
constexpr std::int64_t kNodeLife_s = 90 * kDay_s;

bool is_host_name(const std::string& name) {
  constexpr std::size_t kMaxNameBytes = 253;
  return !name.empty() && name.size() <= kMaxNameBytes && !name.starts_with('.') && !name.ends_with('.') &&
         std::ranges::all_of(name, [](unsigned char c) {
           return c < 0x80 && (std::isalnum(c) != 0 || c == '-' || c == '.' || c == '_');
         });
}

bool is_in_domain(const std::string& host, std::string_view domain) {
  const std::string name = "." + host;
  const std::string end = "." + std::string(domain);
  return name.size() >= end.size() && ::strcasecmp(name.c_str() + name.size() - end.size(), end.c_str()) == 0;
}

// Builds and signs a certificate for a newly generated key.
class Draft {
 public:
  // If `issuer` is null, the certificate is its own issuer.
  Draft(X509* issuer, const std::string& name, std::int64_t now_unix_s, std::int64_t life_s)
      : issuer_(issuer != nullptr ? issuer : certificate_.get()) {
    constexpr int kSerialBits = 127;
    const Owned<BIGNUM, BN_free> serial(BN_new());
    X509* const draft = certificate_.get();
    must(draft != nullptr && key_ && serial &&
         BN_rand(serial.get(), kSerialBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
         BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(draft)) != nullptr);
    must(X509_set_version(draft, X509_VERSION_3) == 1 && X509_set_pubkey(draft, key_.get()) == 1);
    must(X509_NAME_add_entry_by_NID(X509_get_subject_name(draft), NID_commonName, MBSTRING_ASC, raw(name), -1,
                                    -1, 0) == 1 &&
         X509_set_issuer_name(draft, X509_get_subject_name(issuer_)) == 1);
    must(ASN1_TIME_set(X509_getm_notBefore(draft), now_unix_s - kValidBefore_s) != nullptr &&
         ASN1_TIME_set(X509_getm_notAfter(draft), now_unix_s + life_s) != nullptr);
    add(NID_subject_key_identifier, "hash");
  }

  void add(int kind, const std::string& value) {
    X509V3_CTX context{};
    X509V3_set_ctx(&context, issuer_, certificate_.get(), nullptr, nullptr, 0);
    const Owned<X509_EXTENSION, X509_EXTENSION_free> extension(
        X509V3_EXT_conf_nid(nullptr, &context, kind, value.c_str()));
    must(extension && X509_add_ext(certificate_.get(), extension.get(), -1) == 1);
  }

  // Signs with the issuer's `key`, or with the certificate's own key if `key` is null.
  [[nodiscard]] Credential sign(EVP_PKEY* key) {
    must(X509_sign(certificate_.get(), key != nullptr ? key : key_.get(), EVP_sha256()) > 0);
    return to_pem(*certificate_, *key_);
  }

 private:
  Certificate certificate_{X509_new()};
  Key key_{EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")};
  X509* issuer_;
};

}  // namespace

Result<Authority> Authority::make(const std::vector<std::string>& domains, std::int64_t now_unix_s) {
  std::string permitted = "critical,permitted;DNS:localhost";
  for (const std::string& domain : domains) {
    if (!is_host_name(domain) || is_ip_address(domain)) {
      return std::unexpected("\"" + domain + "\" is not a domain in ASCII, as example.org");
    }
    permitted += ",permitted;DNS:" + domain;
  }
  Draft draft(nullptr, "Parley cluster " + base::to_hex(random_bytes(4)), now_unix_s, kAuthorityLife_s);
  draft.add(NID_basic_constraints, "critical,CA:TRUE,pathlen:0");
  draft.add(NID_key_usage, "critical,keyCertSign");
  draft.add(NID_ext_key_usage, "serverAuth,clientAuth");
  if (!domains.empty()) {
    draft.add(NID_name_constraints, permitted);
  }
  return Authority(draft.sign(nullptr));
}

Result<Authority> Authority::read(const Credential& credential) {
  const auto read = read_credential(credential);
  if (!read) {
    return std::unexpected(read.error());
  }
  X509* const certificate = read->chain.front().get();
  if (X509_check_ca(certificate) != 1 || X509_self_signed(certificate, 1) != 1 ||
      EVP_PKEY_is_a(read->key.get(), "EC") != 1) {
    return std::unexpected("this is not an authority as `parley cluster init-tls` makes it");
  }
  return Authority(to_pem(*certificate, *read->key));
}

std::string Authority::fingerprint() const {
  return fingerprint_of(*read_certificates(credential_.chain_pem)->front());
}

bool Authority::may_certify(const std::string& host) const {
  if (is_ip_address(host)) {
    return true;
  }
  const Owned<NAME_CONSTRAINTS, NAME_CONSTRAINTS_free> limits(static_cast<NAME_CONSTRAINTS*>(X509_get_ext_d2i(
      read_certificates(credential_.chain_pem)->front().get(), NID_name_constraints, nullptr, nullptr)));
  bool is_permitted = !limits;
  for (int i = 0; !is_permitted && i < sk_GENERAL_SUBTREE_num(limits->permittedSubtrees); ++i) {
    const GENERAL_NAME& name = *sk_GENERAL_SUBTREE_value(limits->permittedSubtrees, i)->base;
    is_permitted =
        name.type == GEN_DNS && is_in_domain(host, view_of(name.d.dNSName->data, name.d.dNSName->length));
  }
  return is_permitted && is_host_name(host);
}

Credential Authority::certify(base::NodeId node, const std::vector<std::string>& hosts,
                              std::int64_t now_unix_s) const {
  const auto own = read_credential(credential_);
  Draft draft(own->chain.front().get(), std::string(kNodeName) + std::to_string(node.value()), now_unix_s,
              kNodeLife_s);
  std::string names;
  for (const std::string& host : hosts) {
    if (may_certify(host)) {
      names.append(names.empty() ? "" : ",").append(is_ip_address(host) ? "IP:" : "DNS:").append(host);
    }
  }
  if (!names.empty()) {
    draft.add(NID_subject_alt_name, names);
  }
  draft.add(NID_authority_key_identifier, "keyid,issuer");
  draft.add(NID_basic_constraints, "critical,CA:FALSE");
  draft.add(NID_key_usage, "critical,digitalSignature");
  draft.add(NID_ext_key_usage, "serverAuth,clientAuth");
  return draft.sign(own->key.get());
}

}  // namespace parley::tls
