#include "service/markdown/mentions.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "base/limits.h"
#include "base/text/ascii.h"
#include "chat/model/account_names.h"
#include "service/markdown/chat_dialect.h"
#include "service/markdown/inline_markup.h"

namespace parley::service {
namespace {

constexpr std::size_t kMostMentionedNames = base::kMaxMentions + 2;  // Leaves space for @all and @here.

// Returns true if an "@" that follows the text `before` can start a mention. An "@" after a word counts as
// part of an email address, and an "@" after a slash as part of a path. There are two exceptions:
// - A mention can follow an ellipsis, as in "well...@ann", although dots otherwise count as part of a word.
// - A mention can follow another mention in a list such as "@ann/@bob".
bool may_start_mention(std::string_view before, std::size_t previous_mention_end) {
  if (before.empty() || before.ends_with("..")) {
    return true;
  }
  if (before.back() == '/') {
    return previous_mention_end == before.size() - 1;
  }
  return !base::is_account_name_character(before.back()) ||
         (before.back() == '-' && previous_mention_end == before.size());
}

void append_mentions_in_line(std::string_view line, std::vector<std::string>& names) {
  const std::vector<ByteRole> roles = find_byte_roles(line);
  std::size_t previous_end = std::string_view::npos;
  for (std::size_t at = 0; at < line.size() && names.size() < kMostMentionedNames;) {
    if (line[at] != '@') {
      at += std::max<std::size_t>(url_length_at(line, at), 1);
      continue;
    }
    const std::size_t sign = at;
    const std::string_view rest = line.substr(sign + 1);
    const std::string_view typed(rest.begin(),
                                 std::ranges::find_if_not(rest, base::is_account_name_character));
    at += typed.size() + 1;
    if (typed.empty() || is_accented_letter_at(line, at) ||
        !may_start_mention(line.substr(0, sign), previous_end)) {
      continue;
    }
    previous_end = at;
    if (std::string name = chat::fold_name(typed);
        roles[sign] == ByteRole::prose && std::ranges::find(names, name) == names.end()) {
      names.push_back(std::move(name));
    }
  }
}

}  // namespace

std::vector<std::string> find_mentions(std::string_view body) {
  std::vector<std::string> names;
  if (!body.contains('@')) {
    return names;
  }
  for (const std::string_view line : lines_outside_code_blocks(body)) {
    if (line.contains('@')) {
      append_mentions_in_line(line, names);
    }
  }
  return names;
}

chat::Mentions parse_mentions(std::string_view body) {
  chat::Mentions mentions;
  for (const std::string& typed : find_mentions(body)) {
    // Trailing punctuation may belong to the sentence and not to the name, as in "Ask @ann."
    const std::string bare = typed.substr(0, typed.find_last_not_of("._-") + 1);
    mentions.all = mentions.all || bare == "all";
    mentions.here = mentions.here || bare == "here";
    const std::string& name = chat::is_valid_name(typed) ? typed : bare;
    if (name != "all" && name != "here" && chat::is_valid_name(name) &&
        mentions.names.size() < base::kMaxMentions) {
      mentions.names.push_back(name);
    }
  }
  return mentions;
}

}  // namespace parley::service
