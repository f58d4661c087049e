#include "importer/history/names.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "base/text/terminal_escaping.h"
#include "base/text/trim_and_split.h"
#include "chat/model/account_names.h"
#include "chat/model/text_normalization.h"
#include "webhooks/markdown/characters.h"

namespace parley::importer {
namespace {

// Removes the first character from `text` and returns it.
std::string_view take_character(std::string_view& text) {
  const std::string_view character = base::utf8_prefix(text, 1);
  text.remove_prefix(character.size());
  return character;
}

// Converts `wanted` to a valid room name of at most `max_chars` characters, or returns `fallback` if that
// fails. The function is also used for account names, because every valid account name is a valid room name.
// Room names allow more characters, though, so the caller must first apply to_account_characters() to an
// account name.
chat::NormalizedName to_valid_name(std::string_view wanted, std::size_t max_chars,
                                   const std::string& fallback) {
  return chat::check_room_name(base::utf8_prefix(to_one_line(wanted), max_chars))
      .value_or(chat::NormalizedName{fallback, fallback});
}

}  // namespace

std::string to_one_line(std::string_view text) {
  std::string line;
  while (!text.empty()) {
    // Replace each run of control characters and white space with one space. check_line() fails for a control
    // character, and returns "" for white space.
    const auto character = chat::check_line(take_character(text), "text", 1);
    if (character && !character->empty()) {
      line += *character;
    } else if (!line.ends_with(' ')) {
      line += ' ';
    }
  }
  return std::string(base::trimmed(line));
}

std::string to_account_characters(std::string_view text) {
  std::string name;
  bool needs_separator = false;
  while (!text.empty()) {
    const std::string_view character = take_character(text);
    const bool is_ascii = webhooks::is_ascii(character.front());
    const std::string folded = is_ascii ? chat::fold_name(character) : chat::display_name_key(character);
    if (chat::is_valid_name(folded)) {
      name += std::exchange(needs_separator, false) ? "-" + folded : folded;
    } else if (!folded.empty()) {
      needs_separator = !name.empty();
    }
  }
  return name;
}

std::string join_topic(const std::string& first, const std::string& second) {
  if (first.empty() || first == second) {
    return second;
  }
  return second.empty() ? first : first + " · " + second;
}

std::string to_file_name(std::string_view text) {
  while (text.size() > base::kMaxFileNameBytes) {
    take_character(text);
  }
  std::string name(text);
  std::ranges::replace_if(name, [](char c) { return c == '/' || c == '\\'; }, '_');
  return chat::check_file_name(name).value_or("file");
}

UniqueNames::UniqueNames(std::size_t max_chars, std::string fallback)
    : max_chars_(max_chars), fallback_(std::move(fallback)) {}

bool UniqueNames::is_taken(std::string_view name) const {
  return last_suffixes_.contains(to_valid_name(name, max_chars_, fallback_).key);
}

std::string UniqueNames::take(std::string_view wanted, const std::string& ending) {
  const std::string stem = to_valid_name(wanted, max_chars_, fallback_).shown;
  const auto with_suffix = [&](const std::string& suffix) {
    return to_valid_name(std::string(base::utf8_prefix(stem, max_chars_ - suffix.size())) + suffix,
                         max_chars_, fallback_);
  };
  const chat::NormalizedName plain = with_suffix(ending);
  chat::NormalizedName name = plain;
  while (!last_suffixes_.try_emplace(name.key, 1).second) {
    name = with_suffix(fmt::format("-{}{}", ++last_suffixes_.at(plain.key), ending));
  }
  return name.shown;
}

}  // namespace parley::importer
