#include "chat/commands/plain_import_codec.h"

#include "chat/commands/for_each_field.h"
#include "chat/commands/wire_format.h"
#include "parley/internal/v1/command.pb.h"

namespace parley::chat {
namespace {

using WireImport = internal::v1::ImportMessage;

static_assert(CheckedFields<ImportMessage>::kCount == 9,
              "add the new field to encode_plain_import() and decode_plain_import(), or to is_plain()");

}  // namespace

std::string encode_plain_import(const ImportMessage& message) {
  constexpr std::size_t kTypicalOtherBytes = 48;
  WireWriter out(kTypicalOtherBytes + message.key.size() + message.previous_key.size() + message.body.size());
  out.message(ImportMessage::kNumber, [&] {
    out.bytes(WireImport::kKeyFieldNumber, message.key);
    out.varint(WireImport::kFingerprintFieldNumber, message.fingerprint);
    out.varint(WireImport::kScopeFieldNumber, message.scope.value());
    out.bytes(WireImport::kPreviousKeyFieldNumber, message.previous_key);
    out.varint(WireImport::kConversationFieldNumber, message.conversation.value());
    out.varint(WireImport::kSenderFieldNumber, message.sender.value());
    out.varint(WireImport::kSentAtUnixMsFieldNumber, message.sent_at_unix_ms);
    out.bytes(WireImport::kBodyFieldNumber, message.body);
  });
  return out.take();
}

std::optional<ImportMessage> decode_plain_import(std::string_view bytes) {
  WireReader command(bytes);
  const std::string_view fields = command.bytes(ImportMessage::kNumber);
  if (fields.empty() || !command.is_complete()) {
    return std::nullopt;
  }
  WireReader in(fields);
  ImportMessage message;
  message.key = in.bytes(WireImport::kKeyFieldNumber);
  message.fingerprint = static_cast<std::uint32_t>(in.varint(WireImport::kFingerprintFieldNumber));
  message.scope = ConversationId(in.varint(WireImport::kScopeFieldNumber));
  message.previous_key = in.bytes(WireImport::kPreviousKeyFieldNumber);
  message.conversation = ConversationId(in.varint(WireImport::kConversationFieldNumber));
  message.sender = AccountId(in.varint(WireImport::kSenderFieldNumber));
  message.sent_at_unix_ms = in.varint(WireImport::kSentAtUnixMsFieldNumber);
  message.body = in.bytes(WireImport::kBodyFieldNumber);
  if (!in.is_complete()) {
    return std::nullopt;
  }
  return message;
}

}  // namespace parley::chat
