#include "web_push_fuzz.h"

#include <array>
#include <sstream>
#include <string>

#include "base/ensure.h"
#include "web_push/contact.h"
#include "web_push/encryption.h"
#include "web_push/notification.h"
#include "web_push/subscription.h"

namespace parley {

void fuzz_web_push(std::string_view bytes) {
  std::array<std::string, 8> lines;
  std::istringstream input{std::string(bytes)};
  for (std::string& line : lines) {
    std::getline(input, line);
  }
  const auto& [endpoint, p256dh, auth, contact_text, title, navigate, tag, body] = lines;

  if (const auto subscription = web_push::Subscription::parse(endpoint, p256dh, auth)) {
    base::ensure(web_push::Subscription::from_bytes(subscription->endpoint(), subscription->public_key(),
                                                    subscription->auth_secret()) == *subscription,
                 "a subscription survives a round trip");
  }
  if (const auto contact = web_push::Contact::parse(contact_text)) {
    base::ensure(contact->uri().starts_with("mailto:") || contact->uri().starts_with("https://"),
                 "a contact is a URI");
  }
  constexpr auto kLimit = web_push::SizeLimit::reduced;
  if (const auto payload = web_push::encode_notification(
          {.title = title, .body = body, .navigate = navigate, .tag = tag, .app_badge = 1}, kLimit)) {
    base::ensure(payload->size() + web_push::kEncryptionOverheadBytes <= web_push::max_push_bytes(kLimit),
                 "a notification fits its limit");
  }
}

}  // namespace parley
