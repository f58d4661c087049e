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
#include "chat/commands/plain_import_codec.h"
#include "chat/commands/plain_send_codec.h"
#include "parley/internal/v1/command.pb.h"

namespace parley::chat {
namespace {

namespace pb = ::parley::internal::v1;
using ProtoMessage = google::protobuf::Message;
using ProtoField = google::protobuf::FieldDescriptor;

// The size of the protobuf arena's first block. It is enough for a typical command, apart from its strings.
constexpr std::size_t kArenaBytes = 2048;
constexpr const char* kUnparsableCommand = "this version cannot parse the command";

std::string to_byte_string(const IsBytes auto& value) { return {value.bytes.begin(), value.bytes.end()}; }

// A message with its descriptor and its reflection, which are too slow to look up again for each field.
template <class Message>
struct Reflected {
  explicit Reflected(Message& of) : message(of) {}

  Message& message;
  const google::protobuf::Descriptor& descriptor = *message.GetDescriptor();
  const google::protobuf::Reflection& reflection = *message.GetReflection();
};

void encode_struct(ProtoMessage& out, const HasFields auto& value);

// Sets field `number` of `target` by reflection. Aborts the process if `T` does not match the field's type in
// command.proto.
template <class T>
void encode_field(const Reflected<ProtoMessage>& target, int number, const T& value) {
  const auto& [out, descriptor, reflection] = target;
  const ProtoField* const field = descriptor.FindFieldByNumber(number);
  if constexpr (IsOptional<T>) {
    if (value) {
      encode_field(target, number, *value);
    }
  } else if constexpr (HasFields<T>) {
    encode_struct(*reflection.MutableMessage(&out, field), value);
  } else if constexpr (IsStructList<T>) {
    for (const auto& element : value) {
      encode_struct(*reflection.AddMessage(&out, field), element);
    }
  } else if constexpr (Is<T, std::vector<std::string>>) {
    for (const std::string& text : value) {
      reflection.AddString(&out, field, text);
    }
  } else if constexpr (IsList<T>) {
    for (const auto id : value) {
      reflection.AddUInt64(&out, field, id.value());
    }
  } else if constexpr (IsId<T>) {
    encode_field(target, number, value.value());
  } else if constexpr (IsBytes<T>) {
    encode_field(target, number, to_byte_string(value));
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

void encode_struct(ProtoMessage& out, const HasFields auto& value) {
  const Reflected target(out);
  for_each_field(value, [&target](int number, const auto& part) { encode_field(target, number, part); });
}

// Converts a parsed protobuf message to a Command, and keeps the first error that occurs.
class CommandDecoder {
 public:
  Command decode(const pb::Command& from) {
    const Source source(from);
    reject_unknown_fields(source);
    Command command;
    if (const int number = from.command_case(); number == pb::Command::COMMAND_NOT_SET) {
      fail("the entry contains no command that this version supports");
    } else {
      boost::mp11::mp_with_index<kNewestCommand>(static_cast<std::size_t>(number - 1), [&](auto index) {
        decode_field(source, number, command.emplace<index>());
      });
    }
    return command;
  }
  [[nodiscard]] const std::string& error() const { return error_; }

 private:
  using Source = Reflected<const ProtoMessage>;

  template <class T>
  void decode_field(const Source& source, int number, T& value) {
    const auto& [from, descriptor, reflection] = source;
    const ProtoField* const field = descriptor.FindFieldByNumber(number);
    if constexpr (IsOptional<T>) {
      if (reflection.HasField(from, field)) {
        decode_field(source, number, value.emplace());
      }
    } else if constexpr (HasFields<T>) {
      decode_struct(reflection.GetMessage(from, field), value);
    } else if constexpr (IsStructList<T>) {
      for (int at = 0, size = reflection.FieldSize(from, field); at < size; ++at) {
        decode_struct(reflection.GetRepeatedMessage(from, field, at), value.emplace_back());
      }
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
      decode_field(source, number, plain);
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
  void decode_struct(const ProtoMessage& from, HasFields auto& value) {
    const Source source(from);
    reject_unknown_fields(source);
    for_each_field(value, [&](int number, auto& part) { decode_field(source, number, part); });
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
  void reject_unknown_fields(const Source& source) {
    if (!source.reflection.GetUnknownFields(source.message).empty()) {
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

std::expected<Command, std::string> decode_by_reflection(std::string_view bytes) {
  std::array<char, kArenaBytes> first_block{};
  google::protobuf::ArenaOptions options;
  options.initial_block = first_block.data();
  options.initial_block_size = first_block.size();
  google::protobuf::Arena arena(options);
  auto& from = *google::protobuf::Arena::CreateMessage<pb::Command>(&arena);
  if (!from.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return std::unexpected(kUnparsableCommand);
  }
  CommandDecoder decoder;
  Command command = decoder.decode(from);
  if (!decoder.error().empty()) {
    return std::unexpected(decoder.error());
  }
  return command;
}

std::expected<Command, std::string> decode_without_validation(std::string_view bytes) {
  if (auto send = decode_plain_send(bytes)) {
    return *std::move(send);
  }
  if (auto message = decode_plain_import(bytes)) {
    return *std::move(message);
  }
  return decode_by_reflection(bytes);
}

}  // namespace

std::string encode(const Command& command) {
  const auto validity = check_well_formed(command);
  base::ensure(validity.has_value(), validity ? "" : validity.error());
  if (const auto* const send = std::get_if<SendMessage>(&command); send != nullptr && is_plain(*send)) {
    return encode_plain_send(*send);
  }
  if (const auto* const message = std::get_if<ImportMessage>(&command);
      message != nullptr && is_plain(*message)) {
    return encode_plain_import(*message);
  }
  pb::Command out;
  std::visit([&out]<class T>(
                 const T& c) { encode_field(Reflected<ProtoMessage>(out), static_cast<int>(T::kNumber), c); },
             command);
  return out.SerializeAsString();
}

std::expected<Command, std::string> decode_command(std::string_view bytes) {
  if (bytes.size() > base::kMaxRequestBytes) {
    return std::unexpected(kUnparsableCommand);
  }
  auto command = decode_without_validation(bytes);
  if (command) {
    if (auto validity = check_well_formed(*command); !validity) {
      command = std::unexpected(std::move(validity).error());
    }
  }
  return command;
}

}  // namespace parley::chat
