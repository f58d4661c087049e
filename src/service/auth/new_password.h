// Validates and hashes a newly chosen password before it goes into a command. The functions may be called on
// any thread. Internal to src/service.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "service/call.h"

namespace parley::service {

// Rejects a password that is too short or too long, or that the strength estimator zxcvbn finds easy to
// guess. Passwords of more than 20 bytes skip the estimator, because they are assumed not to be common.
[[nodiscard]] base::Result<void> check_new_password(const std::string& password, std::string_view field);

using PasswordHashCallback = std::move_only_function<void(std::string hash)>;
// Hashes `password` and passes the hash to `then`, or fails the call. Handlers call this before they propose
// a command that sets a password. The state machine cannot do the hashing, because applying a command must be
// fast and give the same result on every node, whereas hashing is slow and uses a random salt.
void hash_password(const CallBasePtr& call, const std::string& password, PasswordHashCallback then);

// Checks whether the state machine would refuse a ResetPassword command because of its reset link, or a
// CreateAccount command because of its invitation, the registration setting or the login policy. Fails the
// call if so, and runs `then` otherwise. Handlers call this before hash_password(), so that an unauthorized
// request costs neither a password hash nor a log entry. If `stale` is true, the check first reads the local
// state without a read barrier, and is repeated after a barrier only if it would refuse the command.
void precheck_command(const CallBasePtr& call, chat::Command command, bool stale,
                      std::move_only_function<void()> then);

}  // namespace parley::service
