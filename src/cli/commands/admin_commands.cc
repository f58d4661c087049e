// The `sessions` command, and `admin` with its subcommands for registration, links, the chat's name, default
// rooms, accounts, the audit log, file limits and the accounts' files.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <memory>

#include "base/text/ascii_case.h"
#include "base/text/format_size.h"
#include "base/text/terminal_escaping.h"
#include "base/text/trim_and_split.h"
#include "cli/args/input_validation.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/context/find_refusal.h"
#include "cli/context/rpc_helper.h"

namespace parley::cli {
namespace {

// The parsed arguments of all commands in this file. The commands share ownership of one instance.
struct AdminArgs {
  std::string data;  // The --data folder. If set, calls go to its admin socket.
  std::string request_id;
  std::string name;
  std::string pattern;
  std::optional<std::string> session_to_end;  // An empty string means all sessions except the current one.
  v1::Registration registration_mode{};
  std::uint64_t uses = 0;
  std::uint64_t days = 0;
  std::vector<std::string> rooms;
  std::optional<std::string> chat_name;
  bool undoes = false;
  std::uint64_t link_id = 0;
  std::uint64_t limit = 50;
  bool admins_only = false;
  std::optional<std::uint64_t> file_bytes;
  std::optional<std::uint64_t> account_bytes;
  std::optional<std::uint64_t> cluster_bytes;
  std::uint64_t account_id = 0;
  std::uint64_t file_id = 0;
  bool deletes_unsent = false;
  bool deletes_all = false;
};
using AdminArgsPtr = std::shared_ptr<AdminArgs>;

// Converts the name of a protobuf enumerator to lowercase words: "ACTION_LOGGED_IN" becomes "logged in".
std::string enumerator_to_words(const std::string& enumerator) {
  std::string words = base::to_lower_ascii(enumerator.substr(enumerator.find('_') + 1));
  std::ranges::replace(words, '_', ' ');
  return words;
}

std::string escaped_or(const std::string& text, const char* fallback) {
  return text.empty() ? fallback : base::escape_line(text);
}

std::string registration_line(v1::Registration mode) {
  return "registration is " + (mode == v1::REGISTRATION_INVITATION
                                   ? "by invitation"
                                   : enumerator_to_words(v1::Registration_Name(mode)));
}

ExitCode show_or_set_registration(RpcHelper& rpc, const AdminArgs& args) {
  if (args.registration_mode != v1::REGISTRATION_UNSPECIFIED) {
    v1::SetRegistrationRequest request;
    request.set_registration(args.registration_mode);
    request.set_request_id(args.request_id);
    return rpc.write<v1::SetRegistrationResponse>(request, registration_line(args.registration_mode));
  }
  const auto response = rpc.read<v1::GetRegistrationResponse>(v1::GetRegistrationRequest());
  if (!response) {
    return response.error();
  }
  print_line(rpc.context().json() ? to_json(*response) : registration_line(response->registration()));
  return ExitCode::done;
}

// Creates an invitation or reset link, and prints it as a URL of the responding node's web app. Only the URL
// goes to standard output, so that a script can capture it. `kind` is "invite" or "reset".
template <class Response>
ExitCode create_link(RpcHelper& rpc, const auto& request, std::string_view kind) {
  const auto web_app_url = rpc.find_web_app_url();
  if (!web_app_url) {
    return web_app_url.error();
  }
  return rpc.write<Response>(request, [&](const Response& response) {
    print_line(base::escape_line(fmt::format("{}#/{}/{}", *web_app_url, kind, response.code())));
    const std::uint32_t uses = response.link().uses_left();
    print_stderr(fmt::format("this link can be used {} until {}; it will not be shown again",
                             uses == 1 ? "once" : fmt::format("{} times", uses),
                             local_time(response.link().expires_at())));
  });
}

ExitCode invite(RpcHelper& rpc, const AdminArgs& args) {
  v1::CreateInvitationRequest request;
  request.set_uses(static_cast<std::uint32_t>(args.uses));
  request.set_days(static_cast<std::uint32_t>(args.days));
  for (const std::string& name : args.rooms) {
    const auto room = rpc.find_room(name);
    if (!room) {
      return room.error();
    }
    if (std::ranges::count(request.room_ids(), room->id()) == 0) {
      request.add_room_ids(room->id());
    }
  }
  return create_link<v1::CreateInvitationResponse>(rpc, request, "invite");
}

ExitCode create_reset_link(RpcHelper& rpc, const AdminArgs& args) {
  v1::CreateResetLinkRequest request;
  request.set_name(args.name);
  return create_link<v1::CreateResetLinkResponse>(rpc, request, "reset");
}

ExitCode list_links(RpcHelper& rpc, const AdminArgs&) {
  return rpc.list(v1::ListLinksRequest(), &v1::ListLinksResponse::links, [](const v1::Link& link) {
    const std::string purpose = link.resets().empty()
                                    ? fmt::format("invitation for {}", link.uses_left())
                                    : "password reset for " + base::escape_line(link.resets());
    const std::string rooms =
        link.rooms().empty() ? ""
                             : base::escape_line(fmt::format(", joins #{}", fmt::join(link.rooms(), ", #")));
    return fmt::format("{}  {}{}, created by {}, expires {}", link.id(), purpose, rooms,
                       escaped_or(link.created_by(), "the operator"), local_time(link.expires_at()));
  });
}

ExitCode revoke_link(RpcHelper& rpc, const AdminArgs& args) {
  v1::RevokeLinkRequest request;
  request.set_link_id(args.link_id);
  request.set_request_id(args.request_id);
  auto outcome = rpc.write_silently<v1::RevokeLinkResponse>(request);
  if (base::Error* const error = find_refusal(outcome, "LINK_NOT_FOUND")) {
    error->message = fmt::format("no valid link has the id {}; see parley admin links", args.link_id);
  }
  return rpc.context().finish_write(outcome, [&args](const v1::RevokeLinkResponse&) {
    print_line(fmt::format("revoked link {}", args.link_id));
  });
}

ExitCode list_people(RpcHelper& rpc, const AdminArgs& args) {
  if (const auto valid = check_pattern(args.pattern); !valid) {
    return rpc.context().fail(valid.error());
  }
  v1::ListPeopleRequest request;
  request.set_pattern(args.pattern);
  return rpc.list(request, &v1::ListPeopleResponse::people, [](const v1::Person& person) {
    return fmt::format("{:<16}  {:<8}  since {}{}{}{}{}", base::escape_line(person.account().name()),
                       enumerator_to_words(v1::Standing_Name(person.standing())),
                       local_time(person.account().created_at()), person.bot() ? " (bot)" : "",
                       person.unclaimed() ? " (unclaimed)" : "",
                       person.has_second_factor() ? " (second factor)" : "",
                       person.sso_subject().empty() ? "" : " (single sign-on)");
  });
}

ExitCode list_or_end_sessions(RpcHelper& rpc, const AdminArgs& args) {
  if (args.session_to_end) {
    v1::EndSessionsRequest request;
    request.set_name(args.name);
    request.set_session_id(*args.session_to_end);
    request.set_request_id(args.request_id);
    const std::string all =
        args.name.empty() ? "all other sessions" : "the sessions of " + base::escape_line(args.name);
    return rpc.write<v1::EndSessionsResponse>(
        request, request.session_id().empty() ? all + " have ended" : "the session has ended");
  }
  v1::ListSessionsRequest request;
  request.set_name(args.name);
  return rpc.list(request, &v1::ListSessionsResponse::sessions, [](const v1::Session& session_info) {
    return fmt::format("{}  since {}  {:<15}  {}{}", base::escape_line(session_info.id()),
                       local_time(session_info.created_at()), escaped_or(session_info.address(), "-"),
                       escaped_or(session_info.device(), "an unknown device"),
                       session_info.current() ? " (this one)" : "");
  });
}

// Returns the text to show as the actor of an audit entry if no account performed the action.
const char* actor_without_account(v1::Action action) {
  if (action == v1::ACTION_WRONG_PASSWORD || action == v1::ACTION_WRONG_SECOND_FACTOR) {
    return "(somebody)";
  }
  return action == v1::ACTION_HOOK_GONE ? "(cluster)" : "(operator)";
}

bool is_token_action(v1::Action action) {
  return action == v1::ACTION_CREATED_TOKEN || action == v1::ACTION_ROTATED_TOKEN ||
         action == v1::ACTION_REVOKED_TOKEN;
}

std::string audit_line(const v1::AuditEntry& entry) {
  const bool is_failed_login = entry.action() == v1::ACTION_WRONG_PASSWORD;
  std::string action = entry.action() == v1::ACTION_HOOK_GONE
                           ? "disabled hook after HTTP 410"
                           : enumerator_to_words(v1::Action_Name(entry.action()));
  if (is_failed_login || (entry.subject_id() != 0 && entry.subject_id() != entry.actor_id())) {
    action += ": " + escaped_or(entry.subject(), "an unknown name");
  }
  if (entry.room_id() != 0) {
    action += entry.room().empty()
                  ? fmt::format(": a room that is now private or deleted (room {})", entry.room_id())
                  : ": #" + base::escape_line(entry.room());
  }
  if (entry.action() == v1::ACTION_SET_RETENTION) {
    action += entry.retention_days() == 0 ? " (forever)" : fmt::format(" (days: {})", entry.retention_days());
  }
  if (entry.link_id() != 0) {
    action += fmt::format(" (link {})", entry.link_id());
  }
  if (entry.object_id() != 0) {
    action += fmt::format(" ({} {})", is_token_action(entry.action()) ? "token" : "hook", entry.object_id());
  }
  return fmt::format("{}  {:<12}  {:<36}  {:<15}  {}", local_time(entry.at()),
                     escaped_or(entry.actor(), actor_without_account(entry.action())), action,
                     escaped_or(entry.address(), "-"), escaped_or(entry.device(), "-"));
}

ExitCode list_audit(RpcHelper& rpc, const AdminArgs& args) {
  v1::ListAuditLogRequest request;
  request.set_admins_only(args.admins_only);
  return rpc.list(request, &v1::ListAuditLogResponse::entries, audit_line, args.limit);
}

Argument account_argument(const AdminArgsPtr& args) {
  return {.name = "NAME", .help = "The account name", .parse = checked_name_into(args->name)};
}

void configure_sessions_command(Command& command, const AdminArgsPtr& args) {
  command.options = {{.name = "--end",
                      .value_name = "ID|all",
                      .help = "End the session with this id, or all sessions except the current one",
                      .parse = [args](const std::string& value) -> ParseStatus {
                        if (base::trimmed(value).empty()) {
                          return std::unexpected("expected a session id or \"all\"");
                        }
                        args->session_to_end = value == "all" ? "" : base::escape_invalid_utf8(value);
                        return {};
                      }}};
  add_request_id_option(command, args->request_id);
  set_handler(command, with_rpc_helper(args, list_or_end_sessions));
}

auto registration_mode_into(v1::Registration& mode) {
  return [&mode](const std::string& value) -> ParseStatus {
    const std::string enumerator = "REGISTRATION_" + base::to_upper_ascii(base::trimmed(value));
    if (!v1::Registration_Parse(enumerator, &mode) || mode == v1::REGISTRATION_UNSPECIFIED) {
      return std::unexpected("expected open, invitation or closed");
    }
    return {};
  };
}

void add_registration_and_link_commands(Command& admin, const AdminArgsPtr& args) {
  Command& registration_command = add_command(admin, "registration", "Show or set who can create an account",
                                              "parley admin registration invitation");
  registration_command.arguments = {{.name = "WAY",
                                     .arity = Arity::optional,
                                     .help = "How accounts are created: open, invitation or closed",
                                     .parse = registration_mode_into(args->registration_mode)}};
  add_request_id_option(registration_command, args->request_id);
  set_handler(registration_command, with_rpc_helper(args, show_or_set_registration));

  Command& inviting = add_command(admin, "invite", "Create an invitation link",
                                  "parley admin invite --uses 12 --room design");
  inviting.options = {{.name = "--uses",
                       .value_name = "N",
                       .help = "Allow N accounts to be created with the link (default 1)",
                       .parse = integer_into(args->uses, 1, base::kMaxLinkUses)},
                      {.name = "--days",
                       .value_name = "N",
                       .help = "Expire the link after N days (default 7)",
                       .parse = integer_into(args->days, 1, base::kMaxLinkDays)},
                      {.name = "--room",
                       .value_name = "ROOM",
                       .help = "Add each invited account to this room; can be given up to 20 times",
                       .parse = words_into(args->rooms),
                       .is_repeatable = true}};
  set_handler(inviting, with_rpc_helper(args, invite));

  Command& resetting =
      add_command(admin, "reset", "Create a password reset link, which can be used once within a day",
                  "parley admin reset bob");
  resetting.arguments = {account_argument(args)};
  set_handler(resetting, with_rpc_helper(args, create_reset_link));
  add_claim_links_command(admin, args->data);
  set_handler(add_command(admin, "links", "List the invitation and reset links that are still valid",
                          "parley admin links"),
              with_rpc_helper(args, list_links));

  Command& revoking =
      add_command(admin, "revoke", "Revoke an invitation or reset link", "parley admin revoke 42");
  revoking.arguments = {{.name = "ID",
                         .help = "The link's id, as shown by parley admin links",
                         .parse = count_into(args->link_id)}};
  add_request_id_option(revoking, args->request_id);
  set_handler(revoking, with_rpc_helper(args, revoke_link));
}

std::string chat_name_line(const std::string& name) {
  return name.empty() ? "the chat has no name" : "the chat is called " + base::escape_line(name);
}

ExitCode show_or_set_chat_name(RpcHelper& rpc, const AdminArgs& args) {
  if (args.chat_name) {
    v1::SetChatNameRequest request;
    request.set_name(std::string(base::trimmed(*args.chat_name)));
    request.set_request_id(args.request_id);
    return rpc.write<v1::SetChatNameResponse>(request, chat_name_line(request.name()));
  }
  const auto response = rpc.read<v1::GetRegistrationResponse>(v1::GetRegistrationRequest());
  if (!response) {
    return response.error();
  }
  print_line(rpc.context().json() ? to_json(*response) : chat_name_line(response->chat_name()));
  return ExitCode::done;
}

ExitCode list_default_rooms(RpcHelper& rpc) {
  v1::ListRoomsRequest request;
  request.set_page_size(base::kMaxPageSize);
  do {
    const auto page = rpc.read<v1::ListRoomsResponse>(request);
    if (!page) {
      return page.error();
    }
    for (const v1::Room& room : page->rooms()) {
      if (room.is_default()) {
        print_line(rpc.context().json() ? to_json(room) : "#" + base::escape_line(room.name()));
      }
    }
    request.set_page_token(page->next_page_token());
  } while (!request.page_token().empty());
  return ExitCode::done;
}

ExitCode list_or_set_default_rooms(RpcHelper& rpc, const AdminArgs& args) {
  if (args.rooms.empty()) {
    return args.undoes ? rpc.context().fail_usage("--undo needs a ROOM") : list_default_rooms(rpc);
  }
  const auto room = rpc.find_room(args.rooms.front());
  if (!room) {
    return room.error();
  }
  v1::SetDefaultRoomRequest request;
  request.set_room_id(room->id());
  request.set_remove(args.undoes);
  request.set_request_id(args.request_id);
  return rpc.write<v1::SetDefaultRoomResponse>(
      request,
      "#" + base::escape_line(room->name()) +
          (args.undoes ? " is no longer a default room" : " is a default room, which everyone joins"));
}

void add_chat_setup_commands(Command& admin, const AdminArgsPtr& args) {
  Command& naming =
      add_command(admin, "chat-name", "Show or set the chat's name", "parley admin chat-name 'Acme Design'");
  naming.arguments = {{.name = "NAME",
                       .arity = Arity::optional,
                       .help = "The new name, up to 64 characters; '' removes the name",
                       .parse = line_into(args->chat_name)}};
  add_request_id_option(naming, args->request_id);
  set_handler(naming, with_rpc_helper(args, show_or_set_chat_name));

  Command& defaults =
      add_command(admin, "default-room", "Make users join a room automatically, or list the default rooms",
                  "parley admin default-room general");
  defaults.arguments = {{.name = "ROOM",
                         .arity = Arity::optional,
                         .help = "A public room (default: list the default rooms)",
                         .parse = words_into(args->rooms)}};
  defaults.options = {{.name = "--undo",
                       .value_name = {},
                       .help = "Stop adding new accounts to the room; its members stay",
                       .parse = flag_into(args->undoes)}};
  add_request_id_option(defaults, args->request_id);
  set_handler(defaults, with_rpc_helper(args, list_or_set_default_rooms));
}

// A subcommand that sets an account's standing (ordinary, admin or disabled).
struct StandingCommand {
  const char* name;
  v1::Standing standing;
  const char* help;
  const char* success_text;  // A format string, in which {0} is the account's name.
};
constexpr auto kStandingCommands = std::to_array<StandingCommand>(
    {{"make-admin", v1::STANDING_ADMIN, "Make an account an admin", "{0} is an admin"},
     {"make-member", v1::STANDING_MEMBER, "Enable a disabled account, or remove an account's admin rights",
      "{0} is an ordinary member"},
     {"disable", v1::STANDING_DISABLED, "Disable an account and end its sessions; its messages are kept",
      "{0} is disabled; to undo this, run parley admin make-member {0}"}});

void add_account_admin_commands(Command& admin, const AdminArgsPtr& args) {
  Command& people = add_command(admin, "people", "List accounts with their status: admin, member or disabled",
                                "parley admin people 'a*'");
  people.arguments = {{.name = "PATTERN",
                       .arity = Arity::optional,
                       .help = "A glob to match names against (default: all accounts)",
                       .parse = text_into(args->pattern)}};
  set_handler(people, with_rpc_helper(args, list_people));

  for (const StandingCommand& entry : kStandingCommands) {
    Command& command =
        add_command(admin, entry.name, entry.help, fmt::format("parley admin {} bob", entry.name));
    command.arguments = {account_argument(args)};
    add_request_id_option(command, args->request_id);
    set_handler(command, with_rpc_helper(args, [&entry](RpcHelper& rpc, const AdminArgs& command_args) {
                  v1::SetStandingRequest request;
                  request.set_name(command_args.name);
                  request.set_standing(entry.standing);
                  request.set_request_id(command_args.request_id);
                  return rpc.write<v1::SetStandingResponse>(
                      request, fmt::format(fmt::runtime(entry.success_text), command_args.name));
                }));
  }

  Command& sessions_command = add_command(admin, "sessions", "List or end an account's sessions",
                                          "parley admin sessions bob --end all");
  sessions_command.arguments = {account_argument(args)};
  configure_sessions_command(sessions_command, args);

  Command& audit =
      add_command(admin, "audit", "Show the audit log, newest first", "parley admin audit --admins");
  audit.options = {{.name = "--admins",
                    .value_name = {},
                    .help = "Show only the actions of admins and the operator",
                    .parse = flag_into(args->admins_only)},
                   {.name = "--limit",
                    .value_name = "N",
                    .help = "Show at most N entries (default 50)",
                    .parse = count_into(args->limit)}};
  set_handler(audit, with_rpc_helper(args, list_audit));
}

ExitCode show_or_set_file_limits(RpcHelper& rpc, const AdminArgs& args) {
  v1::SetFileLimitsRequest request;
  if (args.file_bytes) {
    request.set_file_bytes(*args.file_bytes);
  }
  if (args.account_bytes) {
    request.set_account_bytes(*args.account_bytes);
  }
  if (args.cluster_bytes) {
    request.set_cluster_bytes(*args.cluster_bytes);
  }
  if (request.ByteSizeLong() > 0) {
    const auto format_limit = [](const char* label, const std::optional<std::uint64_t>& bytes) {
      return bytes ? fmt::format("; {}: {}", label, base::format_size(*bytes)) : "";
    };
    request.set_request_id(args.request_id);
    auto outcome = rpc.write_silently<v1::SetFileLimitsResponse>(request);
    if (base::Error* const error = find_refusal(outcome, "INVALID_VALUE");
        error != nullptr && error->field.ends_with("_bytes")) {
      // Name the option, such as --file, instead of the request's field, such as file_bytes.
      error->message =
          fmt::format("--{} must be {}", error->field.substr(0, error->field.find('_')), error->limit);
    }
    return rpc.context().finish_write(outcome, [&](const v1::SetFileLimitsResponse&) {
      print_line("saved" + format_limit("file", args.file_bytes) +
                 format_limit("account", args.account_bytes) + format_limit("cluster", args.cluster_bytes));
    });
  }
  const auto current = rpc.read<v1::GetFileLimitsResponse>(v1::GetFileLimitsRequest());
  if (!current) {
    return current.error();
  }
  print_line(rpc.context().json() ? to_json(*current)
                                  : fmt::format("file     {}\naccount  {}\ncluster  {}, of which {} are used",
                                                base::format_size(current->file_bytes()),
                                                base::format_size(current->account_bytes()),
                                                base::format_size(current->cluster_bytes()),
                                                base::format_size(current->cluster_used_bytes())));
  return ExitCode::done;
}

void add_limits_command(Command& admin, const AdminArgsPtr& args) {
  Command& limits = add_command(admin, "limits", "Show or set the storage limits for files",
                                "parley admin limits --file 200MB");
  limits.options = {{.name = "--file",
                     .value_name = "SIZE",
                     .help = "The maximum size of one file, up to 1GiB",
                     .parse = size_into(args->file_bytes)},
                    {.name = "--account",
                     .value_name = "SIZE",
                     .help = "The maximum total size of one account's files",
                     .parse = size_into(args->account_bytes)},
                    {.name = "--cluster",
                     .value_name = "SIZE",
                     .help = "The maximum total size of all files; by default, every node stores all of them",
                     .parse = size_into(args->cluster_bytes)}};
  add_request_id_option(limits, args->request_id);
  set_handler(limits, with_rpc_helper(args, show_or_set_file_limits));
}

std::string file_usage_line(const v1::FileUsage& usage) {
  return fmt::format("{:>7}  {}{}", base::format_size(usage.used_bytes()), base::escape_line(usage.name()),
                     usage.deleted() ? fmt::format(" (deleted; --account-id {})", usage.account_id()) : "");
}

std::string account_file_line(const v1::AccountFile& entry) {
  const char* const unused_state = entry.complete() ? "unsent" : "incomplete";
  return fmt::format("{:>6}  {:>7}  {:<10}  {}", entry.file().id(),
                     base::format_size(entry.file().size_bytes()), entry.uses() > 0 ? "sent" : unused_state,
                     base::escape_line(entry.file().name()));
}

ExitCode list_account_files(RpcHelper& rpc, const AdminArgs& args) {
  if (args.name.empty()) {
    return args.account_id != 0
               ? rpc.context().fail_usage("--account-id needs the account's NAME")
               : rpc.list(v1::ListFileUsageRequest(), &v1::ListFileUsageResponse::accounts, file_usage_line);
  }
  v1::ListAccountFilesRequest request;
  request.set_name(args.name);
  request.set_account_id(args.account_id);
  return rpc.list(request, &v1::ListAccountFilesResponse::files, account_file_line);
}

ExitCode delete_account_files(RpcHelper& rpc, const AdminArgs& args) {
  if (std::ranges::count(std::array{args.file_id != 0, args.deletes_unsent, args.deletes_all}, true) != 1) {
    return rpc.context().fail_usage("choose the files with exactly one of --file ID, --unsent and --all");
  }
  v1::DeleteAccountFilesRequest request;
  request.set_name(args.name);
  request.set_account_id(args.account_id);
  request.set_file_id(args.file_id);
  request.set_include_sent(args.deletes_all);
  request.set_request_id(args.request_id);
  return rpc.write<v1::DeleteAccountFilesResponse>(
      request, args.file_id != 0 ? fmt::format("deleted file {}", args.file_id)
                                 : fmt::format("{} files of {} are being deleted",
                                               args.deletes_all ? "all" : "the unsent", args.name));
}

void add_account_file_commands(Command& admin, const AdminArgsPtr& args) {
  const Option account_id{.name = "--account-id",
                          .value_name = "ID",
                          .help = "Select a deleted account, as parley admin files shows it",
                          .parse = count_into(args->account_id)};
  Command& files =
      add_command(admin, "files", "List the file space that each account uses, or one account's files",
                  "parley admin files bob");
  files.arguments = {{.name = "NAME",
                      .arity = Arity::optional,
                      .help = "The account whose files to list",
                      .parse = checked_name_into(args->name)}};
  files.options = {account_id};
  set_handler(files, with_rpc_helper(args, list_account_files));

  Command& deleting =
      add_command(admin, "delete-files", "Delete an account's files for everyone, permanently",
                  "parley admin delete-files bob --unsent");
  deleting.arguments = {account_argument(args)};
  deleting.options = {
      {.name = "--file", .value_name = "ID", .help = "Delete this file", .parse = count_into(args->file_id)},
      {.name = "--unsent",
       .value_name = {},
       .help = "Delete the files that no message or picture uses",
       .parse = flag_into(args->deletes_unsent)},
      {.name = "--all",
       .value_name = {},
       .help = "Delete all files, including sent ones",
       .parse = flag_into(args->deletes_all)},
      account_id};
  add_request_id_option(deleting, args->request_id);
  set_handler(deleting, with_rpc_helper(args, delete_account_files));
}

}  // namespace

void add_admin_commands(Command& program) {
  const auto args = std::make_shared<AdminArgs>();
  configure_sessions_command(
      add_command(program, "sessions", "List or end your sessions", "parley sessions --end all"), args);
  Command& admin = add_command(
      program, "admin", "Manage accounts, invitations, default rooms, bots, hooks, limits and the audit log",
      "parley admin invite");
  admin.options = {{.name = "--data",
                    .value_name = "DIR",
                    .help = "Act as the operator of the local node with this data folder; no login is needed",
                    .parse = path_into(args->data)}};
  add_registration_and_link_commands(admin, args);
  add_chat_setup_commands(admin, args);
  add_account_admin_commands(admin, args);
  add_erasure_commands(admin, args->data);
  add_admin_login_commands(admin, args->data);
  add_admin_sso_commands(admin, args->data);
  add_limits_command(admin, args);
  add_account_file_commands(admin, args);
  add_bot_commands(admin, args->data);
  add_hook_commands(admin, args->data);
  add_admin_push_command(admin, args->data);
  add_rate_limits_command(admin, args->data);
}

}  // namespace parley::cli
