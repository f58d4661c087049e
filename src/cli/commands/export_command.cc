// The `export` command: writes all messages that an account can see as JSON lines and as an HTML page. Only
// one page of messages is in memory at a time.
#include <fmt/format.h>
#include <sys/stat.h>

#include <cerrno>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>

#include "base/os/atomic_file.h"
#include "base/text/percent_encoding.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/files/local_file.h"
#include "cli/files/uploads.h"
#include "cli/terminal/message_format.h"
#include "cli/terminal/terminal_escaping.h"
#include "client/file_transfer.h"

namespace parley::cli {
namespace {

constexpr int kExportPage = 500;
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

struct ExportWords {
  std::string folder;
  bool has_files = false;
};

using Peers = std::map<std::uint64_t, std::string>;  // HTML-escaped titles, by conversation id.

std::string html_text(std::string_view text) {
  std::string html;
  for (const char& c : text) {
    html += c == '&' ? "&amp;" : c == '<' ? "&lt;" : c == '>' ? "&gt;" : std::string_view(&c, 1);
  }
  return html;
}

class Export {
 public:
  Export(Session& session, ExportWords typed, base::NewFile json, base::NewFile html)
      : session_(session), typed_(std::move(typed)), json_(std::move(json)), html_(std::move(html)) {}

  // Returns the number of exported messages.
  [[nodiscard]] base::Result<std::uint64_t> run() {
    const auto peers = find_peers();
    auto done = peers ? write_head(*peers) : std::unexpected(peers.error());
    for (const auto& [conversation, peer] : peers.value_or(Peers())) {
      done = done ? write_conversation(conversation, peer) : done;
    }
    done = done ? of_file(json_.keep()) : done;
    done = done ? of_file(html_.keep()) : done;
    if (done && lacks_files_) {
      return std::unexpected(base::refused(base::Code::data_loss, "FILES_LACKING",
                                           "the export is written, but lacks files of which no node has a "
                                           "good copy: it says \"file lost\" there"));
    }
    return done ? base::Result<std::uint64_t>(messages_) : std::unexpected(done.error());
  }

 private:
  static base::Result<void> of_file(const std::expected<void, std::string>& done) {
    return done ? base::Result<void>() : std::unexpected(usage_error(done.error()));
  }
  base::Result<void> write(const std::string& json, const std::string& html) {
    const auto written = json_.write(json);
    return of_file(written ? html_.write(html) : written);
  }

  // Lists the direct conversations and the joined rooms. The conversations are listed twice, because one that
  // receives a message during the first pass can move to a page that was already read.
  base::Result<Peers> find_peers() {
    Peers peers;
    v1::ListConversationsRequest request;
    request.set_page_size(kExportPage);
    for (int passes = 0; passes < 2; passes += request.page_token().empty() ? 1 : 0) {
      const auto page = session_.client().list_conversations(request, session_.call(progress_));
      if (!page) {
        return std::unexpected(page.error());
      }
      for (const v1::Conversation& one : page->conversations()) {
        peers[one.id()] = html_text(one.peer()) + (one.peer_gone() ? " (account deleted)" : "");
      }
      request.set_page_token(page->next_page_token());
    }
    return with_rooms(std::move(peers));
  }

  base::Result<Peers> with_rooms(Peers peers) {
    v1::ListRoomsRequest request;
    request.set_joined_only(true);
    do {
      const auto page = session_.client().read<v1::ListRoomsResponse>(request, session_.call(progress_));
      if (!page) {  // A node of an older release has no rooms, and responds with UNIMPLEMENTED.
        return page.error().code == base::Code::unimplemented ? base::Result<Peers>(peers)
                                                              : std::unexpected(page.error());
      }
      for (const v1::Room& room : page->rooms()) {
        peers[room.id()] = "#" + html_text(room.name());
      }
      request.set_page_token(page->next_page_token());
    } while (!request.page_token().empty());
    return peers;
  }

  base::Result<void> write_head(const Peers& peers) {
    std::string html = fmt::format("{0}<title>Messages of {1}</title>\n<h1>Messages of {1}</h1>\n<ul>\n",
                                   kHtmlHead, html_text(session_.profile().account));
    for (const auto& [conversation, peer] : peers) {
      html += fmt::format("<li><a href=\"#c{}\">{}</a></li>\n", conversation, peer);
    }
    return write({}, html + "</ul>\n");
  }

  // Downloads a file to `path`. An existing file is skipped: it was saved for another message or by an
  // earlier export, and it is complete because files get their final name only after the download.
  base::Result<void> save_file(const v1::File& file, const std::filesystem::path& path) {
    std::error_code ignored;  // NewFile::begin() reports any problem with the path.
    if (std::filesystem::exists(path, ignored)) {
      return {};
    }
    std::filesystem::create_directories(path.parent_path(), ignored);
    auto saved = base::NewFile::begin(path);
    if (!saved) {
      return of_file(std::unexpected(saved.error()));
    }
    progress_.set(transfer_line(file, 0));
    if (!carrier_) {
      carrier_.emplace(client::patient(session_.client_options()));
    }
    const auto done =
        client::download(*carrier_, file, false, {.stop = session_.call(progress_).stop},
                         [&](const std::string& bytes) { return of_file(saved->write(bytes)); });
    return done ? of_file(saved->keep()) : done;
  }

