// Validates and hashes a newly chosen password before it goes into a command. The functions may be called on
// any thread. Internal to src/service.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "service/call.h"

namespace parley::service {

// Checks the password's length, and rejects a password of at most 20 bytes that the zxcvbn estimator finds
// easy to guess. A longer password is not estimated.
[[nodiscard]] base::Result<void> check_new_password(const std::string& password, std::string_view field);

using PasswordHashCallback = std::move_only_function<void(std::string hash)>;
// Hashes `password` and passes the hash to `then`, or fails the call. Hashing happens before the proposal,
// because applying a command must be fast and must give the same result on every node.
void hash_password(const CallBasePtr& call, const std::string& password, PasswordHashCallback then);

// Checks whether the state machine would refuse this CreateAccount or ResetPassword command because of its
// link, the registration setting or the login policy. Fails the call if so, and runs `then` otherwise. An
// unauthorized request thus costs no hash and no log entry. If `stale` is true, the check first reads the
// local state without a read barrier, and is repeated after a barrier only if it would refuse the command.
void precheck_command(const CallBasePtr& call, chat::Command command, bool stale,
                      std::move_only_function<void()> then);

}  // namespace parley::service
