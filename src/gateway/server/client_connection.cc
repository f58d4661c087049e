#include "gateway/server/client_connection.h"

#include <utility>

#include "gateway/rpc/connect_protocol.h"
#include "service/common_errors.h"

namespace parley::gateway {

// The service has already charged the API's responses. Other responses can be large too, because they may
// echo the client's request or describe the node.
void charge_answer(Response& response, service::AnswerBudget& answers) {
  constexpr std::size_t kUnchargedBytes = 8'192;
  if (response.charge.bytes() > 0 || response.body.size() <= kUnchargedBytes) {
    return;
  }
  if (auto charge = answers.charge_answer(response.body.size())) {
    response.charge = *std::move(charge);
  } else {
    const bool closes = response.close;
    response = error_response(service::overloaded());
    response.close = closes;
  }
}

}  // namespace parley::gateway
