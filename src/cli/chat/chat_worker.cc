#include "cli/chat/chat_worker.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "base/text/ascii_case.h"

namespace parley::cli {
namespace {

// How long the worker keeps trying to send a message, or to fetch the history or the list of slash commands.
// This is longer than the CLI's default timeout, so that a short outage does not lose a typed message.
constexpr std::chrono::seconds kSendTimeout{60};

}  // namespace

bool is_slash_command_named(std::string_view word, std::string_view name) {
  return word.starts_with('/') && base::equals_ignoring_case(word.substr(1), name);
}

ChatWorker::ChatWorker(client::Client& client, ChatParties parties, Mailbox& mailbox, ChatCallbacks callbacks)
    : client_(client),
      parties_(std::move(parties)),
      mailbox_(mailbox),
      callbacks_(std::move(callbacks)),
      thread_([this](const std::stop_token& stop) { run(stop); }) {}

ChatWorker::~ChatWorker() { stop(); }

void ChatWorker::stop() {
  thread_.request_stop();
  if (thread_.joinable()) {
    thread_.join();
  }
}

void ChatWorker::enqueue(Job job) {
  {
    const std::scoped_lock lock(mutex_);
    jobs_.push_back(std::move(job));
  }
  has_jobs_.notify_one();
}

void ChatWorker::run(const std::stop_token& stop) {
  while (true) {
    Job job;
    {
      std::unique_lock lock(mutex_);
      has_jobs_.wait(lock, stop, [this] { return !jobs_.empty(); });
      // The queued jobs also run after a stop request. Each job sees the stop request and ends at once. A job
      // that was to send a message then reports that the message was not sent.
      if (jobs_.empty()) {
        return;
      }
      job = std::move(jobs_.front());
      jobs_.pop_front();
    }
    job(stop);
  }
}

void ChatWorker::send(std::string body) {
  enqueue([this, body = std::move(body)](const std::stop_token& stop) { send_now(body, stop); });
}

void ChatWorker::send_now(const std::string& body, const std::stop_token& stop) {
  if (stop.stop_requested()) {
    const client::Refused refused{base::refused(
        base::Code::cancelled, "LEFT", "you left the chat while this message was waiting to be sent")};
    mailbox_.post([this, body, refused] { callbacks_.on_sent(body, refused); });
    return;
  }
  v1::SendMessageRequest request;
  request.set_room_id(parties_.room_id);
  request.set_recipient(parties_.room_id == 0 ? parties_.peer : "");
  // Also send the recipient's id, so that the message cannot go to a different account that has taken over
  // the recipient's name (docs/protocol.md, rule 17).
  request.set_recipient_id(parties_.peer_id);
  request.set_body(body);
  client::CallOptions call{.timeout = kSendTimeout, .stop = stop};
  call.on_retry = [this, body, reported_outcome = std::optional<base::Outcome>()](
                      const client::RetryInfo& retry) mutable {
    if (std::exchange(reported_outcome, retry.error.outcome) != retry.error.outcome) {
      mailbox_.post([this, body, retry] { callbacks_.on_retry(body, retry); });
    }
  };
  auto outcome = std::make_shared<SendOutcome>(client_.send_message(request, call));
  mailbox_.post([this, body, outcome] { callbacks_.on_sent(body, *outcome); });
}

base::Result<std::vector<v1::SlashCommand>> ChatWorker::list_slash_commands(const std::stop_token& stop) {
  const client::CallOptions call{.timeout = kSendTimeout, .stop = stop};
  v1::ListSlashCommandsRequest request;
  request.set_conversation_id(parties_.room_id);
  if (parties_.room_id == 0) {
    // The request needs the direct conversation's id, which the API returns only as a field of the
    // conversation's messages. So fetch one message to get the id.
    v1::ListMessagesRequest any_message;
    any_message.set_peer(parties_.peer);
    any_message.set_page_size(1);
    const auto page = client_.list_messages(any_message, call);
    if (!page) {
      return std::unexpected(page.error());
    }
    if (page->messages().empty()) {
      return {};
    }
    request.set_conversation_id(page->messages(0).conversation_id());
  }
  const auto response = client_.read<v1::ListSlashCommandsResponse>(request, call);
  if (response) {
    return std::vector<v1::SlashCommand>(response->commands().begin(), response->commands().end());
  }
  if (response.error().code == base::Code::unimplemented) {
    return {};  // The node runs a release that has no slash commands.
  }
  return std::unexpected(response.error());
}

void ChatWorker::send_slash_command(std::string body) {
  enqueue([this, body = std::move(body)](const std::stop_token& stop) {
    // The list is not cached, because an admin may add a command while the chat is open.
    const auto commands = list_slash_commands(stop);
    const std::string_view word = std::string_view(body).substr(0, body.find(' '));
    const auto is_typed = [word](const auto& command) {
      return is_slash_command_named(word, command.name());
    };
    if (!commands) {
      const client::Refused refused{commands.error()};
      mailbox_.post([this, body, refused] { callbacks_.on_sent(body, refused); });
    } else if (std::ranges::any_of(*commands, is_typed)) {
      send_now(body, stop);
    } else {
      mailbox_.post([this, body] { callbacks_.on_unknown_command(body); });
    }
  });
}

void ChatWorker::fetch_slash_commands() {
  enqueue([this](const std::stop_token& stop) {
    const auto commands = list_slash_commands(stop);
    if (!stop.stop_requested()) {
      mailbox_.post([this, commands] { callbacks_.on_slash_commands(commands); });
    }
  });
}

void ChatWorker::mark_read(std::vector<std::uint64_t> ids) {
  enqueue([this, ids = std::move(ids)](const std::stop_token& stop) {
    if (parties_.room_id != 0) {
      v1::MarkRoomReadRequest request;
      request.set_room_id(parties_.room_id);
      request.set_up_to(std::ranges::max(ids));
      client_.write<v1::MarkRoomReadResponse>(request, {.stop = stop});
      return;
    }
    v1::MarkReadRequest request;
    request.mutable_message_ids()->Add(ids.begin(), ids.end());
    // A failure is not reported, because its only effect is that the messages stay unread.
    [[maybe_unused]] const auto outcome = client_.mark_read(request, {.stop = stop});
  });
}

void ChatWorker::fetch_history(std::int32_t count) {
  enqueue([this, count](const std::stop_token& stop) {
    v1::ListMessagesRequest request;
    request.set_conversation_id(parties_.room_id);
    request.set_peer(parties_.room_id == 0 ? parties_.peer : "");
    request.set_newest_first(true);
    request.set_page_size(count);
    const auto response = client_.list_messages(request, {.timeout = kSendTimeout, .stop = stop});
    base::Result<std::vector<v1::Message>> history;
    if (response) {
      history->assign(response->messages().rbegin(), response->messages().rend());
    } else {
      history = std::unexpected(response.error());
    }
    mailbox_.post([this, history] { callbacks_.on_history(history); });
  });
}

}  // namespace parley::cli
