#include "chat/commands/plain_send_codec.h"

#include "chat/commands/for_each_field.h"
#include "chat/commands/wire_format.h"
#include "parley/internal/v1/command.pb.h"

namespace parley::chat {
namespace {

using WireKey = internal::v1::RequestKey;
using WirePrincipal = internal::v1::Authority;
using WireSend = internal::v1::SendMessage;

static_assert(CheckedFields<SendMessage>::kCount == 11 && CheckedFields<RequestKey>::kCount == 2 &&
                  CheckedFields<Principal>::kCount == 2,
              "add the new field to encode_plain_send() and decode_plain_send(), or to is_plain()");

}  // namespace

std::string encode_plain_send(const SendMessage& send) {
  constexpr std::size_t kTypicalOtherBytes = 112;
  WireWriter out(kTypicalOtherBytes + send.recipient.size() + send.body.size());
  out.message(SendMessage::kNumber, [&] {
    out.message(WireSend::kRequestFieldNumber, [&] {
      out.array(WireKey::kIdFieldNumber, send.request.id);
      out.fixed64(WireKey::kContentDigestFieldNumber, send.request.content_digest);
    });
    out.message(WireSend::kAuthorityFieldNumber, [&] {
      out.varint(WirePrincipal::kAccountFieldNumber, send.principal.account.value());
      out.array(WirePrincipal::kSessionFieldNumber, send.principal.session);
    });
    out.bytes(WireSend::kRecipientFieldNumber, send.recipient);
    out.varint(WireSend::kRecipientIdFieldNumber, send.recipient_id.value());
    out.bytes(WireSend::kBodyFieldNumber, send.body);
    out.varint(WireSend::kRoomFieldNumber, send.room.value());
    out.varint(WireSend::kReplyToFieldNumber, send.reply_to.value());
    out.varint(WireSend::kThreadFieldNumber, send.thread.value());
    out.varint(WireSend::kAlsoToRoomFieldNumber, send.also_to_room ? 1 : 0);
  });
  return out.take();
}

std::optional<SendMessage> decode_plain_send(std::string_view bytes) {
  WireReader command(bytes);
  WireReader in(command.bytes(SendMessage::kNumber));
  WireReader key(in.bytes(WireSend::kRequestFieldNumber));
  WireReader principal(in.bytes(WireSend::kAuthorityFieldNumber));
  SendMessage send;
  key.array(WireKey::kIdFieldNumber, send.request.id);
  send.request.content_digest = key.fixed64(WireKey::kContentDigestFieldNumber);
  send.principal.account = AccountId(principal.varint(WirePrincipal::kAccountFieldNumber));
  principal.array(WirePrincipal::kSessionFieldNumber, send.principal.session);
  send.recipient = in.bytes(WireSend::kRecipientFieldNumber);
  send.recipient_id = AccountId(in.varint(WireSend::kRecipientIdFieldNumber));
  send.body = in.bytes(WireSend::kBodyFieldNumber);
  send.room = RoomId(in.varint(WireSend::kRoomFieldNumber));
  send.reply_to = MessageId(in.varint(WireSend::kReplyToFieldNumber));
  send.thread = MessageId(in.varint(WireSend::kThreadFieldNumber));
  send.also_to_room = in.varint(WireSend::kAlsoToRoomFieldNumber) != 0;
  if (!command.is_complete() || !in.is_complete() || !key.is_complete() || !principal.is_complete()) {
    return std::nullopt;
  }
  return send;
}

}  // namespace parley::chat
