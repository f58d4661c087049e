// The commands for users' public profiles: `people` finds users, and `me` shows or edits the caller's
// profile.
#include <fmt/format.h>

#include <memory>

#include "cli/args/input_validation.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/context/rpc_helper.h"
#include "cli/files/uploads.h"
#include "cli/terminal/message_format.h"
#include "cli/terminal/terminal_escaping.h"

namespace parley::cli {
namespace {

struct PeopleWords {
  std::optional<std::string> name;
  std::optional<std::string> about;
  std::optional<std::string> picture;
  std::string request_id;
};

ExitCode find_people(Errand& errand, const PeopleWords& typed) {
  v1::FindPeopleRequest request;
  request.set_query(typed.name.value_or(""));
  return errand.list(request, &v1::FindPeopleResponse::profiles, profile_line);
}

ExitCode me(Errand& errand, const PeopleWords& typed) {
  if (typed.picture) {
    return typed.name || typed.about ? errand.session().fail_usage("--picture takes a command of its own")
                                     : set_picture(errand, 0, *typed.picture, typed.request_id);
  }
  if (!typed.name && !typed.about) {
    v1::GetProfilesRequest request;
    request.add_account_ids(errand.session().profile().account_id);
    return errand.list(request, &v1::GetProfilesResponse::profiles, profile_line);
  }
  v1::SetProfileRequest request;
  if (typed.name) {
    request.set_display_name(*typed.name);
  }
  if (typed.about) {
    request.set_about(*typed.about);
  }
  request.set_request_id(typed.request_id);
  return errand.write<v1::SetProfileResponse>(request, "saved");
}

}  // namespace

void add_people_commands(Command& program) {
  const auto typed = std::make_shared<PeopleWords>();
  Command& finding = add_command(program, "people", "Find people by either name, and see who is online",
                                 "parley people 'anna sch'");
  finding.arguments = {{.name = "PART",
                        .arity = Arity::optional,
                        .about = "Of a name (default: everybody)",
                        .take = line_into(typed->name)}};
  finding.run = as_errand(typed, find_people);
  Command& own = add_command(program, "me", "Show or set how others see you",
                             "parley me --name 'Anna Schmidt' --about Accounting");
  own.options = {
      {.name = "--name",
       .value = "TEXT",
       .about = "Shown beside your account's name",
       .take = line_into(typed->name)},
      {.name = "--about", .value = "TEXT", .about = "A line about you", .take = line_into(typed->about)},
      {.name = "--picture",
       .value = "PATH",
       .about = "Of up to 262 KB; '' removes it",
       .take = [typed](const std::string& path) { return text_into(typed->picture.emplace())(path); }}};
  add_request_id(own, typed->request_id);
  own.run = as_errand(typed, me);
}

}  // namespace parley::cli
