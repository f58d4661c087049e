#include "cli/args/input_validation.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <string>
#include <system_error>

#include "base/limits.h"
#include "base/text/ascii.h"
#include "base/text/normalize_text.h"
#include "base/text/terminal_escaping.h"
#include "cli/process/exit_code.h"

namespace parley::cli {
namespace {

std::unexpected<base::Error> invalid_input(const char* reason, const char* field, std::string limit,
                                           std::string message) {
  auto error = base::refused(base::Code::invalid_argument, reason, std::move(message));
  error.field = field;
  error.limit = std::move(limit);
  return std::unexpected(std::move(error));
}

std::unexpected<base::Error> invalid_password(const char* problem) {
  const std::string limit = fmt::format("{} to {} bytes", base::kMinPasswordBytes, base::kMaxPasswordBytes);
  return invalid_input("INVALID_PASSWORD", "password", limit,
                       fmt::format("the password {}; it must be {} long", problem, limit));
}

std::unexpected<base::Error> password_not_utf8_error() {
  return invalid_input("INVALID_UTF8", "password", "valid UTF-8",
                       "the password is not UTF-8; save it as UTF-8");
}

// Returns true if `text`, although valid as UTF-8, is probably in another encoding. Bytes with the values 0
// to 6 indicate UTF-16 without a byte-order mark, and ESC $ indicates ISO-2022-JP. Neither occurs in typed
// text.
bool looks_like_other_encoding(std::string_view text) {
  constexpr char kMaxUtf16HighByte = 6;
  return std::ranges::any_of(text, [](char c) { return c >= 0 && c <= kMaxUtf16HighByte; }) ||
         text.contains("\x1b$");
}

// Returns the content of standard input without its final line break.
base::Result<std::string> read_body_from_stdin() {
  // Read at most about four times the limit on a body. Longer input is certain to exceed the limit even after
  // it has been converted to UTF-8 with LF line breaks. That conversion shrinks a CR LF in UTF-16 the most,
  // from four bytes to one.
  std::string bytes(4 * (base::kMaxBodyBytes + 4), '\0');
  const std::size_t length_bytes = std::fread(bytes.data(), 1, bytes.size(), stdin);
  if (std::ferror(stdin) != 0) {
    return std::unexpected(
        usage_error("cannot read standard input: " + std::generic_category().message(errno)));
  }
  bytes.resize(length_bytes);
  std::string body = base::normalize_text(bytes);
  if (body.ends_with('\n')) {
    body.pop_back();
  }
  return body;
}

}  // namespace

base::Result<std::string> body_from_arguments(const std::vector<std::string>& words) {
  if (words.size() == 1 && words.front() == "-") {
    return read_body_from_stdin();
  }
  std::string body;
  for (const std::string& word : words) {
    body += (&word == words.data() ? "" : " ") + word;
  }
  // For a file with Windows line endings, "$(cat letter.txt)" strips the final LF but leaves the CR.
  if (body.ends_with('\r')) {
    body.pop_back();
  }
  // Text that is not UTF-8 is returned unchanged, and check_body() rejects it. UTF-16 cannot be decoded
  // reliably here, because the shell drops its NUL bytes.
  return base::is_utf8(body) ? base::normalize_text(body) : body;
}

base::Result<void> check_name(std::string_view name) {
  const std::string limit = fmt::format("1 to {} of a-z 0-9 . _ -", base::kMaxNameBytes);
  const std::string advice = fmt::format("use 1 to {} characters from a-z 0-9 . _ -", base::kMaxNameBytes);
  if (name.empty()) {
    return invalid_input("INVALID_NAME", "name", limit, "the name is empty; " + advice);
  }
  if (name.size() > base::kMaxNameBytes) {
    return invalid_input("INVALID_NAME", "name", limit, "the name is too long; " + advice);
  }
  if (!std::ranges::all_of(name, base::is_account_name_character)) {
    return invalid_input("INVALID_NAME", "name", limit,
                         fmt::format("\"{}\" is not a valid name; {}", name, advice));
  }
  return {};
}

base::Result<void> check_pattern(std::string_view pattern) {
  const std::string limit = fmt::format("{} characters", base::kMaxGlobChars);
  return base::is_utf8(pattern)
             ? base::Result<void>()
             : invalid_input("INVALID_UTF8", "pattern", limit,
                             "the pattern is not UTF-8; use at most " + limit + " of UTF-8 text");
}

base::Result<void> check_body(std::string_view body) {
  const std::string limit = fmt::format("1 to {} bytes", base::kMaxBodyBytes);
  if (body.size() > base::kMaxBodyBytes) {
    return invalid_input("INVALID_BODY", "body", limit,
                         fmt::format("the message is too long; it must be {} long", limit));
  }
  if (!base::is_utf8(body) || looks_like_other_encoding(body)) {
    return invalid_input("INVALID_UTF8", "body", "valid UTF-8",
                         "the text is not UTF-8; save it as UTF-8 and send it again");
  }
  if (base::is_blank(body)) {
    return invalid_input("INVALID_BODY", "body", limit, "the message is empty");
  }
  return {};
}

base::Result<void> check_password(std::string_view password) {
  if (password.empty()) {
    return invalid_password("is empty");
  }
  if (password.size() > base::kMaxPasswordBytes) {
    return invalid_password("is too long");
  }
  return base::is_utf8(password) ? base::Result<void>() : password_not_utf8_error();
}

base::Result<void> check_new_password(std::string_view password) {
  if (const auto valid = check_password(password); !valid) {
    return valid;
  }
  if (password.contains('\0')) {
    return password_not_utf8_error();  // NUL bytes indicate UTF-16 without a byte-order mark.
  }
  if (base::escape_line(password) != password) {
    return invalid_input("INVALID_PASSWORD", "password", "what can be typed",
                         "the password contains a control character or an invisible character, which would "
                         "be hard to type again");
  }
  return password.size() >= base::kMinPasswordBytes ? base::Result<void>() : invalid_password("is too short");
}

bool can_be_sent_as_token(std::string_view token) {
  return !token.empty() && token.size() <= kMaxTokenBytes &&
         std::ranges::all_of(token, [](char c) { return c > ' ' && c < '\x7f'; });
}

}  // namespace parley::cli
