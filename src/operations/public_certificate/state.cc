#include "operations/public_certificate/state.h"

#include <nlohmann/json.hpp>

#include "base/hex.h"
#include "tls/openssl.h"

namespace parley::operations::public_certificate {

// The field names are the stored format. A missing field gets its default and an unknown field is ignored, so
// a later release can add fields.
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(StoredAccount, key_pem, url, email, generation)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(StoredOrder, url, started_unix_s, challenge_type, token,
                                                key_authorization, is_validation_requested, key_pem,
                                                generation)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(StoredCertificate, chain_pem, key_pem, generation,
                                                directory_url, account_url, not_before_unix_s,
                                                not_after_unix_s, obtained_unix_s, suggested_renewal_unix_s,
                                                next_window_check_unix_s)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Backoff, failed_requests, failed_validations, failed_unix_s,
                                                retry_unix_s, server_retry_unix_s, settings_hash, error)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(RateHistory, failed_validations_unix_s, certificates_unix_s,
                                                last_lifetime_s)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(FormerKeys, exposed_accounts, certificates, retry_unix_s,
                                                error)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(State, directory_url, account, order, certificate, backoff,
                                                history, former, prefers_http)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(NodeReport, installed_version, answers_http, directory_url)

namespace {

template <class T>
std::optional<T> parse_json_as(std::string_view text) {
  try {
    return nlohmann::json::parse(text).get<T>();
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;
  }
}

std::string dump_json(const nlohmann::json& value) {
  return value.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

}  // namespace

// Returns the name of the secret record that holds the State for `domain`. The name contains a hash of the
// domain, because the domain itself could exceed the length limit of a record's name.
std::string secret_name(const std::string& domain) {
  return "acme/" + base::to_hex(tls::sha256(domain).substr(0, 8));
}

base::Result<VersionedState> read_state(const SecretRecords& secrets, const std::string& domain,
                                        node::ReadMode mode) {
  const auto secret = secrets.read(secret_name(domain), mode);
  if (!secret) {
    return std::unexpected(secret.error());
  }
  auto state = secret->state == Secret::State::present ? parse_json_as<State>(secret->value) : std::nullopt;
  const bool is_unreadable = !state && secret->state != Secret::State::absent;
  return VersionedState{.state = std::move(state).value_or(State()),
                        .version = secret->version,
                        .is_unreadable = is_unreadable};
}

std::string to_json_text(const State& state) { return dump_json(state); }

std::string to_json_text(const NodeReport& report) { return dump_json(report); }

std::optional<NodeReport> parse_node_report(std::string_view text) { return parse_json_as<NodeReport>(text); }

}  // namespace parley::operations::public_certificate
