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
  // Accepts an e-mail address, with or without "mailto:", or an https:// URL. Rejects IP addresses, host
  // names without a dot and some private domains, because Apple rejects every push whose contact is, for
  // example, at localhost. The error is a message for people.
  [[nodiscard]] static std::expected<Contact, std::string> parse(std::string_view text);

  // Begins with "mailto:" or "https://".
  [[nodiscard]] const std::string& uri() const { return uri_; }
  // Whether the address is at a private domain such as "chat.lan". parse() accepts some such domains, so that
  // a node whose `push-contact` already uses one still starts.
  [[nodiscard]] bool is_at_private_domain() const { return is_at_private_domain_; }

 private:
  Contact(std::string uri, bool is_at_private_domain)
      : uri_(std::move(uri)), is_at_private_domain_(is_at_private_domain) {}

  std::string uri_;
  bool is_at_private_domain_;
};

}  // namespace parley::web_push
