// Handles the second step of a login with a password: describes the pending login to the client, and
// implements CompleteLogin. May be used on any thread. Internal to src/service.
#pragma once

#include <string>

#include "service/call.h"

namespace parley::service {

// Ends a LogIn call whose password was correct, and for which the state machine has stored `ticket`.
void respond_with_pending_login(const CallPtr<v1::LogInRequest, v1::LogInResponse>& call,
                                const std::string& ticket);

}  // namespace parley::service
