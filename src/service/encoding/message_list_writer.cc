#include "service/encoding/message_list_writer.h"

#include <google/protobuf/io/coded_stream.h>

#include <array>
#include <cstddef>
#include <cstdint>

#include "parley/v1/api.pb.h"
#include "service/encoding/api_conversion.h"

namespace parley::service {
namespace {

// The tag and the length that precede the content of a string or message field in the wire format.
class WireFieldHeader {
 public:
  WireFieldHeader(std::uint32_t field_number, std::size_t content_bytes) {
    using google::protobuf::io::CodedOutputStream;
    constexpr std::uint32_t kLengthDelimited = 2;
    std::uint8_t* end =
        CodedOutputStream::WriteTagToArray((field_number << 3U) | kLengthDelimited, bytes_.data());
    end = CodedOutputStream::WriteVarint64ToArray(content_bytes, end);
    size_bytes_ = static_cast<std::size_t>(end - bytes_.data());
  }
  [[nodiscard]] std::string_view bytes() const {
    return {reinterpret_cast<const char*>(bytes_.data()), size_bytes_};
  }

 private:
  std::array<std::uint8_t, 16> bytes_{};
  std::size_t size_bytes_ = 0;
};

}  // namespace

std::string MessageListWriter::encode(const chat::Message& message, chat::AccountId viewer) {
  v1::Message converted;
  convert(message, viewer, converted);
  return converted.SerializeAsString();
}

// The cached encoding lacks the field `request_id`. Protobuf allows a message's fields in any order, so this
// function can simply append that field to the encoding.
void MessageListWriter::add(std::string_view encoded, std::string_view request_id) {
  constexpr std::size_t kTypicalPageBytes = 8UL * 1024;
  if (bytes_.empty()) {
    bytes_.reserve(kTypicalPageBytes);
  }
  const WireFieldHeader id_header(v1::Message::kRequestIdFieldNumber, request_id.size());
  const std::string_view id_prefix = request_id.empty() ? std::string_view() : id_header.bytes();
  const WireFieldHeader header(v1::ListMessagesResponse::kMessagesFieldNumber,
                               encoded.size() + id_prefix.size() + request_id.size());
  bytes_.append(header.bytes()).append(encoded).append(id_prefix).append(request_id);
}

}  // namespace parley::service
