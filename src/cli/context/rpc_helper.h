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
#include <string_view>
#include <variant>

#include "base/limits.h"
#include "cli/context/cli_context.h"
#include "client/admin_client.h"

namespace parley::cli {

// Some commands send a write whose response contains a new secret. This is the advice that such a command
// prints if the user does not receive the secret.
struct SecretAdvice {
  std::string_view if_unknown;  // The outcome of the write is unknown.
  std::string_view if_lost;     // The write succeeded, but the secret could not be printed.
};

class RpcHelper {
 public:
  // Creates a helper that makes calls as the profile's account.
  explicit RpcHelper(CliContext& context) : context_(context) {}
  // Runs `command` as the operator of the node whose data folder is `data`. If that node is unreachable,
  // prints an error instead. If `data` is empty, runs `command` as the profile's account, or prints an error
  // if the profile has no login.
  static ExitCode run(CliContext& context, const std::string& data,
                      const std::function<ExitCode(RpcHelper&)>& command);

  [[nodiscard]] CliContext& context() const { return context_; }

  // Makes a read call. On failure, prints the error with `error_prefix` before it and returns the exit code.
  template <class Response>
  std::expected<Response, ExitCode> read(const google::protobuf::Message& request,
                                         const std::string& error_prefix = {}) {
    Progress progress("waiting for a response");
    const auto call = context_.call_options(progress);
    auto response = admin_ ? admin_->read<Response>(request, admin_options(call))
                           : context_.client().read<Response>(request, call);
    progress.end();
    if (!response) {
      response.error().message.insert(0, error_prefix);
    }
    if (!response || context_.interrupt_signal() != 0) {
      return std::unexpected(response ? ExitCode::unavailable : context_.fail(response.error()));
    }
    return *std::move(response);
  }

  // Makes a write call and returns its outcome, which the caller must report to the user. If
  // `retries_unknown_outcome` is false, the call is not retried after an attempt that may have taken effect.
  template <class Response>
  client::WriteOutcome<Response> write_silently(const auto& request, bool retries_unknown_outcome = true) {
    Progress progress("waiting for a response");
    auto call = context_.call_options(progress);
    call.retries_unknown_outcome = retries_unknown_outcome;
    if constexpr (requires { request.request_id(); }) {
      call.previously_unknown = !request.request_id().empty();
    }
    return admin_ ? admin_->write<Response>(request, admin_options(call))
                  : context_.client().write<Response>(request, call);
  }
  // Makes a write call and reports its outcome. On success, `on_done(response)` prints the result. With
  // --json, the response is printed instead.
  template <class Response>
  ExitCode write(const auto& request, const std::function<void(const Response&)>& on_done) {
    return context_.finish_write(write_silently<Response>(request), on_done);
  }
  template <class Response>
  ExitCode write(const auto& request, const std::string& success_text) {
    return write<Response>(request, [&success_text](const Response&) { print_line(success_text); });
  }
  // Like write(), but does not retry after an attempt that may have taken effect. This is for methods that
  // return a new secret and have no request id. A retry could create a second hook or token, and leave the
  // first one behind with a secret that nobody knows.
  template <class Response>
  ExitCode write_once(const auto& request, const SecretAdvice& advice,
                      const std::function<void(const Response&)>& on_done) {
    const ExitCode code =
        context_.finish_write(write_silently<Response>(request, false), on_done, advice.if_unknown);
    if (code == ExitCode::done) {
      context_.record_printed_secret(advice.if_lost);
    }
    return code;
  }
  // Makes a write call, and returns the response without printing it. A CLI command that makes several writes
  // uses this method so that it can continue after a write. On failure, prints the error and returns the exit
  // code. If the outcome is unknown, `advice` is passed to CliContext::report_unknown_outcome().
  template <class Response>
  std::expected<Response, ExitCode> write_step(const auto& request, std::string_view advice) {
    const client::WriteOutcome<Response> outcome = write_silently<Response>(request);
    if (const auto* const refused = std::get_if<client::Refused>(&outcome)) {
      return std::unexpected(context_.fail(refused->error));
    }
    if (const auto* const unknown = std::get_if<client::Unknown>(&outcome)) {
      return std::unexpected(context_.report_unknown_outcome(*unknown, advice));
    }
    if (context_.interrupt_signal() != 0) {
      return std::unexpected(ExitCode::unavailable);
    }
    return std::get<client::Done<Response>>(outcome).response;
  }

  // Fetches all pages of a list, up to `limit` items, and prints each item as `format_item(item)` or as JSON.
  // `items` is the response's accessor for the repeated field.
  template <class Response, class Item>
  ExitCode list(auto&& request, const google::protobuf::RepeatedPtrField<Item>& (Response::*items)() const,
                const auto& format_item, std::uint64_t limit = UINT64_MAX) {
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
        print_line(context_.json() ? to_json(item) : format_item(item));
        --limit;
      }
      if constexpr (requires { page->incomplete(); }) {
        if (page->incomplete() && request.page_token().empty()) {
          context_.json()
              ? print_stderr(R"({"incomplete":{}})")
              : print_diagnostic("the search index is still being built, so newer messages may be missing");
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

  // Looks up a room by its name, with or without the leading #. `name` may also identify a group by its
  // members, as in "bob,carol", unless this helper acts as the operator. On failure, prints the error and
  // returns the exit code.
  [[nodiscard]] std::expected<v1::Room, ExitCode> find_room(const std::string& name, bool stale = false);
  // Returns the URL of the responding node's web app, or an empty string if the node serves none. On failure,
  // prints the error and returns the exit code.
  [[nodiscard]] std::expected<std::string, ExitCode> find_web_app_url();

 private:
  [[nodiscard]] client::AdminCallOptions admin_options(const client::CallOptions& call) const {
    return {.timeout = context_.timeout(),
            .stop = call.stop,
            .waits_for_leader = true,
            .previously_unknown = call.previously_unknown};
  }

  CliContext& context_;
  std::optional<client::AdminClient> admin_;
};

// Returns a handler for set_handler() that calls `command(rpc, *args)`. If `args` has a non-empty `data`
// field, that field names a node's data folder, and `rpc` sends its requests to the admin socket there.
auto with_rpc_helper(auto args, auto command) {
  return [args, command](CliContext& context) {
    std::string data;
    if constexpr (requires { args->data; }) {
      data = args->data;
    }
    return RpcHelper::run(context, data, [&](RpcHelper& rpc) { return command(rpc, *args); });
  };
}

}  // namespace parley::cli
