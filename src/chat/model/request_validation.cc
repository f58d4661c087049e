#include "chat/model/request_validation.h"

#include <utf8proc.h>

#include <algorithm>
#include <cstring>
#include <limits>
#include <unordered_set>
#include <utility>

#include "base/limits.h"
#include "chat/model/account_names.h"

namespace parley::chat {
namespace {

using base::Code;
using base::Error;

Error invalid_field(std::string reason, std::string_view field, std::string limit, std::string message) {
  Error error = base::refused(Code::invalid_argument, std::move(reason), std::move(message));
  error.field = field;
  error.limit = std::move(limit);
  return error;
}

// Converts a field name for use in a message: "new_password" becomes "the new password".
std::string field_in_words(std::string_view field) {
  std::string words = "the " + std::string(field);
  std::ranges::replace(words, '_', ' ');
  return words;
}

}  // namespace

base::Result<std::string> check_name(std::string_view text, std::string_view field) {
  std::string folded = fold_name(text);
  if (!is_valid_name(folded)) {
    // The error quotes the text only if it is short, so that a response never echoes arbitrarily large input.
    const std::string problem = text.empty() ? field_in_words(field) + " is empty"
                                : text.size() > base::kMaxNameBytes
                                    ? field_in_words(field) + " is too long"
                                    : "\"" + std::string(text) + "\" is not a name";
    return std::unexpected(invalid_field("INVALID_NAME", field, "1 to 32 of a-z 0-9 . _ -",
                                         problem + "; a name has 1 to 32 characters from a-z 0-9 . _ -"));
  }
  return folded;
}

base::Result<void> check_password(std::string_view text, std::string_view field) {
  if (text.size() < base::kMinPasswordBytes || text.size() > base::kMaxPasswordBytes) {
    return std::unexpected(invalid_field(
        "INVALID_PASSWORD", field, "8 to 128 bytes",
        field_in_words(field) + " must be 8 to 128 bytes long, not " + std::to_string(text.size())));
  }
  return {};
}

base::Result<void> check_body(std::string_view text, std::string_view field) {
  if (text.empty() || text.size() > base::kMaxBodyBytes) {
    return std::unexpected(invalid_field("INVALID_BODY", field, "1 to 16384 bytes",
                                         text.empty() ? "the message is empty"
                                                      : "the message is too long: it has " +
                                                            std::to_string(text.size()) +
                                                            " bytes, but must have 1 to 16384 bytes"));
  }
  if (!is_utf8(text)) {
    return std::unexpected(invalid_field("INVALID_UTF8", field, "valid UTF-8",
                                         "the text is not UTF-8; save it as UTF-8 and send it again"));
  }
  return {};
}

base::Result<base::RequestId> check_request_id(std::string_view text, std::string_view field) {
  auto id = base::parse_request_id(text);
  if (!id) {
    return std::unexpected(invalid_field("INVALID_REQUEST_ID", field, "UUIDv7, 36 characters", id.error()));
  }
  return *id;
}

base::Result<std::vector<MessageId>> check_message_ids(std::span<const std::uint64_t> ids,
                                                       std::string_view field) {
  if (ids.empty() || ids.size() > base::kMaxIdsPerRequest) {
    return std::unexpected(
        invalid_field("INVALID_MESSAGE_IDS", field, "1 to 1000 ids",
                      "a request must have 1 to 1000 ids, not " + std::to_string(ids.size())));
  }
  std::vector<MessageId> checked;
  checked.reserve(ids.size());
  std::unordered_set<std::uint64_t> seen;
  for (const std::uint64_t id : ids) {
    // Ids are stored as SQLite integers, which are signed.
    if (id == 0 || id > static_cast<std::uint64_t>(std::numeric_limits<std::int64_t>::max())) {
      return std::unexpected(invalid_field("INVALID_MESSAGE_IDS", field, "1 to 2^63 - 1",
                                           "no message has the id " + std::to_string(id)));
    }
    if (seen.insert(id).second) {
      checked.emplace_back(id);
    }
  }
  return checked;
}

base::Result<Glob> check_glob(std::string_view pattern, std::string_view field) {
  auto glob = Glob::parse(pattern);
  if (!glob) {
    return std::unexpected(invalid_field("INVALID_PATTERN", field, "64 characters", glob.error()));
  }
  return *std::move(glob);
}

base::Result<std::int32_t> check_page_size(std::int32_t page_size, std::string_view field) {
  if (page_size < 0) {
    return std::unexpected(
        invalid_field("INVALID_PAGE_SIZE", field, "1 to 500",
                      std::string(field) + " must not be negative; a page has 1 to 500 rows"));
  }
  if (page_size == 0) {
    return base::kDefaultPageSize;
  }
  return page_size < base::kMaxPageSize ? page_size : base::kMaxPageSize;
}

bool is_utf8(std::string_view text) {
  const auto* at = reinterpret_cast<const utf8proc_uint8_t*>(text.data());
  auto remaining_bytes = static_cast<utf8proc_ssize_t>(text.size());
  while (remaining_bytes > 0) {
    // Skips ASCII eight bytes at a time. Most text is ASCII, and every node validates every message body.
    constexpr utf8proc_ssize_t kWordBytes = sizeof(std::uint64_t);
    constexpr std::uint64_t kHighBits = 0x8080'8080'8080'8080;
    if (*at < 0x80) {
      std::uint64_t word = kHighBits;
      if (remaining_bytes >= kWordBytes) {
        std::memcpy(&word, at, sizeof word);
      }
      const utf8proc_ssize_t ascii_bytes = (word & kHighBits) == 0 ? kWordBytes : 1;
      at += ascii_bytes;
      remaining_bytes -= ascii_bytes;
      continue;
    }
    utf8proc_int32_t code_point = 0;
    const utf8proc_ssize_t used_bytes = utf8proc_iterate(at, remaining_bytes, &code_point);
    if (used_bytes <= 0) {
      return false;
    }
    at += used_bytes;
    remaining_bytes -= used_bytes;
  }
  return true;
}

}  // namespace parley::chat
