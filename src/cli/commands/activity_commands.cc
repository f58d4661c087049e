// The commands `activity`, `mark-unread`, `save` and `saved`, and all subcommands of `thread`.
#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>

#include "base/limits.h"
#include "base/text/trim_and_split.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/context/rpc_helper.h"
#include "cli/terminal/message_format.h"

namespace parley::cli {
namespace {

struct ActivityArgs {
  std::uint64_t id = 0;
  std::vector<std::uint64_t> ids_to_mark;
  bool marks_all = false;
  bool unread_only = false;
  bool removes = false;
  std::uint64_t limit = 50;
  std::string request_id;
};
using ActivityArgsPtr = std::shared_ptr<ActivityArgs>;

ExitCode mark_all_activity_read(RpcHelper& rpc, const ActivityArgs& args) {
  v1::MarkActivityReadRequest request;
  // Mark items up to the highest possible position, rather than up to the cluster's current position. If the
  // user repeats the command with --request-id, the request must be identical, but the current position could
  // have changed by then.
  request.set_up_to(INT64_MAX);
  request.set_request_id(args.request_id);
  while (true) {
    const auto outcome = rpc.write_silently<v1::MarkActivityReadResponse>(request);
    const auto* const done = std::get_if<client::Done<v1::MarkActivityReadResponse>>(&outcome);
    if (done == nullptr || !done->response.more()) {
      return rpc.context().finish_write(outcome,
                                        [](const auto&) { print_line("marked all activity as read"); });
    }
    if (rpc.context().interrupt_signal() != 0) {
      return ExitCode::unavailable;
    }
    request.clear_request_id();
  }
}

// Returns the first page of the caller's unread activity items, or nullopt if the page cannot be read
// quickly.
std::optional<v1::ListActivityResponse> read_unread_activity(CliContext& context) {
  v1::ListActivityRequest request;
  request.set_unread_only(true);
  request.set_page_size(base::kMaxPageSize);
  const auto timeout = std::min(context.timeout(), std::chrono::milliseconds(2'000));
  auto page = context.client().read<v1::ListActivityResponse>(request, {.timeout = timeout});
  return page ? std::optional(*std::move(page)) : std::nullopt;
}

// Prints which of the ids were marked as read. MarkActivityRead silently ignores an id without an item, so
// this function compares the ids with the items that were `unread` before the call. With --request-id, that
// comparison proves nothing, because an earlier run of the same command may have marked the items.
void print_marked_items(const ActivityArgs& args, const std::optional<v1::ListActivityResponse>& unread) {
  const std::vector<std::uint64_t>& ids = args.ids_to_mark;
  if (!unread || !unread->next_page_token().empty() || !args.request_id.empty()) {
    print_line("marked as read any mentions and replies with these ids: " + id_list(ids));
    return;
  }
  std::vector<std::uint64_t> marked;
  std::vector<std::uint64_t> ignored;
  for (const std::uint64_t id : ids) {
    if (std::ranges::count(marked, id) != 0 || std::ranges::count(ignored, id) != 0) {
      continue;
    }
    const bool was_unread = std::ranges::any_of(unread->items(), [id](const v1::ActivityItem& item) {
      return item.kind() != v1::ACTIVITY_KIND_THREAD && item.message().id() == id;
    });
    (was_unread ? marked : ignored).push_back(id);
  }
  if (!marked.empty()) {
    print_line("marked as read: " + id_list(marked));
  }
  if (!ignored.empty()) {
    print_diagnostic(fmt::format(
        "not marked, because you have no such unread mention or reply: {}; see parley activity --unread",
        id_list(ignored)));
  }
}

// Prints a warning for each of `ids` that starts a thread with unread replies. The activity list shows a
// thread under its first message's id, but passing that id to MarkActivityRead does not mark the replies.
void warn_about_unread_threads(const CliContext& context, const std::vector<std::uint64_t>& ids,
                               const v1::ListActivityResponse& unread) {
  for (const v1::ActivityItem& item : unread.items()) {
    if (item.kind() == v1::ACTIVITY_KIND_THREAD && std::ranges::count(ids, item.message().id()) != 0) {
      print_warning(
          "THREAD_STILL_UNREAD",
          fmt::format("the replies to [{0}] are still unread; to mark them, run parley thread read {0}",
                      item.message().id()),
          context.json());
    }
  }
}

ExitCode mark_listed_activity_read(RpcHelper& rpc, const ActivityArgs& args) {
  v1::MarkActivityReadRequest request;
  request.mutable_message_ids()->Add(args.ids_to_mark.begin(), args.ids_to_mark.end());
  request.set_request_id(args.request_id);
  const auto unread = read_unread_activity(rpc.context());
  const ExitCode code = rpc.write<v1::MarkActivityReadResponse>(
      request, [&](const v1::MarkActivityReadResponse&) { print_marked_items(args, unread); });
  if (code == ExitCode::done && unread) {
    warn_about_unread_threads(rpc.context(), args.ids_to_mark, *unread);
  }
  return code;
}

ExitCode list_or_mark_activity(RpcHelper& rpc, const ActivityArgs& args) {
  if (args.marks_all) {
    return mark_all_activity_read(rpc, args);
  }
  if (!args.ids_to_mark.empty()) {
    return mark_listed_activity_read(rpc, args);
  }
  v1::ListActivityRequest request;
  request.set_unread_only(args.unread_only);
  return rpc.list(request, &v1::ListActivityResponse::items, format_activity_item, args.limit);
}

ExitCode mark_message_unread(RpcHelper& rpc, const ActivityArgs& args) {
  v1::MarkUnreadRequest request;
  request.set_message_id(args.id);
  request.set_request_id(args.request_id);
  return rpc.write<v1::MarkUnreadResponse>(request, fmt::format("marked [{}] as unread", args.id));
}

ExitCode save_message(RpcHelper& rpc, const ActivityArgs& args) {
  v1::SaveMessageRequest request;
  request.set_message_id(args.id);
  request.set_remove(args.removes);
  request.set_request_id(args.request_id);
  return rpc.write<v1::SaveMessageResponse>(
      request, args.removes ? fmt::format("removed [{}] from your saved messages", args.id)
                            : fmt::format("saved [{}]", args.id));
}

ExitCode list_saved_messages(RpcHelper& rpc, const ActivityArgs&) {
  return rpc.list(v1::ListSavedMessagesRequest(), &v1::ListSavedMessagesResponse::messages, format_message);
}

// Returns the thread that the message starts, or in which it is a reply.
std::expected<v1::GetThreadResponse, ExitCode> find_thread(RpcHelper& rpc, std::uint64_t message_id) {
  v1::GetThreadRequest request;
  request.set_thread_id(message_id);
  return rpc.read<v1::GetThreadResponse>(request);
}

ExitCode show_thread(RpcHelper& rpc, const ActivityArgs& args) {
  const auto thread = find_thread(rpc, args.id);
  if (!thread) {
    return thread.error();
  }
  print_line(rpc.context().json() ? to_json(*thread) : format_thread_start(thread->message()));
  if (!rpc.context().json() && thread->following()) {
    const bool is_read = thread->read_up_to() >= thread->message().details().thread().last_reply_id();
    print_line(is_read ? "-- you follow this thread"
                       : fmt::format("-- you follow this thread, and have read it up to position {}",
                                     thread->read_up_to()));
  }
  v1::ListMessagesRequest request;
  request.set_thread_id(thread->message().id());
  return rpc.list(request, &v1::ListMessagesResponse::messages, format_message);
}

ExitCode set_following(RpcHelper& rpc, const ActivityArgs& args, bool follows) {
  const auto thread = find_thread(rpc, args.id);
  if (!thread) {
    return thread.error();
  }
  if (thread->message().room_id() == 0) {
    return rpc.context().fail(base::refused(
        base::Code::not_found, "MESSAGE_NOT_FOUND",
        "only threads in rooms have followers; in a direct conversation, every thread can notify you"));
  }
  v1::FollowThreadRequest request;
  request.set_thread_id(thread->message().id());
  request.set_remove(!follows);
  request.set_request_id(args.request_id);
  return rpc.write<v1::FollowThreadResponse>(
      request,
      fmt::format("{} thread [{}]", follows ? "following" : "no longer following", request.thread_id()));
}
ExitCode follow_thread(RpcHelper& rpc, const ActivityArgs& args) { return set_following(rpc, args, true); }
ExitCode unfollow_thread(RpcHelper& rpc, const ActivityArgs& args) { return set_following(rpc, args, false); }

ExitCode mark_thread_read(RpcHelper& rpc, const ActivityArgs& args) {
  const auto thread = find_thread(rpc, args.id);
  if (!thread) {
    return thread.error();
  }
  const v1::Message& first = thread->message();
  v1::MarkThreadReadRequest request;
  request.set_thread_id(first.id());
  request.set_up_to(std::max(first.id(), first.details().thread().last_reply_id()));
  request.set_request_id(args.request_id);
  return rpc.write<v1::MarkThreadReadResponse>(request,
                                               fmt::format("marked thread [{}] as read", first.id()));
}

// Adds a command whose argument is one message id.
Command& add_command_for_message(Command& parent, const ActivityArgsPtr& args, const std::string& name,
                                 const char* help, ExitCode (*run)(RpcHelper&, const ActivityArgs&)) {
  const bool is_for_thread = parent.name == "thread";
  Command& command =
      add_command(parent, name, help, fmt::format("parley {}{} 1204", is_for_thread ? "thread " : "", name));
  command.arguments = {{.name = "ID",
                        .help = is_for_thread ? "The id of the thread's first message, or of any reply"
                                              : "The message's id, as shown by parley history",
                        .parse = id_into(args->id)}};
  add_request_id_option(command, args->request_id);
  set_handler(command, with_rpc_helper(args, run));
  return command;
}

void add_activity_command(Command& program, const ActivityArgsPtr& args) {
  Command& command = add_command(program, "activity",
                                 "List your mentions, replies to you and followed threads, newest first",
                                 "parley activity --unread\n  parley activity --mark-read all");
  command.options = {{.name = "--unread",
                      .value_name = {},
                      .help = "Show only unread items",
                      .parse = flag_into(args->unread_only)},
                     {.name = "--limit",
                      .value_name = "N",
                      .help = "Show at most N items (default 50)",
                      .parse = count_into(args->limit)},
                     {.name = "--mark-read",
                      .value_name = "ID,...|all",
                      .help = "Mark up to 200 mentions and replies as read, or all items including threads",
                      .parse =
                          [args](const std::string& value) {
                            args->marks_all = base::trimmed(value) == "all";
                            return args->marks_all ? ParseStatus() : ids_into(args->ids_to_mark)(value);
                          },
                      .excludes = "--limit"}};
  add_request_id_option(command, args->request_id);
  set_handler(command, with_rpc_helper(args, list_or_mark_activity));
}

}  // namespace

void add_activity_commands(Command& program) {
  const auto args = std::make_shared<ActivityArgs>();
  add_activity_command(program, args);
  add_command_for_message(program, args, "mark-unread",
                          "Mark a message as unread; in a room, all later "
                          "messages too",
                          mark_message_unread);
  add_command_for_message(program, args, "save", "Save a message for later", save_message)
      .options.push_back({.name = "--remove",
                          .value_name = {},
                          .help = "Remove the message from your saved messages instead",
                          .parse = flag_into(args->removes)});
  set_handler(
      add_command(program, "saved", "List your saved messages, most recently saved first", "parley saved"),
      with_rpc_helper(args, list_saved_messages));

  Command& thread = add_command(program, "thread", "Show and follow threads; to reply, pass --thread to send",
                                "parley thread show 1204");
  add_command_for_message(thread, args, "show", "Show a message and the replies in its thread", show_thread)
      .options.clear();
  add_command_for_message(thread, args, "follow", "Be notified of new replies in a thread", follow_thread);
  add_command_for_message(thread, args, "unfollow", "Stop following a thread", unfollow_thread);
  add_command_for_message(thread, args, "read", "Mark all replies in a followed thread as read",
                          mark_thread_read);
}

}  // namespace parley::cli
