// Converts commands to and from their protobuf encoding in the log. Implements encode() and decode_command()
// from chat/commands/command.h.
#include <google/protobuf/arena.h>
#include <google/protobuf/unknown_field_set.h>

#include <array>
#include <boost/mp11/algorithm.hpp>
#include <cstring>
#include <utility>

#include "base/ensure.h"
#include "base/limits.h"
#include "chat/commands/command.h"
#include "chat/commands/for_each_field.h"
#include "parley/internal/v1/command.pb.h"

namespace parley::chat {
namespace {

namespace pb = ::parley::internal::v1;
using ProtoMessage = google::protobuf::Message;
using ProtoField = google::protobuf::FieldDescriptor;

// The size of the protobuf arena's first block. It is enough for a decoded command, apart from its strings.
constexpr std::size_t kArenaBytes = 2048;

static_assert(CheckedFields<SendMessage>::kCount == 11 && CheckedFields<RequestKey>::kCount == 2 &&
                  CheckedFields<Principal>::kCount == 2,
              "add the new field to encode_send_message() and decode_send_message()");

std::string to_byte_string(const IsBytes auto& value) { return {value.bytes.begin(), value.bytes.end()}; }

// Sets field `number` of `out` by reflection. Aborts the process if `T` does not match the field's type in
// command.proto.
template <class T>
void encode_field(ProtoMessage& out, int number, const T& value) {
  const ProtoField* const field = out.GetDescriptor()->FindFieldByNumber(number);
  const auto& reflection = *out.GetReflection();
  if constexpr (IsOptional<T>) {
    if (value) {
      encode_field(out, number, *value);
    }
  } else if constexpr (HasFields<T>) {
    ProtoMessage& inner = *reflection.MutableMessage(&out, field);
    for_each_field(value,
                   [&inner](int inner_number, const auto& part) { encode_field(inner, inner_number, part); });
  } else if constexpr (Is<T, std::vector<std::string>>) {
    for (const std::string& text : value) {
      reflection.AddString(&out, field, text);
    }
  } else if constexpr (IsList<T>) {
    for (const auto id : value) {
      reflection.AddUInt64(&out, field, id.value());
    }
  } else if constexpr (IsId<T>) {
    encode_field(out, number, value.value());
  } else if constexpr (IsBytes<T>) {
    encode_field(out, number, to_byte_string(value));
  } else if constexpr (Is<T, std::string>) {
    reflection.SetString(&out, field, value);
  } else if constexpr (Is<T, bool>) {
    reflection.SetBool(&out, field, value);
  } else if constexpr (Is<T, std::uint64_t>) {
    reflection.SetUInt64(&out, field, value);
  } else {
    reflection.SetUInt32(&out, field, static_cast<std::uint32_t>(value));
  }
}

// Most commands are SendMessage, so this fast path avoids reflection.
void encode_send_message(pb::SendMessage& out, const SendMessage& send) {
  out.mutable_request()->set_id(to_byte_string(send.request.id));
  out.mutable_request()->set_content_digest(send.request.content_digest);
  out.mutable_authority()->set_account(send.principal.account.value());
  out.mutable_authority()->set_session(to_byte_string(send.principal.session));
  out.set_recipient(send.recipient);
  out.set_recipient_id(send.recipient_id.value());
  out.set_body(send.body);
  out.set_room(send.room.value());
  out.set_reply_to(send.reply_to.value());
  for (const FileId file : send.files) {
    out.add_files(file.value());
  }
  out.set_thread(send.thread.value());
  out.set_also_to_room(send.also_to_room);
  if (send.mentions) {
    encode_field(out, pb::SendMessage::kMentionsFieldNumber, *send.mentions);
  }
}

// Converts a parsed protobuf message to a Command, and keeps the first error that occurs.
class CommandDecoder {
 public:
  Command decode(const pb::Command& from) {
    reject_unknown_fields(from);
    Command command;
    if (const int number = from.command_case(); number == pb::Command::COMMAND_NOT_SET) {
      fail("the entry contains no command that this version supports");
    } else if (from.has_send_message()) {
      decode_send_message(from.send_message(), command.emplace<SendMessage>());
    } else {
      boost::mp11::mp_with_index<kNewestCommand>(static_cast<std::size_t>(number - 1), [&](auto index) {
        decode_field(from, number, command.emplace<index>());
      });
    }
    return command;
  }
  [[nodiscard]] const std::string& error() const { return error_; }

