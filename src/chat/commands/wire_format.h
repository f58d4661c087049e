// Writes and reads single fields in protobuf's wire format, without building a protobuf message. The codecs
// of the most frequent commands use these classes. Private to src/chat. Not thread-safe.
#pragma once

#include <google/protobuf/io/coded_stream.h>

#include <array>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <utility>

#include "base/little_endian.h"
#include "chat/commands/for_each_field.h"

namespace parley::chat {

enum class WireType : std::uint8_t { varint = 0, fixed64 = 1, length_delimited = 2 };

constexpr std::uint32_t wire_tag(std::uint32_t number, WireType type) {
  return number << 3U | std::to_underlying(type);
}

// Serializes a protobuf message field by field. Like the generated code, it omits zeros and empty strings.
class WireWriter {
 public:
  explicit WireWriter(std::size_t expected_bytes) { out_.reserve(expected_bytes); }

  void varint(std::uint32_t number, std::uint64_t value) {
    if (value != 0) {
      append_varint(wire_tag(number, WireType::varint));
      append_varint(value);
    }
  }
  void fixed64(std::uint32_t number, std::uint64_t value) {
    if (value != 0) {
      append_varint(wire_tag(number, WireType::fixed64));
      base::append_le(out_, value);
    }
  }
  void bytes(std::uint32_t number, std::string_view value) {
    if (!value.empty()) {
      append_varint(wire_tag(number, WireType::length_delimited));
      append_varint(value.size());
      out_.append(value);
    }
  }
  void array(std::uint32_t number, const IsBytes auto& value) {
    bytes(number, {reinterpret_cast<const char*>(value.bytes.data()), value.bytes.size()});
  }
  // Writes a nested message, whose fields `write_fields` adds to this writer.
  void message(std::uint32_t number, const auto& write_fields) {
    append_varint(wire_tag(number, WireType::length_delimited));
    const std::size_t begin = out_.size();
    write_fields();
    insert_varint(begin, out_.size() - begin);
  }
  [[nodiscard]] std::string take() { return std::move(out_); }

 private:
  using CodedOutputStream = google::protobuf::io::CodedOutputStream;
  using VarintBytes = std::array<std::uint8_t, 10>;

  static std::string_view to_varint(std::uint64_t value, VarintBytes& buffer) {
    const std::uint8_t* const end = CodedOutputStream::WriteVarint64ToArray(value, buffer.data());
    return {reinterpret_cast<const char*>(buffer.data()), static_cast<std::size_t>(end - buffer.data())};
  }
  void append_varint(std::uint64_t value) {
    VarintBytes buffer{};
    out_.append(to_varint(value, buffer));
  }
  void insert_varint(std::size_t at, std::uint64_t value) {
    VarintBytes buffer{};
    out_.insert(at, to_varint(value, buffer));
  }

  std::string out_;
};

// Reads the fields of a protobuf message, which must be in the order in which the caller asks for them. If
// the requested field is not the next one, it counts as absent, and reads as zero or empty.
class WireReader {
 public:
  explicit WireReader(std::string_view message)
      : message_(message),
        in_(reinterpret_cast<const std::uint8_t*>(message.data()), static_cast<int>(message.size())) {}

  [[nodiscard]] std::uint64_t varint(std::uint32_t number) {
    return in_.ExpectTag(wire_tag(number, WireType::varint)) ? read_shortest_varint() : 0;
  }
  [[nodiscard]] std::uint64_t fixed64(std::uint32_t number) {
    std::uint64_t value = 0;
    if (in_.ExpectTag(wire_tag(number, WireType::fixed64))) {
      require(in_.ReadLittleEndian64(&value));
    }
    return value;
  }
  [[nodiscard]] std::string_view bytes(std::uint32_t number) {
    const std::uint64_t size_bytes =
        in_.ExpectTag(wire_tag(number, WireType::length_delimited)) ? read_shortest_varint() : 0;
    const std::string_view value = message_.substr(position(), size_bytes);
    require(value.size() == size_bytes && in_.Skip(static_cast<int>(size_bytes)));
    return value;
  }
  void array(std::uint32_t number, IsBytes auto& to) {
    const std::string_view value = bytes(number);
    require(value.size() == to.bytes.size());
    if (is_valid_) {
      std::memcpy(to.bytes.data(), value.data(), value.size());
    }
  }
  // Whether all fields so far were valid, and the message has no further fields.
  [[nodiscard]] bool is_complete() const { return is_valid_ && position() == message_.size(); }

 private:
  using CodedOutputStream = google::protobuf::io::CodedOutputStream;

  [[nodiscard]] std::size_t position() const { return static_cast<std::size_t>(in_.CurrentPosition()); }
  void require(bool condition) { is_valid_ = is_valid_ && condition; }
  // Rejects a varint that has more bytes than its value needs. The caller then falls back to protobuf's own
  // parser, which decides whether such a message is valid.
  std::uint64_t read_shortest_varint() {
    const std::size_t begin = position();
    std::uint64_t value = 0;
    require(in_.ReadVarint64(&value) && position() - begin == CodedOutputStream::VarintSize64(value));
    return value;
  }

  std::string_view message_;
  google::protobuf::io::CodedInputStream in_;
  bool is_valid_ = true;
};

}  // namespace parley::chat
