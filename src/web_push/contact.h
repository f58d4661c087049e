// A Contact is the address at which the operator of a push service can reach the sender of the pushes. VAPID
// tokens carry it in their claim `sub`. A Contact always holds a valid address, and is immutable.
#pragma once

#include <cstddef>
#include <expected>
#include <string>
#include <string_view>
#include <utility>

namespace parley::web_push {

inline constexpr std::size_t kMaxContactBytes = 256;

class Contact {
 public:
  // Accepts an e-mail address, with or without "mailto:", or an https:// URL. Both forms need a public domain
  // name, because Apple rejects every push whose contact is, for example, at localhost. The error is a
  // message for people.
  [[nodiscard]] static std::expected<Contact, std::string> parse(std::string_view text);

  // Begins with "mailto:" or "https://".
  [[nodiscard]] const std::string& uri() const { return uri_; }

 private:
  explicit Contact(std::string uri) : uri_(std::move(uri)) {}

  std::string uri_;
};

}  // namespace parley::web_push
