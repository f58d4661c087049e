#include "identity/provider_http.h"

#include <fmt/format.h>

#include "base/text/percent_encoding.h"

namespace parley::identity {
namespace {

constexpr std::chrono::seconds kProviderTimeout{5};
constexpr std::size_t kMaxProviderResponseBytes = 256 * 1024;

bool is_temporary(outbound::FailureKind kind) {
  using enum outbound::FailureKind;
  return kind == unreachable || kind == timed_out || kind == cancelled;
}

std::string describe_status(unsigned status, std::string_view resource) {
  return fmt::format("The provider answered the request for the {} with HTTP status {}.", resource, status);
}

}  // namespace

Result<outbound::Response> ProviderHttp::send(outbound::Request request, std::string_view resource) const {
  request.source = outbound::UrlSource::api;
  request.timeout = kProviderTimeout;
  request.max_response_bytes = kMaxProviderResponseBytes;
  request.trusted_cas_pem = trusted_cas_pem;
  request.headers.emplace_back("Accept", "application/json, application/jwk-set+json");
  auto response = sender.send(request, stop);
  if (!response) {
    const std::string message =
        fmt::format("The {} could not be fetched from the provider: {}.", resource, response.error().message);
    if (response.error().kind == outbound::FailureKind::untrusted) {
      return invalid(message + " If the provider uses a private CA, the operator must set outgoing-ca.");
    }
    return is_temporary(response.error().kind) ? unavailable(message) : invalid(message);
  }
  if (response->status >= 500 || response->status == 408 || response->status == 429) {
    return unavailable(describe_status(response->status, resource) + " Try again later.");
  }
  return std::move(*response);
}

Result<Json> ProviderHttp::fetch_json(outbound::Request request, std::string_view resource) const {
  const auto response = send(std::move(request), resource);
  if (!response) {
    return std::unexpected(response.error());
  }
  return read_json_response(*response, resource);
}

Result<Json> read_json_response(const outbound::Response& response, std::string_view resource) {
  if (response.status != 200) {
    return invalid(describe_status(response.status, resource));
  }
  auto object = parse_json_object(response.body);
  if (!object) {
    return invalid(fmt::format("The provider did not send the {} as plain JSON.", resource));
  }
  return std::move(*object);
}

std::string encode_form(const FormFields& fields) {
  std::string form;
  for (const auto& [name, value] : fields) {
    form += fmt::format("{}{}={}", form.empty() ? "" : "&", name, base::percent_encode(value));
  }
  return form;
}

}  // namespace parley::identity
