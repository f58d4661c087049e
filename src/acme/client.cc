#include "acme/client.h"

#include <fmt/format.h>

#include "acme/jws.h"
#include "acme/messages.h"
#include "outbound/retry_after.h"
#include "tls/base64url.h"

namespace parley::acme {
namespace {

// The most times that one request is sent if the server keeps rejecting its nonce. A server may reject any
// nonce, and its error then carries a new one (RFC 8555, section 6.5).
constexpr int kMaxNonceAttempts = 20;
constexpr std::size_t kMaxResponseBytes = 64UL * 1024;
// Limits on the URLs and certificate chains that a server returns. The caller stores both in a cluster
// record, whose size is limited.
constexpr std::size_t kMaxUrlBytes = 2'048;
constexpr std::size_t kMaxChainBytes = 16UL * 1024;

std::unexpected<Error> error_with(std::string message) {
  return std::unexpected(Error{.message = std::move(message)});
}

std::unexpected<Error> malformed(std::string_view what) {
  return error_with(fmt::format("the ACME server sent a malformed {}", what));
}

Result<std::string> location_of(const Result<outbound::Response>& response) {
  if (!response) {
    return std::unexpected(response.error());
  }
  std::string url = response->header("location").value_or("");
  if (url.empty() || url.size() > kMaxUrlBytes) {
    return malformed("Location header");
  }
  return url;
}

Result<void> without_response(const Result<outbound::Response>& response) {
  return response ? Result<void>() : std::unexpected(response.error());
}

}  // namespace

Result<std::string> Client::register_account(const std::string& key_pem, const std::string& email) {
  const auto urls = directory();
  if (!urls) {
    return std::unexpected(urls.error());
  }
  return location_of(post({.key_pem = key_pem}, urls->new_account, new_account_payload(email)));
}

Result<void> Client::set_email(const Account& account, const std::string& email) {
  return without_response(post(account, account.url, contact_payload(email)));
}

Result<void> Client::deactivate(const Account& account) {
  return without_response(post(account, account.url, R"({"status":"deactivated"})"));
}

Result<std::string> Client::create_order(const Account& account, const std::string& domain,
                                         const std::string& replaced_id) {
  const auto urls = directory();
  if (!urls) {
    return std::unexpected(urls.error());
  }
  const bool names_replaced = !replaced_id.empty() && !urls->renewal_info.empty();
  auto response =
      post(account, urls->new_order, new_order_payload(domain, names_replaced ? replaced_id : ""));
  // `replaced_id` identifies the certificate that this order renews. The server can refuse the order because
  // of that id, for example if an abandoned order has already named the same certificate. So after a refusal,
  // retry without the id.
  if (!response && names_replaced && response.error().is_refusal()) {
    response = post(account, urls->new_order, new_order_payload(domain, ""));
  }
  return location_of(response);
}

Result<Order> Client::fetch_order(const Account& account, const std::string& url) {
  return order_in(post(account, url, ""));
}

Result<Authorization> Client::fetch_authorization(const Account& account, const std::string& url) {
  const auto response = post(account, url, "");
  if (!response) {
    return std::unexpected(response.error());
  }
  auto authorization = parse_authorization(response->body);
  if (!authorization) {
    return malformed("authorization");
  }
  authorization->retry_after_s = retry_after_s(*response);
  return *std::move(authorization);
}

Result<void> Client::request_validation(const Account& account, const std::string& challenge_url) {
  return without_response(post(account, challenge_url, "{}"));
}

Result<Order> Client::finalize(const Account& account, const std::string& finalize_url,
                               std::string_view signing_request_der) {
  return order_in(
      post(account, finalize_url, fmt::format(R"({{"csr":"{}"}})", tls::base64url(signing_request_der))));
}

Result<std::string> Client::download_chain(const Account& account, const std::string& url) {
  auto response = post(account, url, "");
  if (!response) {
    return std::unexpected(response.error());
  }
  if (response->body.size() > kMaxChainBytes) {
    return error_with("the ACME server sent a certificate chain of more than 16 KiB");
  }
  return std::move(response->body);
}

Result<void> Client::revoke(std::string_view certificate_der, const std::string& key_pem) {
  constexpr int kKeyCompromise = 1;  // The reason's number in RFC 5280, section 5.3.1.
  const auto urls = directory();
  if (!urls) {
    return std::unexpected(urls.error());
  }
  if (urls->revoke_certificate.empty()) {
    return error_with("the ACME server does not offer revocation");
  }
  const auto response = post(
      {.key_pem = key_pem}, urls->revoke_certificate,
      fmt::format(R"({{"certificate":"{}","reason":{}}})", tls::base64url(certificate_der), kKeyCompromise));
  if (!response && response.error().problem_type == "alreadyRevoked") {
    return {};
  }
  return without_response(response);
}

Result<std::optional<RenewalWindow>> Client::fetch_renewal_window(const std::string& renewal_id) {
  const auto urls = directory();
  if (!urls) {
    return std::unexpected(urls.error());
  }
  if (urls->renewal_info.empty() || renewal_id.empty()) {
    return std::nullopt;
  }
  const auto response =
      send("GET", urls->renewal_info + (urls->renewal_info.ends_with('/') ? "" : "/") + renewal_id);
  if (!response) {
    return std::unexpected(response.error());
  }
  auto window = parse_renewal_window(response->body);
  if (!window) {
    return malformed("renewal window");
  }
  window->retry_after_s = retry_after_s(*response);
  return window;
}

Result<Directory> Client::directory() {
  if (!session_.directory) {
    const auto response = send("GET", options_.directory_url);
    if (!response) {
      return std::unexpected(response.error());
    }
    session_.directory = parse_directory(response->body);
    if (!session_.directory) {
      return error_with("the URL in the setting `acme` does not lead to an ACME directory");
    }
  }
  return *session_.directory;
}

Result<std::string> Client::take_nonce() {
  if (session_.nonce.empty()) {
    const auto urls = directory();
    if (!urls) {
      return std::unexpected(urls.error());
    }
    const auto response = send("HEAD", urls->new_nonce);
    if (!response) {
      return std::unexpected(response.error());
    }
    if (session_.nonce.empty()) {
      return malformed("Replay-Nonce header");
    }
  }
  return std::exchange(session_.nonce, "");
}

Result<outbound::Response> Client::post(const Account& signer, const std::string& url,
                                        std::string_view payload) {
  for (int attempt = 1;; ++attempt) {
    const auto nonce = take_nonce();
    if (!nonce) {
      // The request for a nonce failed, so the request to `url` was never sent. Clear the status and the
      // problem type, so that the caller does not conclude that the server refused the request to `url`.
      Error error = nonce.error();
      error.http_status = 0;
      error.problem_type.clear();
      return std::unexpected(std::move(error));
    }
    auto body = sign_request(signer, url, *nonce, payload);
    if (!body) {
      return error_with("cannot sign the ACME request: " + body.error());
    }
    auto response = send("POST", url, *std::move(body));
    if (response || response.error().problem_type != "badNonce" || attempt == kMaxNonceAttempts) {
      return response;
    }
  }
}

Result<outbound::Response> Client::send(const char* method, const std::string& url, std::string body) {
  if (options_.directory_url.starts_with("https://") && !url.starts_with("https://")) {
    return error_with("the ACME server referred to a URL that does not use https");
  }
  outbound::Request request{.method = method,
                            .url = url,
                            .source = outbound::UrlSource::settings,
                            .body = std::move(body),
                            .max_response_bytes = kMaxResponseBytes,
                            .trusted_cas_pem = options_.trusted_cas_pem};
  if (!request.body.empty()) {
    request.headers.emplace_back("Content-Type", "application/jose+json");
  }
  auto response = sender_.send(request, stop_);
  if (!response) {
    return std::unexpected(Error{.message = response.error().message, .failure = response.error().kind});
  }
  if (auto nonce = response->header("replay-nonce")) {
    session_.nonce = *std::move(nonce);
  }
  if (response->status / 100 == 2) {
    return *std::move(response);
  }
  const auto problem = parse_problem(response->body);
  return std::unexpected(Error{
      .message = problem ? fmt::format("the ACME server reported \"{}\" ({})", problem->detail, problem->type)
                         : fmt::format("the ACME server responded with HTTP status {}", response->status),
      .http_status = response->status,
      .problem_type = problem ? problem->type : "",
      .retry_after_s = retry_after_s(*response)});
}

Result<Order> Client::order_in(const Result<outbound::Response>& response) const {
  if (!response) {
    return std::unexpected(response.error());
  }
  auto order = parse_order(response->body);
  if (!order) {
    return malformed("order");
  }
  order->retry_after_s = retry_after_s(*response);
  return *std::move(order);
}

std::int64_t Client::retry_after_s(const outbound::Response& response) const {
  return outbound::parse_retry_after(response.header("retry-after").value_or(""), now_unix_s_);
}

}  // namespace parley::acme
