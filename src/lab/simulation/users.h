// The two users of a simulated chat. Thread-safe.
#pragma once

#include <string>

#include "lab/chat/requests.h"
#include "lab/simulation/schedule.h"

namespace parley::lab {

// Returns the user's account in a simulated chat.
[[nodiscard]] inline Credentials account_of(User user) {
  return {.user = user == User::alice ? "alice" : "bob", .password = "secret"};
}

[[nodiscard]] inline User partner_of(User user) { return user == User::alice ? User::bob : User::alice; }

// Returns "Alice" or "Bob".
[[nodiscard]] inline std::string first_name_of(User user) { return user == User::alice ? "Alice" : "Bob"; }

}  // namespace parley::lab
