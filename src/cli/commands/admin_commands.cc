// The `sessions` command and all subcommands of `admin`: registration, links, accounts, the audit log and
// file limits.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <memory>

#include "base/net/web_address.h"
#include "base/text/format_size.h"
#include "base/text/trim_and_split.h"
#include "cli/args/input_validation.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/context/rpc_helper.h"
#include "cli/terminal/terminal_escaping.h"

namespace parley::cli {
namespace {

// The parsed arguments of all commands in this file. The commands share ownership of one instance.
struct AdminWords {
  std::string data;  // The --data folder. If set, calls go to its admin socket.
  std::string request_id;
  std::string name;
  std::string pattern;
  std::optional<std::string> session_to_end;  // An empty string means all sessions.
  v1::Registration registration{};
  std::uint64_t uses = 0;
  std::uint64_t days = 0;
  std::uint64_t link = 0;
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
using AdminWordsPtr = std::shared_ptr<AdminWords>;

// Converts the name of a protobuf enumerator to lowercase words: "ACTION_LOGGED_IN" becomes "logged in".
std::string words_of(const std::string& enumerator) {
  std::string words = enumerator.substr(enumerator.find('_') + 1);
  std::ranges::transform(words, words.begin(),
                         [](unsigned char c) { return c == '_' ? ' ' : static_cast<char>(std::tolower(c)); });
  return words;
}

std::string or_else(const std::string& text, const char* instead) {
  return text.empty() ? instead : terminal_line(text);
}

std::string registration_line(v1::Registration way) {
  return "registration is " +
         (way == v1::REGISTRATION_INVITATION ? "by invitation" : words_of(v1::Registration_Name(way)));
}

ExitCode registration(Errand& errand, const AdminWords& typed) {
  if (typed.registration != v1::REGISTRATION_UNSPECIFIED) {
    v1::SetRegistrationRequest request;
    request.set_registration(typed.registration);
    request.set_request_id(typed.request_id);
    return errand.write<v1::SetRegistrationResponse>(request, registration_line(typed.registration));
  }
  const auto answer = errand.read<v1::GetRegistrationResponse>(v1::GetRegistrationRequest());
  if (!answer) {
    return answer.error();
  }
  print_line(errand.session().json() ? to_json(*answer) : registration_line(answer->registration()));
  return ExitCode::done;
}

// Creates an invitation or reset link, and prints it as a URL of the responding node's web app. Only the URL
// goes to standard output, so that a script can capture it. `kind` is "invite" or "reset".
template <class Response>
ExitCode make_link(Errand& errand, const auto& request, std::string_view kind) {
  const auto status = errand.read<v1::GetStatusResponse>(v1::GetStatusRequest());
  if (!status) {
    return status.error();
  }
  std::string page;
  for (const v1::Node& node : status->nodes()) {
    if (const auto address = base::parse_web_address(node.http_addr());
        address && node.id() == status->node_id()) {
      page = base::url_of(*address);
    }
  }
  return errand.write<Response>(request, [&](const Response& made) {
    print_line(terminal_line(fmt::format("{}#/{}/{}", page, kind, made.code())));
    const std::uint32_t uses = made.link().uses_left();
    print_aside(fmt::format("good {} until {}; it is not shown again",
                            uses == 1 ? "once" : fmt::format("{} times", uses),
                            local_time(made.link().expires_at())));
  });
}

ExitCode invite(Errand& errand, const AdminWords& typed) {
  v1::CreateInvitationRequest request;
  request.set_uses(static_cast<std::uint32_t>(typed.uses));
  request.set_days(static_cast<std::uint32_t>(typed.days));
  return make_link<v1::CreateInvitationResponse>(errand, request, "invite");
}

ExitCode reset_link(Errand& errand, const AdminWords& typed) {
  v1::CreateResetLinkRequest request;
  request.set_name(typed.name);
  return make_link<v1::CreateResetLinkResponse>(errand, request, "reset");
}

ExitCode list_links(Errand& errand, const AdminWords&) {
  return errand.list(v1::ListLinksRequest(), &v1::ListLinksResponse::links, [](const v1::Link& link) {
    const std::string what = link.resets().empty() ? fmt::format("invitation for {}", link.uses_left())
                                                   : "new password for " + terminal_line(link.resets());
    return fmt::format("{}  {}, by {}, until {}", link.id(), what, or_else(link.created_by(), "the operator"),
                       local_time(link.expires_at()));
  });
}

ExitCode revoke_link(Errand& errand, const AdminWords& typed) {
  v1::RevokeLinkRequest request;
  request.set_link_id(typed.link);
  request.set_request_id(typed.request_id);
  return errand.write<v1::RevokeLinkResponse>(request, fmt::format("link {} is revoked", typed.link));
}

ExitCode list_people(Errand& errand, const AdminWords& typed) {
  if (const auto good = check_pattern(typed.pattern); !good) {
    return errand.session().fail(good.error());
  }
  v1::ListPeopleRequest request;
  request.set_pattern(typed.pattern);
  return errand.list(request, &v1::ListPeopleResponse::people, [](const v1::Person& person) {
    return fmt::format("{:<16}  {:<8}  since {}", terminal_line(person.account().name()),
                       words_of(v1::Standing_Name(person.standing())),
                       local_time(person.account().created_at()));
  });
}

ExitCode sessions(Errand& errand, const AdminWords& typed) {
  if (typed.session_to_end) {
    v1::EndSessionsRequest request;
    request.set_name(typed.name);
    request.set_session_id(*typed.session_to_end);
    request.set_request_id(typed.request_id);
    const std::string all =
        typed.name.empty() ? "all other sessions" : "the sessions of " + terminal_line(typed.name);
    return errand.write<v1::EndSessionsResponse>(
        request, request.session_id().empty() ? all + " have ended" : "the session has ended");
  }
  v1::ListSessionsRequest request;
  request.set_name(typed.name);
  return errand.list(request, &v1::ListSessionsResponse::sessions, [](const v1::Session& one) {
    return fmt::format("{}  since {}  {:<15}  {}{}", terminal_line(one.id()), local_time(one.created_at()),
                       or_else(one.address(), "-"), or_else(one.device(), "an unknown device"),
                       one.current() ? " (this one)" : "");
  });
}

std::string audit_line(const v1::AuditEntry& entry) {
  const bool is_guess = entry.action() == v1::ACTION_WRONG_PASSWORD;
  std::string what = words_of(v1::Action_Name(entry.action()));
  if (is_guess || (entry.subject_id() != 0 && entry.subject_id() != entry.actor_id())) {
    what += ": " + or_else(entry.subject(), "an unknown name");
  }
  if (entry.link_id() != 0) {
    what += fmt::format(" (link {})", entry.link_id());
  }
  return fmt::format("{}  {:<12}  {:<36}  {:<15}  {}", local_time(entry.at()),
                     or_else(entry.actor(), is_guess ? "(somebody)" : "(operator)"), what,
                     or_else(entry.address(), "-"), or_else(entry.device(), "-"));
}

ExitCode list_audit(Errand& errand, const AdminWords& typed) {
  v1::ListAuditLogRequest request;
  request.set_admins_only(typed.admins_only);
  return errand.list(request, &v1::ListAuditLogResponse::entries, audit_line, typed.limit);
}

Argument whose(const AdminWordsPtr& typed) {
  return {.name = "NAME", .about = "The account", .take = checked_name_into(typed->name)};
}

void take_sessions(Command& command, const AdminWordsPtr& typed) {
  command.options = {{.name = "--end",
                      .value = "ID|all",
                      .about = "End this session, or all but the one in use here",
                      .take = [typed](const std::string& value) -> Taken {
                        if (base::trimmed(value).empty()) {
                          return std::unexpected("name a session, or all");
                        }
                        typed->session_to_end = value == "all" ? "" : valid_utf8(value);
                        return {};
                      }}};
  add_request_id(command, typed->request_id);
  command.run = as_errand(typed, sessions);
}

void add_door_commands(Command& admin, const AdminWordsPtr& typed) {
  Command& way = add_command(admin, "registration", "Show or set who may make an account",
                             "parley admin registration invitation");
  way.arguments = {{.name = "WAY",
                    .arity = Arity::optional,
                    .about = "open, invitation or closed",
                    .take = [typed](std::string value) -> Taken {
                      std::ranges::transform(value, value.begin(), [](unsigned char c) {
                        return static_cast<char>(std::toupper(c));
                      });
                      const bool is_one = v1::Registration_Parse(
                          "REGISTRATION_" + std::string(base::trimmed(value)), &typed->registration);
                      return is_one && typed->registration != 0
                                 ? Taken()
                                 : std::unexpected("say open, invitation or closed");
                    }}};
  add_request_id(way, typed->request_id);
  way.run = as_errand(typed, registration);

  Command& inviting =
      add_command(admin, "invite", "A link with which to make an account", "parley admin invite --uses 12");
  inviting.options = {{.name = "--uses",
                       .value = "N",
                       .about = "For so many people (default 1)",
                       .take = count_up_to(typed->uses, base::kMaxLinkUses)},
                      {.name = "--days",
                       .value = "N",
                       .about = "Good for so long (default 7)",
                       .take = count_up_to(typed->days, base::kMaxLinkDays)}};
  inviting.run = as_errand(typed, invite);

  Command& resetting =
      add_command(admin, "reset", "A link with which to choose a new password, good once within a day",
                  "parley admin reset bob");
  resetting.arguments = {whose(typed)};
  resetting.run = as_errand(typed, reset_link);

  add_command(admin, "links", "List the links that are still good", "parley admin links").run =
      as_errand(typed, list_links);

  Command& revoking = add_command(admin, "revoke", "Make a link useless", "parley admin revoke 42");
  revoking.arguments = {
      {.name = "ID", .about = "As parley admin links shows it", .take = count_into(typed->link)}};
  add_request_id(revoking, typed->request_id);
  revoking.run = as_errand(typed, revoke_link);
}

// A subcommand that sets an account's standing (ordinary, admin or disabled).
struct StandingCommand {
  const char* name;
  v1::Standing standing;
  const char* about;
  const char* done;  // Printed after the account's name on success.
};
constexpr auto kStandingCommands = std::to_array<StandingCommand>(
    {{"make-admin", v1::STANDING_ADMIN, "Let an account do all of this", " is an admin"},
     {"make-member", v1::STANDING_MEMBER, "Enable a disabled account, or take an admin's rights",
      " is an ordinary member"},
     {"disable", v1::STANDING_DISABLED, "End an account's sessions and keep it out; its messages stay",
      " is disabled; parley admin make-member undoes it"}});

void add_standing_commands(Command& admin, const AdminWordsPtr& typed) {
  Command& people = add_command(admin, "people", "List accounts: who is an admin, who is disabled",
                                "parley admin people 'a*'");
  people.arguments = {{.name = "PATTERN",
                       .arity = Arity::optional,
                       .about = "A glob (default: all)",
                       .take = text_into(typed->pattern)}};
  people.run = as_errand(typed, list_people);

  for (const StandingCommand& one : kStandingCommands) {
    Command& command = add_command(admin, one.name, one.about, fmt::format("parley admin {} bob", one.name));
    command.arguments = {whose(typed)};
    add_request_id(command, typed->request_id);
    command.run = as_errand(typed, [&one](Errand& errand, const AdminWords& words) {
      v1::SetStandingRequest request;
      request.set_name(words.name);
      request.set_standing(one.standing);
      request.set_request_id(words.request_id);
      return errand.write<v1::SetStandingResponse>(request, words.name + one.done);
    });
  }

  Command& others = add_command(admin, "sessions", "List or end an account's sessions",
                                "parley admin sessions bob --end all");
  others.arguments = {whose(typed)};
  take_sessions(others, typed);

  Command& audit = add_command(admin, "audit", "Who did what, when and from where; newest first",
                               "parley admin audit --admins");
  audit.options = {{.name = "--admins",
                    .value = {},
                    .about = "Only what admins and the operator did",
                    .take = flag_into(typed->admins_only)},
                   {.name = "--limit",
                    .value = "N",
                    .about = "At most so many (default 50)",
                    .take = count_into(typed->limit)}};
  audit.run = as_errand(typed, list_audit);
}

ExitCode file_limits(Errand& errand, const AdminWords& typed) {
  v1::SetFileLimitsRequest request;
  if (typed.file_bytes) {
    request.set_file_bytes(*typed.file_bytes);
  }
  if (typed.account_bytes) {
    request.set_account_bytes(*typed.account_bytes);
  }
  if (typed.cluster_bytes) {
    request.set_cluster_bytes(*typed.cluster_bytes);
  }
  if (request.ByteSizeLong() > 0) {
    const auto said = [](const char* what, const std::optional<std::uint64_t>& bytes) {
      return bytes ? fmt::format("; {}: {}", what, base::size_words(*bytes)) : "";
    };
    request.set_request_id(typed.request_id);
    return errand.write<v1::SetFileLimitsResponse>(request, "saved" + said("file", typed.file_bytes) +
                                                                said("account", typed.account_bytes) +
                                                                said("cluster", typed.cluster_bytes));
  }
  const auto now = errand.read<v1::GetFileLimitsResponse>(v1::GetFileLimitsRequest());
  if (!now) {
    return now.error();
  }
  print_line(errand.session().json()
                 ? to_json(*now)
                 : fmt::format("file     {}\naccount  {}\ncluster  {}, of which {} are used",
                               base::size_words(now->file_bytes()), base::size_words(now->account_bytes()),
                               base::size_words(now->cluster_bytes()),
                               base::size_words(now->cluster_used_bytes())));
  return ExitCode::done;
}

void add_limits_command(Command& admin, const AdminWordsPtr& typed) {
  Command& limits =
      add_command(admin, "limits", "Show or set the space for files", "parley admin limits --file 200MB");
  limits.options = {{.name = "--file",
                     .value = "SIZE",
                     .about = "Of one, up to 1GiB",
                     .take = size_into(typed->file_bytes)},
                    {.name = "--account",
                     .value = "SIZE",
                     .about = "Of each person's together",
                     .take = size_into(typed->account_bytes)},
                    {.name = "--cluster",
                     .value = "SIZE",
                     .about = "Of all; every node keeps them all",
                     .take = size_into(typed->cluster_bytes)}};
  add_request_id(limits, typed->request_id);
  limits.run = as_errand(typed, file_limits);
}

std::string file_usage_line(const v1::FileUsage& usage) {
  return fmt::format("{:>7}  {}{}", base::size_words(usage.used_bytes()), terminal_line(usage.name()),
                     usage.deleted() ? fmt::format(" (deleted; --account-id {})", usage.account_id()) : "");
}

std::string account_file_line(const v1::AccountFile& one) {
  const char* const unused_state = one.complete() ? "unsent" : "incomplete";
  return fmt::format("{:>6}  {:>7}  {:<10}  {}", one.file().id(), base::size_words(one.file().size_bytes()),
                     one.uses() > 0 ? "sent" : unused_state, terminal_line(one.file().name()));
}

ExitCode list_account_files(Errand& errand, const AdminWords& typed) {
  if (typed.name.empty()) {
    return typed.account_id != 0 ? errand.session().fail_usage("--account-id needs the account's NAME")
                                 : errand.list(v1::ListFileUsageRequest(),
                                               &v1::ListFileUsageResponse::accounts, file_usage_line);
  }
  v1::ListAccountFilesRequest request;
  request.set_name(typed.name);
  request.set_account_id(typed.account_id);
  return errand.list(request, &v1::ListAccountFilesResponse::files, account_file_line);
}

ExitCode delete_account_files(Errand& errand, const AdminWords& typed) {
  if (std::ranges::count(std::array{typed.file_id != 0, typed.deletes_unsent, typed.deletes_all}, true) !=
      1) {
    return errand.session().fail_usage("choose the files with exactly one of --file ID, --unsent and --all");
  }
  v1::DeleteAccountFilesRequest request;
  request.set_name(typed.name);
  request.set_account_id(typed.account_id);
  request.set_file_id(typed.file_id);
  request.set_include_sent(typed.deletes_all);
  request.set_request_id(typed.request_id);
  return errand.write<v1::DeleteAccountFilesResponse>(
      request, typed.file_id != 0 ? fmt::format("file {} is deleted", typed.file_id)
                                  : fmt::format("{} files of {} are being deleted",
                                                typed.deletes_all ? "all" : "the unsent", typed.name));
}

void add_account_file_commands(Command& admin, const AdminWordsPtr& typed) {
  const Option account_id{.name = "--account-id",
                          .value = "ID",
                          .about = "Select a deleted account, as parley admin files shows it",
                          .take = count_into(typed->account_id)};
  Command& files =
      add_command(admin, "files", "List the file space that each account uses, or one account's files",
                  "parley admin files bob");
  files.arguments = {{.name = "NAME",
                      .arity = Arity::optional,
                      .about = "The account whose files to list",
                      .take = checked_name_into(typed->name)}};
  files.options = {account_id};
  files.run = as_errand(typed, list_account_files);

  Command& deleting =
      add_command(admin, "delete-files", "Delete an account's files for everyone, permanently",
                  "parley admin delete-files bob --unsent");
  deleting.arguments = {whose(typed)};
  deleting.options = {
      {.name = "--file", .value = "ID", .about = "Delete this file", .take = count_into(typed->file_id)},
      {.name = "--unsent",
       .value = {},
       .about = "Delete the files that no message or picture uses",
       .take = flag_into(typed->deletes_unsent)},
      {.name = "--all",
       .value = {},
       .about = "Delete all files, including sent ones",
       .take = flag_into(typed->deletes_all)},
      account_id};
  add_request_id(deleting, typed->request_id);
  deleting.run = as_errand(typed, delete_account_files);
}

}  // namespace

void add_admin_commands(Command& program) {
  const auto typed = std::make_shared<AdminWords>();
  take_sessions(add_command(program, "sessions", "List or end the sessions on your devices",
                            "parley sessions --end all"),
                typed);
  Command& admin =
      add_command(program, "admin", "Who may come in: invitations, forgotten passwords, the audit log",
                  "parley admin invite");
  admin.options = {{.name = "--data",
                    .value = "DIR",
                    .about = "As the operator of the node with this data folder, who needs no log-in",
                    .take = path_into(typed->data)}};
  add_door_commands(admin, typed);
  add_standing_commands(admin, typed);
  add_limits_command(admin, typed);
  add_account_file_commands(admin, typed);
}

}  // namespace parley::cli
