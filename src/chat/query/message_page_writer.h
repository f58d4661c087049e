// MessagePageWriter receives the messages of a page from Reader::write_messages(). The writer encodes each
// message in the caller's wire format. The Reader can thus cache encoded messages, although the Reader does
// not know that format. Used on the thread of the Reader.
#pragma once

#include <string>
#include <string_view>

#include "chat/model/types.h"

namespace parley::chat {

class MessagePageWriter {
 public:
  virtual ~MessagePageWriter() = default;

  // Returns the encoding of `message`. The Reader has cleared the message's request id, and passes that id to
  // add() instead.
  //
  // The Reader may cache the result, and reuse it for any viewer who has not reacted to the message. So the
  // result must be the same for all those viewers, and for all MessagePageWriters that are used with one
  // Reader.
  [[nodiscard]] virtual std::string encode(const Message& message, AccountId viewer) = 0;
  // Adds the next message to the page. `encoded` is a result of encode(). `request_id` is empty unless the
  // viewer is the message's author.
  virtual void add(std::string_view encoded, std::string_view request_id) = 0;
};

}  // namespace parley::chat
