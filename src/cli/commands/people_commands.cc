// The commands for users' public profiles: `people` finds users, and `me` shows or edits the caller's
// profile.
#include <fmt/format.h>

#include <memory>

#include "base/text/terminal_escaping.h"
#include "cli/args/input_validation.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/context/rpc_helper.h"
#include "cli/files/uploads.h"
#include "cli/terminal/message_format.h"

namespace parley::cli {
namespace {

struct PeopleArgs {
  std::optional<std::string> name;
  std::optional<std::string> about;
  std::optional<std::string> picture;
  std::string request_id;
};

ExitCode find_people(RpcHelper& rpc, const PeopleArgs& args) {
  v1::FindPeopleRequest request;
  request.set_query(args.name.value_or(""));
  return rpc.list(request, &v1::FindPeopleResponse::profiles, format_profile);
}

ExitCode show_or_set_own_profile(RpcHelper& rpc, const PeopleArgs& args) {
  if (args.picture) {
    return args.name || args.about
               ? rpc.context().fail_usage("--picture cannot be combined with --name or --about")
               : set_picture(rpc, 0, *args.picture, args.request_id);
  }
  if (!args.name && !args.about) {
    v1::GetProfilesRequest request;
    request.add_account_ids(rpc.context().profile().account_id);
    return rpc.list(request, &v1::GetProfilesResponse::profiles, format_profile);
  }
  v1::SetProfileRequest request;
  if (args.name) {
    request.set_display_name(*args.name);
  }
  if (args.about) {
    request.set_about(*args.about);
  }
  request.set_request_id(args.request_id);
  return rpc.write<v1::SetProfileResponse>(request, "saved");
}

}  // namespace

void add_people_commands(Command& program) {
  const auto args = std::make_shared<PeopleArgs>();
  Command& finding =
      add_command(program, "people", "Find users by account name or display name, and show who is online",
                  "parley people 'anna sch'");
  finding.arguments = {{.name = "PART",
                        .arity = Arity::optional,
                        .help = "A part of the name (default: all users)",
                        .parse = line_into(args->name)}};
  set_handler(finding, with_rpc_helper(args, find_people));
  Command& me_command = add_command(program, "me", "Show or edit your public profile",
                                    "parley me --name 'Anna Schmidt' --about Accounting");
  me_command.options = {
      {.name = "--name",
       .value_name = "TEXT",
       .help = "Your display name, shown beside your account name",
       .parse = line_into(args->name)},
      {.name = "--about",
       .value_name = "TEXT",
       .help = "A one-line description of yourself",
       .parse = line_into(args->about)},
      {.name = "--picture",
       .value_name = "PATH",
       .help = "A profile picture of up to 262 KB; '' removes it",
       .parse = [args](const std::string& path) { return text_into(args->picture.emplace())(path); }}};
  add_request_id_option(me_command, args->request_id);
  set_handler(me_command, with_rpc_helper(args, show_or_set_own_profile));
}

}  // namespace parley::cli
