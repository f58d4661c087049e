#include "webhooks/payload.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "base/hex.h"
#include "base/text/normalize_text.h"
#include "base/text/terminal_escaping.h"
#include "base/text/trim_and_split.h"
#include "webhooks/json_escapes.h"
#include "webhooks/payload_limits.h"

namespace parley::webhooks {
namespace {

std::unexpected<Refusal> invalid_payload(std::string explanation) {
  return std::unexpected(Refusal{RefusalKind::invalid_payload, std::move(explanation)});
}

// Checks that the JSON is not nested too deeply and does not have too many values. Returns a copy in which
// raw line breaks and tabs inside strings are escaped. JSON forbids these raw characters, but shell scripts
// produce them when they paste a command's output between quotation marks. The copy also has no unpaired
// surrogates.
std::expected<std::string, Refusal> prepare_json(std::string_view json) {
  std::string prepared;
  std::size_t depth = 0;
  std::size_t values = 0;
  bool is_in_string = false;
  bool is_escaped = false;
  for (const char c : json) {
    if (is_in_string && !is_escaped && (c == '\n' || c == '\t')) {
      prepared += c == '\n' ? "\\n" : "\\t";
      continue;
    }
    prepared += c;
    if (is_in_string) {
      is_in_string = is_escaped || c != '"';
      is_escaped = !is_escaped && c == '\\';
      continue;
    }
    is_in_string = c == '"';
    const bool opens = c == '{' || c == '[';
    if (opens && ++depth > kMaxPayloadDepth) {
      return invalid_payload(fmt::format("The JSON is nested more than {} levels deep.", kMaxPayloadDepth));
    }
    if ((opens || c == ',') && ++values > kMaxPayloadValues) {
      return std::unexpected(Refusal{RefusalKind::too_large,
                                     fmt::format("The JSON has more than {} values.", kMaxPayloadValues)});
    }
    depth -= (c == '}' || c == ']') && depth > 0 ? 1U : 0U;
  }
  replace_unpaired_surrogates(prepared);
  return prepared;
}

// Returns the parser's description without the name of the exception and without the quoted input.
std::string_view describe_syntax_error(std::string_view what) {
  what = what.substr(0, what.find("; last read"));
  return what.substr(what.find(' ') + 1);
}

std::expected<Json, Refusal> parse_object(std::string_view text) {
  const auto prepared = prepare_json(text);
  if (!prepared) {
    return std::unexpected(prepared.error());
  }
  if (!base::is_utf8(text)) {
    return invalid_payload("The JSON is not encoded as UTF-8.");
  }
  try {
    Json json = Json::parse(*prepared);
    if (!json.is_object()) {
      return invalid_payload(R"(The JSON must be an object, such as {"text": "Hello"}.)");
    }
    return std::expected<Json, Refusal>(std::in_place, std::move(json));
  } catch (const Json::parse_error& error) {
    return invalid_payload(fmt::format("The JSON is malformed: {}.", describe_syntax_error(error.what())));
  } catch (const Json::out_of_range&) {
    return invalid_payload("The JSON contains a number that is too large.");
  }
}

// Decodes a value of a URL-encoded form. A "%" without two hexadecimal digits after it stays as it is.
std::string decode_form_value(std::string_view value) {
  std::string decoded;
  for (std::size_t at = 0; at < value.size(); ++at) {
    const auto byte = value[at] == '%' ? base::from_hex(value.substr(at + 1, 2)) : std::nullopt;
    if (byte && !byte->empty()) {
      decoded += *byte;
      at += 2;
    } else {
      decoded += value[at] == '+' ? ' ' : value[at];
    }
  }
  return decoded;
}

std::expected<Json, Refusal> parse_form(std::string_view form) {
  constexpr std::string_view kField = "&payload=";
  const std::string fields = "&" + std::string(form);
  const std::size_t start = fields.find(kField);
  if (start == std::string::npos) {
    return invalid_payload(
        "The body is neither a JSON object nor a URL-encoded form with the field \"payload\".");
  }
  const std::string_view rest = std::string_view(fields).substr(start + kField.size());
  // `curl -d 'payload={…}'` does not encode the JSON, so "&", "+" and "%" in it stand for themselves.
  if (rest.starts_with('{') && rest.contains('"')) {
    if (auto json = parse_object(rest)) {
      return json;
    }
  }
  return parse_object(decode_form_value(rest.substr(0, rest.find('&'))));
}

}  // namespace

std::expected<Json, Refusal> parse_payload(std::string_view body) {
  if (body.size() > kMaxPayloadBytes) {
    return std::unexpected(Refusal{
        RefusalKind::too_large,
        fmt::format("The body has {} bytes, but may have at most {}.", body.size(), kMaxPayloadBytes)});
  }
  const std::string normalized = base::normalize_text(body);
  const std::string_view text = base::trimmed(normalized);
  if (text.empty()) {
    return invalid_payload(R"(The body is empty. Send JSON such as {"text": "Hello"}.)");
  }
  return text.starts_with('{') || text.starts_with('[') ? parse_object(text) : parse_form(text);
}

}  // namespace parley::webhooks
