// Calls the unary methods of a Service that a test has created itself, and waits for their responses. A test
// that uses the Api helper should prefer Api::call(), unless the call needs a special CallContext. Used only
// on the test's thread.
#pragma once

#include <gtest/gtest.h>

#include <future>
#include <string>
#include <string_view>
#include <utility>

#include "base/error.h"
#include "service/service.h"
#include "tests/service/api.h"

namespace parley::test {

// Calls the method with a serialized request, and returns the serialized response.
inline base::Result<std::string> call_service_raw(service::Service& service, const std::string& method,
                                                  std::string_view request, service::CallContext context) {
  std::promise<base::Result<std::string>> promise;
  auto future = promise.get_future();
  service.call(*service::find_method(Api::service_of_method(method), method), request, std::move(context),
               [&](base::Result<std::string> result) { promise.set_value(std::move(result)); });
  return future.get();
}

// Calls the method that the request's type names, such as CreateAccount for CreateAccountRequest.
template <class Response, class Request>
base::Result<Response> call_service(service::Service& service, const Request& request,
                                    service::CallContext context) {
  const auto bytes =
      call_service_raw(service, Api::method_of<Request>(), request.SerializeAsString(), std::move(context));
  if (!bytes) {
    return std::unexpected(bytes.error());
  }
  Response response;
  EXPECT_TRUE(response.ParseFromString(*bytes));
  return response;
}

}  // namespace parley::test
