// The handlers with which admins manage logins: GetLoginSettings, SetLoginPolicy, SetSsoProvider,
// SetSsoIdentity and ResetSecondFactors. Users also call SetSsoIdentity, to unlink their own accounts from
// the single sign-on provider.
#include "base/net/web_address.h"
#include "base/text/trim_and_split.h"
#include "chat/model/text_normalization.h"
#include "service/auth/authorized_reads.h"
#include "service/auth/authorized_writes.h"
#include "service/auth/state_format_gate.h"
#include "service/handlers.h"
#include "service/logins/login_calls.h"
#include "service/logins/sso_claims.h"

namespace parley::service {
namespace {

using SetProviderCall = CallPtr<v1::SetSsoProviderRequest, v1::SetSsoProviderResponse>;

constexpr std::uint32_t kDefaultSsoSessionHours = 24;
constexpr std::size_t kMaxProviderTextChars = chat::kMaxLoginTextBytes / chat::kMaxBytesPerChar;

base::Result<std::string> check_rule(const std::string& text, const std::string& field) {
  auto rule = chat::check_line(text, field, kMaxProviderTextChars);
  if (rule && !rule->empty()) {
    if (const auto valid = check_field(parse_claim_rule(*rule).has_value(), field,
                                       "empty or CLAIM=VALUE, such as groups=staff");
        !valid) {
      return std::unexpected(valid.error());
    }
  }
  return rule;
}

// Returns the validated settings, without the client secret.
base::Result<chat::SsoProvider> check_provider_fields(const v1::SsoProvider& given) {
  const auto issuer = chat::check_line(given.issuer(), "issuer", kMaxProviderTextChars);
  const auto address = base::parse_web_address(issuer.value_or(""));
  const auto client_id = chat::check_line(given.client_id(), "client_id", kMaxProviderTextChars);
  const auto label = chat::check_line(given.label(), "label", kMaxLoginLabelChars);
  const auto scopes = chat::check_line(given.scopes(), "scopes", kMaxProviderTextChars);
  const auto admission_rule = check_rule(given.admission_rule(), "admission_rule");
  const auto admin_rule = check_rule(given.admin_rule(), "admin_rule");
  if (auto error = first_error(
          issuer, client_id, label, scopes, admission_rule, admin_rule,
          check_field(issuer.value_or("").starts_with("https://"), "issuer",
                      "a URL that begins with https://"),
          check_field(!given.scopes().contains(','), "scopes", "separated by spaces, not by commas"),
          check_field(!client_id.value_or("").empty(), "client_id", "set"),
          check_field(given.session_hours() <= chat::kMaxSsoSessionHours, "session_hours", "at most 720"))) {
    return std::unexpected(*std::move(error));
  }
  const std::string default_label =
      address ? address->host_port.host.substr(0, kMaxLoginLabelChars) : "single sign-on";
  return chat::SsoProvider{
      .issuer = *issuer,
      .client_id = *client_id,
      .label = label->empty() ? default_label : *label,
      .scopes = *scopes,
      .admission_rule = *admission_rule,
      .admin_rule = *admin_rule,
      .skips_invitation = given.skip_invitation(),
      .session_hours = given.session_hours() == 0 ? kDefaultSsoSessionHours : given.session_hours()};
}

void check_and_store_provider(const SetProviderCall& call, chat::SsoProvider provider) {
  with_login_key(call, [call, provider = std::move(provider)](const LoginKey& key, LoginApi& api) mutable {
    if (const std::string_view secret = base::trimmed(call->request().client_secret()); !secret.empty()) {
      provider.sealed_client_secret = seal(key, SealPurpose::client_secret, secret);
    }
    const std::string secret =
        unseal(key, SealPurpose::client_secret, provider.sealed_client_secret).value_or("");
    if (fail_if_error(*call,
                      check_field(secret.empty() == provider.sealed_client_secret.empty(), "client_secret",
                                  "entered again, because this chat was restored without its keys"))) {
      return;
    }
    api.check_provider({provider.issuer, provider.client_id, secret, provider.scopes}, call->deadline(),
                       [call, provider](const base::Result<void>& checked) {
                         if (!fail_if_error(*call, checked)) {
                           write_admin_command(call, chat::SetSsoProvider{.provider = provider});
                         }
                       });
  });
}

void fill_provider(const chat::SsoProvider& provider, v1::SsoProvider& out) {
  out.set_issuer(provider.issuer);
  out.set_client_id(provider.client_id);
  out.set_label(provider.label);
  out.set_scopes(provider.scopes);
  out.set_admission_rule(provider.admission_rule);
  out.set_admin_rule(provider.admin_rule);
  out.set_skip_invitation(provider.skips_invitation);
  out.set_session_hours(provider.session_hours);
}

}  // namespace

void get_login_settings(const CallPtr<v1::GetLoginSettingsRequest, v1::GetLoginSettingsResponse>& call) {
  read_as_admin(call, [call](chat::Reader& reader, const node::AsOf& as_of) {
    const auto settings = reader.login_settings();
    if (fail_if_error(*call, settings)) {
      return;
    }
    auto& response = call->response();
    response.set_second_factor_required(settings->policy.requires_second_factor);
    response.set_max_session_hours(settings->policy.max_session_hours);
    response.set_emergency_admin(settings->emergency_admin_name);
    if (settings->provider) {
      fill_provider(settings->provider->settings, *response.mutable_provider());
      response.set_has_client_secret(!settings->provider->settings.sealed_client_secret.empty());
    }
    call->succeed(as_of);
  });
}

void set_login_policy(const CallPtr<v1::SetLoginPolicyRequest, v1::SetLoginPolicyResponse>& call) {
  const auto& request = call->request();
  const auto admin =
      request.emergency_admin().empty() ? std::string() : chat::check_name(request.emergency_admin());
  if (fail_if_error(*call, admin,
                    check_field(request.max_session_hours() <= chat::kMaxSessionHours, "max_session_hours",
                                "at most 8,760"))) {
    return;
  }
  write_admin_command(
      call, chat::SetLoginPolicy{.requires_second_factor = optional_if(request.has_second_factor_required(),
                                                                       request.second_factor_required()),
                                 .max_session_hours = optional_if(request.has_max_session_hours(),
                                                                  request.max_session_hours()),
                                 .emergency_admin = optional_if(request.has_emergency_admin(), *admin)});
}

void set_sso_provider(const SetProviderCall& call) {
  if (!call->request().has_provider()) {
    write_admin_command(call, chat::SetSsoProvider());
    return;
  }
  // Check the caller first, so that only an admin can make this node send a request to an address of their
  // choice.
  read_as_admin(call, [call](chat::Reader& reader, const node::AsOf&) {
    auto provider = check_provider_fields(call->request().provider());
    const auto stored = reader.login_settings();
    if (fail_if_error(*call, provider, stored, check_format(*call, kLoginFormat),
                      check_field(call->request().client_secret().size() <= chat::kMaxLoginTextBytes,
                                  "client_secret", "at most 1,024 bytes"))) {
      return;
    }
    // The stored secret must never go to another issuer, whose operator could then read it.
    const chat::SsoProvider before = stored->provider.value_or(chat::StoredProvider()).settings;
    if (!call->request().has_client_secret() && !before.sealed_client_secret.empty()) {
      const bool is_same_client =
          before.issuer == provider->issuer && before.client_id == provider->client_id;
      if (fail_if_error(*call, check_field(is_same_client, "client_secret",
                                           "entered again when the issuer or the client id changes"))) {
        return;
      }
      provider->sealed_client_secret = before.sealed_client_secret;
    }
    check_and_store_provider(call, *std::move(provider));
  });
}

void set_sso_identity(const CallPtr<v1::SetSsoIdentityRequest, v1::SetSsoIdentityResponse>& call) {
  const auto& request = call->request();
  const std::string subject(base::trimmed(request.subject()));
  const bool is_own = request.name().empty() && request.account_id() == 0 && !call->is_operator();
  const auto target =
      is_own ? chat::AccountRef() : check_account_reference(request.name(), request.account_id());
  if (fail_if_error(
          *call, target,
          check_field(subject.size() <= chat::kMaxSubjectBytes, "subject", "at most 255 bytes"),
          check_field(!is_own || subject.empty(), "subject",
                      "empty for your own account, which you link by logging in at the provider"))) {
    return;
  }
  write_admin_command(call,
                      chat::SetSsoIdentity{.target = optional_if(!is_own, *target), .subject = subject});
}

void reset_second_factors(
    const CallPtr<v1::ResetSecondFactorsRequest, v1::ResetSecondFactorsResponse>& call) {
  const auto target = check_account_reference(call->request().name(), call->request().account_id());
  if (!fail_if_error(*call, target)) {
    write_admin_command(call, chat::RemoveSecondFactors{.target = *target});
  }
}

}  // namespace parley::service
