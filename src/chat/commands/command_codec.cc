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
#include "chat/commands/command_fields.h"
#include "parley/internal/v1/command.pb.h"

namespace parley::chat {
namespace {

namespace pb = ::parley::internal::v1;
using Wire = google::protobuf::Message;
using WireField = google::protobuf::FieldDescriptor;

constexpr std::size_t kArenaBytes = 2048;  // Enough for a decoded command, apart from its strings.

static_assert(RenewSession::kNumber == pb::Command::kRenewSessionFieldNumber);
static_assert(CompareStates::kNumber == pb::Command::kCompareStatesFieldNumber);

std::string to_text(const IsBytes auto& value) { return {value.bytes.begin(), value.bytes.end()}; }

// Sets field `number` of `out` by reflection. Aborts the process if `T` does not match the field's type in
// command.proto.
template <class T>
void put(Wire& out, int number, const T& value) {
  const WireField* const field = out.GetDescriptor()->FindFieldByNumber(number);
  const auto& wire = *out.GetReflection();
  if constexpr (IsOptional<T>) {
    if (value) {
      put(out, number, *value);
    }
  } else if constexpr (HasFields<T>) {
    Wire& inner = *wire.MutableMessage(&out, field);
    for_each_field(value, [&inner, at = 0](const auto& part) mutable { put(inner, ++at, part); });
  } else if constexpr (IsList<T>) {
    for (const auto id : value) {
      wire.AddUInt64(&out, field, id.value());
    }
  } else if constexpr (IsId<T>) {
    put(out, number, value.value());
  } else if constexpr (IsBytes<T>) {
    put(out, number, to_text(value));
  } else if constexpr (Is<T, std::string>) {
    wire.SetString(&out, field, value);
  } else if constexpr (Is<T, bool>) {
    wire.SetBool(&out, field, value);
  } else if constexpr (Is<T, std::uint64_t>) {
    wire.SetUInt64(&out, field, value);
  } else {
    wire.SetUInt32(&out, field, static_cast<std::uint32_t>(value));
  }
}

// Most commands are SendMessage, so this fast path avoids reflection.
void put_send(pb::SendMessage& out, const SendMessage& send) {
  out.mutable_request()->set_id(to_text(send.request.id));
  out.mutable_request()->set_content_digest(send.request.content_digest);
  out.mutable_authority()->set_account(send.authority.account.value());
  out.mutable_authority()->set_session(to_text(send.authority.session));
  out.set_recipient(send.recipient);
  out.set_recipient_id(send.recipient_id.value());
  out.set_body(send.body);
  out.set_room(send.room.value());
  out.set_reply_to(send.reply_to.value());
  for (const FileId file : send.files) {
    out.add_files(file.value());
  }
}

// Converts a parsed protobuf message to a Command, and keeps the first error that occurs.
class Decoder {
 public:
  Command take_any(const pb::Command& from) {
    known(from);
    Command command;
    if (const int number = from.command_case(); number == pb::Command::COMMAND_NOT_SET) {
      fail("no command that this version knows");
    } else if (from.has_send_message()) {
      take_send(from.send_message(), command.emplace<SendMessage>());
    } else {
      boost::mp11::mp_with_index<kNewestCommand>(static_cast<std::size_t>(number - 1), [&](auto index) {
        take(from, number, command.emplace<index>());
      });
    }
    return command;
  }
  [[nodiscard]] const std::string& error() const { return error_; }

 private:
  template <class T>
  void take(const Wire& from, int number, T& value) {
    const WireField* const field = from.GetDescriptor()->FindFieldByNumber(number);
    const auto& wire = *from.GetReflection();
    if constexpr (IsOptional<T>) {
      if (wire.HasField(from, field)) {
        take(from, number, value.emplace());
      }
    } else if constexpr (HasFields<T>) {
      const Wire& inner = wire.GetMessage(from, field);
      known(inner);
      for_each_field(value, [&, at = 0](auto& part) mutable { take(inner, ++at, part); });
    } else if constexpr (IsList<T>) {
      for (int at = 0, size = wire.FieldSize(from, field); at < size; ++at) {
        value.emplace_back(wire.GetRepeatedUInt64(from, field, at));
      }
    } else if constexpr (IsId<T>) {
      typename T::rep plain{};
      take(from, number, plain);
      value = T(plain);
    } else if constexpr (IsBytes<T>) {
      take_bytes(wire.GetString(from, field), value);
    } else if constexpr (Is<T, std::string>) {
      value = wire.GetString(from, field);
    } else if constexpr (Is<T, bool>) {
      value = wire.GetBool(from, field);
    } else if constexpr (Is<T, std::uint64_t>) {
      value = wire.GetUInt64(from, field);
    } else {
      value = static_cast<T>(wire.GetUInt32(from, field));
      if (static_cast<std::uint32_t>(value) != wire.GetUInt32(from, field)) {
        fail("a choice that this version does not know");
      }
    }
  }
  void take_send(const pb::SendMessage& from, SendMessage& send) {
    known(from);
    known(from.request());
    known(from.authority());
    take_bytes(from.request().id(), send.request.id);
    send.request.content_digest = from.request().content_digest();
    send.authority.account = AccountId(from.authority().account());
    take_bytes(from.authority().session(), send.authority.session);
    send.recipient = from.recipient();
    send.recipient_id = AccountId(from.recipient_id());
    send.body = from.body();
    send.room = RoomId(from.room());
    send.reply_to = MessageId(from.reply_to());
    for (const std::uint64_t file : from.files()) {
      send.files.emplace_back(file);
    }
  }
  void take_bytes(const std::string& from, IsBytes auto& to) {
    if (from.size() != to.bytes.size()) {
      fail("an id or a hash has " + std::to_string(from.size()) + " bytes");
      return;
    }
    std::memcpy(to.bytes.data(), from.data(), from.size());
  }
  // Rejects unknown fields. They come from a newer format, and ignoring them would change the command's
  // meaning.
  void known(const Wire& from) {
    if (!from.GetReflection()->GetUnknownFields(from).empty()) {
      fail("a field that this version does not know");
    }
  }
  void fail(std::string why) {
    if (error_.empty()) {
      error_ = std::move(why);
    }
  }

  std::string error_;
};

}  // namespace

std::string encode(const Command& command) {
  const auto form = well_formed(command);
  base::ensure(form.has_value(), form ? "" : form.error());
  pb::Command out;
  if (const auto* const send = std::get_if<SendMessage>(&command)) {
    put_send(*out.mutable_send_message(), *send);
  } else {
    std::visit([&](const auto& c) { put(out, static_cast<int>(command.index()) + 1, c); }, command);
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
    return std::unexpected("not a command of this version");
  }
  Decoder decoder;
  Command command = decoder.take_any(from);
  if (!decoder.error().empty()) {
    return std::unexpected(decoder.error());
  }
  if (const auto form = well_formed(command); !form) {
    return std::unexpected(form.error());
  }
  return command;
}

}  // namespace parley::chat
