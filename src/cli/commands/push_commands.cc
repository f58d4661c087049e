// The commands for Web Push: `devices` for users, and `admin push` for admins.
#include <fmt/format.h>

#include <memory>

#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/context/rpc_helper.h"
#include "cli/terminal/integration_format.h"

namespace parley::cli {
namespace {

struct AdminPushArgs {
  const std::string& data;  // The value of `admin --data`.
  std::string request_id;
  std::string new_state;  // "on", "off", or empty to leave the setting unchanged.
  bool lists_failures = false;
};

struct DeviceArgs {
  std::uint64_t device_to_test = 0;
};

std::string push_state_line(bool is_enabled) {
  return fmt::format("push notifications are {}", is_enabled ? "on" : "off");
}

ExitCode list_failed_pushes(RpcHelper& rpc) {
  // A request without a hook's id selects the failed pushes.
  const auto response = rpc.read<v1::ListDeliveriesResponse>(v1::ListDeliveriesRequest());
  if (!response) {
    return response.error();
  }
  print_deliveries(*response, "failed pushes", rpc.context().json());
  return ExitCode::done;
}

ExitCode show_or_set_push(RpcHelper& rpc, const AdminPushArgs& args) {
  if (args.lists_failures) {
    return args.new_state.empty() ? list_failed_pushes(rpc)
                                  : rpc.context().fail_usage("--failures cannot be combined with on or off");
  }
  if (!args.new_state.empty()) {
    v1::SetPushEnabledRequest request;
    request.set_enabled(args.new_state == "on");
    request.set_request_id(args.request_id);
    return rpc.write<v1::SetPushEnabledResponse>(request, push_state_line(request.enabled()));
  }
  const auto settings = rpc.read<v1::GetIntegrationSettingsResponse>(v1::GetIntegrationSettingsRequest());
  if (!settings) {
    return settings.error();
  }
  print_line(rpc.context().json() ? to_json(*settings) : push_state_line(settings->push_enabled()));
  return ExitCode::done;
}

ExitCode send_test_push(RpcHelper& rpc, std::uint64_t device_id) {
  v1::SendTestPushRequest request;
  request.set_device_id(device_id);
  const auto response = rpc.read<v1::SendTestPushResponse>(request);
  if (!response) {
    return response.error();
  }
  if (!response->delivery().succeeded()) {
    return rpc.context().fail(base::refused(base::Code::failed_precondition, "PUSH_FAILED",
                                            "the test push failed: " + response->delivery().problem()));
  }
  print_line(rpc.context().json() ? to_json(*response) : "the device's push service accepted the test push");
  return ExitCode::done;
}

ExitCode list_or_test_devices(RpcHelper& rpc, const DeviceArgs& args) {
  if (args.device_to_test != 0) {
    return send_test_push(rpc, args.device_to_test);
  }
  const auto response = rpc.read<v1::ListPushDevicesResponse>(v1::ListPushDevicesRequest());
  if (!response) {
    return response.error();
  }
  for (const v1::PushDevice& device : response->devices()) {
    print_line(rpc.context().json() ? to_json(device) : format_push_device(device));
  }
  if (!response->push_enabled()) {
    print_warning("PUSH_DISABLED", "an admin has turned push notifications off for this chat",
                  rpc.context().json());
  }
  return ExitCode::done;
}

}  // namespace

void add_admin_push_command(Command& admin, const std::string& data) {
  const auto args = std::make_shared<AdminPushArgs>(AdminPushArgs{.data = data});
  Command& push = add_command(admin, "push", "Show or set whether the chat sends push notifications",
                              "parley admin push off");
  push.arguments = {{.name = "STATE",
                     .arity = Arity::optional,
                     .help = "on or off; devices stay subscribed while push is off",
                     .parse = choice_into(args->new_state, {"on", "off"})}};
  push.options = {{.name = "--failures",
                   .value_name = {},
                   .help = "Show the pushes that failed recently, newest first",
                   .parse = flag_into(args->lists_failures)}};
  add_request_id_option(push, args->request_id);
  set_handler(push, with_rpc_helper(args, show_or_set_push));
}

void add_devices_command(Command& program) {
  const auto args = std::make_shared<DeviceArgs>();
  Command& devices = add_command(program, "devices", "List or test your devices that get push notifications",
                                 "parley devices --test 42");
  devices.options = {{.name = "--test",
                      .value_name = "ID",
                      .help = "Send a test notification to the device with this id",
                      .parse = count_into(args->device_to_test)}};
  set_handler(devices, with_rpc_helper(args, list_or_test_devices));
}

}  // namespace parley::cli
