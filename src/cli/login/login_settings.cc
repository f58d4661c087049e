#include "cli/login/login_settings.h"

#include <fmt/format.h>

#include "base/text/terminal_escaping.h"

namespace parley::cli {

void print_login_setting(const char* name, const std::string& value) {
  print_line(fmt::format("{:<17}  {}", name, value.empty() ? "none" : base::escape_line(value)));
}

ExitCode show_login_settings(RpcHelper& rpc, void (*print)(const v1::GetLoginSettingsResponse&)) {
  const auto settings = rpc.read<v1::GetLoginSettingsResponse>(v1::GetLoginSettingsRequest());
  if (!settings) {
    return settings.error();
  }
  if (rpc.context().json()) {
    print_line(to_json(*settings));
  } else {
    print(*settings);
  }
  return ExitCode::done;
}

}  // namespace parley::cli
