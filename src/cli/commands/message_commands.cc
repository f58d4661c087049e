// The commands that send, list, mark and count messages: send, inbox, history, read, delete and unread.
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <ranges>
#include <vector>

#include "base/limits.h"
#include "base/text/terminal_escaping.h"
#include "cli/args/input_validation.h"
#include "cli/args/time_parsers.h"
#include "cli/args/value_parsers.h"
#include "cli/chat/missed_mentions.h"
#include "cli/commands/program.h"
#include "cli/context/conversation_lookup.h"
#include "cli/context/find_refusal.h"
#include "cli/context/rpc_helper.h"
#include "cli/files/uploads.h"
#include "cli/terminal/message_format.h"

namespace parley::cli {
namespace {

struct SendOptions {
  std::string recipient;
  std::vector<std::string> words;
  std::uint64_t recipient_id = 0;
  std::uint64_t reply_to = 0;
  std::uint64_t thread_id = 0;
  bool also_to_room = false;
  std::vector<std::string> files;
  std::optional<std::string> file_name;
  std::string request_id;
};

// Looks up the conversation that the user has named on the command line:
// - If `name` starts with '#' or names a group, returns the room's id.
// - If `name` is a valid account name, returns zero, which stands for a direct conversation.
// - If `name` is invalid or the lookup fails, prints the error and returns the exit code.
std::expected<std::uint64_t, ExitCode> resolve_room_id(CliContext& context, const std::string& name,
                                                       bool stale) {
  if (name.starts_with('#')) {
    const auto room = RpcHelper(context).find_room(name, stale);
    return room ? std::expected<std::uint64_t, ExitCode>(room->id()) : std::unexpected(room.error());
  }
  if (is_group_name(name)) {
    const auto group = find_group(context, name, stale);
    return group ? std::expected<std::uint64_t, ExitCode>(group->id())
                 : std::unexpected(context.fail(group.error()));
  }
  if (const auto valid = check_name(name); !valid) {
    return std::unexpected(context.fail(valid.error()));
  }
  return 0;
}

// Some options of `send` are recognized only before the text. Warns if the text ends with --file, --thread or
// --reply-to and a value, because the user probably did not mean to send the option as text.
void warn_about_option_in_text(const std::vector<std::string>& words) {
  if (words.size() > 2) {
    const std::string& option = words[words.size() - 2];
    if (option == "--file" || option == "--thread" || option == "--reply-to") {
      print_diagnostic(fmt::format(
          "{0} was sent as part of the text; to use it as an option, put {0} before the text", option));
    }
  }
}

ExitCode send_request(CliContext& context, const SendOptions& options,
                      const v1::SendMessageRequest& request) {
  Progress progress("sending");
  auto call = context.call_options(progress);
  call.previously_unknown = !options.request_id.empty();
  auto outcome = context.client().send_message(request, call);
  progress.end();
  if (base::Error* const error = find_refusal(outcome, "REQUEST_ID_REUSED")) {
    error->message =
        "this request id was already used for a different message; to send this one as a new message, omit "
        "--request-id";
  }
  if (base::Error* const error = find_refusal(outcome, "RECIPIENT_NOT_FOUND")) {
    error->message += room_name_hint(context, options.recipient);
  }
  const ExitCode code = context.finish_write(outcome, [&](const v1::SendMessageResponse& response) {
    print_line(fmt::format(
        "sent [{}] to {}", response.message().id(),
        base::escape_line(request.room_id() == 0 ? response.message().recipient() : options.recipient)));
    if (!context.has_double_dash()) {
      warn_about_option_in_text(options.words);
    }
  });
  if (const auto* const done = std::get_if<client::Done<v1::SendMessageResponse>>(&outcome)) {
    // Warn about mentions that notified nobody. The message is already sent, so a signal such as Ctrl-C only
    // ends this check, and does not change the exit code.
    Progress checking("checking the mentions");
    const auto warnings = describe_missed_mentions(context.client(), done->response.message(),
                                                   checking.interrupt_handler().stop_token());
    checking.end();
    for (const std::string& warning : warnings) {
      print_warning("MENTION_MISSED", warning, context.json());
    }
  }
  return code;
}

// Returns the usage error in the --file and --name options, or an empty string if there is none.
std::string check_file_options(const SendOptions& options) {
  if (options.files.size() > base::kMaxFilesPerMessage) {
    return fmt::format("a message can have at most {} files", base::kMaxFilesPerMessage);
  }
  if (options.file_name && options.files.size() != 1) {
    return "--name needs exactly one --file";
  }
  // Detect `--file *.pdf`. After the shell has expanded the pattern, only the first name belongs to --file,
  // and the other names would be sent as the message's text.
  const auto is_other_file = [&options](const std::string& word) {
    std::error_code ignored;
    return std::filesystem::is_regular_file(word, ignored) && std::ranges::count(options.files, word) == 0;
  };
  if (!options.files.empty() && !options.words.empty() && std::ranges::all_of(options.words, is_other_file)) {
    return "the text consists only of file names; put --file before each one";
  }
  const bool is_text_piped = options.words.size() == 1 && options.words.front() == "-";
  return std::ranges::count(options.files, "-") > (is_text_piped ? 0 : 1)
             ? "standard input can be read only once"
             : "";
}

ExitCode send_with_files(CliContext& context, const SendOptions& options, v1::SendMessageRequest& request) {
  RpcHelper rpc(context);
  // Check the recipient with a cheap read, so that a wrong name fails before the upload.
  if (options.request_id.empty()) {
    v1::ListFilesRequest probe;
    probe.set_peer(request.recipient());
    probe.set_conversation_id(request.room_id());
    probe.set_page_size(1);
    if (const auto known = rpc.read<v1::ListFilesResponse>(probe, options.recipient + ": "); !known) {
      return known.error();
    }
  }
  return with_uploads(rpc, {options.files, options.file_name, options.request_id},
                      [&](const UploadedFiles& uploaded) {
                        request.mutable_file_ids()->Add(uploaded.ids.begin(), uploaded.ids.end());
                        request.set_request_id(uploaded.request_id);
                        return send_request(context, options, request);
                      });
}

ExitCode send(CliContext& context, const SendOptions& options) {
  if (const std::string error = check_file_options(options); !error.empty()) {
    return context.fail_usage(error);
  }
  if (!context.require_login()) {
    return ExitCode::refused;
  }
  const auto room = resolve_room_id(context, options.recipient, false);
  if (!room) {
    return room.error();
  }
  auto body = body_from_arguments(options.words);
  if (!body) {
    return context.fail(body.error());
  }
  if (const auto valid = check_body(*body); !valid && (options.files.empty() || !body->empty())) {
    return context.fail(valid.error());
  }
  v1::SendMessageRequest request;
  request.set_recipient(*room == 0 ? options.recipient : "");
  request.set_room_id(*room);
  request.set_reply_to(options.reply_to);
  request.set_thread_id(options.thread_id);
  request.set_also_to_room(options.also_to_room);
  request.set_recipient_id(options.recipient_id);
  request.set_body(*std::move(body));
  request.set_request_id(options.request_id);
  return options.files.empty() ? send_request(context, options, request)
                               : send_with_files(context, options, request);
}

struct ListOptions {
  std::optional<std::string> peer;  // Empty for the inbox.
  std::uint64_t limit = 0;
  bool unread_only = false;
  bool newest_first = false;
  bool stale = false;
  bool pinned = false;
  std::optional<std::time_t> since;
  bool hides_thread_replies = false;
  bool shows_joins = false;
  bool previews = false;
};

// Returns true if pages must be fetched newest first. That is the case if the user asked for that order. It
// is also the case for a limit without a start date, because such a limit selects the newest messages.
bool fetches_newest_first(const ListOptions& options) {
  return options.newest_first || (options.limit != 0 && !options.since);
}

v1::ListMessagesRequest make_list_request(const ListOptions& options, std::uint64_t room_id) {
  v1::ListMessagesRequest request;
  request.set_peer(room_id == 0 ? options.peer.value_or("") : "");
  request.set_conversation_id(room_id);
  request.set_pinned_only(options.pinned);
  request.set_unread_only(options.unread_only);
  request.set_newest_first(fetches_newest_first(options));
  request.set_stale(options.stale);
  request.set_hide_thread_replies(options.hides_thread_replies);
  request.set_include_joins(options.shows_joins);
  request.set_preview(options.previews);
  if (options.since) {
    request.mutable_start_at()->set_seconds(*options.since);
  }
  return request;
}

using AccountNames = std::map<std::uint64_t, std::string>;

// Returns the names of the accounts in the page's join notices. If the lookup fails, the result is empty and
// the notices are printed without names.
AccountNames joined_account_names(client::Client& client, const v1::ListMessagesResponse& page,
                                  const client::CallOptions& call) {
  v1::GetProfilesRequest request;
  request.set_stale(true);
  for (const v1::Join& join : page.joins()) {
    request.mutable_account_ids()->MergeFrom(join.account_ids());
  }
  AccountNames names;
  if (request.account_ids().empty()) {
    return names;
  }
  if (const auto response = client.read<v1::GetProfilesResponse>(request, call)) {
    for (const v1::Profile& profile : response->profiles()) {
      names[profile.account_id()] = profile.name();
    }
  }
  return names;
}

std::string join_line(const v1::Join& join, const AccountNames& known_names, bool as_json) {
  if (as_json) {
    return fmt::format(R"({{"join":{}}})", to_json(join));
  }
  std::vector<std::string> names;
  for (const std::uint64_t id : join.account_ids()) {
    if (const auto name = known_names.find(id); name != known_names.end()) {
      names.push_back(name->second);
    }
  }
  if (join.count() > names.size()) {
    const std::size_t unnamed = join.count() - names.size();
    names.push_back(
        fmt::format("{} {}user{}", unnamed, names.empty() ? "" : "more ", unnamed == 1 ? "" : "s"));
  }
  return base::escape_line(fmt::format("-- {} {} joined", local_time(join.at()), fmt::join(names, ", ")));
}

// Returns the output for the page's messages and joins, in the direction in which the page was fetched.
std::vector<std::string> format_page(const v1::ListMessagesResponse& page, const AccountNames& names,
                                     bool newest_first, bool as_json) {
  std::vector<std::string> lines;
  std::vector<v1::Join> joins(page.joins().begin(), page.joins().end());
  if (!newest_first) {
    std::ranges::reverse(joins);  // The next join to print is at the back.
  }
  for (const v1::Message& message : page.messages()) {
    for (; !joins.empty() && (joins.back().position() > message.id()) == newest_first; joins.pop_back()) {
      lines.push_back(join_line(joins.back(), names, as_json));
    }
    lines.push_back(as_json ? to_json(message) : format_message(message));
  }
  for (; !joins.empty(); joins.pop_back()) {
    lines.push_back(join_line(joins.back(), names, as_json));
  }
  return lines;
}

ExitCode report_list_error(CliContext& context, const ListOptions& options, base::Error error) {
  if (options.peer && error.reason == "ACCOUNT_NOT_FOUND") {
    const std::string hint = room_name_hint(context, *options.peer);
    error.message += hint.empty() ? " parley inbox lists the messages from deleted accounts too." : hint;
  }
  if (error.reason == "NOT_IN_ROOM" && !options.previews) {
    error.message +=
        " To read the room without joining, add --preview, which works unless the room hides its past.";
  }
  return context.fail(error);
}

// Implements `inbox` and `history`. Messages that are fetched newest first are reversed for printing, unless
// --newest-first was given.
ExitCode list_messages(CliContext& context, const ListOptions& options) {
  if (!context.require_login()) {
    return ExitCode::refused;
  }
  const auto room = options.peer ? resolve_room_id(context, *options.peer, options.stale) : 0U;
  if (!room) {
    return room.error();
  }
  v1::ListMessagesRequest request = make_list_request(options, *room);
  const bool is_reversed = request.newest_first() && !options.newest_first;
  std::vector<std::string> buffered;
  std::uint64_t count = 0;
  Progress progress("listing messages");
  do {
    const std::uint64_t page_size =
        options.limit == 0 ? 500 : std::min<std::uint64_t>(options.limit - count, 500);
    request.set_page_size(static_cast<std::int32_t>(page_size));
    const client::CallOptions call = context.call_options(progress);
    const auto page = context.client().list_messages(request, call);
    if (!page) {
      progress.end();
      return report_list_error(context, options, page.error());
    }
    const AccountNames names =
        context.json() ? AccountNames() : joined_account_names(context.client(), *page, call);
    progress.print_above([&] {
      for (std::string& line : format_page(*page, names, request.newest_first(), context.json())) {
        if (is_reversed) {
          buffered.push_back(std::move(line));
        } else {
          print_line(line);
        }
      }
      if (options.stale && request.page_token().empty()) {
        print_staleness(page->as_of(), context.json());
      }
    });
    if (context.interrupt_signal() != 0) {
      return ExitCode::unavailable;
    }
    count += static_cast<std::uint64_t>(page->messages_size());
    progress.set_text(fmt::format("listing messages: {}", count));
    request.set_page_token(page->next_page_token());
  } while (!request.page_token().empty() && (options.limit == 0 || count < options.limit));
  progress.end();
  for (const std::string& line : std::views::reverse(buffered)) {
    print_line(line);
  }
  return ExitCode::done;
}

struct MessageIdsOptions {
  std::vector<std::uint64_t> ids;
  std::string request_id;
};

// If none of the messages was found, replaces the node's error message with one that lists the ids.
template <class Response>
void add_ids_to_error(client::WriteOutcome<Response>& outcome, const MessageIdsOptions& options,
                      const char* not_found_text) {
  if (base::Error* const error = find_refusal(outcome, "MESSAGES_NOT_FOUND")) {
    error->message = fmt::format("{}: {}", not_found_text, id_list(options.ids));
  }
}

// Prints the ids that the write affected. If the write skipped some of the requested ids, this function also
// prints the skipped ids on standard error.
template <class Response>
void print_affected_ids(const Response& response, const MessageIdsOptions& options, const char* label,
                        const char* not_found_text) {
  print_line(fmt::format("{}: {}", label, id_list(response.message_ids())));
  std::vector<std::uint64_t> skipped = options.ids;
  std::erase_if(skipped, [&response](std::uint64_t id) {
    return std::ranges::find(response.message_ids(), id) != response.message_ids().end();
  });
  if (!skipped.empty() && !response.message_ids().empty()) {
    print_diagnostic(fmt::format("{}: {}", not_found_text, id_list(skipped)));
  }
}

template <class Request>
Request make_ids_request(const MessageIdsOptions& options) {
  Request request;
  request.mutable_message_ids()->Add(options.ids.begin(), options.ids.end());
  request.set_request_id(options.request_id);
  return request;
}

ExitCode mark_read(CliContext& context, const MessageIdsOptions& options) {
  if (!context.require_login()) {
    return ExitCode::refused;
  }
  Progress progress("marking as read");
  auto call = context.call_options(progress);
  call.previously_unknown = !options.request_id.empty();
  auto outcome = context.client().mark_read(make_ids_request<v1::MarkReadRequest>(options), call);
  progress.end();
  const char* const not_found_text = "No such messages in your inbox";
  add_ids_to_error(outcome, options, not_found_text);
  return context.finish_write(
      outcome, [&](const auto& response) { print_affected_ids(response, options, "read", not_found_text); });
}

ExitCode delete_messages(CliContext& context, const MessageIdsOptions& options) {
  if (!context.require_login()) {
    return ExitCode::refused;
  }
  Progress progress("deleting");
  auto call = context.call_options(progress);
  call.previously_unknown = !options.request_id.empty();
  auto outcome = context.client().delete_messages(make_ids_request<v1::DeleteMessagesRequest>(options), call);
  progress.end();
  const char* const not_found_text = "No such messages in your conversations";
  add_ids_to_error(outcome, options, not_found_text);
  return context.finish_write(outcome, [&](const auto& response) {
    print_affected_ids(response, options, "deleted", not_found_text);
  });
}

ExitCode show_unread_counts(CliContext& context, bool stale) {
  if (!context.require_login()) {
    return ExitCode::refused;
  }
  v1::GetUnreadCountsRequest request;
  request.set_stale(stale);
  request.set_page_size(500);
  v1::GetUnreadCountsResponse all;
  Progress progress("counting");
  do {
    const auto page = context.client().get_unread_counts(request, context.call_options(progress));
    if (!page) {
      progress.end();
      return context.fail(page.error());
    }
    all.MergeFrom(*page);  // Appends the page's counts. Other fields that the page sets are overwritten.
    request.set_page_token(page->next_page_token());
    all.clear_next_page_token();
  } while (!request.page_token().empty());
  progress.end();
  if (context.json()) {
    print_line(to_json(all));
    return ExitCode::done;
  }
  for (const v1::UnreadCount& count : all.counts()) {
    print_line(fmt::format("{:>6}  {}", count.unread_count(), base::escape_line(count.peer())));
  }
  print_line(fmt::format("{:>6}  total", all.total()));
  if (stale) {
    print_staleness(all.as_of(), context.json());
  }
  return ExitCode::done;
}

void add_list_options(Command& command, ListOptions& options) {
  command.options = {{.name = "--limit",
                      .value_name = "N",
                      .help = "Show only the newest N messages (default: all)",
                      .parse = count_into(options.limit)},
                     {.name = "--unread",
                      .value_name = {},
                      .help = "Show only unread messages",
                      .parse = flag_into(options.unread_only)},
                     {.name = "--newest-first",
                      .value_name = {},
                      .help = "Show the newest message first",
                      .parse = flag_into(options.newest_first)},
                     stale_option(options.stale)};
}

void add_send_command(Command& program) {
  const auto sending = std::make_shared<SendOptions>();
  Command& command = add_command(program, "send", "Send a message to a user, a room or a group",
                                 "parley send bob see you at six\n"
                                 "  parley send bob - < letter.txt\n"
                                 "  parley send bob --file report.pdf as promised\n"
                                 "  parley send '#general' --thread 1204 I agree\n"
                                 "  parley send bob -- --json is an option, and here it is text");
  command.arguments = {
      {.name = "NAME",
       .help = "The recipient: an account name, '#room', or a group such as bob,cy",
       .parse = name_into(sending->recipient),
       .hint_if_missing = kUnquotedRoomHint},
      {.name = "TEXT",
       .arity = Arity::text,
       .help =
           "The message, 1 to 16384 bytes; no word after -- is an option; a lone - reads the message from "
           "standard input, even after --",
       .parse = words_into(sending->words),
       .optional_with = "--file",
       .hint_if_missing = kStandardInputHint}};
  command.options = {
      {.name = "--recipient-id",
       .value_name = "ID",
       .help = "Send only if NAME still belongs to the account with this id",
       .parse = count_into(sending->recipient_id)},
      {.name = "--reply-to",
       .value_name = "ID",
       .help = "Reply to this message of the same conversation; must come before the text",
       .parse = id_into(sending->reply_to),
       .may_follow_text = false},
      {.name = "--thread",
       .value_name = "ID",
       .help = "Reply in the thread of this message of the same conversation; must come before the text",
       .parse = id_into(sending->thread_id),
       .may_follow_text = false},
      {.name = "--also-to-room",
       .value_name = {},
       .help = "Show the reply in the conversation as well as in the thread; must come before the text",
       .parse = flag_into(sending->also_to_room),
       .may_follow_text = false,
       .needs = "--thread"},
      {.name = "--file",
       .value_name = "PATH",
       .help = "Attach a file, or - for standard input; can be given up to 10 times, before the text",
       .parse = words_into(sending->files),
       .is_repeatable = true,
       .may_follow_text = false},
      {.name = "--name",
       .value_name = "NAME",
       .help = "The name to give the attached file; must come before the text",
       .parse = line_into(sending->file_name),
       .may_follow_text = false}};
  add_request_id_option(command, sending->request_id);
  set_handler(command, [sending](CliContext& context) { return send(context, *sending); });
}

void add_history_command(Command& program) {
  const auto listing = std::make_shared<ListOptions>();
  Command& history =
      add_command(program, "history", "List the messages of one conversation, oldest first",
                  "parley history bob --limit 20\n  parley history '#general' --since 2026-11-20");
  history.arguments = {conversation_argument(name_into(listing->peer.emplace()))};
  add_list_options(history, *listing);
  history.options.insert(
      history.options.end(),
      {{.name = "--pinned",
        .value_name = {},
        .help = "Show only pinned messages",
        .parse = flag_into(listing->pinned)},
       {.name = "--since",
        .value_name = "DATE",
        .help = "Start at this local date or time; --limit then selects the oldest messages",
        .parse = local_time_into(listing->since),
        .excludes = "--newest-first"},
       {.name = "--hide-threads",
        .value_name = {},
        .help = "Leave out the replies that were sent only to a thread",
        .parse = flag_into(listing->hides_thread_replies)},
       {.name = "--joins",
        .value_name = {},
        .help = "Also show who joined the room",
        .parse = flag_into(listing->shows_joins)},
       preview_option(listing->previews)});
  set_handler(history, [listing](CliContext& context) { return list_messages(context, *listing); });
}

// Adds a command whose arguments are message ids.
template <class Run>
void add_message_ids_command(Command& program, const std::string& name, const std::string& help,
                             const std::string& ids_help, const Run& run) {
  const auto options = std::make_shared<MessageIdsOptions>();
  Command& command = add_command(program, name, help, "parley " + name + " 1204 1207");
  command.arguments = {
      {.name = "ID", .arity = Arity::many, .help = ids_help, .parse = ids_into(options->ids)}};
  add_request_id_option(command, options->request_id);
  set_handler(command, [options, run](CliContext& context) { return run(context, *options); });
}

}  // namespace

void add_message_commands(Command& program) {
  add_send_command(program);
  const auto listing = std::make_shared<ListOptions>();
  Command& inbox = add_command(program, "inbox", "List the direct messages that you received, oldest first",
                               "parley inbox --unread");
  add_list_options(inbox, *listing);
  set_handler(inbox, [listing](CliContext& context) { return list_messages(context, *listing); });
  add_history_command(program);

  add_message_ids_command(program, "read", "Mark direct messages as read",
                          "Up to 1000 message ids, as shown by parley inbox", mark_read);
  add_message_ids_command(program, "delete", "Delete direct messages for yourself only",
                          "Up to 1000 message ids, as shown by parley inbox and parley history",
                          delete_messages);

  const auto stale = std::make_shared<bool>(false);
  Command& count = add_command(program, "unread", "Count the unread direct messages in each conversation",
                               "parley unread");
  count.options = {stale_option(*stale)};
  set_handler(count, [stale](CliContext& context) { return show_unread_counts(context, *stale); });
}

}  // namespace parley::cli
