// A password that somebody chooses, on its way into a command. Private to service. Owned by: nobody. Any
// thread.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "service/authorize.h"

namespace parley::service {

// Its length, and that it is none of those that guessers try first.
[[nodiscard]] base::Result<void> check_new_password(const std::string& password, std::string_view field);

// Before the proposal: apply must not differ between nodes, nor take long. An error ends the call.
using PasswordHashed = std::move_only_function<void(std::string hash)>;
void hash_password(const CallBasePtr& call, const std::string& password, PasswordHashed then);

// Goes on unless apply would turn this CreateAccount or ResetPassword away: strangers cost no hash and no
// entry. `stale`: a yes needs no barrier.
void if_admitted(const CallBasePtr& call, chat::Command command, bool stale,
                 std::move_only_function<void()> then);

}  // namespace parley::service
