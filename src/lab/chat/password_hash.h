// Keeps plain passwords out of the lab's messages and databases.
#pragma once

#include <string>

#include "lab/chat/requests.h"

namespace parley::lab {

// Returns the SHA-256 hash of the user name and the password, in hexadecimal. All replicas must compute the
// same hash, and the simulator computes millions of them, so the hash has no random salt and is fast. It
// therefore does not protect a weak password against guessing.
[[nodiscard]] std::string hash_password(const Credentials& account);

}  // namespace parley::lab
