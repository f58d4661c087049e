#include "gateway/server/https_redirect_on_http_port.h"

#include <algorithm>

#include "gateway/http/request_errors.h"
#include "gateway/rpc/connect_protocol.h"
#include "gateway/server/https_redirect_on_tls_port.h"

namespace parley::gateway {

void RedirectPort::handle(const std::shared_ptr<Exchange>& exchange, Request request) {
  exchange->respond(response_to(request));
}

Response RedirectPort::response_to(const Request& request) {
  constexpr std::string_view kChallengePath = "/.well-known/acme-challenge/";
  const bool is_read = request.verb == Verb::get || request.verb == Verb::head;
  if (is_read && request.path.starts_with(kChallengePath)) {
    const auto answer =
        certificate_manager_->http_challenge_response(request.path.substr(kChallengePath.size()));
    return {.status = answer ? 200U : 404U,
            .headers = {{"Content-Type", "text/plain"}, {"Cache-Control", "no-store"}},
            .body = answer.value_or("This node has no such challenge.\n"),
            .close = true};
  }
  if (!is_read || is_from_program(request)) {
    return make_rejection(request, 400, tls_only());
  }
  // Redirect the client to https. Only the path and the query of the new URL come from the request. The
  // request's Host header is ignored, so that nobody can use this node to redirect to another site.
  const std::string rest = request.path + (request.query.empty() ? "" : "?" + request.query);
  const bool keeps_path =
      rest.starts_with(target_.path) && std::ranges::all_of(rest, [](char c) { return c > ' ' && c <= '~'; });
  // The redirect is temporary: a browser would remember a permanent one after the address has changed.
  Response response = make_rejection(request, 307, tls_only());
  response.add("Location", base::origin_of(base::WebScheme::https, target_.host_port) +
                               (keeps_path ? rest : target_.path));
  return response;
}

Response RedirectPort::make_rejection(const Request& /*head*/, unsigned status, const base::Error& error) {
  Response response = error_response(error);
  response.status = status;
  response.close = true;
  return response;
}

}  // namespace parley::gateway
