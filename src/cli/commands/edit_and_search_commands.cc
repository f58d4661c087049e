// The commands that show or change one message (show, edit, retract, react and pin), and the search command.
#include <fmt/format.h>

#include <cstring>
#include <ctime>
#include <memory>

#include "cli/args/input_validation.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/context/rpc_helper.h"
#include "cli/terminal/message_format.h"
#include "cli/terminal/terminal_escaping.h"

namespace parley::cli {
namespace {

struct ChangeWords {
  std::uint64_t id = 0;
  std::vector<std::string> words;
  std::optional<std::string> emoji;
  bool removes = false;
  std::string request_id;
  std::uint64_t limit = 20;
  bool has_context = false;
};

template <class Response>
ExitCode change(Errand& errand, const ChangeWords& typed, auto request, std::string_view done) {
  request.set_message_id(typed.id);
  request.set_request_id(typed.request_id);
  return errand.write<Response>(request, fmt::format("{} [{}]", done, typed.id));
}

ExitCode edit(Errand& errand, const ChangeWords& typed) {
  const auto body = body_of(typed.words);
  if (const auto good = body ? check_body(*body) : std::unexpected(body.error()); !good) {
    return errand.session().fail(good.error());
  }
  v1::EditMessageRequest request;
  request.set_body(*body);
  return change<v1::EditMessageResponse>(errand, typed, request, "edited");
}

ExitCode retract(Errand& errand, const ChangeWords& typed) {
  return change<v1::RetractMessageResponse>(errand, typed, v1::RetractMessageRequest(), "deleted for all:");
}

ExitCode react(Errand& errand, const ChangeWords& typed) {
  v1::ReactRequest request;
  request.set_emoji(typed.emoji.value_or("👍"));
  request.set_remove(typed.removes);
  return change<v1::ReactResponse>(errand, typed, request,
                                   typed.removes ? "took back the reaction to" : "reacted to");
}

ExitCode pin(Errand& errand, const ChangeWords& typed) {
  v1::PinMessageRequest request;
  request.set_remove(typed.removes);
  return change<v1::PinMessageResponse>(errand, typed, request, typed.removes ? "unpinned" : "pinned");
}

ExitCode show_message(Errand& errand, const ChangeWords& typed) {
  v1::GetMessageRequest request;
  request.set_message_id(typed.id);
  const auto story = errand.read<v1::GetMessageResponse>(request);
  if (!story) {
    return story.error();
  }
  std::string text = message_line(story->message());
  for (const v1::EarlierText& earlier : story->earlier()) {
    text += fmt::format("\nas of {}: {}", local_time(earlier.written_at()),
                        terminal_block(earlier.body(), "        "));
  }
  for (const v1::Reaction& reaction : story->message().details().reactions()) {
    text += "\n" + terminal_line(fmt::format("{} {}", reaction.emoji(), fmt::join(reaction.names(), ", ")));
  }
  if (story->read_by_count() != 0) {
    text += "\n" + terminal_line(fmt::format("read by {}: {}", story->read_by_count(),
                                             fmt::join(story->read_by(), ", ")));
  }
  print_line(errand.session().json() ? to_json(*story) : text);
  return ExitCode::done;
}

// Restores the quotes that the shell removed from search terms such as "a phrase" and in:"a room". An
// argument that contains a space gets quotes, unless it also contains quotes or search operators. Such an
// argument is taken to be a complete query, and is returned unchanged.
std::string with_quotes_again(const std::string& word) {
  const bool is_place = word.starts_with("in:");
  const std::string text = word.substr(is_place ? 3 : 0);
  const auto has = [&text](const char* part) { return ::strcasestr(text.c_str(), part) != nullptr; };
  if (!has(" ") ||
      std::ranges::any_of(std::array{"\"", "*", "“", "from:", "in:", "before:", "after:"}, has)) {
    return word;
  }
  return fmt::format("{}\"{}\"", is_place ? "in:" : "", text);
}

ExitCode search(Errand& errand, const ChangeWords& typed) {
  v1::SearchMessagesRequest request;
  for (const std::string& word : typed.words) {
    *request.mutable_query() += with_quotes_again(word) + " ";
  }
  if (!is_utf8(request.query())) {
    return errand.session().fail_usage("the words are not UTF-8");
  }
  const std::time_t now = std::time(nullptr);
  std::tm here{};
  request.set_utc_offset_minutes(static_cast<std::int32_t>(::localtime_r(&now, &here)->tm_gmtoff / 60));
  const auto beside = [](const v1::Quote& quote) {
    return quote.message_id() == 0 ? ""
                                   : terminal_line(fmt::format("    [{}] {}: {}", quote.message_id(),
                                                               quote.sender(), quote.text())) +
                                         "\n";
  };
  return errand.list(
      request, &v1::SearchMessagesResponse::hits,
      [&](const v1::Hit& hit) {
        return typed.has_context
                   ? beside(hit.before()) + message_line(hit.message()) + "\n" + beside(hit.after())
                   : message_line(hit.message());
      },
      typed.limit);
}

}  // namespace

void add_change_commands(Command& program) {
  const auto typed = std::make_shared<ChangeWords>();
  const auto of_message = [&](const std::string& name, const char* about, const char* more,
                              auto run) -> Command& {
    Command& command = add_command(program, name, about, "parley " + name + " 1204" + more);
    command.arguments = {
        {.name = "ID", .about = "A message, as history shows it", .take = id_into(typed->id)}};
    if (run != show_message) {
      add_request_id(command, typed->request_id);
    }
    command.run = as_errand(typed, run);
    return command;
  };
  const Option removing{
      .name = "--remove", .value = {}, .about = "Take it back", .take = flag_into(typed->removes)};
  of_message("show", "A message with its earlier texts, reactions and readers", "", show_message);
  of_message("edit", "Give your message another text, within 24 hours", " see you at seven", edit)
      .arguments.push_back(
          {.name = "TEXT", .arity = Arity::text, .about = "As for send", .take = words_into(typed->words)});
  of_message("retract", "Delete your message for all, within 24 hours", "", retract);
  Command& reacting = of_message("react", "React to a message", " 🎉", react);
  reacting.arguments.push_back({.name = "EMOJI",
                                .arity = Arity::optional,
                                .about = "Default: thumbs up",
                                .take = line_into(typed->emoji)});
  reacting.options.push_back(removing);
  of_message("pin", "Pin a message for all in its conversation", "", pin).options.push_back(removing);

  Command& searching =
      add_command(program, "search", "Find messages, newest first",
                  "parley search budget \"next year\" from:ann in:general before:2026-12-24");
  searching.arguments = {
      {.name = "WORD",
       .arity = Arity::many,
       .about = "A word, a beginning*, a \"phrase\", from:NAME, in:ROOM, in:@NAME, before:DAY, after:DAY",
       .take = words_into(typed->words)}};
  searching.options = {{.name = "--limit",
                        .value = "N",
                        .about = "At most so many (default 20)",
                        .take = count_into(typed->limit)},
                       {.name = "--context",
                        .value = {},
                        .about = "With the message before and after",
                        .take = flag_into(typed->has_context)}};
  searching.run = as_errand(typed, search);
}

}  // namespace parley::cli
