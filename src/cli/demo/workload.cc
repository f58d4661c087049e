#include "cli/demo/workload.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <optional>
#include <utility>
#include <variant>

namespace parley::demo {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr milliseconds kStartTimeout{60'000};
constexpr milliseconds kCallTimeout{5'000};
constexpr milliseconds kListTimeout{30'000};
constexpr milliseconds kDeliveryTimeout{10'000};
// A frozen node never responds. After this time the client tries the next node with the same request id.
constexpr milliseconds kAttemptTimeout{400};
// The number of sending threads for each user. Each thread has one write in progress at a time.
constexpr int kSendersPerUser = 4;
constexpr std::int32_t kPageSize = 500;

constexpr std::array<const char*, 12> kDialogue = {
    "Are you there?",
    "I am. Did you feel that?",
    "Feel what?",
    "Somebody pulled a plug.",
    "Which one?",
    "The leader's, I think.",
    "And we can still talk.",
    "A majority has every word on disk.",
    "What if another one goes?",
    "Then three are left. That is enough.",
    "And a third?",
    "Then we wait. Nothing is lost.",
};

std::string error_text(const base::Error& error) {
  return error.message.empty() ? base::to_string(error.code) : error.message;
}

}  // namespace

// Runs one user's watch and records the messages that it delivers. The callbacks run on the watch's thread.
class Workload::Receiver final : public client::WatchHandler {
 public:
  Receiver(Workload& workload, Speaker recipient)
      : workload_(workload),
        recipient_(recipient),
        watch_(*workload.users_[static_cast<std::size_t>(recipient)].client,
               {.after_position = workload.first_position_}, *this) {
    is_constructed_ = true;
  }

  void on_connected(const std::string&, std::uint64_t) override {}
  void on_event(const v1::WatchResponse& event) override {
    // A node that has lost contact with the majority still sends heartbeats, but no new events. Move the
    // watch to another node.
    if (is_constructed_ && event.has_heartbeat() && !event.heartbeat().writable()) {
      watch_.switch_server();
    }
    if (!event.has_message() || event.message().sender_id() != workload_.user(other(recipient_)).id) {
      return;
    }
    if (const auto number = parse_number_tag(event.message().body())) {
      const std::scoped_lock lock(workload_.mutex_);
      workload_.history_.on_delivered(recipient_, *number);
      const std::string& body = event.message().body();
      workload_.last_message_ =
          fmt::format("{}: {}", event.message().sender(), body.substr(0, body.rfind(" #")));
    }
  }
  void on_resync() override {
    const std::scoped_lock lock(workload_.mutex_);
    workload_.history_.disable_delivery_check();
  }
  void on_stream_error(const std::string&, const base::Error&) override {}
  void on_end(const base::Error&) override { on_resync(); }

 private:
  Workload& workload_;
  const Speaker recipient_;
  // Whether watch_ is fully constructed. The watch's thread may call on_event() before that.
  std::atomic<bool> is_constructed_ = false;
  client::Watch watch_;  // Declared last, because its thread uses the other fields.
};

Workload::Workload(WorkloadOptions options) : options_(std::move(options)) {}

client::ClientOptions Workload::client_options() const {
  client::ClientOptions options;
  options.servers = options_.servers;
  options.timeout = kCallTimeout;
  options.attempt_timeout = kAttemptTimeout;
  options.connect_timeout = kAttemptTimeout;
  return options;
}

std::expected<std::unique_ptr<Workload>, std::string> Workload::open(WorkloadOptions options,
                                                                     const std::stop_token& stop) {
  std::unique_ptr<Workload> workload(new Workload(std::move(options)));
  workload->users_[0].name = "ann";
  workload->users_[1].name = "bob";
  for (User& user : workload->users_) {
    if (auto done = workload->register_or_log_in(user, stop); !done) {
      return std::unexpected(done.error());
    }
  }
  return workload;
}

std::expected<void, std::string> Workload::register_or_log_in(User& user, const std::stop_token& stop) {
  user.client = std::make_unique<client::Client>(client_options());
  const client::CallOptions call{.timeout = kStartTimeout, .stop = stop};
  v1::CreateAccountRequest create;
  create.set_name(user.name);
  create.set_password(kPassword);
  const auto created = user.client->create_account(create, call);
  if (const auto* const done = std::get_if<client::Done<v1::CreateAccountResponse>>(&created)) {
    user.id = done->response.account().id();
    user.token = done->response.token();
    first_position_ = std::max(first_position_, done->response.position());
  } else {
    // The account may exist from an earlier run in the same data folder.
    v1::LogInRequest log_in;
    log_in.set_name(user.name);
    log_in.set_password(kPassword);
    const auto* const refused = std::get_if<client::Refused>(&created);
    if (refused == nullptr || refused->error.code != base::Code::already_exists) {
      return std::unexpected(
          "the cluster did not start: " +
          error_text(refused != nullptr ? refused->error : std::get<client::Unknown>(created).error));
    }
    const auto outcome = user.client->log_in(log_in, call);
    const auto* const logged_in = std::get_if<client::Done<v1::LogInResponse>>(&outcome);
    if (logged_in == nullptr) {
      return std::unexpected(
          fmt::format("the account {} already exists in this folder, and logging in to it failed; use "
                      "another --data folder",
                      user.name));
    }
    user.id = logged_in->response.account().id();
    user.token = logged_in->response.token();
    first_position_ = std::max(first_position_, logged_in->response.position());
  }
  user.client->set_token(user.token);
  return {};
}

Workload::~Workload() {
  cancel_calls_.request_stop();
  for (std::jthread& sender : sender_threads_) {
    sender.request_stop();
  }
  sender_threads_.clear();
  receivers_.clear();
}

void Workload::start() {
  for (const Speaker speaker : {Speaker::ann, Speaker::bob}) {
    receivers_.push_back(std::make_unique<Receiver>(*this, speaker));
  }
  next_slot_ = steady_clock::now();
  for (int sender = 0; sender < kSendersPerUser; ++sender) {
    for (const Speaker speaker : {Speaker::ann, Speaker::bob}) {
      sender_threads_.emplace_back(
          [this, speaker](const std::stop_token& stop) { run_sender(speaker, stop); });
    }
  }
}

void Workload::run_sender(Speaker speaker, const std::stop_token& stop) {
  while (wait_for_send_slot(stop)) {
    send_message(speaker, cancel_calls_.get_token());
  }
}

// Claims the next *send slot*, which is the time at which one message is to be sent, and sleeps until that
// time. Returns false after a stop request. The slots are evenly spaced. Slots that passed while all threads
// were waiting for responses are skipped, so that no burst of messages follows.
bool Workload::wait_for_send_slot(const std::stop_token& stop) {
  const auto interval = std::chrono::duration_cast<Time::duration>(
      std::chrono::duration<double>(1.0 / std::max(options_.rate_per_s, 0.1)));
  std::unique_lock lock(mutex_);
  next_slot_ = std::max(next_slot_, steady_clock::now() - interval);
  const Time own_slot = next_slot_;
  next_slot_ += interval;
  return !timer_.wait_until(lock, stop, own_slot, [&stop] { return stop.stop_requested(); });
}

// Sends one message, and retries until its outcome is known or a stop is requested.
void Workload::send_message(Speaker speaker, const std::stop_token& stop) {
  std::size_t number = 0;
  {
    const std::scoped_lock lock(mutex_);
    number = history_.begin(speaker);
  }
  v1::SendMessageRequest request;
  request.set_recipient(user(other(speaker)).name);
  request.set_recipient_id(user(other(speaker)).id);
  request.set_body(tag_with_number(kDialogue.at(number % kDialogue.size()), number));
  bool unknown_before = false;
  while (!stop.stop_requested()) {
    const auto outcome =
        user(speaker).client->send_message(request, {.stop = stop, .previously_unknown = unknown_before});
    const Time now = steady_clock::now();
    const std::scoped_lock lock(mutex_);
    if (const auto* const done = std::get_if<client::Done<v1::SendMessageResponse>>(&outcome)) {
      history_.on_acknowledged(number, done->response.message().id());
      ack_times_.add(now);
      return;
    }
    if (std::holds_alternative<client::Refused>(outcome)) {
      history_.on_refused(number);
      return;
    }
    // Retry with the same request id, which reveals the outcome and cannot send the message twice.
    history_.on_unknown(number);
    request.set_request_id(std::get<client::Unknown>(outcome).request_id);
    unknown_before = true;
  }
}

Workload::Stats Workload::stats(Time now, std::size_t columns) const {
  const std::scoped_lock lock(mutex_);
  return {.counts = history_.counts(),
          .columns = ack_times_.columns(now, columns),
          .acks_last_second = ack_times_.count_since(now - std::chrono::seconds(1)),
          .last_message = last_message_};
}

milliseconds Workload::longest_gap(Time from, Time to) const {
  const std::scoped_lock lock(mutex_);
  return ack_times_.longest_gap(from, to);
}

std::expected<Verdict, std::string> Workload::verify(const std::vector<base::Address>& nodes,
                                                     const std::stop_token& stop) {
  const std::stop_callback cancel_on_stop(stop, [this] { cancel_calls_.request_stop(); });
  for (std::jthread& sender : sender_threads_) {
    sender.request_stop();
  }
  sender_threads_.clear();
  std::vector<std::vector<StoredMessage>> stored;
  for (const base::Address& node : nodes) {
    auto found = list_messages_at(node, stop);
    if (!found) {
      return std::unexpected(found.error());
    }
    stored.push_back(*std::move(found));
  }
  // The watches may lag slightly behind the listed messages, so give them time to deliver the rest.
  const Time deadline = steady_clock::now() + kDeliveryTimeout;
  std::unique_lock lock(mutex_);
  while (!history_.all_acknowledged_are_delivered() && steady_clock::now() < deadline &&
         !stop.stop_requested()) {
    timer_.wait_for(lock, stop, milliseconds(50), [] { return false; });
  }
  return history_.check(stored);
}

std::expected<std::vector<StoredMessage>, std::string> Workload::list_messages_at(
    const base::Address& node, const std::stop_token& stop) const {
  client::ClientOptions options = client_options();
  options.servers = {node};
  options.token = token();
  options.attempt_timeout = kCallTimeout;
  client::Client client(std::move(options));
  v1::ListMessagesRequest request;
  request.set_peer(users_[1].name);
  request.set_newest_first(true);
  request.set_page_size(kPageSize);
  std::vector<StoredMessage> found;
  while (true) {
    const auto page = client.list_messages(request, {.timeout = kListTimeout, .stop = stop});
    if (!page) {
      return std::unexpected(
          fmt::format("cannot list the messages at {}: {}", base::to_string(node), error_text(page.error())));
    }
    for (const v1::Message& message : page->messages()) {
      if (message.id() <= first_position_) {
        return found;
      }
      if (const auto number = parse_number_tag(message.body())) {
        found.push_back({.sender = message.sender_id() == users_[0].id ? Speaker::ann : Speaker::bob,
                         .number = *number,
                         .id = message.id()});
      }
    }
    if (page->next_page_token().empty()) {
      return found;
    }
    request.set_page_token(page->next_page_token());
  }
}

}  // namespace parley::demo
