#include "lab/net/wire_format.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <utility>

namespace parley::lab {
namespace {

// The JSON library copies and prints values recursively, so deep nesting would overflow the stack.
constexpr int kMaxWireNesting = 32;

bool is_nested_too_deeply(std::string_view json) {
  int depth = 0;
  bool is_in_string = false;
  for (std::size_t i = 0; i < json.size() && depth <= kMaxWireNesting; ++i) {
    const char c = json[i];
    if (c == '\\') {
      ++i;
    } else if (c == '"') {
      is_in_string = !is_in_string;
    } else if (!is_in_string && (c == '[' || c == '{')) {
      ++depth;
    } else if (!is_in_string && (c == ']' || c == '}')) {
      --depth;
    }
  }
  return depth > kMaxWireNesting;
}

std::expected<nlohmann::json, std::string> parse_wire_object(std::string_view line) {
  if (is_nested_too_deeply(line)) {
    return std::unexpected("the line is nested too deeply");
  }
  nlohmann::json object = nlohmann::json::parse(line, nullptr, /*allow_exceptions=*/false);
  if (!object.is_object()) {
    return std::unexpected("the line is not a JSON object");
  }
  return object;
}

std::string dump_wire_object(const nlohmann::json& object) {
  return object.dump(-1, ' ', /*ensure_ascii=*/false, nlohmann::json::error_handler_t::replace);
}

}  // namespace

std::string format_greeting(const Greeting& greeting) {
  return dump_wire_object({{"protocol", greeting.protocol},
                           {"server", greeting.server.value()},
                           {"servers", format_server_list(greeting.servers)}});
}

std::string format_wire_message(const WireMessage& wire_message) {
  nlohmann::json object = {{"type", wire_message.message.type}};
  if (wire_message.call) {
    object["call"] = *wire_message.call;
  }
  if (!wire_message.message.json.empty()) {
    object["fields"] = nlohmann::json::parse(wire_message.message.json);
  }
  return dump_wire_object(object);
}

std::expected<Greeting, std::string> parse_greeting(std::string_view line, std::string_view protocol) {
  nlohmann::json object = parse_wire_object(line).value_or(nlohmann::json::object());
  if (!object["protocol"].is_string() || !object["server"].is_number_unsigned() ||
      !std::in_range<std::uint32_t>(object["server"].get<std::uint64_t>()) ||
      !object["servers"].is_string()) {
    return std::unexpected("the program at that address is not a server of the lab");
  }
  if (const auto actual = object["protocol"].get<std::string>(); actual != protocol) {
    return std::unexpected(
        fmt::format("it runs the protocol {}, not {}; use the same --protocol everywhere", actual, protocol));
  }
  auto servers = parse_server_list(object["servers"].get<std::string>());
  if (!servers) {
    return std::unexpected(servers.error());
  }
  return Greeting{.protocol = std::string(protocol),
                  .server = ServerId(object["server"].get<std::uint32_t>()),
                  .servers = std::move(*servers)};
}

std::expected<WireMessage, std::string> parse_wire_message(std::string_view line) {
  auto parsed = parse_wire_object(line);
  if (!parsed) {
    return std::unexpected(parsed.error());
  }
  nlohmann::json& object = *parsed;
  if (!object["type"].is_string()) {
    return std::unexpected("the message has no \"type\"");
  }
  WireMessage result{.message = {.type = object["type"].get<std::string>()}};
  if (object.contains("call")) {
    if (!object["call"].is_number_unsigned()) {
      return std::unexpected("the message's \"call\" is not a whole number");
    }
    result.call = object["call"].get<std::uint64_t>();
  }
  if (object.contains("fields")) {
    result.message.json = dump_wire_object(object["fields"]);
  }
  return result;
}

}  // namespace parley::lab
