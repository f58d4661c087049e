// ScriptedCalls lets an API test case write its requests in protobuf's text format, and its expectations as
// regular expressions. Each write that has a request id is sent twice, as after a lost reply, and must return
// the same result both times. Not thread-safe.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "client/request_id_generator.h"
#include "tests/process/api_cases/test_user.h"

namespace parley::testing {

class ScriptedCalls {
 public:
  // Defines the placeholder "$prefix" as `prefix`.
  ScriptedCalls(const CaseContext& context, const std::string& prefix)
      : context_(context), placeholders_{{"$prefix", prefix}} {}

  // From now on, `placeholder`, such as "$room", stands for `value` in requests and expectations.
  void define(const std::string& placeholder, const std::string& value) {
    placeholders_[placeholder] = value;
  }

  // Calls `method` as `user`, with `fields` as the request. The regular expression `expected` must match the
  // response in text format, or the error's reason if the call fails. Returns the position of a write, or an
  // empty string for a read and for WriteFile.
  std::string expect(const TestUser& user, const std::string& method, const std::string& fields,
                     const std::string& expected = "position: ");

 private:
  [[nodiscard]] std::string substitute(std::string text) const;

  const CaseContext& context_;
  // In descending order, so that "$reply2" is replaced before "$reply".
  std::map<std::string, std::string, std::greater<>> placeholders_;
  client::RequestIdGenerator ids_{client::RequestIdGenerator::Clock()};
};

}  // namespace parley::testing
