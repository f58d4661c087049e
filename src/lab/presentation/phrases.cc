#include "lab/presentation/phrases.h"

#include <fmt/format.h>

#include "base/text/ascii_case.h"
#include "lab/presentation/lanes.h"
#include "lab/presentation/text_layout.h"

namespace parley::lab {
namespace {

constexpr std::size_t kMaxQuotedCharacters = 40;
constexpr std::size_t kMaxQuotedTexts = 4;

}  // namespace

std::string node_phrase(const Node& node) {
  if (const auto* server = std::get_if<ServerId>(&node)) {
    return fmt::format("server {}", server->value());
  }
  return std::get<User>(node) == User::alice ? "Alice" : "Bob";
}

std::string nodes_phrase(const std::vector<std::size_t>& lanes) {
  std::vector<std::string> names;
  std::vector<std::string> server_numbers;
  for (const std::size_t lane : lanes) {
    const Node node = node_in_lane(lane);
    if (const auto* server = std::get_if<ServerId>(&node)) {
      server_numbers.push_back(std::to_string(server->value()));
    } else {
      names.push_back(node_phrase(node));
    }
  }
  if (!server_numbers.empty()) {
    names.push_back((server_numbers.size() == 1 ? "server " : "servers ") + list_phrase(server_numbers));
  }
  return list_phrase(names);
}

std::string list_phrase(const std::vector<std::string>& items) {
  std::string list;
  for (std::size_t i = 0; i < items.size(); ++i) {
    if (i > 0) {
      list += i + 1 == items.size() ? " and " : ", ";
    }
    list += items[i];
  }
  return list;
}

std::string quote_phrase(std::string_view text) {
  return fmt::format("“{}”", shorten_text(text, kMaxQuotedCharacters));
}

std::string quotes_phrase(const std::vector<std::string>& texts) {
  const std::size_t counted = texts.size() > kMaxQuotedTexts ? texts.size() - kMaxQuotedTexts + 1 : 0;
  std::vector<std::string> items;
  if (counted > 0) {
    items.push_back(count_phrase(counted, "earlier message"));
  }
  for (std::size_t i = counted; i < texts.size(); ++i) {
    items.push_back(quote_phrase(texts[i]));
  }
  return list_phrase(items);
}

std::string count_phrase(std::size_t count, std::string_view noun) {
  return fmt::format("{} {}{}", fmt::group_digits(count), noun, count == 1 ? "" : "s");
}

std::string capitalized_phrase(std::string phrase) {
  if (!phrase.empty()) {
    phrase.front() = base::to_upper_ascii(phrase.front());
  }
  return phrase;
}

}  // namespace parley::lab
