// The `second-factor` commands, with which users manage their own authenticator app, passkeys and recovery
// codes.
#include <fmt/format.h>

#include <memory>
#include <optional>

#include "base/text/terminal_escaping.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/context/rpc_helper.h"
#include "cli/login/login_steps.h"

namespace parley::cli {
namespace {

struct FactorArgs {
  std::uint64_t id = 0;
  std::string request_id;
};

ExitCode list_factors(RpcHelper& rpc, const FactorArgs&) {
  const auto methods = rpc.read<v1::GetLoginMethodsResponse>(v1::GetLoginMethodsRequest());
  if (!methods) {
    return methods.error();
  }
  if (rpc.context().json()) {
    print_line(to_json(*methods));
    return ExitCode::done;
  }
  for (const v1::SecondFactor& factor : methods->factors()) {
    print_line(fmt::format("[{}] {}{} since {}", factor.id(),
                           factor.passkey() ? "passkey" : "authenticator app",
                           factor.label().empty() ? "" : " (" + base::escape_line(factor.label()) + ")",
                           local_time(factor.created_at())));
  }
  print_line(methods->factors().empty()
                 ? "you have no second factor"
                 : fmt::format("recovery codes left: {}", methods->recovery_codes_left()));
  return ExitCode::done;
}

ExitCode add_factor(RpcHelper& rpc, const FactorArgs&) {
  using Response = v1::AddSecondFactorResponse;
  const auto added = set_up_authenticator_app(rpc.context(), {});
  if (!added) {
    return added.error();
  }
  if (!added->recovery_codes().empty()) {
    rpc.context().record_printed_secret("to get recovery codes, run parley second-factor new-recovery-codes");
  }
  return rpc.context().finish_write<Response>(client::Done<Response>{*added}, [](const Response& response) {
    print_line("the authenticator app is set up");
    if (!response.recovery_codes().empty()) {
      print_line(format_recovery_codes(response.recovery_codes()));
    }
  });
}

ExitCode remove_factor(RpcHelper& rpc, const FactorArgs& args) {
  v1::RemoveSecondFactorRequest request;
  request.set_factor_id(args.id);
  request.set_request_id(args.request_id);
  return rpc.write<v1::RemoveSecondFactorResponse>(request, "the second factor is removed");
}

ExitCode replace_recovery_codes(RpcHelper& rpc, const FactorArgs&) {
  return rpc.write_once<v1::CreateRecoveryCodesResponse>(
      v1::CreateRecoveryCodesRequest(),
      {.if_unknown = "your old recovery codes may no longer work; run the command again",
       .if_lost = "your old recovery codes no longer work, so run the command again"},
      [](const v1::CreateRecoveryCodesResponse& response) {
        print_line(format_recovery_codes(response.recovery_codes()));
      });
}

}  // namespace

void add_second_factor_commands(Command& program) {
  const auto args = std::make_shared<FactorArgs>();
  Command& parent = add_command(program, "second-factor", "Protect your login with an authenticator app",
                                "parley second-factor add");
  set_handler(
      add_command(parent, "list", "List your authenticator app and passkeys", "parley second-factor list"),
      with_rpc_helper(args, list_factors));
  set_handler(add_command(parent, "add", "Set up an authenticator app, which replaces any previous one",
                          "parley second-factor add"),
              with_rpc_helper(args, add_factor));

  Command& remove = add_command(parent, "remove", "Remove an authenticator app or a passkey",
                                "parley second-factor remove 42");
  remove.arguments = {
      {.name = "ID", .help = "The id that second-factor list shows", .parse = id_into(args->id)}};
  add_request_id_option(remove, args->request_id);
  set_handler(remove, with_rpc_helper(args, remove_factor));

  set_handler(add_command(parent, "new-recovery-codes", "Replace your recovery codes",
                          "parley second-factor new-recovery-codes"),
              with_rpc_helper(args, replace_recovery_codes));
}

}  // namespace parley::cli
