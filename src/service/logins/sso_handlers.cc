// The handlers of BeginSso and FinishSso. Between the two calls, the client keeps the whole state of the
// login as a sealed SsoAttempt, so the calls may reach different nodes.
#include <spdlog/spdlog.h>

#include "base/base64.h"
#include "base/text/terminal_escaping.h"
#include "chat/model/text_normalization.h"
#include "parley/internal/v1/login.pb.h"
#include "service/auth/authorized_reads.h"
#include "service/auth/authorized_writes.h"
#include "service/auth/bearer_token.h"
#include "service/auth/password_verification.h"
#include "service/auth/random_values.h"
#include "service/handlers.h"
#include "service/logins/login_calls.h"
#include "service/logins/sso_claims.h"

namespace parley::service {
namespace {

using FinishSsoCall = CallPtr<v1::FinishSsoRequest, v1::FinishSsoResponse>;
using internal::v1::SsoAttempt;

std::string new_url_safe_secret() {
  return base::to_base64(new_login_secret(), base::Base64Variant::url_unpadded);
}

base::Result<chat::StoredProvider> find_provider(chat::Reader& reader) {
  const auto settings = reader.login_settings();
  if (!settings) {
    return std::unexpected(settings.error());
  }
  if (!settings->provider) {
    return std::unexpected(chat::error_of(chat::Verdict::sso_not_configured));
  }
  return *settings->provider;
}

base::Result<identity::OidcSettings> to_oidc_settings(const chat::SsoProvider& provider,
                                                      const LoginKey& key) {
  const auto secret = unseal(key, SealPurpose::client_secret, provider.sealed_client_secret);
  if (!secret && !provider.sealed_client_secret.empty()) {
    return std::unexpected(base::refused(base::Code::failed_precondition, "KEYS_UNREADABLE",
                                         "Single sign-on does not work, because this chat was restored "
                                         "without its keys. An admin must enter the client secret again."));
  }
  return identity::OidcSettings{provider.issuer, provider.client_id, secret.value_or(""), provider.scopes};
}

identity::LoginAttempt to_login_attempt(const SsoAttempt& attempt) {
  return {attempt.redirect_uri(), attempt.state(), attempt.nonce(), attempt.code_verifier()};
}

// Returns the id of the caller's session, or 0 if the call has no token that this cluster issued. Does not
// check whether the session has ended.
std::uint64_t callers_session_id(const CallBase& call) {
  const auto session = session_from_token(call.node(), call.authorization());
  return session ? chat::session_id_of(*session).value() : 0;
}

// Validates a BeginSso request. The provider compares the redirect URI with those that the admin has
// registered, so only its form is checked here.
base::Result<void> check_sso_request(const CallBase& call, chat::Reader& reader,
                                     const v1::BeginSsoRequest& request) {
  const std::string& uri = request.redirect_uri();
  const bool is_url = (uri.starts_with("https://") || uri.starts_with("http://")) &&
                      uri.size() <= chat::kMaxLoginTextBytes && uri.find_first_of("?#") == std::string::npos;
  if (request.link_account()) {
    if (const auto login = find_recent_login(call, reader); !login) {
      return std::unexpected(login.error());
    }
  }
  if (!request.link_code().empty()) {
    if (const auto link = reader.link(chat::hash_link_code(request.link_code())); !link) {
      return std::unexpected(link.error());
    }
  }
  return check_field(is_url, "redirect_uri", "the web app's URL, without a query or fragment");
}

// Proposes a LogInWithSso command for the verified identity in `attempt`. If that identity has no account
// yet, `name` is the name for the new account. Otherwise `name` is not used.
void log_in_identity(const FinishSsoCall& call, SsoAttempt attempt, const LoginKey& key,
                     const std::string& name) {
  const auto token = new_token(call->node());
  const auto id = chat::check_request_id(attempt.request_id());
  if (fail_if_error(*call, token, id)) {
    return;
  }
  const internal::v1::VerifiedIdentity& person = attempt.identity();
  const chat::LogInWithSso command{
      .request = {.id = *id},
      .origin = call->origin(),
      .provider_version = base::Position(attempt.provider_version()),
      .subject = person.subject(),
      .session = token->hash,
      .name = name,
      .display_name = chat::check_display_name(person.display_name()).value_or(chat::NormalizedName()),
      .is_admin = optional_if(person.has_is_admin(), person.is_admin()),
      .link = optional_if(!attempt.link_code().empty(), chat::hash_link_code(attempt.link_code()))};
  propose(call, with_content_digest(command),
          [call, attempt = std::move(attempt), key, name,
           token = *token](const chat::CommandResult& result) mutable {
            if (result.verdict == chat::Verdict::done) {
              fill_session(token, result, *call->response().mutable_session());
              call->succeed();
            } else if (result.verdict == chat::Verdict::name_taken) {
              attempt.set_request_id(base::to_string(new_request_id(call->node())));
              call->response().set_attempt(seal_for_client(key, SealPurpose::sso_attempt, attempt));
              call->response().set_taken_name(name);
              call->succeed();
            } else if (result.verdict == chat::Verdict::request_id_reused) {
              // This SsoAttempt was already used: its request id is stored with a different session.
              call->fail(chat::error_of(chat::Verdict::login_expired));
            } else {
              call->fail(chat::to_error(result));
            }
          });
}

void admit_identity(const FinishSsoCall& call, SsoAttempt attempt, const LoginKey& key,
                    const chat::SsoProvider& provider, const identity::Identity& person) {
  if (!provider.admission_rule.empty() && !matches_rule(person, provider.admission_rule)) {
    spdlog::info(
        "single sign-on refused the subject {}, whose claims do not match the admission rule {}; if that is "
        "unexpected, check that the provider sends this claim for the configured scopes",
        base::escape_line(person.subject), provider.admission_rule);
    call->fail(base::refused(
        base::Code::permission_denied, "SSO_NOT_ADMITTED",
        "Your account at " + provider.label + " is not allowed to use this chat. Ask an admin for access."));
    return;
  }
  if (attempt.linking_session() != 0) {
    write_session_command(
        call, attempt.request_id(),
        chat::SetSsoIdentity{.origin = call->origin(),
                             .subject = person.subject,
                             .provider_version = base::Position(attempt.provider_version())},
        [call](const chat::CommandResult&) { call->succeed(); });
    return;
  }
  internal::v1::VerifiedIdentity& verified = *attempt.mutable_identity();
  verified.set_subject(person.subject);
  verified.set_display_name(chat::check_display_name(person.name).value_or(chat::NormalizedName()).shown);
  if (!provider.admin_rule.empty()) {
    verified.set_is_admin(matches_rule(person, provider.admin_rule));
  }
  log_in_identity(call, std::move(attempt), key, suggest_login_name(person));
}

void continue_attempt(const FinishSsoCall& call, const chat::StoredProvider& provider, const LoginKey& key,
                      LoginApi& api) {
  const v1::FinishSsoRequest& request = call->request();
  SsoAttempt attempt;
  const bool is_valid =
      unseal_from_client(key, SealPurpose::sso_attempt, request.attempt(), attempt) &&
      is_within_login_window(*call, attempt.started_at_unix_ms()) &&
      attempt.provider_version() == provider.version.value() &&
      (attempt.has_identity() || attempt.state() == request.state()) &&
      (attempt.linking_session() == 0 || attempt.linking_session() == callers_session_id(*call));
  if (!is_valid) {
    call->fail(chat::error_of(chat::Verdict::login_expired));
    return;
  }
  if (attempt.has_identity()) {
    if (const auto name = chat::check_name(request.name()); !fail_if_error(*call, name)) {
      log_in_identity(call, std::move(attempt), key, *name);
    }
    return;
  }
  const auto settings = to_oidc_settings(provider.settings, key);
  if (fail_if_error(*call, settings)) {
    return;
  }
  api.redeem_code(*settings, to_login_attempt(attempt), request.code(), call->origin().network,
                  call->deadline(),
                  [call, attempt, key, provider](const base::Result<identity::Identity>& person) {
                    if (!fail_if_error(*call, person)) {
                      admit_identity(call, attempt, key, provider.settings, *person);
                    }
                  });
}

}  // namespace

void begin_sso(const CallPtr<v1::BeginSsoRequest, v1::BeginSsoResponse>& call) {
  read_unauthenticated(call, false, [call](chat::Reader& reader, const node::AsOf&) {
    const v1::BeginSsoRequest& request = call->request();
    const auto provider = find_provider(reader);
    if (fail_if_error(*call, provider, check_sso_request(*call, reader, request))) {
      return;
    }
    SsoAttempt attempt;
    attempt.set_request_id(base::to_string(new_request_id(call->node())));
    attempt.set_started_at_unix_ms(call->node().server_time_unix_ms());
    attempt.set_provider_version(provider->version.value());
    attempt.set_redirect_uri(request.redirect_uri());
    attempt.set_state(new_url_safe_secret());
    attempt.set_nonce(new_url_safe_secret());
    attempt.set_code_verifier(new_url_safe_secret());
    attempt.set_link_code(request.link_code());
    attempt.set_linking_session(request.link_account() ? callers_session_id(*call) : 0);
    with_login_key(call, [call, attempt, provider = provider->settings](const LoginKey& key, LoginApi& api) {
      const auto settings = to_oidc_settings(provider, key);
      if (fail_if_error(*call, settings)) {
        return;
      }
      call->response().set_attempt(seal_for_client(key, SealPurpose::sso_attempt, attempt));
      api.get_authorization_url(*settings, to_login_attempt(attempt), call->deadline(),
                                [call](const base::Result<std::string>& url) {
                                  if (!fail_if_error(*call, url)) {
                                    call->response().set_url(*url);
                                    call->succeed();
                                  }
                                });
    });
  });
}

void finish_sso(const FinishSsoCall& call) {
  read_unauthenticated(call, false, [call](chat::Reader& reader, const node::AsOf&) {
    if (const auto provider = find_provider(reader); !fail_if_error(*call, provider)) {
      with_login_key(call, [call, provider = *provider](const LoginKey& key, LoginApi& api) {
        continue_attempt(call, provider, key, api);
      });
    }
  });
}

}  // namespace parley::service
