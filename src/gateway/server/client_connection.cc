#include "gateway/server/client_connection.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "gateway/rpc/connect_protocol.h"
#include "service/common_errors.h"

namespace parley::gateway {

// The service has already charged the responses of successful calls to the response budget. This function
// covers errors and the gateway's own responses, which can be large too, because they may echo the client's
// request or describe the node.
void charge_response_body(Response& response, service::ResponseBudget& response_budget) {
  constexpr std::size_t kMaxUnchargedBytes = 8'192;
  if (response.charge.bytes() > 0 || response.body.size() <= kMaxUnchargedBytes) {
    return;
  }
  if (auto charge = response_budget.try_charge_read(response.body.size())) {
    response.charge = *std::move(charge);
  } else {
    Response refusal = error_response(service::overloaded());
    refusal.close = response.close;
    // Keep the CORS headers. If the web app was loaded from another node, its request to this node is
    // cross-origin, and without these headers the browser would hide the error from the web app.
    std::ranges::copy_if(response.headers, std::back_inserter(refusal.headers), [](const auto& header) {
      return header.first == "Access-Control-Allow-Origin" || header.first == "Vary";
    });
    response = std::move(refusal);
  }
}

}  // namespace parley::gateway
