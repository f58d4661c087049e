#include "operations/public_certificate/acme_order_steps.h"

#include <spdlog/spdlog.h>

#include <algorithm>

#include "acme/jws.h"
#include "operations/public_certificate/advice.h"
#include "operations/public_certificate/key_retirement.h"
#include "tls/acme_certificates.h"
#include "tls/p256_keys.h"

namespace parley::operations::public_certificate {
namespace {

// The time limit for a stalled order. It applies in three places:
// - An order that has not been finalized is abandoned after this long without progress (poll_later()).
// - An order that may have been finalized is dropped if it is older than this and the ACME server refuses to
//   return the order or a usable certificate (handle_unfetchable_order(), download_certificate()).
// - Polls of an order's status are at most this far apart.
constexpr std::int64_t kOrderTimeout_s = 3'600;

acme::Account account_of(const StepContext& context) {
  return {.key_pem = context.state.account.key_pem, .url = context.state.account.url};
}

std::int64_t order_age_s(const StepContext& context) {
  return context.situation.now_unix_s - context.state.order.started_unix_s;
}

// Returns the id by which ARI requests name the current certificate, or an empty string if there is no such
// id.
std::string renewal_id_of(const StepContext& context) {
  const StoredCertificate& certificate = context.state.certificate;
  const auto issued =
      tls::inspect_issued_certificate({certificate.chain_pem, certificate.key_pem}, context.domain());
  return issued ? acme::renewal_id(*issued) : "";
}

void back_off(StepContext& context, std::string_view action, const acme::Error& error) {
  record_failed_request(context.state, context.situation, explain_failed_request(action, error),
                        error.retry_after_s);
}

void abandon_order(StepContext& context, const acme::Error& error) {
  context.state.order = {};
  back_off(context, "complete the order", error);
}

// Backs off after a failed request. If the ACME server does not know the account or has deactivated it, also
// forgets the account and its order, so that the next attempt registers a new account. This function takes
// the error "unauthorized" as proof that the account is invalid. Therefore call it only for requests that a
// valid account is always authorized to make.
void back_off_or_forget_account(StepContext& context, std::string_view action, const acme::Error& error) {
  if (error.problem_type == "accountDoesNotExist" || error.problem_type == "unauthorized") {
    context.state.account = {};
    context.state.order = {};
  }
  back_off(context, action, error);
}

// Schedules the next poll of the order's status, with a wait that grows while the order makes no progress.
// Abandons the order after an hour without progress. If the order may have been finalized, the limit is a day
// instead. The ACME server may still issue the certificate of such an order, and a new order would then yield
// a second certificate.
void poll_later(StepContext& context, std::int64_t retry_after_s) {
  if (context.stalled_s > (context.state.order.key_pem.empty() ? kOrderTimeout_s : tls::kDay_s)) {
    abandon_order(context, {.message = "the ACME server has stopped working on the order"});
  }
  context.wait_s =
      std::clamp<std::int64_t>(std::max(retry_after_s, context.stalled_s / 10), 1, kOrderTimeout_s);
}

void update_email(StepContext& context) {
  const std::string& email = context.situation.settings.email;
  const auto updated = context.client.set_email(account_of(context), email);
  if (!updated && !updated.error().is_refusal()) {
    back_off(context, "change the ACME account's e-mail address", updated.error());
    return;
  }
  // If the server refuses the e-mail address, continue anyway, so that the renewal is not blocked.
  if (!updated) {
    spdlog::warn("cannot change the ACME account's e-mail address: {}", updated.error().message);
  }
  context.state.account.email = email;
}

void register_account(StepContext& context) {
  StoredAccount& account = context.state.account;
  const auto url = context.client.register_account(account.key_pem, context.situation.settings.email);
  if (!url) {
    back_off_or_forget_account(context, "register an ACME account", url.error());
    return;
  }
  account.url = *url;
  account.email = context.situation.settings.email;
}

void create_order(StepContext& context) {
  State& state = context.state;
  const bool is_renewal = state.certificate.account_url == state.account.url;
  const auto url = context.client.create_order(account_of(context), context.domain(),
                                               is_renewal ? renewal_id_of(context) : "");
  if (!url) {
    back_off_or_forget_account(context, "order a certificate", url.error());
    return;
  }
  spdlog::info("ordering a public certificate for {}", context.domain());
  state.order = {.url = *url, .started_unix_s = context.situation.now_unix_s};
}

const acme::Challenge* find_challenge(const acme::Authorization& authorization, std::string_view type) {
  const auto found = std::ranges::find(authorization.challenges, type, &acme::Challenge::type);
  return found == authorization.challenges.end() ? nullptr : &*found;
}

void choose_challenge(StepContext& context, const acme::Authorization& authorization) {
  const acme::Challenge* chosen = find_challenge(authorization, acme::kTlsAlpnChallenge);
  const acme::Challenge* const http = find_challenge(authorization, acme::kHttpChallenge);
  if (http != nullptr && (chosen == nullptr || context.state.prefers_http) &&
      context.survey().all_answer_http()) {
    chosen = http;
  }
  if (chosen == nullptr) {
    abandon_order(
        context,
        {.message = "the ACME server does not offer TLS-ALPN-01, and Parley can use HTTP-01 only if the "
                    "server offers that challenge and every node has the setting `redirect-http`"});
    return;
  }
  auto answer = acme::key_authorization(chosen->token, context.state.account.key_pem);
  if (!answer) {
    abandon_order(context, {.message = answer.error()});
    return;
  }
  StoredOrder& order = context.state.order;
  order.challenge_type = chosen->type;
  order.token = chosen->token;
  order.key_authorization = *std::move(answer);
  order.is_validation_requested = false;
}

// Asks the ACME server to validate the domain. The server may connect to any node, so the request is put off,
// for at most kInstallTimeout_s, until all live nodes have installed the answer to the challenge.
void request_validation(StepContext& context, const acme::Challenge& challenge) {
  if (!context.are_nodes_ready()) {
    return;
  }
  const auto requested = context.client.request_validation(account_of(context), challenge.url);
  if (requested) {
    context.state.order.is_validation_requested = true;
  } else {
    back_off(context, "request the domain's validation", requested.error());
  }
}

// Records the failure and drops the order. The next order prefers the other type of challenge.
void handle_failed_validation(StepContext& context, const acme::Challenge& challenge) {
  record_failed_validation(context.state, context.situation,
                           explain_failed_validation(context.domain(), challenge, context.survey()));
  context.state.prefers_http = challenge.type == acme::kTlsAlpnChallenge;
  context.state.order = {};
}

// Returns true if the validation has failed although the authorization is still pending. The ACME server
// step-ca reports failures in this way, and does not retry by itself. After a wrong answer, step-ca marks the
// challenge as invalid. After a failed connection, it sets the challenge's error and leaves the challenge
// pending. A challenge that is `processing` has not failed even if it has an error, because the server is
// still retrying (RFC 8555, section 8.2).
bool has_validation_failed(const acme::Challenge& challenge, const StoredOrder& order) {
  return challenge.status == acme::Status::invalid ||
         (challenge.status == acme::Status::pending && order.is_validation_requested && challenge.problem);
}

void authorize(StepContext& context, const acme::Order& order) {
  const auto authorization =
      context.client.fetch_authorization(account_of(context), order.authorization_urls.front());
  if (!authorization) {
    back_off(context, "fetch the order's challenges", authorization.error());
    return;
  }
  const StoredOrder& stored = context.state.order;
  const acme::Challenge* const challenge = find_challenge(*authorization, stored.challenge_type);
  const bool is_pending = authorization->status == acme::Status::pending;
  if (is_pending && (challenge == nullptr || challenge->token != stored.token)) {
    choose_challenge(context, *authorization);
  } else if (is_pending && challenge->status == acme::Status::pending && !stored.is_validation_requested) {
    request_validation(context, *challenge);
  } else if (is_pending && has_validation_failed(*challenge, stored)) {
    handle_failed_validation(context, *challenge);
  } else {
    poll_later(context, authorization->retry_after_s);
  }
}

void finalize_order(StepContext& context, const acme::Order& order) {
  StoredOrder& stored = context.state.order;
  if (stored.key_pem.empty()) {
    stored.key_pem = tls::generate_p256_key();
    stored.generation = context.situation.generation;
    return;
  }
  const auto request = tls::create_signing_request(stored.key_pem, context.domain());
  if (!request) {
    abandon_order(context, {.message = request.error()});
    return;
  }
  const auto finalized = context.client.finalize(account_of(context), order.finalize_url, *request);
  if (finalized) {
    poll_later(context, finalized->retry_after_s);
    return;
  }
  const std::string& type = finalized.error().problem_type;
  if (type == "badCSR" || type == "badPublicKey") {
    abandon_order(context, finalized.error());
  } else {  // Keep the order: the server may have issued the certificate despite the error.
    back_off(context, "finalize the order", finalized.error());
  }
}

void store_certificate(StepContext& context, const tls::Credential& credential,
                       const tls::IssuedCertificate& issued) {
  State& state = context.state;
  remember_former_certificate(context);
  state.certificate = {.chain_pem = credential.chain_pem,
                       .key_pem = credential.key_pem,
                       .generation = state.order.generation,
                       .directory_url = state.directory_url,
                       .account_url = state.account.url,
                       .not_before_unix_s = issued.not_before_unix_s,
                       .not_after_unix_s = issued.not_after_unix_s,
                       .obtained_unix_s = context.situation.now_unix_s};
  state.history.last_lifetime_s = state.certificate.lifetime_s();
  state.order = {};
  state.backoff = {};
}

void download_certificate(StepContext& context, const acme::Order& order) {
  const auto chain = context.client.download_chain(account_of(context), order.certificate_url);
  const tls::Credential credential{.chain_pem = chain.value_or(""), .key_pem = context.state.order.key_pem};
  const auto issued = tls::inspect_issued_certificate(credential, context.domain());
  if (issued) {
    record_issuance(context.state.history, context.situation.now_unix_s);
    store_certificate(context, credential, *issued);
    return;
  }
  const acme::Error error =
      chain ? acme::Error{.message = "the ACME server sent an unusable certificate: " + issued.error()}
            : chain.error();
  // The download failed or the certificate is unusable. Retry later, except in two cases:
  // - The certificate's key is not stored, as after a restore of an older backup. No download can help.
  // - The server refuses the download or sends an unusable certificate, and the order is over an hour old.
  const bool has_server_answered = chain || error.is_refusal() || error.http_status == 404;
  if (credential.key_pem.empty() || (has_server_answered && order_age_s(context) > kOrderTimeout_s)) {
    record_issuance(context.state.history, context.situation.now_unix_s);
    abandon_order(context, error);
  } else {
    back_off(context, "download the certificate", error);
  }
}

// Handles a failure to fetch the order. Unless the server refused the request, the fetch is retried later.
// After a refusal:
// - If the order has no certificate key yet, it was never finalized, and is dropped.
// - Otherwise the order may have been finalized, and the refusal may be temporary. The fetch is retried until
//   the order is an hour old or the error is "accountDoesNotExist". The order is then dropped, and counts
//   towards the rate limit, because its certificate may have been issued.
void handle_unfetchable_order(StepContext& context, const acme::Error& error) {
  const bool may_be_issued = !context.state.order.key_pem.empty();
  const bool is_refused = error.is_refusal() || error.http_status == 404;
  const bool is_worth_retrying =
      may_be_issued && error.problem_type != "accountDoesNotExist" && order_age_s(context) <= kOrderTimeout_s;
  if (!is_refused || is_worth_retrying) {
    back_off(context, "fetch the order", error);
    return;
  }
  if (may_be_issued) {
    record_issuance(context.state.history, context.situation.now_unix_s);
  }
  context.state.order = {};
  back_off_or_forget_account(context, "fetch the order", error);
}

void handle_invalid_order(StepContext& context, const acme::Order& order) {
  const State& state = context.state;
  // Find out whether the order became invalid through a failed validation. Skip this check if no validation
  // can have failed: either no challenge was chosen yet, or the certificate's key is stored, which happens
  // only after validation has passed.
  if (state.order.key_pem.empty() && !state.order.challenge_type.empty() &&
      !order.authorization_urls.empty()) {
    const auto authorization =
        context.client.fetch_authorization(account_of(context), order.authorization_urls.front());
    const acme::Challenge* const found =
        authorization ? find_challenge(*authorization, state.order.challenge_type) : nullptr;
    // If the authorization cannot be fetched, use a challenge with the default status, `invalid`. The invalid
    // order is then recorded as a failed validation. The ACME server limits the rate of failed validations,
    // so it is safer for the cluster to count one too many than one too few.
    acme::Challenge challenge =
        found != nullptr ? *found : acme::Challenge{.type = state.order.challenge_type};
    if (challenge.status == acme::Status::invalid) {
      challenge.problem = challenge.problem ? challenge.problem : order.problem;
      handle_failed_validation(context, challenge);
      return;
    }
  }
  abandon_order(context,
                {.message = order.problem ? order.problem->detail : "the order has expired or was cancelled",
                 .problem_type = order.problem ? order.problem->type : ""});
}

}  // namespace

void switch_server(StepContext& context) {
  State& state = context.state;
  const std::string& directory_url = context.situation.settings.directory_url;
  // Switch only once all responding nodes have the new ACME server in their settings. The operator changes
  // the setting node by node, so without this wait, each change of leader could switch servers back and
  // forth. If a certificate is due now, switch without waiting.
  const bool can_wait = renewal_time(state, context.situation) > context.situation.now_unix_s;
  if (can_wait && !context.survey().all_use(directory_url)) {
    context.wait_s = 10;
    return;
  }
  state = {.directory_url = directory_url, .certificate = state.certificate};
}

void start_order(StepContext& context) {
  StoredAccount& account = context.state.account;
  if (account.key_pem.empty()) {
    account = {.key_pem = tls::generate_p256_key(), .generation = context.situation.generation};
  } else if (account.url.empty()) {
    register_account(context);
  } else if (account.email != context.situation.settings.email) {
    update_email(context);
  } else {
    create_order(context);
  }
}

void advance_order(StepContext& context) {
  const auto order = context.client.fetch_order(account_of(context), context.state.order.url);
  if (!order) {
    handle_unfetchable_order(context, order.error());
    return;
  }
  switch (order->status) {
    case acme::Status::pending:
      authorize(context, *order);
      break;
    case acme::Status::ready:
      finalize_order(context, *order);
      break;
    case acme::Status::processing:
      poll_later(context, order->retry_after_s);
      break;
    case acme::Status::valid:
      download_certificate(context, *order);
      break;
    case acme::Status::invalid:
      handle_invalid_order(context, *order);
      break;
  }
}

void check_renewal_window(StepContext& context) {
  const auto window = context.client.fetch_renewal_window(renewal_id_of(context));
  if (!window) {
    spdlog::info("cannot ask the ACME server when to renew the public certificate: {}",
                 window.error().message);
  }
  apply_renewal_window(context.state.certificate, window, context.situation.now_unix_s);
}

}  // namespace parley::operations::public_certificate
