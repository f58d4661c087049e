// Errand: the calls of a simple command, with their progress, trouble and exit code: as the profile's
// account, or as the operator of the node on this machine. Owned by: the command. The main thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>

#include "base/limits.h"
#include "client/admin.h"
#include "parley/session.h"

namespace parley::cli {

class Errand {
 public:
  // As the account.
  explicit Errand(Session& session) : session_(session) {}
  // `data`: the node's folder; empty: as the account. Not called where there is neither, which has been told.
  static ExitCode run(Session& session, const std::string& data,
                      const std::function<ExitCode(Errand&)>& command);

  [[nodiscard]] Session& session() const { return session_; }

  // An error has been told, with `about` before it.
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

  // `tell(answer)` prints what people want to know; with --json the answer is printed.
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

  // A line for each item of all pages, up to `limit`: `line_of(item)`, or JSON.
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

  // By its name, with or without the #. An error has been told.
  [[nodiscard]] std::expected<v1::Room, ExitCode> room(const std::string& name, bool stale = false);

 private:
  Session& session_;
  std::optional<client::Admin> local_;
};

// What a Command runs: `command(errand, *typed)`.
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
