// The commands that send, list, mark and count messages: send, inbox, history, read, delete and unread.
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <memory>
#include <optional>
#include <ranges>
#include <vector>

#include "base/limits.h"
#include "cli/args/input_validation.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/context/rpc_helper.h"
#include "cli/files/uploads.h"
#include "cli/terminal/message_format.h"
#include "cli/terminal/terminal_escaping.h"

namespace parley::cli {
namespace {

struct SendOptions {
  std::string recipient;
  std::vector<std::string> words;
  std::uint64_t recipient_id = 0;
  std::uint64_t reply_to = 0;
  std::vector<std::string> files;
  std::optional<std::string> file_name;
  std::string request_id;
};

// Returns the room's id if `name` starts with '#', or zero if it is a valid account name. Otherwise, or if
// the lookup fails, prints the error and returns the exit code.
std::expected<std::uint64_t, ExitCode> room_named(Session& session, const std::string& name, bool stale) {
  if (name.starts_with('#')) {
    const auto room = Errand(session).room(name, stale);
    return room ? std::expected<std::uint64_t, ExitCode>(room->id()) : std::unexpected(room.error());
  }
  if (const auto good = check_name(name); !good) {
    return std::unexpected(session.fail(good.error()));
  }
  return 0;
}

// If a room is called `name`, returns a hint that the user may have forgotten the '#'. Otherwise returns an
// empty string.
std::string hint_at_room(Session& session, const std::string& name) {
  v1::GetRoomRequest request;
  request.set_name(name);
  const bool is_room =
      session.client().read<v1::GetRoomResponse>(request, {.timeout = std::chrono::seconds(1)}).has_value();
  return is_room ? fmt::format(" For the room, write '#{}' with the quotes.", name) : "";
}

ExitCode send_request(Session& session, const SendOptions& options, const v1::SendMessageRequest& request) {
  Progress progress("sending");
  auto call = session.call(progress);
  call.unknown_before = !options.request_id.empty();
  auto outcome = session.client().send_message(request, call);
  progress.end();
  if (auto* const refused = std::get_if<client::Refused>(&outcome);
      refused != nullptr && refused->error.reason == "REQUEST_ID_REUSED") {
    refused->error.message =
        "this request_id is that of another message; to send this one, too, leave --request-id out";
  }
  if (auto* const refused = std::get_if<client::Refused>(&outcome);
      refused != nullptr && refused->error.reason == "RECIPIENT_NOT_FOUND") {
    refused->error.message += hint_at_room(session, options.recipient);
  }
  return session.finish(outcome, [&](const v1::SendMessageResponse& answer) {
    print_line(fmt::format(
        "sent [{}] to {}", answer.message().id(),
        terminal_line(request.room_id() == 0 ? answer.message().recipient() : options.recipient)));
    if (options.files.empty() && options.words.size() > 2 && options.words.rbegin()[1] == "--file") {
      print_trouble("no file was sent: behind the text, --file is text; write it before");
    }
  });
}

// Returns the usage error in the --file and --name options, or an empty string if there is none.
std::string mistake_of_files(const SendOptions& options) {
  if (options.files.size() > base::kMaxFilesPerMessage) {
    return fmt::format("a message takes {} files", base::kMaxFilesPerMessage);
  }
  if (options.file_name && options.files.size() != 1) {
    return "--name needs exactly one --file";
  }
  // The shell expands `--file *.pdf` so that all names but the first become the message's text.
  const auto is_other_file = [&options](const std::string& word) {
    std::error_code ignored;
    return std::filesystem::is_regular_file(word, ignored) && std::ranges::count(options.files, word) == 0;
  };
  if (!options.files.empty() && !options.words.empty() && std::ranges::all_of(options.words, is_other_file)) {
    return "the text is only names of files; write --file before each";
  }
  const bool is_text_piped = options.words.size() == 1 && options.words.front() == "-";
  return std::ranges::count(options.files, "-") > (is_text_piped ? 0 : 1)
             ? "standard input can be read only once"
             : "";
}

ExitCode send_with_files(Session& session, const SendOptions& options, v1::SendMessageRequest& request) {
  Errand errand(session);
  // Check the recipient with a cheap read, so that a wrong name fails before the upload.
  if (options.request_id.empty()) {
    v1::ListFilesRequest place;
    place.set_peer(request.recipient());
    place.set_conversation_id(request.room_id());
    place.set_page_size(1);
    if (const auto known = errand.read<v1::ListFilesResponse>(place, options.recipient + ": "); !known) {
      return known.error();
    }
  }
  return with_uploads(errand, {options.files, options.file_name, options.request_id},
                      [&](const Uploaded& uploaded) {
                        request.mutable_file_ids()->Add(uploaded.ids.begin(), uploaded.ids.end());
                        request.set_request_id(uploaded.request_id);
                        return send_request(session, options, request);
                      });
}

ExitCode send(Session& session, const SendOptions& options) {
  if (const std::string mistake = mistake_of_files(options); !mistake.empty()) {
    return session.fail_usage(mistake);
  }
  if (!session.is_logged_in()) {
    return ExitCode::refused;
  }
  const auto room = room_named(session, options.recipient, false);
  if (!room) {
    return room.error();
  }
  auto body = body_of(options.words);
  if (!body) {
    return session.fail(body.error());
  }
  if (const auto good = check_body(*body); !good && (options.files.empty() || !body->empty())) {
    return session.fail(good.error());
  }
  v1::SendMessageRequest request;
  request.set_recipient(*room == 0 ? options.recipient : "");
  request.set_room_id(*room);
  request.set_reply_to(options.reply_to);
  request.set_recipient_id(options.recipient_id);
  request.set_body(*std::move(body));
  request.set_request_id(options.request_id);
  return options.files.empty() ? send_request(session, options, request)
                               : send_with_files(session, options, request);
}

struct ListOptions {
  std::optional<std::string> peer;  // Empty for the inbox.
  std::uint64_t limit = 0;
  bool unread = false;
  bool newest_first = false;
  bool stale = false;
  bool pinned = false;
};

void print_message(const Session& session, const v1::Message& message) {
  print_line(session.json() ? to_json(message) : message_line(message));
}

// Implements `inbox` and `history`. A limit selects the newest messages. They are fetched newest first, and
// reversed for printing unless --newest-first was given.
ExitCode list_messages(Session& session, const ListOptions& options) {
  if (!session.is_logged_in()) {
    return ExitCode::refused;
  }
  const auto room = options.peer ? room_named(session, *options.peer, options.stale) : 0U;
  if (!room) {
    return room.error();
  }
  const bool turn_around = options.limit != 0 && !options.newest_first;
  v1::ListMessagesRequest request;
  request.set_peer(*room == 0 ? options.peer.value_or("") : "");
  request.set_conversation_id(*room);
  request.set_pinned_only(options.pinned);
  request.set_unread_only(options.unread);
  request.set_newest_first(options.newest_first || options.limit != 0);
  request.set_stale(options.stale);
  std::vector<v1::Message> kept;
  std::uint64_t count = 0;
  Progress progress("listing messages");
  do {
    const std::uint64_t wanted =
        options.limit == 0 ? 500 : std::min<std::uint64_t>(options.limit - count, 500);
    request.set_page_size(static_cast<std::int32_t>(wanted));
    const auto page = session.client().list_messages(request, session.call(progress));
    if (!page) {
      progress.end();
      return session.fail(page.error());
    }
    progress.above([&] {
      for (const v1::Message& message : page->messages()) {
        if (turn_around) {
          kept.push_back(message);
        } else {
          print_message(session, message);
        }
        ++count;
      }
      if (options.stale && request.page_token().empty()) {
        print_age(page->as_of(), session.json());
      }
    });
    if (session.interrupted_by() != 0) {
      return ExitCode::unavailable;
    }
    progress.set(fmt::format("listing messages: {}", count));
    request.set_page_token(page->next_page_token());
  } while (!request.page_token().empty() && (options.limit == 0 || count < options.limit));
  progress.end();
  for (const v1::Message& message : std::views::reverse(kept)) {
    print_message(session, message);
  }
  return ExitCode::done;
}

struct SetOptions {
  std::vector<std::uint64_t> ids;
  std::string request_id;
};

// If none of the messages was found, replaces the node's error message with one that lists the ids.
template <class Answer>
void tell_which(client::WriteOutcome<Answer>& outcome, const SetOptions& options, const char* none) {
  auto* const refused = std::get_if<client::Refused>(&outcome);
  if (refused != nullptr && refused->error.reason == "MESSAGES_NOT_FOUND") {
    refused->error.message = fmt::format("{}: {}", none, id_list(options.ids));
  }
}

// Prints the ids that the write affected. If it skipped some of the requested ids, lists those on standard
// error.
template <class Answer>
void print_set(const Answer& answer, const SetOptions& options, const char* what, const char* none) {
  print_line(fmt::format("{}: {}", what, id_list(answer.message_ids())));
  std::vector<std::uint64_t> others = options.ids;
  std::erase_if(others, [&answer](std::uint64_t id) {
    return std::ranges::find(answer.message_ids(), id) != answer.message_ids().end();
  });
  if (!others.empty() && !answer.message_ids().empty()) {
    print_trouble(fmt::format("{}: {}", none, id_list(others)));
  }
}

template <class Request>
Request set_request(const SetOptions& options) {
  Request request;
  request.mutable_message_ids()->Add(options.ids.begin(), options.ids.end());
  request.set_request_id(options.request_id);
  return request;
}

ExitCode mark_read(Session& session, const SetOptions& options) {
  if (!session.is_logged_in()) {
    return ExitCode::refused;
  }
  Progress progress("marking as read");
  auto call = session.call(progress);
  call.unknown_before = !options.request_id.empty();
  auto outcome = session.client().mark_read(set_request<v1::MarkReadRequest>(options), call);
  progress.end();
  const char* const none = "You received none of these messages";
  tell_which(outcome, options, none);
  return session.finish(outcome, [&](const auto& answer) { print_set(answer, options, "read", none); });
}

ExitCode delete_messages(Session& session, const SetOptions& options) {
  if (!session.is_logged_in()) {
    return ExitCode::refused;
  }
  Progress progress("deleting");
  auto call = session.call(progress);
  call.unknown_before = !options.request_id.empty();
  auto outcome = session.client().delete_messages(set_request<v1::DeleteMessagesRequest>(options), call);
  progress.end();
  const char* const none = "You have none of these messages";
  tell_which(outcome, options, none);
  return session.finish(outcome, [&](const auto& answer) { print_set(answer, options, "deleted", none); });
}

ExitCode unread(Session& session, bool stale) {
  if (!session.is_logged_in()) {
    return ExitCode::refused;
  }
  v1::GetUnreadCountsRequest request;
  request.set_stale(stale);
  request.set_page_size(500);
  v1::GetUnreadCountsResponse all;
  Progress progress("counting");
  do {
    const auto page = session.client().get_unread_counts(request, session.call(progress));
    if (!page) {
      progress.end();
      return session.fail(page.error());
    }
    all.MergeFrom(*page);  // Appends the page's counts. Other fields that the page sets are overwritten.
    request.set_page_token(page->next_page_token());
    all.clear_next_page_token();
  } while (!request.page_token().empty());
  progress.end();
  if (session.json()) {
    print_line(to_json(all));
    return ExitCode::done;
  }
  for (const v1::UnreadCount& count : all.counts()) {
    print_line(fmt::format("{:>6}  {}", count.unread_count(), terminal_line(count.peer())));
  }
  print_line(fmt::format("{:>6}  in all", all.total()));
  if (stale) {
    print_age(all.as_of(), session.json());
  }
  return ExitCode::done;
}

void add_list_options(Command& command, ListOptions& options) {
  command.options = {{.name = "--limit",
                      .value = "N",
                      .about = "The newest so many (default: all)",
                      .take = count_into(options.limit)},
                     {.name = "--unread",
                      .value = {},
                      .about = "Only what was received and not read",
                      .take = flag_into(options.unread)},
                     {.name = "--newest-first",
                      .value = {},
                      .about = "Newest first instead of oldest first",
                      .take = flag_into(options.newest_first)},
                     stale_option(options.stale)};
}

void add_send_command(Command& program) {
  const auto sending = std::make_shared<SendOptions>();
  Command& command = add_command(program, "send", "Send a message; - reads it from standard input",
                                 "parley send bob see you at six\n"
                                 "  parley send bob - < letter.txt\n"
                                 "  parley send bob --file report.pdf as promised\n"
                                 "  parley send bob -- --json is an option, and here it is text");
  command.arguments = {
      {.name = "NAME", .about = "To whom: a name, or '#room'", .take = name_into(sending->recipient)},
      {.name = "TEXT",
       .arity = Arity::text,
       .about =
           "The message, 1 to 16384 bytes; - reads it from standard input; after -- nothing is an option",
       .take = words_into(sending->words),
       .unless = "--file"}};
  command.options = {{.name = "--recipient-id",
                      .value = "ID",
                      .about = "Only if the name still belongs to the account with this id",
                      .take = count_into(sending->recipient_id)},
                     {.name = "--reply-to",
                      .value = "ID",
                      .about = "Quote this message, if it is of the same conversation; before the text",
                      .take = id_into(sending->reply_to),
                      .may_follow_text = false},
                     {.name = "--file",
                      .value = "PATH",
                      .about = "Send this along, or alone; - is standard input; up to 10, before the text",
                      .take = words_into(sending->files),
                      .is_list = true,
                      .may_follow_text = false},
                     {.name = "--name",
                      .value = "NAME",
                      .about = "What that file is called",
                      .take = line_into(sending->file_name),
                      .may_follow_text = false}};
  add_request_id(command, sending->request_id);
  command.run = [sending](Session& session) { return send(session, *sending); };
}

// Adds a command whose arguments are message ids.
template <class Run>
void add_set_command(Command& program, const std::string& name, const std::string& about,
                     const std::string& ids, const Run& run) {
  const auto set = std::make_shared<SetOptions>();
  Command& command = add_command(program, name, about, "parley " + name + " 1204 1207");
  command.arguments = {{.name = "ID", .arity = Arity::many, .about = ids, .take = ids_into(set->ids)}};
  add_request_id(command, set->request_id);
  command.run = [set, run](Session& session) { return run(session, *set); };
}

}  // namespace

void add_message_commands(Command& program) {
  add_send_command(program);
  const auto listing = std::make_shared<ListOptions>();
  Command& inbox =
      add_command(program, "inbox", "Everything received, oldest first", "parley inbox --unread");
  add_list_options(inbox, *listing);
  inbox.run = [listing](Session& session) { return list_messages(session, *listing); };
  const auto peer = std::make_shared<std::string>();
  Command& history = add_command(program, "history", "One conversation, both directions, oldest first",
                                 "parley history bob --limit 20");
  history.arguments = {{.name = "NAME", .about = "With whom: a name, or '#room'", .take = name_into(*peer)}};
  add_list_options(history, *listing);
  history.options.push_back(
      {.name = "--pinned", .value = {}, .about = "Only what is pinned", .take = flag_into(listing->pinned)});
  history.run = [listing, peer](Session& session) {
    listing->peer = *peer;
    return list_messages(session, *listing);
  };

  add_set_command(program, "read", "Mark messages as read",
                  "Messages, by the ids that inbox shows, at most 1000", mark_read);
  add_set_command(program, "delete", "Delete messages from your own view",
                  "Messages, by the ids that inbox and history show, at most 1000", delete_messages);

  const auto stale = std::make_shared<bool>(false);
  Command& count =
      add_command(program, "unread", "How many unread direct messages, by conversation", "parley unread");
  count.options = {stale_option(*stale)};
  count.run = [stale](Session& session) { return unread(session, *stale); };
}

}  // namespace parley::cli