 private:
  template <class T>
  void decode_field(const ProtoMessage& from, int number, T& value) {
    const ProtoField* const field = from.GetDescriptor()->FindFieldByNumber(number);
    const auto& reflection = *from.GetReflection();
    if constexpr (IsOptional<T>) {
      if (reflection.HasField(from, field)) {
        decode_field(from, number, value.emplace());
      }
    } else if constexpr (HasFields<T>) {
      const ProtoMessage& inner = reflection.GetMessage(from, field);
      reject_unknown_fields(inner);
      for_each_field(value, [&](int inner_number, auto& part) { decode_field(inner, inner_number, part); });
    } else if constexpr (Is<T, std::vector<std::string>>) {
      for (int at = 0, size = reflection.FieldSize(from, field); at < size; ++at) {
        value.push_back(reflection.GetRepeatedString(from, field, at));
      }
    } else if constexpr (IsList<T>) {
      for (int at = 0, size = reflection.FieldSize(from, field); at < size; ++at) {
        value.emplace_back(reflection.GetRepeatedUInt64(from, field, at));
      }
    } else if constexpr (IsId<T>) {
      typename T::rep plain{};
      decode_field(from, number, plain);
      value = T(plain);
    } else if constexpr (IsBytes<T>) {
      decode_bytes(reflection.GetString(from, field), value);
    } else if constexpr (Is<T, std::string>) {
      value = reflection.GetString(from, field);
    } else if constexpr (Is<T, bool>) {
      value = reflection.GetBool(from, field);
    } else if constexpr (Is<T, std::uint64_t>) {
      value = reflection.GetUInt64(from, field);
    } else {
      value = static_cast<T>(reflection.GetUInt32(from, field));
      if (static_cast<std::uint32_t>(value) != reflection.GetUInt32(from, field)) {
        fail("the command has an enum value that this version does not support");
      }
    }
  }
  void decode_send_message(const pb::SendMessage& from, SendMessage& send) {
    reject_unknown_fields(from);
    reject_unknown_fields(from.request());
    reject_unknown_fields(from.authority());
    decode_bytes(from.request().id(), send.request.id);
    send.request.content_digest = from.request().content_digest();
    send.principal.account = AccountId(from.authority().account());
    decode_bytes(from.authority().session(), send.principal.session);
    send.recipient = from.recipient();
    send.recipient_id = AccountId(from.recipient_id());
    send.body = from.body();
    send.room = RoomId(from.room());
    send.reply_to = MessageId(from.reply_to());
    for (const std::uint64_t file : from.files()) {
      send.files.emplace_back(file);
    }
    send.thread = MessageId(from.thread());
    send.also_to_room = from.also_to_room();
    if (from.has_mentions()) {
      decode_field(from, pb::SendMessage::kMentionsFieldNumber, send.mentions.emplace());
    }
  }
  void decode_bytes(const std::string& from, IsBytes auto& to) {
    if (from.size() != to.bytes.size()) {
      fail("an id or hash has " + std::to_string(from.size()) + " bytes instead of " +
           std::to_string(to.bytes.size()));
      return;
    }
    std::memcpy(to.bytes.data(), from.data(), from.size());
  }
  // Rejects unknown fields. They come from a newer format, and ignoring them would change the command's
  // meaning.
  void reject_unknown_fields(const ProtoMessage& from) {
    if (!from.GetReflection()->GetUnknownFields(from).empty()) {
      fail("the command has a field that this version does not support");
    }
  }
  void fail(std::string reason) {
    if (error_.empty()) {
      error_ = std::move(reason);
    }
  }

  std::string error_;
};

}  // namespace

std::string encode(const Command& command) {
  const auto validity = check_well_formed(command);
  base::ensure(validity.has_value(), validity ? "" : validity.error());
  pb::Command out;
  if (const auto* const send = std::get_if<SendMessage>(&command)) {
    encode_send_message(*out.mutable_send_message(), *send);
  } else {
    std::visit([&out]<class T>(const T& c) { encode_field(out, static_cast<int>(T::kNumber), c); }, command);
  }
  return out.SerializeAsString();
}

std::expected<Command, std::string> decode_command(std::string_view bytes) {
  std::array<char, kArenaBytes> first_block{};
  google::protobuf::ArenaOptions options;
  options.initial_block = first_block.data();
  options.initial_block_size = first_block.size();
  google::protobuf::Arena arena(options);
  auto& from = *google::protobuf::Arena::CreateMessage<pb::Command>(&arena);
  if (bytes.size() > base::kMaxRequestBytes ||
      !from.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return std::unexpected("this version cannot parse the command");
  }
  CommandDecoder decoder;
  Command command = decoder.decode(from);
  if (!decoder.error().empty()) {
    return std::unexpected(decoder.error());
  }
  if (const auto validity = check_well_formed(command); !validity) {
    return std::unexpected(validity.error());
  }
  return command;
}

}  // namespace parley::chat
