// Dialect: in which protocol a call is made and answered: Connect, gRPC or gRPC-Web, as JSON or protobuf.
// Private to gateway. Owned by: nobody, a value. Any thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "gateway/callee.h"
#include "gateway/codec.h"
#include "gateway/exchange.h"
#include "gateway/http.h"
#include "node/chat_node.h"
#include "service/answer.h"
#include "service/method.h"

namespace parley::gateway {

class Dialect {
 public:
  // By the type of the body. Nothing: this method is not called so.
  [[nodiscard]] static std::optional<Dialect> of(const Request& request, service::MethodKind kind);
  // "application/json, …": the types that Connect's clients may choose from.
  [[nodiscard]] static std::string accepted_types(service::MethodKind kind);

  [[nodiscard]] Codec codec() const { return codec_; }
  [[nodiscard]] base::Result<std::optional<node::Deadline>> check_headers(const Request& request) const;
  // Moves the message out of the request's body, without inflating or parsing it.
  [[nodiscard]] base::Result<RequestMessage> take_message(Request& request) const;

  // Of a unary call.
  [[nodiscard]] Response answer(const Callee& callee, service::Answer answer) const;
  [[nodiscard]] Response refusal(const base::Error& error) const;

  // Of a stream: errors, too, are told inside.
  [[nodiscard]] Response stream_head() const;
  [[nodiscard]] StreamEnd stream_end(const base::Error& why) const;

 private:
  enum class Protocol : std::uint8_t { connect_unary, connect_stream, grpc, grpc_web };
  struct Type {
    std::string_view name;
    Protocol protocol;
    Codec codec;
  };
  static const std::array<Type, 10> kTypes;

  explicit Dialect(const Type& type) : protocol_(type.protocol), codec_(type.codec), type_(type.name) {}

  [[nodiscard]] Response head() const;
  // Returns the compression that the request's headers name, in lower case.
  [[nodiscard]] std::string compression(const Request& request) const;

  Protocol protocol_;
  Codec codec_;
  std::string_view type_;
};

// Of a request that is not taken: in its own words where they are gRPC's, else as the web has it.
[[nodiscard]] Response refusal_of(const Request& head, unsigned status, const base::Error& error);

// gRPC itself, which no page can speak.
[[nodiscard]] bool is_for_programs(const Request& request);

// The size of its message, as soon as that is told: of a request whose body is an envelope.
[[nodiscard]] std::optional<std::size_t> announced_bytes(const Request& request);

}  // namespace parley::gateway