  // Returns the HTML for a message's files, and downloads the files if --files was given. A deleted or lost
  // file is noted in the HTML and does not abort the export.
  base::Result<std::string> files_of(const v1::Message& message) {
    if (!typed_.has_files) {
      return html_text(file_marks_of(message));
    }
    std::string html;
    for (const v1::File& file : message.details().files()) {
      const std::string name = harmless_name(file.name());
      const auto saved = file.gone()
                             ? base::Result<void>()
                             : save_file(file, fmt::format("{}/files/{}/{}", typed_.folder, file.id(), name));
      if (file.gone() || (!saved && saved.error().code == base::Code::not_found)) {
        html += " (file deleted)";
      } else if (saved) {
        html += fmt::format(R"( <a href="files/{}/{}" dir="auto">{}</a>)", file.id(),
                            base::percent_encoded(name), html_text(file.name()));
      } else if (saved.error().code == base::Code::data_loss) {
        html += " (file lost)";
        lacks_files_ = true;
      } else {
        return std::unexpected(saved.error());
      }
    }
    return html;
  }

  base::Result<void> write_conversation(std::uint64_t conversation, const std::string& peer) {
    v1::ListMessagesRequest request;
    request.set_conversation_id(conversation);
    request.set_page_size(kExportPage);
    std::string html = fmt::format("<h2 id=\"c{}\">{}</h2>\n", conversation, peer);
    do {
      const auto page = session_.client().list_messages(request, session_.call(progress_));
      if (!page) {
        return std::unexpected(page.error());
      }
      std::string json;
      for (const v1::Message& message : page->messages()) {
        const auto files = files_of(message);
        if (!files) {
          return std::unexpected(files.error());
        }
        json += to_json(message) + '\n';
        html += fmt::format("<article><b>{}</b> <time>{}</time>{}<p dir=\"auto\">{}</p></article>\n",
                            html_text(message.sender()), local_time(message.sent_at()), *files,
                            html_text(message.body()));
        ++messages_;
      }
      if (auto written = write(json, std::exchange(html, {})); !written) {
        return written;
      }
      progress_.set(fmt::format("exporting: {} messages", messages_));
      request.set_page_token(page->next_page_token());
    } while (!request.page_token().empty());
    return {};
  }

  Session& session_;
  const ExportWords typed_;
  std::optional<client::Client> carrier_;
  Progress progress_{"exporting"};
  base::NewFile json_;
  base::NewFile html_;
  std::uint64_t messages_ = 0;
  bool lacks_files_ = false;
};

ExitCode export_to(Session& session, const ExportWords& typed) {
  const std::string& folder = typed.folder;
  if (!session.is_logged_in()) {
    return ExitCode::refused;
  }
  for (const std::string& path : {folder + kJsonFile, folder + kHtmlFile}) {
    if (::access(path.c_str(), F_OK) == 0) {
      return session.fail_usage(path + " is there already, and stays as it is; name another folder");
    }
  }
  if (::mkdir(folder.c_str(), S_IRWXU) != 0 && errno != EEXIST) {
    return session.fail_usage(base::file_trouble("make", folder).error());
  }
  auto json = base::NewFile::begin(folder + kJsonFile);
  auto html = base::NewFile::begin(folder + kHtmlFile);
  if (!json || !html) {
    return session.fail_usage(json ? html.error() : json.error());
  }
  const auto count = Export(session, typed, *std::move(json), *std::move(html)).run();
  if (!count) {
    return session.fail(count.error());
  }
  print_line(session.json() ? fmt::format(R"({{"folder":{},"messages":{}}})", json_string(folder), *count)
                            : terminal_line(fmt::format("exported {} message{} to {} and {}", *count,
                                                        *count == 1 ? "" : "s", folder + kHtmlFile,
                                                        folder + kJsonFile)));
  return ExitCode::done;
}

}  // namespace

void add_export_command(Command& program) {
  const auto typed = std::make_shared<ExportWords>();
  Command& command =
      add_command(program, "export", "All your conversations, as a page to read and as JSON lines",
                  "parley export my-messages");
  command.arguments = {
      {.name = "DIR", .about = "Gets messages.html and messages.jsonl", .take = path_into(typed->folder)}};
  command.options = {{.name = "--files",
                      .value = {},
                      .about = "Their files too, into DIR/files",
                      .take = flag_into(typed->has_files)}};
  command.run = [typed](Session& session) { return export_to(session, *typed); };
}

}  // namespace parley::cli
