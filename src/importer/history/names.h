// Converts names and descriptions from another chat to forms that Parley accepts. All input must be valid
// UTF-8. The free functions are thread-safe, but the class UniqueNames is not.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>

namespace parley::importer {

// Replaces each run of white space and control characters with one space, and trims the result.
[[nodiscard]] std::string to_one_line(std::string_view text);

// Converts `text` to lower case and removes accents. The text may then still contain characters that are not
// allowed in an account name. These characters are dropped at the start and the end. Elsewhere, each run of
// such characters becomes one "-". The result may be empty or too long.
[[nodiscard]] std::string to_account_characters(std::string_view text);

// Slack and Mattermost describe a channel with two texts, which this function combines into one topic.
[[nodiscard]] std::string join_topic(const std::string& first, const std::string& second);

// Returns a valid file name. A name that is too long keeps its end, and with it the extension.
[[nodiscard]] std::string to_file_name(std::string_view text);

// Hands out names that all differ, even when case and Unicode composition are ignored.
class UniqueNames {
 public:
  // `fallback` is used in place of a name that has no visible characters.
  UniqueNames(std::size_t max_chars, std::string fallback);

  [[nodiscard]] bool is_taken(std::string_view name) const;
  // Reserves and returns a unique name. The name is the concatenation of `wanted` (shortened to fit), a
  // number such as "-2" if needed, and `ending`, which must be ASCII. An example is "deploy-2-bot".
  std::string take(std::string_view wanted, const std::string& ending = "");

 private:
  std::size_t max_chars_;
  std::string fallback_;
  // Each key is the normalized form of a taken name. Its value starts at 1. If the same name is wanted again,
  // take() raises the value and uses it as the suffix, as in "deploy-2".
  std::map<std::string, std::size_t> last_suffixes_;
};

}  // namespace parley::importer
