// The commands that show or change one message (show, link, edit, retract, react and pin), and the search
// command.
#include <fmt/format.h>

#include <algorithm>
#include <ctime>
#include <memory>

#include "base/text/ascii_case.h"
#include "base/text/quotation_marks.h"
#include "base/text/terminal_escaping.h"
#include "cli/args/input_validation.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/context/rpc_helper.h"
#include "cli/terminal/message_format.h"

namespace parley::cli {
namespace {

struct EditAndSearchArgs {
  std::uint64_t id = 0;
  std::vector<std::string> words;
  std::optional<std::string> emoji;
  bool removes = false;
  bool previews = false;
  std::string request_id;
  std::uint64_t limit = 20;
  bool shows_neighbors = false;
};

template <class Response>
ExitCode change_message(RpcHelper& rpc, const EditAndSearchArgs& args, auto request,
                        std::string_view success_text) {
  request.set_message_id(args.id);
  request.set_request_id(args.request_id);
  return rpc.write<Response>(request, fmt::format("{} [{}]", success_text, args.id));
}

ExitCode edit_message(RpcHelper& rpc, const EditAndSearchArgs& args) {
  const auto body = body_from_arguments(args.words);
  if (const auto valid = body ? check_body(*body) : std::unexpected(body.error()); !valid) {
    return rpc.context().fail(valid.error());
  }
  v1::EditMessageRequest request;
  request.set_body(*body);
  return change_message<v1::EditMessageResponse>(rpc, args, request, "edited");
}

ExitCode retract_message(RpcHelper& rpc, const EditAndSearchArgs& args) {
  return change_message<v1::RetractMessageResponse>(rpc, args, v1::RetractMessageRequest(),
                                                    "deleted for everyone:");
}

ExitCode react_to_message(RpcHelper& rpc, const EditAndSearchArgs& args) {
  v1::ReactRequest request;
  request.set_emoji(args.emoji.value_or("👍"));
  request.set_remove(args.removes);
  return change_message<v1::ReactResponse>(rpc, args, request,
                                           args.removes ? "removed the reaction to" : "reacted to");
}

ExitCode pin_message(RpcHelper& rpc, const EditAndSearchArgs& args) {
  v1::PinMessageRequest request;
  request.set_remove(args.removes);
  return change_message<v1::PinMessageResponse>(rpc, args, request, args.removes ? "unpinned" : "pinned");
}

ExitCode show_message(RpcHelper& rpc, const EditAndSearchArgs& args) {
  v1::GetMessageRequest request;
  request.set_message_id(args.id);
  request.set_preview(args.previews);
  const auto response = rpc.read<v1::GetMessageResponse>(request);
  if (!response) {
    return response.error();
  }
  std::string text = format_message(response->message());
  for (const v1::EarlierText& earlier : response->earlier()) {
    text += fmt::format("\nas of {}: {}", local_time(earlier.written_at()),
                        base::escape_multiline(earlier.body(), "        "));
  }
  for (const v1::Reaction& reaction : response->message().details().reactions()) {
    text +=
        "\n" + base::escape_line(fmt::format("{} {}", reaction.emoji(), fmt::join(reaction.names(), ", ")));
  }
  if (response->read_by_count() != 0) {
    text += "\n" + base::escape_line(fmt::format("read by {}: {}", response->read_by_count(),
                                                 fmt::join(response->read_by(), ", ")));
  }
  print_line(rpc.context().json() ? to_json(*response) : text);
  return ExitCode::done;
}

ExitCode print_message_link(RpcHelper& rpc, const EditAndSearchArgs& args) {
  v1::GetMessageRequest request;
  request.set_message_id(args.id);
  request.set_preview(true);
  if (const auto message = rpc.read<v1::GetMessageResponse>(request); !message) {
    return message.error();
  }
  const auto web_app_url = rpc.find_web_app_url();
  if (!web_app_url) {
    return web_app_url.error();
  }
  const std::string url = fmt::format("{}#/message/{}", *web_app_url, args.id);
  print_line(rpc.context().json() ? fmt::format(R"({{"url":{}}})", json_string(url))
                                  : base::escape_line(url));
  return ExitCode::done;
}

// Returns true if a term of `text` begins with a filter such as `in:`. Like the server's parse_search(), this
// function ignores a filter's name inside a word, as in "login:", and accepts the same spaces between terms.
bool contains_filter(std::string_view text) {
  const std::string terms = " " + base::to_lower_ascii(text);
  for (const std::string_view space : {" ", "\t", "\r", "\n", "\u00a0", "\u3000"}) {
    for (const std::string_view filter : {"from:", "in:", "before:", "after:"}) {
      if (terms.contains(fmt::format("{}{}", space, filter))) {
        return true;
      }
    }
  }
  return false;
}

// Restores the quotes that the shell removed from search terms such as "a phrase", in:"a room" and
// from:"a name". An argument that contains a space gets quotes. However, an argument that already contains
// quotes, a `*` or a filter is taken to be a complete query, and is returned unchanged. An `in:` or `from:`
// at the very start does not count as such a filter: the quotes go after it.
std::string restore_quotes(const std::string& word) {
  const bool is_filter = word.starts_with("in:") || word.starts_with("from:");
  const std::string keyword = word.substr(0, is_filter ? word.find(':') + 1 : 0);
  const std::string text = word.substr(keyword.size());
  const auto has = [&text](std::string_view part) { return text.contains(part); };
  if (!has(" ") || has("*") || std::ranges::any_of(base::kQuotationMarks, has) || contains_filter(text)) {
    return word;
  }
  return fmt::format("{}\"{}\"", keyword, text);
}

// Returns true if `sender`, the value of a `from:` filter, clearly means an account: it is "me", starts with
// "@", or is an account's name in the same case. So "Anna" does not count as the account "anna".
base::Result<bool> names_an_account(CliContext& context, const std::string& sender) {
  if (sender.starts_with('@') || sender == "me") {
    return true;
  }
  v1::GetAccountRequest request;
  request.set_name(sender);
  Progress progress("waiting for a response");
  const auto response = context.client().get_account(request, context.call_options(progress));
  if (!response && response.error().code != base::Code::not_found &&
      response.error().code != base::Code::invalid_argument) {
    return std::unexpected(response.error());
  }
  return response && response->account().name() == sender;
}

// Returns the part of the query for one argument. The shell passes from:"Anna Schmidt" in the same form as
// the complete query "from:ann lunch". Such an argument counts as a complete query if it is the only argument
// and the word after `from:` names an account, so that nobody can change the result by choosing a display
// name. Otherwise all the text after `from:` counts as one name, provided that a trial search accepts it.
base::Result<std::string> to_query_part(CliContext& context, const std::string& word, bool is_only_argument) {
  std::string quoted = restore_quotes(word);
  if (quoted == word || !word.starts_with("from:")) {
    return quoted;
  }
  if (is_only_argument) {
    const std::size_t start = word.find(':') + 1;
    const auto is_account = names_an_account(context, word.substr(start, word.find(' ') - start));
    if (!is_account) {
      return std::unexpected(is_account.error());
    }
    if (*is_account) {
      return word;
    }
  }
  v1::SearchMessagesRequest request;
  request.set_query(quoted);
  request.set_page_size(1);
  Progress progress("waiting for a response");
  const auto response =
      context.client().read<v1::SearchMessagesResponse>(request, context.call_options(progress));
  if (!response && response.error().reason != "INVALID_QUERY") {
    return std::unexpected(response.error());
  }
  return response ? quoted : word;
}

ExitCode search_messages(RpcHelper& rpc, const EditAndSearchArgs& args) {
  v1::SearchMessagesRequest request;
  for (const std::string& word : args.words) {
    if (!base::is_utf8(word)) {
      return rpc.context().fail_usage("the search terms are not UTF-8");
    }
    const auto part = to_query_part(rpc.context(), word, args.words.size() == 1);
    if (!part) {
      return rpc.context().fail(part.error());
    }
    *request.mutable_query() += *part + " ";
  }
  const std::time_t now = std::time(nullptr);
  std::tm local_now{};
  request.set_utc_offset_minutes(static_cast<std::int32_t>(::localtime_r(&now, &local_now)->tm_gmtoff / 60));
  const auto format_neighbor = [](const v1::Quote& quote) {
    return quote.message_id() == 0 ? ""
                                   : base::escape_line(fmt::format("    [{}] {}: {}", quote.message_id(),
                                                                   quote.sender(), quote.text())) +
                                         "\n";
  };
  return rpc.list(
      request, &v1::SearchMessagesResponse::hits,
      [&](const v1::Hit& hit) {
        return args.shows_neighbors ? format_neighbor(hit.before()) + format_message(hit.message()) + "\n" +
                                          format_neighbor(hit.after())
                                    : format_message(hit.message());
      },
      args.limit);
}

}  // namespace

void add_edit_and_search_commands(Command& program) {
  const auto args = std::make_shared<EditAndSearchArgs>();
  const auto add_message_command = [&](const std::string& name, const char* help, const char* example_suffix,
                                       auto handler) -> Command& {
    Command& command = add_command(program, name, help, "parley " + name + " 1204" + example_suffix);
    command.arguments = {
        {.name = "ID", .help = "The message's id, as shown by parley history", .parse = id_into(args->id)}};
    if (handler != show_message && handler != print_message_link) {
      add_request_id_option(command, args->request_id);
    }
    set_handler(command, with_rpc_helper(args, handler));
    return command;
  };
  const Option remove_option{.name = "--remove",
                             .value_name = {},
                             .help = "Remove the reaction or pin instead",
                             .parse = flag_into(args->removes)};
  add_message_command("show", "Show a message with its edit history, reactions and readers", "", show_message)
      .options.push_back(preview_option(args->previews));
  add_message_command("link", "Print a message's permanent link to the web app", "", print_message_link);
  add_message_command("edit", "Edit one of your messages, within 24 hours of sending it", " see you at seven",
                      edit_message)
      .arguments.push_back({.name = "TEXT",
                            .arity = Arity::text,
                            .help = "The new text; - reads it from standard input",
                            .parse = words_into(args->words),
                            .hint_if_missing = kStandardInputHint});
  add_message_command(
      "retract",
      "Delete a message for everyone: your own within 24 hours, or any in your room if you are an "
      "owner or an admin",
      "", retract_message);
  Command& reacting = add_message_command("react", "React to a message", " 🎉", react_to_message);
  reacting.arguments.push_back({.name = "EMOJI",
                                .arity = Arity::optional,
                                .help = "The reaction (default: thumbs up)",
                                .parse = line_into(args->emoji)});
  reacting.options.push_back(remove_option);
  add_message_command("pin", "Pin a message for everyone in its conversation", "", pin_message)
      .options.push_back(remove_option);

  Command& searching =
      add_command(program, "search", "Search messages, newest first",
                  "parley search budget \"next year\" from:ann in:general before:2026-12-24");
  searching.arguments = {
      {.name = "WORD",
       .arity = Arity::many,
       .help = "A word, a prefix*, a \"phrase\", from:NAME, in:ROOM, in:@NAME, before:DAY or after:DAY",
       .parse = words_into(args->words)}};
  searching.options = {{.name = "--limit",
                        .value_name = "N",
                        .help = "Show at most N results (default 20)",
                        .parse = count_into(args->limit)},
                       {.name = "--context",
                        .value_name = {},
                        .help = "Also show the messages before and after each result",
                        .parse = flag_into(args->shows_neighbors)}};
  set_handler(searching, with_rpc_helper(args, search_messages));
}

}  // namespace parley::cli
