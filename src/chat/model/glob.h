// Glob is a pattern that matches account names. `*` matches any sequence of characters, `?` any single
// character, `[a-z]` any character in the set, and `[!a-z]` any character outside it. Uppercase letters in
// the pattern are folded to lowercase, as they are in names.
#pragma once

#include <bitset>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

namespace parley::chat {

class Glob {
 public:
  // Returns a description of the problem if the pattern is malformed or has more than kMaxGlobChars
  // characters. The empty pattern matches every name.
  [[nodiscard]] static std::expected<Glob, std::string> parse(std::string_view pattern);

  [[nodiscard]] bool matches(std::string_view name) const;
  // The literal text that every matching name starts with. It limits the range of names that a query scans.
  [[nodiscard]] const std::string& prefix() const { return prefix_; }

 private:
  // One element of the pattern: either `*`, or the set of bytes that one character may be. Names are ASCII,
  // so each character is one byte.
  struct Step {
    bool is_star = false;
    std::bitset<256> allowed_bytes;
  };
  Glob() = default;
  std::vector<Step> steps_;
  std::string prefix_;
};

}  // namespace parley::chat
