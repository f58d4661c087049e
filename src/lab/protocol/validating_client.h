// ValidatingClient does the work that the clients of all protocols share. It refuses an invalid request
// without calling a server. It also replaces the password with its hash, because protocols store requests in
// their logs.
#pragma once

#include <memory>
#include <utility>
#include <variant>

#include "lab/chat/password_hash.h"
#include "lab/chat/request_validation.h"
#include "lab/protocol/protocol.h"

namespace parley::lab {

class ValidatingClient final : public Client {
 public:
  ValidatingClient(std::unique_ptr<Client> client, Environment& environment)
      : client_(std::move(client)), environment_(environment) {}

  void submit(Request request, ResponseHandler on_response) override {
    if (!is_valid(request)) {
      environment_.after(Duration(0), [on_response = std::move(on_response)] {
        on_response(Response{.refusal = Refusal::invalid_argument});
      });
      return;
    }
    std::visit(
        [](auto& alternative) {
          if constexpr (requires { alternative.account; }) {
            alternative.account.password = hash_password(alternative.account);
          }
        },
        request);
    client_->submit(std::move(request), std::move(on_response));
  }

 private:
  std::unique_ptr<Client> client_;
  Environment& environment_;
};

}  // namespace parley::lab
