// Sends the requests of one operation to an OpenID Connect provider. Private to this layer, and thread-safe.
#pragma once

#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "identity/error.h"
#include "identity/json_fields.h"
#include "outbound/sender.h"

namespace parley::identity {

// In these functions, `resource` names the requested thing for error messages, such as "signing keys".
struct ProviderHttp {
  outbound::Sender& sender;
  std::string_view trusted_cas_pem;
  std::stop_token stop;

  // Sends the request under the address rules, with a timeout and a limit on the response's size. A status
  // that signals a temporary failure (408, 429 or 5xx) becomes an error.
  [[nodiscard]] Result<outbound::Response> send(outbound::Request request, std::string_view resource) const;
  [[nodiscard]] Result<Json> fetch_json(outbound::Request request, std::string_view resource) const;
};

// Requires the status 200 and a JSON object.
[[nodiscard]] Result<Json> read_json_response(const outbound::Response& response, std::string_view resource);

using FormFields = std::vector<std::pair<std::string_view, std::string>>;
[[nodiscard]] std::string encode_form(const FormFields& fields);

}  // namespace parley::identity
