#include "operations/public_certificate/key_retirement.h"

#include <spdlog/spdlog.h>

#include <algorithm>

#include "operations/public_certificate/advice.h"
#include "tls/acme_certificates.h"

namespace parley::operations::public_certificate {
namespace {

// The State must fit into one cluster record, so each of the two lists in FormerKeys (exposed ACME accounts
// and replaced certificates) keeps at most this many entries, the newest ones.
constexpr std::size_t kMaxFormerKeys = 5;
constexpr std::int64_t kDistrustRetry_s = 15 * 60;

template <class T>
void append_former_key(std::vector<T>& list, T entry) {
  list.push_back(std::move(entry));
  if (list.size() > kMaxFormerKeys) {
    list.erase(list.begin());
  }
}

// Returns true if the request to deactivate or revoke needs no retry, because it succeeded or the server
// refused it for good. Otherwise schedules a retry and returns false.
bool is_settled(StepContext& context, std::string_view action, const acme::Result<void>& result) {
  FormerKeys& former = context.state.former;
  if (result || result.error().is_refusal()) {
    if (!result) {
      spdlog::warn("could not {}: {}", action, result.error().message);
    }
    former.error.clear();
    return true;
  }
  former.error = explain_failed_request(action, result.error());
  former.retry_unix_s =
      context.situation.now_unix_s + std::clamp(result.error().retry_after_s, kDistrustRetry_s, tls::kDay_s);
  return false;
}

bool revoke_certificate(StepContext& context, const StoredCertificate& certificate) {
  const auto issued =
      tls::inspect_issued_certificate({certificate.chain_pem, certificate.key_pem}, context.domain());
  if (!issued || certificate.not_after_unix_s < context.situation.now_unix_s) {
    context.state.former.error.clear();
    return true;
  }
  // Give the nodes up to kInstallTimeout_s to install the new certificate, so that they do not present a
  // revoked one.
  if (!context.are_nodes_ready()) {
    return false;
  }
  const auto revoked = context.client.revoke(issued->der, certificate.key_pem);
  if (revoked) {
    spdlog::info("revoked a public certificate from before the CA rotation");
  }
  return is_settled(context, "revoke a public certificate from before the CA rotation", revoked);
}

}  // namespace

void retire_account(StepContext& context) {
  State& state = context.state;
  if (!state.account.url.empty()) {
    append_former_key(state.former.exposed_accounts, state.account);
  }
  state.account = {};
  state.order = {};
}

void remember_former_certificate(StepContext& context) {
  State& state = context.state;
  std::erase_if(state.former.certificates, [&context](const StoredCertificate& certificate) {
    return certificate.not_after_unix_s < context.situation.now_unix_s;
  });
  StoredCertificate former = state.certificate;
  const auto issued = tls::inspect_issued_certificate({former.chain_pem, former.key_pem}, context.domain());
  if (issued && former.directory_url == state.directory_url) {
    former.chain_pem = issued->pem;
    former.account_url.clear();
    append_former_key(state.former.certificates, std::move(former));
  }
}

void distrust_former_keys(StepContext& context) {
  FormerKeys& former = context.state.former;
  if (!former.exposed_accounts.empty()) {
    const StoredAccount& account = former.exposed_accounts.back();
    if (is_settled(context, "deactivate the ACME account from before the CA rotation",
                   context.client.deactivate({.key_pem = account.key_pem, .url = account.url}))) {
      former.exposed_accounts.pop_back();
    }
    return;
  }
  const auto exposed = std::ranges::find_if(former.certificates, [&context](const auto& certificate) {
    return certificate.generation != context.situation.generation;
  });
  if (exposed != former.certificates.end() && revoke_certificate(context, *exposed)) {
    former.certificates.erase(exposed);
  }
}

}  // namespace parley::operations::public_certificate
