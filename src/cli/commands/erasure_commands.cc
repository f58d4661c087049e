// The subcommands of `admin` that rename and erase accounts, delete rooms and set retention periods.
#include <fmt/format.h>
#include <unistd.h>

#include <iostream>
#include <memory>
#include <optional>

#include "base/text/ascii_case.h"
#include "base/text/count_with_noun.h"
#include "base/text/terminal_escaping.h"
#include "base/text/trim_and_split.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/context/rpc_helper.h"

namespace parley::cli {
namespace {

constexpr std::uint64_t kLongestRetentionDays = 36'500;

struct ErasureArgs {
  const std::string& data;  // The value of `admin --data`.
  std::string request_id;
  std::string name;
  std::string new_name;
  std::uint64_t account_id = 0;
  std::optional<std::string> room;
  std::uint64_t room_id = 0;
  std::optional<std::uint64_t> days;  // 0 means forever.
  bool follows_chat = false;
  bool erases_messages = false;
  bool keeps_messages = false;
  bool is_confirmed = false;
};
using ErasureArgsPtr = std::shared_ptr<ErasureArgs>;

// Returns ExitCode::done if the user has given --yes or agrees on the terminal. Otherwise prints an error.
// `effect` continues a sentence that begins with "This".
ExitCode confirm_erasure(CliContext& context, const ErasureArgs& args, const std::string& effect) {
  if (args.is_confirmed) {
    return ExitCode::done;
  }
  const std::string question = fmt::format("This {}, and cannot be undone.\nType yes to continue: ", effect);
  if (::isatty(STDIN_FILENO) == 0 || !print_prompt(question, context.json())) {
    return context.fail_usage(fmt::format("this {}, and cannot be undone; add --yes to confirm", effect));
  }
  std::string answer;
  if (std::getline(std::cin, answer) && base::trimmed(answer) == "yes") {
    return ExitCode::done;
  }
  return context.fail(base::refused(base::Code::failed_precondition, "NOT_CONFIRMED",
                                    "the answer was not yes, so nothing was changed"));
}

ExitCode rename_account(RpcHelper& rpc, const ErasureArgs& args) {
  v1::RenameAccountRequest request;
  request.set_name(args.name);
  request.set_new_name(args.new_name);
  request.set_request_id(args.request_id);
  return rpc.write<v1::RenameAccountResponse>(request,
                                              fmt::format("{} is now called {}", args.name, args.new_name));
}

// Anyone can register the anonymous name of an erased account, such as "erased-42". Prints an error if an
// erased account and an existing account both have `name`, because the admin may mean either of them.
ExitCode check_name_is_unambiguous(RpcHelper& rpc, const std::string& name) {
  if (!name.starts_with("erased-")) {
    return ExitCode::done;
  }
  v1::ListPeopleRequest by_name;
  by_name.set_pattern(name);
  const auto existing = rpc.read<v1::ListPeopleResponse>(by_name);
  if (!existing || existing->people().empty()) {
    return existing ? ExitCode::done : existing.error();
  }
  v1::ListDeletedAccountsRequest request;
  request.set_page_size(base::kMaxPageSize);
  do {
    const auto page = rpc.read<v1::ListDeletedAccountsResponse>(request);
    if (!page) {
      return page.error();
    }
    for (const v1::DeletedAccount& entry : page->accounts()) {
      if (entry.erased() && entry.account().name() == name) {
        return rpc.context().fail_usage(fmt::format(
            "two accounts are called {}, so nothing was erased; add --account-id {} for the erased account, "
            "or --account-id {} for the existing one",
            name, entry.account().id(), existing->people(0).account().id()));
      }
    }
    request.set_page_token(page->next_page_token());
  } while (!request.page_token().empty());
  return ExitCode::done;
}

ExitCode erase_person(RpcHelper& rpc, const ErasureArgs& args) {
  if (args.erases_messages == args.keeps_messages) {
    return rpc.context().fail_usage("choose exactly one of --with-messages and --keep-messages");
  }
  if (args.account_id == 0) {
    if (const ExitCode code = check_name_is_unambiguous(rpc, base::to_lower_ascii(args.name));
        code != ExitCode::done) {
      return code;
    }
  }
  // A deleted account can have the same name as an existing one, so say which of the two is erased.
  const std::string account = args.account_id == 0
                                  ? "the existing account " + args.name
                                  : fmt::format("the account {} (id {})", args.name, args.account_id);
  const std::string effect =
      fmt::format("erases {} with {}", account,
                  args.erases_messages ? "all its messages, files and direct conversations"
                                       : "the direct messages that it has received");
  if (const ExitCode code = confirm_erasure(rpc.context(), args, effect); code != ExitCode::done) {
    return code;
  }
  v1::EraseAccountRequest request;
  request.set_name(args.name);
  request.set_account_id(args.account_id);
  request.set_erase_messages(args.erases_messages);
  request.set_request_id(args.request_id);
  auto outcome = rpc.write_silently<v1::EraseAccountResponse>(request);
  if (auto* const refused = std::get_if<client::Refused>(&outcome);
      refused != nullptr && refused->error.code == base::Code::not_found) {
    refused->error.message +=
        args.account_id != 0
            ? " The name and --account-id must belong to the same account; see parley admin deleted-accounts."
            : " For a deleted account, add --account-id with the id from parley admin deleted-accounts.";
  }
  return rpc.context().finish_write(outcome, [&args](const v1::EraseAccountResponse&) {
    print_line(args.name + " is being erased; parley admin deleted-accounts shows the progress");
  });
}

std::string deleted_account_line(const v1::DeletedAccount& entry) {
  const char* const erased = entry.messages_erased() ? "erased with messages" : "erased, messages kept";
  return fmt::format("{:>8}  {:<16}  {}{}", entry.account().id(), base::escape_line(entry.account().name()),
                     entry.erased() ? erased : "deleted", entry.in_progress() ? " (in progress)" : "");
}

ExitCode list_deleted_accounts(RpcHelper& rpc, const ErasureArgs&) {
  return rpc.list(v1::ListDeletedAccountsRequest(), &v1::ListDeletedAccountsResponse::accounts,
                  deleted_account_line);
}

ExitCode delete_room(RpcHelper& rpc, const ErasureArgs& args) {
  if (args.room.has_value() == (args.room_id != 0)) {
    return rpc.context().fail_usage("choose the room with exactly one of ROOM and --room-id");
  }
  v1::DeleteRoomRequest request;
  request.set_room_id(args.room_id);
  request.set_request_id(args.request_id);
  std::string title = fmt::format("room {}", args.room_id);
  if (args.room) {
    const auto room = rpc.find_room(*args.room);
    if (!room) {
      return room.error();
    }
    request.set_room_id(room->id());
    title = "#" + base::escape_line(room->name());
  }
  const ExitCode code =
      confirm_erasure(rpc.context(), args, fmt::format("deletes {} with all its messages and files", title));
  return code == ExitCode::done ? rpc.write<v1::DeleteRoomResponse>(request, "deleted " + title) : code;
}

std::string retention_line(const std::string& title, std::uint64_t days) {
  return days == 0 ? title + " keeps messages forever"
                   : fmt::format("{} keeps messages for {}", title, base::count_with_noun(days, "day"));
}

ExitCode show_retention(RpcHelper& rpc) {
  v1::GetRetentionRequest request;
  request.set_page_size(base::kMaxPageSize);
  do {
    const auto page = rpc.read<v1::GetRetentionResponse>(request);
    if (!page) {
      return page.error();
    }
    if (rpc.context().json()) {
      print_line(to_json(*page));
    } else {
      if (request.page_token().empty()) {
        print_line(retention_line("the chat", page->days()));
      }
      for (const v1::RoomRetention& room : page->rooms()) {
        print_line(retention_line("#" + base::escape_line(room.room()), room.days()));
      }
    }
    request.set_page_token(page->next_page_token());
  } while (!request.page_token().empty());
  return ExitCode::done;
}

ExitCode show_or_set_retention(RpcHelper& rpc, const ErasureArgs& args) {
  if (!args.days && !args.follows_chat) {
    return args.room ? rpc.context().fail_usage("--room needs a PERIOD") : show_retention(rpc);
  }
  if (args.follows_chat && !args.room) {
    return rpc.context().fail_usage("the period \"default\" needs --room");
  }
  v1::SetRetentionRequest request;
  request.set_request_id(args.request_id);
  std::string title = "the chat";
  if (args.room) {
    const auto room = rpc.find_room(*args.room);
    if (!room) {
      return room.error();
    }
    request.set_room_id(room->id());
    title = "#" + base::escape_line(room->name());
  }
  auto days = static_cast<std::uint32_t>(args.days.value_or(0));
  if (args.days) {
    request.set_days(days);
  } else if (const auto current = rpc.read<v1::GetRetentionResponse>(v1::GetRetentionRequest())) {
    days = current->days();
  } else {
    return current.error();
  }
  const std::string effect = fmt::format(
      "erases all messages in {} that are more than {} old{}", title, base::count_with_noun(days, "day"),
      request.room_id() == 0 ? ", except in rooms with their own period" : "");
  const ExitCode code = days == 0 ? ExitCode::done : confirm_erasure(rpc.context(), args, effect);
  const std::string success_text =
      args.follows_chat ? title + " now follows the chat's period; " + retention_line("the chat", days)
                        : retention_line(title, days);
  return code == ExitCode::done ? rpc.write<v1::SetRetentionResponse>(request, success_text) : code;
}

ParseStatus parse_retention_period(ErasureArgs& args, const std::string& value) {
  if (value == "default") {
    args.follows_chat = true;
  } else if (value == "forever") {
    args.days = 0;
  } else if (!integer_into(args.days.emplace(), 1, kLongestRetentionDays)(value)) {
    return std::unexpected("expected a number of days from 1 to 36500, \"forever\" or \"default\"");
  }
  return {};
}

Option yes_option(ErasureArgs& args) {
  return {.name = "--yes",
          .value_name = {},
          .help = "Do not ask for confirmation",
          .parse = flag_into(args.is_confirmed)};
}

void add_rename_and_erase_commands(Command& admin, const ErasureArgsPtr& args) {
  const Argument name{.name = "NAME", .help = "The account name", .parse = checked_name_into(args->name)};
  Command& renaming =
      add_command(admin, "rename", "Change an account's name", "parley admin rename bob robert");
  renaming.arguments = {
      name, {.name = "NEW_NAME", .help = "The new name", .parse = checked_name_into(args->new_name)}};
  add_request_id_option(renaming, args->request_id);
  set_handler(renaming, with_rpc_helper(args, rename_account));

  Command& erasing = add_command(admin, "erase", "Erase a person permanently, with or without their messages",
                                 "parley admin erase bob --keep-messages");
  erasing.arguments = {name};
  erasing.options = {
      {.name = "--with-messages",
       .value_name = {},
       .help = "Also erase the person's messages, reactions and files",
       .parse = flag_into(args->erases_messages)},
      {.name = "--keep-messages",
       .value_name = {},
       .help = "Keep the messages that the person sent, under an anonymous name; received "
               "direct messages are still erased",
       .parse = flag_into(args->keeps_messages)},
      {.name = "--account-id",
       .value_name = "ID",
       .help = "Select the account by id; needed for a deleted account (see parley admin deleted-accounts)",
       .parse = count_into(args->account_id)},
      yes_option(*args)};
  add_request_id_option(erasing, args->request_id);
  set_handler(erasing, with_rpc_helper(args, erase_person));

  set_handler(add_command(admin, "deleted-accounts", "List the deleted and erased accounts, with their ids",
                          "parley admin deleted-accounts"),
              with_rpc_helper(args, list_deleted_accounts));
}

}  // namespace

void add_erasure_commands(Command& admin, const std::string& data) {
  const auto args = std::make_shared<ErasureArgs>(ErasureArgs{.data = data});
  add_rename_and_erase_commands(admin, args);

  Command& deleting =
      add_command(admin, "delete-room", "Delete a room permanently, with its messages and files",
                  "parley admin delete-room old-project");
  deleting.arguments = {
      {.name = "ROOM", .arity = Arity::optional, .help = "The room's name", .parse = line_into(args->room)}};
  deleting.options = {{.name = "--room-id",
                       .value_name = "ID",
                       .help = "Select the room or group by its id instead",
                       .parse = count_into(args->room_id)},
                      yes_option(*args)};
  add_request_id_option(deleting, args->request_id);
  set_handler(deleting, with_rpc_helper(args, delete_room));

  Command& retention = add_command(admin, "retention", "Show or set for how long messages are kept",
                                   "parley admin retention 90 --room support");
  retention.arguments = {
      {.name = "PERIOD",
       .arity = Arity::optional,
       .help = "A number of days, forever, or default to make a room follow the chat's period",
       .parse = [args](const std::string& value) { return parse_retention_period(*args, value); }}};
  retention.options = {{.name = "--room",
                        .value_name = "ROOM",
                        .help = "Set this room's period instead of the chat's",
                        .parse = line_into(args->room)},
                       yes_option(*args)};
  add_request_id_option(retention, args->request_id);
  set_handler(retention, with_rpc_helper(args, show_or_set_retention));
}

}  // namespace parley::cli
