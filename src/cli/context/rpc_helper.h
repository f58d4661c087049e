// RpcHelper makes the calls of a simple command. It shows progress, prints errors and turns outcomes into
// exit codes. The calls run either as the profile's account, or as the operator through the local node's
// admin socket.
//
// Used only on the main thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>

#include "base/limits.h"
#include "cli/context/cli_context.h"
#include "client/admin_client.h"

namespace parley::cli {

class Errand {
 public:
  // Creates a helper that makes calls as the profile's account.
  explicit Errand(Session& session) : session_(session) {}
  // Runs `command` as the operator of the node whose data folder is `data`, or as the profile's account if
  // `data` is empty. If the node is unreachable or there is no login, prints an error instead of running
  // `command`.
  static ExitCode run(Session& session, const std::string& data,
                      const std::function<ExitCode(Errand&)>& command);

  [[nodiscard]] Session& session() const { return session_; }

  // Makes a read call. On failure, prints the error with `error_prefix` before it and returns the exit code.
  template <class Response>
  std::expected<Response, ExitCode> read(const google::protobuf::Message& request,
                                         const std::string& about = {}) {
    Progress progress("asking");
    const auto call = session_.call(progress);
    auto answer = local_ ? local_->read<Response>(request, {session_.timeout(), call.stop})
                         : session_.client().read<Response>(request, call);
    progress.end();
    if (!answer) {
      answer.error().message.insert(0, about);
    }
    if (!answer || session_.interrupted_by() != 0) {
      return std::unexpected(answer ? ExitCode::unavailable : session_.fail(answer.error()));
    }
    return *std::move(answer);
  }

  // Makes a write call and reports its outcome. On success, `on_done(response)` prints the result. With
  // --json, the response is printed instead.
  template <class Response>
  ExitCode write(const auto& request, const std::function<void(const Response&)>& tell) {
    Progress progress("asking");
    auto call = session_.call(progress);
    if constexpr (requires { request.request_id(); }) {
      call.unknown_before = !request.request_id().empty();
    }
    const auto outcome = local_ ? local_->write<Response>(request, {session_.timeout(), call.stop})
                                : session_.client().write<Response>(request, call);
    progress.end();
    return session_.finish(outcome, tell);
  }
  template <class Response>
  ExitCode write(const auto& request, const std::string& done) {
    return write<Response>(request, [&done](const Response&) { print_line(done); });
  }

  // Fetches all pages of a list, up to `limit` items, and prints each item as `format_item(item)` or as JSON.
  // `items` is the response's accessor for the repeated field.
  template <class Response, class Item>
  ExitCode list(auto&& request, const google::protobuf::RepeatedPtrField<Item>& (Response::*items)() const,
                const auto& line_of, std::uint64_t limit = UINT64_MAX) {
    constexpr bool kHasPages = requires { request.page_token(); };
    for (bool has_more = true; has_more;) {
      if constexpr (kHasPages) {
        request.set_page_size(static_cast<std::int32_t>(std::min<std::uint64_t>(limit, base::kMaxPageSize)));
      }
      const auto page = read<Response>(request);
      if (!page) {
        return page.error();
      }
      for (const Item& item : ((*page).*items)()) {
        print_line(session_.json() ? to_json(item) : line_of(item));
        --limit;
      }
      if constexpr (requires { page->incomplete(); }) {
        if (page->incomplete() && request.page_token().empty()) {
          session_.json() ? print_aside(R"({"incomplete":{}})")
                          : print_trouble("the index is being built: newer messages may be missing");
        }
      }
      has_more = false;
      if constexpr (kHasPages) {
        request.set_page_token(page->next_page_token());
        has_more = limit > 0 && !request.page_token().empty();
      }
    }
    return ExitCode::done;
  }

  // Looks up a room by its name, with or without the leading #. On failure, prints the error and returns the
  // exit code.
  [[nodiscard]] std::expected<v1::Room, ExitCode> room(const std::string& name, bool stale = false);

 private:
  Session& session_;
  std::optional<client::Admin> local_;
};

// Returns a function for Command::run that calls `command(rpc, *args)`. If `args` has a non-empty `data`
// field, the calls go to the admin socket in that folder.
auto as_errand(auto typed, auto command) {
  return [typed, command](Session& session) {
    std::string data;
    if constexpr (requires { typed->data; }) {
      data = typed->data;
    }
    return Errand::run(session, data, [&](Errand& errand) { return command(errand, *typed); });
  };
}

}  // namespace parley::cli
