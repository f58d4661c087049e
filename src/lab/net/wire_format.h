// The lines that the lab's processes exchange over TCP. Each line is a JSON object.
//
// A server begins each connection with a greeting, from which the caller learns whether it has reached the
// intended server:
//   {"protocol":"bully","server":2,"servers":"1=127.0.0.1:7601,2=127.0.0.1:7602"}
// The caller then sends requests. A reply repeats the request's call number, and a request without a call
// number gets no reply. This example is a request with call number 7:
//   {"call":7,"fields":{"after":3},"type":"GetCommits"}
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "lab/net/server_list.h"
#include "lab/protocol/protocol.h"

namespace parley::lab {

struct Greeting {
  std::string protocol;
  ServerId server;
  ServerList servers;  // All servers whose addresses this server knows. A server that joins needs them.
};

struct WireMessage {
  std::optional<std::uint64_t> call;
  Message message;
};

// These functions format a greeting or a message as one line. The result contains no line break, not even at
// its end.
[[nodiscard]] std::string format_greeting(const Greeting& greeting);
[[nodiscard]] std::string format_wire_message(const WireMessage& wire_message);

// Fails unless the line is the greeting of a server that runs `protocol`. The error is a message for the
// user.
[[nodiscard]] std::expected<Greeting, std::string> parse_greeting(std::string_view line,
                                                                  std::string_view protocol);
// The error says what is wrong with the line.
[[nodiscard]] std::expected<WireMessage, std::string> parse_wire_message(std::string_view line);

}  // namespace parley::lab
