#include "lab/chat/request_validation.h"

#include <utf8proc.h>

#include <string_view>

namespace parley::lab {
namespace {

bool is_valid_text(std::string_view text, std::size_t max_size_bytes) {
  if (text.empty() || text.size() > max_size_bytes) {
    return false;
  }
  while (!text.empty()) {
    utf8proc_int32_t code_point = 0;
    const auto size_bytes = utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(text.data()),
                                             static_cast<utf8proc_ssize_t>(text.size()), &code_point);
    if (size_bytes <= 0 || code_point == 0) {
      return false;
    }
    text.remove_prefix(static_cast<std::size_t>(size_bytes));
  }
  return true;
}

bool is_valid_user_name(std::string_view name) {
  constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.";
  return !name.empty() && name.size() <= kMaxUserNameLength &&
         name.find_first_not_of(kAllowed) == std::string_view::npos;
}

bool has_valid_fields(const auto& request) {
  bool valid = true;
  if constexpr (requires { request.account; }) {
    valid &= is_valid_user_name(request.account.user);
    valid &= is_valid_text(request.account.password, kMaxPassword_bytes);
  }
  if constexpr (requires { request.glob; }) {
    valid &= is_valid_text(request.glob, kMaxGlob_bytes);
  }
  if constexpr (requires { request.recipient; }) {
    valid &= is_valid_user_name(request.recipient);
  }
  if constexpr (requires { request.text; }) {
    valid &= is_valid_text(request.text, kMaxText_bytes);
  }
  if constexpr (requires { request.id; }) {
    valid &= is_valid(request.id);
  }
  return valid;
}

}  // namespace

bool is_valid(const Request& request) {
  return std::visit([](const auto& alternative) { return has_valid_fields(alternative); }, request);
}

bool is_valid(const MessageId& id) { return is_valid_text(id.text, kMaxMessageId_bytes); }

}  // namespace parley::lab
