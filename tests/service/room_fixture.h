// RoomFixture provides a service with three accounts and one room, and calls methods with requests in
// protobuf's text format. Ann, the admin, owns the room, Bob is a member, and Cat is not.
#pragma once

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>

#include <memory>
#include <string>
#include <vector>

#include "tests/service/api.h"

namespace parley::test {

// Returns the serialized request of `method` that `text` describes.
inline std::string request_from_text(const std::string& method, const std::string& text) {
  const auto* type = google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(
      "parley.v1." + method + "Request");
  const std::unique_ptr<google::protobuf::Message> request(
      google::protobuf::MessageFactory::generated_factory()->GetPrototype(type)->New());
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, request.get())) << text;
  return request->SerializeAsString();
}

class RoomFixture : public ::testing::Test {
 protected:
  // The cluster supports no newer state format than `format`, until the test calls support_format().
  explicit RoomFixture(chat::StateFormat format = chat::kNewestStateFormat) {
    support_format(format);
    ann_ = api_.create_account("ann");
    bob_ = api_.create_account("bob");
    cat_ = api_.create_account("cat");
    room_ = call<v1::CreateRoomResponse>(ann_, "name: 'general'").room_id();
    call<v1::JoinRoomResponse>(bob_, fmt::format("room_id: {}", room_));
  }

  void support_format(chat::StateFormat format) {
    api_.node.adjust_status([format](node::NodeStatus& status) {
      status.newest_common_command = chat::newest_command_of(format);
    });
  }

  std::future<base::Result<std::string>> start(const User& user, const std::string& method,
                                               const std::string& text) const {
    return api_.start_call(Api::service_of_method(method), method, request_from_text(method, text),
                           user.authorization());
  }
  base::Result<std::string> attempt(const User& user, const std::string& method,
                                    const std::string& text) const {
    return api_.call_raw(Api::service_of_method(method), method, request_from_text(method, text),
                         user.authorization());
  }
  // Calls the method that the response's type names, and expects success.
  template <class Response>
  Response call(const User& user, const std::string& text = {}) const {
    const std::string& type = Response::descriptor()->name();
    const auto bytes = attempt(user, type.substr(0, type.rfind("Response")), text);
    EXPECT_TRUE(bytes) << type << ": " << bytes.error().message;
    Response response;
    EXPECT_TRUE(response.ParseFromString(bytes.value_or("")));
    return response;
  }
  // Calls a method, and expects it to fail.
  base::Error refusal(const User& user, const std::string& method, const std::string& text = {}) const {
    const auto result = attempt(user, method, text);
    EXPECT_FALSE(result) << method << " " << text;
    return result ? base::Error() : result.error();
  }

  // Sends a message to the room and returns the message's id. `fields` are further fields of the request.
  std::uint64_t post(const User& user, const std::string& body, const std::string& fields = {}) const {
    return call<v1::SendMessageResponse>(user, fmt::format("room_id: {} body: '{}' {}", room_, body, fields))
        .position();
  }
  [[nodiscard]] v1::MessageDetails details_of(std::uint64_t message) const {
    return call<v1::GetMessageResponse>(ann_, fmt::format("message_id: {}", message)).message().details();
  }

  struct OpenWatch {
    std::shared_ptr<StreamRecorder> responses;
    std::unique_ptr<service::StreamHandle> handle;
    [[nodiscard]] v1::WatchResponse next() const {
      return responses->next<v1::WatchResponse>().value_or(v1::WatchResponse());
    }
  };
  // Opens a watch, and takes its first heartbeat.
  [[nodiscard]] OpenWatch watch(const User& user, const std::string& text) const {
    OpenWatch opened{.responses = std::make_shared<StreamRecorder>()};
    opened.handle = api_.service->open(*service::find_method("parley.v1.MessageService", "Watch"),
                                       request_from_text("Watch", text),
                                       {.authorization = user.authorization()}, opened.responses);
    EXPECT_TRUE(opened.next().has_heartbeat());
    return opened;
  }

  Api api_;
  User ann_;
  User bob_;
  User cat_;
  std::uint64_t room_ = 0;
};

}  // namespace parley::test
