// The `export` command: writes the messages of an account's direct conversations and joined rooms, both as
// JSON lines and as an HTML page. At most kExportPageSize messages are in memory at a time.
#include <fmt/format.h>
#include <sys/stat.h>

#include <cerrno>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>

#include "base/os/atomic_file.h"
#include "base/text/count_with_noun.h"
#include "base/text/percent_encoding.h"
#include "base/text/terminal_escaping.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/files/local_file.h"
#include "cli/files/uploads.h"
#include "cli/terminal/message_format.h"
#include "client/file_transfer.h"

namespace parley::cli {
namespace {

constexpr int kExportPageSize = 500;
constexpr const char* kJsonFile = "/messages.jsonl";
constexpr const char* kHtmlFile = "/messages.html";
constexpr std::string_view kHtmlHead = R"(<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<style>
:root { color-scheme: light dark; font: 16px/1.45 system-ui, sans-serif }
body { max-width: 46rem; margin: 2rem auto; padding: 0 1rem }
h2 { margin-top: 2.5rem; border-bottom: 1px solid #8886 }
time { margin-left: .4em; font-size: .85em; opacity: .7 }
p { margin: 0 0 .8rem; white-space: pre-wrap; overflow-wrap: anywhere }
</style>
)";

struct ExportArgs {
  std::string folder;
  bool includes_files = false;
};

using ConversationTitles = std::map<std::uint64_t, std::string>;  // HTML-escaped titles, by conversation id.

std::string escape_html(std::string_view text) {
  std::string html;
  for (const char& c : text) {
    html += c == '&' ? "&amp;" : c == '<' ? "&lt;" : c == '>' ? "&gt;" : std::string_view(&c, 1);
  }
  return html;
}

// Returns the HTML for one message. A thread's first message gets an anchor, to which its replies link.
std::string message_html(const v1::Message& message, const std::string& files_html) {
  const v1::MessageDetails& details = message.details();
  const std::string anchor = details.has_thread() ? fmt::format(R"( id="m{}")", message.id()) : "";
  const std::string thread_link =
      details.thread_id() != 0 ? fmt::format(R"( <a href="#m{0}">in thread {0}</a>)", details.thread_id())
                               : "";
  return fmt::format("<article{}><b>{}</b> <time>{}</time>{}{}<p dir=\"auto\">{}</p></article>\n", anchor,
                     escape_html(sender_label(message)), local_time(message.sent_at()), thread_link,
                     files_html, escape_html(message.body()));
}

class Exporter {
 public:
  Exporter(CliContext& context, ExportArgs args, base::AtomicFileWriter json, base::AtomicFileWriter html)
      : context_(context), args_(std::move(args)), json_(std::move(json)), html_(std::move(html)) {}

  // Returns the number of exported messages.
  [[nodiscard]] base::Result<std::uint64_t> run() {
    const auto titles = list_conversations();
    auto done = titles ? write_head(*titles) : std::unexpected(titles.error());
    for (const auto& [conversation, title] : titles.value_or(ConversationTitles())) {
      done = done ? write_conversation(conversation, title) : done;
    }
    done = done ? to_usage_result(json_.commit()) : done;
    done = done ? to_usage_result(html_.commit()) : done;
    if (done && has_lost_files_) {
      return std::unexpected(base::refused(base::Code::data_loss, "FILES_LACKING",
                                           "the export was written, but lacks some files because no node has "
                                           "an intact copy; they are marked \"file lost\""));
    }
    return done ? base::Result<std::uint64_t>(message_count_) : std::unexpected(done.error());
  }

 private:
  static base::Result<void> to_usage_result(const std::expected<void, std::string>& done) {
    return done ? base::Result<void>() : std::unexpected(usage_error(done.error()));
  }
  base::Result<void> write(const std::string& json, const std::string& html) {
    const auto written = json_.write(json);
    return to_usage_result(written ? html_.write(html) : written);
  }

  // Lists the direct conversations and the joined rooms. The direct conversations are fetched twice, because
  // a conversation that receives a message during the first pass can move to a page that was already read.
  base::Result<ConversationTitles> list_conversations() {
    ConversationTitles titles;
    v1::ListConversationsRequest request;
    request.set_page_size(kExportPageSize);
    for (int passes = 0; passes < 2; passes += request.page_token().empty() ? 1 : 0) {
      const auto page = context_.client().list_conversations(request, context_.call_options(progress_));
      if (!page) {
        return std::unexpected(page.error());
      }
      for (const v1::Conversation& conversation : page->conversations()) {
        titles[conversation.id()] =
            escape_html(conversation.peer()) + (conversation.peer_gone() ? " (account deleted)" : "");
      }
      request.set_page_token(page->next_page_token());
    }
    return add_joined_rooms(std::move(titles));
  }

  base::Result<ConversationTitles> add_joined_rooms(ConversationTitles titles) {
    v1::ListRoomsRequest request;
    request.set_joined_only(true);
    do {
      const auto page =
          context_.client().read<v1::ListRoomsResponse>(request, context_.call_options(progress_));
      if (!page) {  // A node of an older release has no rooms, and responds with UNIMPLEMENTED.
        return page.error().code == base::Code::unimplemented ? base::Result<ConversationTitles>(titles)
                                                              : std::unexpected(page.error());
      }
      for (const v1::Room& room : page->rooms()) {
        titles[room.id()] = "#" + escape_html(room.name());
      }
      request.set_page_token(page->next_page_token());
    } while (!request.page_token().empty());
    return titles;
  }

  base::Result<void> write_head(const ConversationTitles& titles) {
    std::string html = fmt::format("{0}<title>Messages of {1}</title>\n<h1>Messages of {1}</h1>\n<ul>\n",
                                   kHtmlHead, escape_html(context_.profile().account));
    for (const auto& [conversation, title] : titles) {
      html += fmt::format("<li><a href=\"#c{}\">{}</a></li>\n", conversation, title);
    }
    return write({}, html + "</ul>\n");
  }

  // Downloads a file to `path`. An existing file is skipped: it was saved for another message or by an
  // earlier export, and it is complete because files get their final name only after the download.
  base::Result<void> save_file(const v1::File& file, const std::filesystem::path& path) {
    std::error_code ignored;  // AtomicFileWriter::create() reports any problem with the path.
    if (std::filesystem::exists(path, ignored)) {
      return {};
    }
    std::filesystem::create_directories(path.parent_path(), ignored);
    auto saved = base::AtomicFileWriter::create(path);
    if (!saved) {
      return to_usage_result(std::unexpected(saved.error()));
    }
    progress_.set_text(format_transfer_progress(file, 0));
    if (!transfer_client_) {
      transfer_client_.emplace(client::with_transfer_timeouts(context_.client_options()));
    }
    const auto done =
        client::download(*transfer_client_, file, false, {.stop = context_.call_options(progress_).stop},
                         [&](const std::string& bytes) { return to_usage_result(saved->write(bytes)); });
    return done ? to_usage_result(saved->commit()) : done;
  }

  // Returns the HTML for a message's files, and downloads the files if --files was given. A deleted or lost
  // file is noted in the HTML and does not abort the export.
  base::Result<std::string> export_files(const v1::Message& message) {
    if (!args_.includes_files) {
      return escape_html(format_file_annotations(message));
    }
    std::string html;
    for (const v1::File& file : message.details().files()) {
      const std::string name = sanitize_file_name(file.name());
      const auto saved = file.gone()
                             ? base::Result<void>()
                             : save_file(file, fmt::format("{}/files/{}/{}", args_.folder, file.id(), name));
      if (file.gone() || (!saved && saved.error().code == base::Code::not_found)) {
        html += " (file deleted)";
      } else if (saved) {
        html += fmt::format(R"( <a href="files/{}/{}" dir="auto">{}</a>)", file.id(),
                            base::percent_encode(name), escape_html(file.name()));
      } else if (saved.error().code == base::Code::data_loss) {
        html += " (file lost)";
        has_lost_files_ = true;
      } else {
        return std::unexpected(saved.error());
      }
    }
    return html;
  }

  base::Result<void> write_conversation(std::uint64_t conversation, const std::string& title) {
    v1::ListMessagesRequest request;
    request.set_conversation_id(conversation);
    request.set_page_size(kExportPageSize);
    std::string html = fmt::format("<h2 id=\"c{}\">{}</h2>\n", conversation, title);
    do {
      const auto page = context_.client().list_messages(request, context_.call_options(progress_));
      if (!page) {
        return std::unexpected(page.error());
      }
      std::string json;
      for (const v1::Message& message : page->messages()) {
        const auto files = export_files(message);
        if (!files) {
          return std::unexpected(files.error());
        }
        json += to_json(message) + '\n';
        html += message_html(message, *files);
        ++message_count_;
      }
      if (auto written = write(json, std::exchange(html, {})); !written) {
        return written;
      }
      progress_.set_text(fmt::format("exporting: {} messages", message_count_));
      request.set_page_token(page->next_page_token());
    } while (!request.page_token().empty());
    return {};
  }

  CliContext& context_;
  const ExportArgs args_;
  std::optional<client::Client> transfer_client_;
  Progress progress_{"exporting"};
  base::AtomicFileWriter json_;
  base::AtomicFileWriter html_;
  std::uint64_t message_count_ = 0;
  bool has_lost_files_ = false;
};

ExitCode run_export(CliContext& context, const ExportArgs& args) {
  const std::string& folder = args.folder;
  if (!context.require_login()) {
    return ExitCode::refused;
  }
  for (const std::string& path : {folder + kJsonFile, folder + kHtmlFile}) {
    if (::access(path.c_str(), F_OK) == 0) {
      return context.fail_usage(path + " already exists and was not overwritten; choose another folder");
    }
  }
  if (::mkdir(folder.c_str(), S_IRWXU) != 0 && errno != EEXIST) {
    return context.fail_usage(base::file_error("create", folder).error());
  }
  auto json = base::AtomicFileWriter::create(folder + kJsonFile);
  auto html = base::AtomicFileWriter::create(folder + kHtmlFile);
  if (!json || !html) {
    return context.fail_usage(json ? html.error() : json.error());
  }
  const auto count = Exporter(context, args, *std::move(json), *std::move(html)).run();
  if (!count) {
    return context.fail(count.error());
  }
  print_line(context.json() ? fmt::format(R"({{"folder":{},"messages":{}}})", json_string(folder), *count)
                            : base::escape_line(fmt::format("exported {} to {} and {}",
                                                            base::count_with_noun(*count, "message"),
                                                            folder + kHtmlFile, folder + kJsonFile)));
  return ExitCode::done;
}

}  // namespace

void add_export_command(Command& program) {
  const auto args = std::make_shared<ExportArgs>();
  Command& command =
      add_command(program, "export", "Export all your conversations as an HTML page and as JSON lines",
                  "parley export my-messages");
  command.arguments = {{.name = "DIR",
                        .help = "The folder in which to write messages.html and messages.jsonl",
                        .parse = path_into(args->folder)}};
  command.options = {{.name = "--files",
                      .value_name = {},
                      .help = "Also download the attached files into DIR/files",
                      .parse = flag_into(args->includes_files)}};
  set_handler(command, [args](CliContext& context) { return run_export(context, *args); });
}

}  // namespace parley::cli
