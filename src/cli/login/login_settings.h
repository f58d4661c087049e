// Prints the cluster's login settings for `admin login-policy` and `admin sso show`.
//
// Used only on the main thread.
#pragma once

#include <string>

#include "cli/context/rpc_helper.h"

namespace parley::cli {

// Prints one row of a table of settings. An empty value is shown as "none".
void print_login_setting(const char* name, const std::string& value);

// Reads the login settings, and passes them to `print`. With --json, prints the whole response instead.
ExitCode show_login_settings(RpcHelper& rpc, void (*print)(const v1::GetLoginSettingsResponse&));

}  // namespace parley::cli
