// The fuzz target for the values that the Web Push layer takes from users.
#pragma once

#include <string_view>

namespace parley {

// Treats the first eight lines of `bytes` as a push subscription, the sender's contact URI and the fields of
// a notification.
void fuzz_web_push(std::string_view bytes);

}  // namespace parley
