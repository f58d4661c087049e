// MessageListWriter builds the field `messages` of a ListMessagesResponse directly in protobuf's wire format,
// from the encoded messages that a Reader has cached. Internal to src/service. Not thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "chat/query/message_page_writer.h"

namespace parley::service {

class MessageListWriter final : public chat::MessagePageWriter {
 public:
  [[nodiscard]] std::string encode(const chat::Message& message, chat::AccountId viewer) override;
  void add(std::string_view encoded, std::string_view request_id) override;

  // Returns a serialized ListMessagesResponse that has only the added messages.
  [[nodiscard]] std::string_view bytes() const { return bytes_; }

 private:
  std::string bytes_;
};

}  // namespace parley::service
