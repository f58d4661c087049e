#include "tests/process/api_cases/scripted_calls.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <memory>

namespace parley::testing {
namespace {

std::unique_ptr<google::protobuf::Message> new_api_message(const std::string& name) {
  const auto* const type = v1::Room::descriptor()->file()->FindMessageTypeByName(name);
  return std::unique_ptr<google::protobuf::Message>(
      google::protobuf::MessageFactory::generated_factory()->GetPrototype(type)->New());
}

}  // namespace

std::string ScriptedCalls::expect(const TestUser& user, const std::string& method, const std::string& fields,
                                  const std::string& expected) {
  const auto request = new_api_message(method + "Request");
  const auto response = new_api_message(method + "Response");
  const auto* const position =
      method == "WriteFile" ? nullptr : response->GetDescriptor()->FindFieldByName("position");
  const std::string id = position != nullptr ? fmt::format(R"( request_id: "{}")", ids_.generate()) : "";
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(substitute(fields) + id, request.get()))
      << fields;
  const auto call_once = [&] {
    google::protobuf::TextFormat::Printer printer;
    printer.SetSingleLineMode(true);
    printer.SetUseUtf8StringEscaping(true);
    std::string text;
    const auto done = context_.api->call(method, user.token(), *request, *response);
    printer.PrintToString(*response, &text);
    return done ? text : done.error().reason;
  };
  const std::string first = call_once();
  EXPECT_THAT(first, ::testing::ContainsRegex(substitute(expected))) << method << " " << fields;
  if (position == nullptr) {
    return {};
  }
  EXPECT_EQ(call_once(), first) << method << " " << fields;
  return std::to_string(response->GetReflection()->GetUInt64(*response, position));
}

std::string ScriptedCalls::substitute(std::string text) const {
  for (const auto& [placeholder, value] : placeholders_) {
    while (text.contains(placeholder)) {
      text.replace(text.find(placeholder), placeholder.size(), value);
    }
  }
  return text;
}

}  // namespace parley::testing
