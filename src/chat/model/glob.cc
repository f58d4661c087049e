#include "chat/model/glob.h"

#include <cstddef>
#include <optional>

#include "base/limits.h"
#include "base/text/utf8.h"
#include "chat/model/account_names.h"

namespace parley::chat {
namespace {

std::size_t byte_of(char c) { return static_cast<unsigned char>(c); }

// Parses the character set whose '[' is at index `at`, and returns the index after its ']'. A ']' at the
// start of the set is a literal character, and so is a '-' at either end.
std::expected<std::size_t, std::string> parse_set(std::string_view text, std::size_t at,
                                                  std::bitset<256>& allowed_bytes) {
  ++at;
  const bool negated = at < text.size() && (text[at] == '!' || text[at] == '^');
  at += negated ? 1 : 0;
  const std::size_t first = at;
  while (at < text.size() && (text[at] != ']' || at == first)) {
    if (at + 2 < text.size() && text[at + 1] == '-' && text[at + 2] != ']') {
      if (byte_of(text[at]) > byte_of(text[at + 2])) {
        return std::unexpected("the pattern has a character range that ends before it starts");
      }
      for (std::size_t c = byte_of(text[at]); c <= byte_of(text[at + 2]); ++c) {
        allowed_bytes.set(c);
      }
      at += 3;
    } else {
      allowed_bytes.set(byte_of(text[at]));
      ++at;
    }
  }
  if (at == text.size()) {
    return std::unexpected("the pattern has a \"[\" without a closing \"]\"");
  }
  if (negated) {
    allowed_bytes.flip();
  }
  return at + 1;
}

}  // namespace

std::expected<Glob, std::string> Glob::parse(std::string_view pattern) {
  if (base::count_characters(pattern) > base::kMaxGlobChars) {
    return std::unexpected("a pattern can have at most " + std::to_string(base::kMaxGlobChars) +
                           " characters");
  }
  const std::string text = fold_name(pattern);
  Glob glob;
  bool literal_so_far = true;
  for (std::size_t at = 0; at < text.size();) {
    Step step;
    const char c = text[at];
    if (c == '[') {
      const auto next = parse_set(text, at, step.allowed_bytes);
      if (!next) {
        return std::unexpected(next.error());
      }
      at = *next;
    } else {
      step.is_star = c == '*';
      if (c == '?') {
        step.allowed_bytes.set();
      } else {
        step.allowed_bytes.set(byte_of(c));
      }
      ++at;
    }
    literal_so_far = literal_so_far && c != '*' && c != '?' && c != '[';
    if (literal_so_far) {
      glob.prefix_.push_back(c);
    }
    glob.steps_.push_back(step);
  }
  if (glob.steps_.empty()) {
    glob.steps_.push_back({.is_star = true, .allowed_bytes = {}});
  }
  return glob;
}

bool Glob::matches(std::string_view name) const {
  std::size_t step = 0;
  std::size_t at = 0;
  // After a mismatch, backtrack to the step after the most recent `*`, and let the `*` match one more byte.
  std::optional<std::size_t> retry_step;
  std::size_t retry_at = 0;
  while (at < name.size()) {
    if (step < steps_.size() && steps_[step].is_star) {
      retry_step = ++step;
      retry_at = at;
    } else if (step < steps_.size() && steps_[step].allowed_bytes.test(byte_of(name[at]))) {
      ++step;
      ++at;
    } else if (retry_step) {
      step = *retry_step;
      at = ++retry_at;
    } else {
      return false;
    }
  }
  while (step < steps_.size() && steps_[step].is_star) {
    ++step;
  }
  return step == steps_.size();
}

}  // namespace parley::chat
