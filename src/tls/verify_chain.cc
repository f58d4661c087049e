#include "tls/verify_chain.h"

#include <openssl/err.h>

#include <array>
#include <ctime>
#include <ranges>
#include <utility>
#include <vector>

#include "tls/openssl.h"

namespace parley::tls {
namespace {

std::string utc_text(const ASN1_TIME* time) {
  std::tm parts{};
  std::array<char, 32> text{};
  if (ASN1_TIME_to_tm(time, &parts) != 1) {
    return "an unreadable date";
  }
  return {text.data(), std::strftime(text.data(), text.size(), "%Y-%m-%d %H:%M UTC", &parts)};
}

std::string quoted_name(const X509_NAME* name) {
  std::array<char, 256> text{};
  return "\"" + std::string(X509_NAME_oneline(name, text.data(), text.size())) + "\"";
}

std::string date_problem(const X509& certificate, std::int64_t now_unix_s) {
  const ASN1_TIME* const first = X509_get0_notBefore(&certificate);
  const ASN1_TIME* const last = X509_get0_notAfter(&certificate);
  const std::string period = " (valid from " + utc_text(first) + " to " + utc_text(last) + ")";
  if (ASN1_TIME_cmp_time_t(last, now_unix_s) <= 0) {
    return "has expired" + period;
  }
  return ASN1_TIME_cmp_time_t(first, now_unix_s) > 0 ? "is not valid yet" + period : "";
}

// Returns the words that name the faulty certificate of a chain in an error message. They go in front of a
// description such as "has expired". For the leaf certificate the result is empty, because the message is
// about the leaf unless it says otherwise.
std::string name_in_chain(const X509& certificate, bool is_leaf) {
  return is_leaf ? "" : "has a chain in which " + quoted_name(X509_get_subject_name(&certificate)) + " ";
}

CertificateProblem current_problem(X509_STORE_CTX* context) {
  const int error = X509_STORE_CTX_get_error(context);
  const X509* const certificate = X509_STORE_CTX_get_current_cert(context);
  const bool is_leaf = X509_STORE_CTX_get_error_depth(context) == 0;
  const std::string subject = name_in_chain(*certificate, is_leaf);
  switch (error) {
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
      if (!is_leaf) {
        return {};
      }
      return {ProblemKind::missing_issuer,
              "comes without its issuer " + quoted_name(X509_get_issuer_name(certificate)) +
                  ", so clients reject it unless they already trust that issuer; use a file with the full "
                  "chain (certbot's fullchain.pem)"};
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
      return {};  // The chain ends in a private root, which clients may have installed.
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return {ProblemKind::invalid,
              subject +
                  date_problem(*certificate, X509_VERIFY_PARAM_get_time(X509_STORE_CTX_get0_param(context)))};
    default:
      return {ProblemKind::invalid, subject + "fails verification: " + X509_verify_cert_error_string(error)};
  }
}

// OpenSSL's verify callback. It always continues, because a later error may be more severe.
int record_worst_problem(int is_ok, X509_STORE_CTX* context) {
  auto& worst = *static_cast<CertificateProblem*>(X509_STORE_CTX_get_ex_data(context, 0));
  if (is_ok == 0) {
    if (CertificateProblem problem = current_problem(context); problem.kind > worst.kind) {
      worst = std::move(problem);
    }
  }
  return 1;
}

Owned<X509_STORE, X509_STORE_free> trusted_roots(std::string_view extra_roots_pem) {
  Owned<X509_STORE, X509_STORE_free> store(X509_STORE_new());
  // Use the system's folder of CA certificates, from which OpenSSL reads only the files that it needs.
  // Loading the system's bundle of all CAs would take tens of milliseconds.
  ensure_openssl(store && X509_STORE_load_path(store.get(), X509_get_default_cert_dir()) == 1);
  if (const auto extra = read_certificates(extra_roots_pem)) {
    for (const Certificate& root : *extra) {
      ensure_openssl(X509_self_signed(root.get(), 0) != 1 ||
                     X509_STORE_add_cert(store.get(), root.get()) == 1);
    }
  }
  return store;
}

void free_certificate_list(STACK_OF(X509) * list) { sk_X509_free(list); }

}  // namespace

std::string_view name_of(ProblemKind kind) {
  constexpr std::array kNames = {"none", "missing_issuer", "wrong_name", "invalid", "invalid_cluster_ca"};
  return kNames.at(std::to_underlying(kind));
}

CertificateProblem verify_chain(const Credential& server, std::string_view extra_roots_pem,
                                std::int64_t now_unix_s) {
  const auto parsed = read_credential(server);
  if (!parsed) {
    return {ProblemKind::invalid, "cannot be used: " + parsed.error()};
  }
  const auto roots = trusted_roots(extra_roots_pem);
  const Owned<STACK_OF(X509), free_certificate_list> issuers(sk_X509_new_null());
  const Owned<X509_STORE_CTX, X509_STORE_CTX_free> context(X509_STORE_CTX_new());
  ensure_openssl(issuers && context);
  for (const Certificate& issuer : parsed->chain | std::views::drop(1)) {
    ensure_openssl(sk_X509_push(issuers.get(), issuer.get()) > 0);
  }
  CertificateProblem worst;
  ensure_openssl(
      X509_STORE_CTX_init(context.get(), roots.get(), parsed->chain.front().get(), issuers.get()) == 1 &&
      X509_STORE_CTX_set_purpose(context.get(), X509_PURPOSE_SSL_SERVER) == 1 &&
      X509_STORE_CTX_set_ex_data(context.get(), 0, &worst) == 1);
  X509_STORE_CTX_set_time(context.get(), 0, now_unix_s);
  X509_STORE_CTX_set_verify_cb(context.get(), record_worst_problem);
  if (X509_verify_cert(context.get()) != 1 && worst.kind != ProblemKind::invalid) {
    worst = {ProblemKind::invalid, "cannot be verified: " + last_error()};
  }
  ERR_clear_error();
  // Check the validity period of the chain's last certificate here, because OpenSSL skips that check if it
  // does not know that certificate's issuer.
  const auto* const built = X509_STORE_CTX_get0_chain(context.get());
  if (const int length = sk_X509_num(built); length > 0 && worst.kind != ProblemKind::invalid) {
    const X509& last = *sk_X509_value(built, length - 1);
    if (const std::string dates = date_problem(last, now_unix_s); !dates.empty()) {
      return {ProblemKind::invalid, name_in_chain(last, length == 1) + dates};
    }
  }
  return worst;
}

std::string check_dates(std::string_view pem, std::int64_t now_unix_s) {
  const auto certificates = read_certificates(pem);
  return certificates ? date_problem(*certificates->front(), now_unix_s) : "cannot be read";
}

}  // namespace parley::tls
