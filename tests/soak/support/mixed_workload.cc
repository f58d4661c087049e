#include "tests/soak/support/mixed_workload.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <iterator>
#include <random>
#include <thread>
#include <utility>
#include <variant>

#include "client/client.h"
#include "tests/process/support/send_workload.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

// The timeout of a call, including its retries. It outlasts any fault, so that each call's outcome is known.
constexpr std::chrono::minutes kCallTimeout{10};
constexpr std::size_t kReadPageSize = 10;
constexpr std::size_t kMaxIdsPerChange = 3;

std::string user_name(UserNumber user) { return fmt::format("person.{}", user); }

SeenMessage to_seen(const v1::Message& message) {
  return {.id = message.id(), .number = message_number_of(message.body()), .is_read = message.read()};
}

}  // namespace

class MixedWorkload::Device {
 public:
  Device(MixedWorkload& workload, UserNumber user, std::uint64_t seed, std::unique_ptr<client::Client> client)
      : workload_(workload), user_(user), random_(seed), client_(std::move(client)) {
    thread_ = std::jthread([this](const std::stop_token& stop) {
      while (!stop.stop_requested()) {
        run_operation();
      }
    });
  }

  void request_stop() { thread_.request_stop(); }
  void join() { thread_.join(); }
  std::vector<Operation> history;
  std::vector<std::string> errors;

 private:
  void run_operation() {
    const OperationMix& mix = workload_.options_.mix;
    peer_ =
        static_cast<UserNumber>((user_ + 1 + below(workload_.options_.users - 1)) % workload_.options_.users);
    auto drawn = static_cast<std::int64_t>(below(100));
    const auto is_drawn = [&drawn](std::uint32_t percent) { return (drawn -= percent) < 0; };
    operation_ = {.user = user_, .began = steady_clock::now()};
    if (is_drawn(mix.reads)) {
      read();
    } else if (is_drawn(mix.counts)) {
      count();
    } else if (is_drawn(mix.marks) && !last_read_.empty()) {
      change<v1::MarkReadRequest, MarkedRead>(&client::Client::mark_read);
    } else if (is_drawn(mix.deletions) && !last_read_.empty()) {
      change<v1::DeleteMessagesRequest, Deleted>(&client::Client::delete_messages);
    } else {
      send();
    }
  }

  std::uint64_t below(std::uint64_t bound) { return random_() % bound; }

  void send() {
    const MessageNumber number = workload_.next_message_number_++;
    v1::SendMessageRequest request;
    request.set_recipient(user_name(peer_));
    request.set_body(body_of(number) + std::string(workload_.options_.padding_bytes, ' '));
    const auto outcome = client_->send_message(request);
    if (const auto* const done = std::get_if<client::Done<v1::SendMessageResponse>>(&outcome)) {
      workload_.record_acknowledgement();
      record(done->response.position(), Sent{.recipient = peer_, .number = number});
    } else {
      add_error(outcome);
    }
  }

  void read() {
    v1::ListMessagesRequest request;
    request.set_peer(user_name(peer_));
    request.set_newest_first(true);
    request.set_page_size(kReadPageSize);
    const auto page = client_->list_messages(request);
    if (!page) {
      add_error(page.error());
      return;
    }
    ReadConversation read{.peer = peer_, .limit = kReadPageSize};
    std::ranges::transform(page->messages(), std::back_inserter(read.seen), to_seen);
    last_read_ = read.seen;
    record(page->as_of().position(), std::move(read));
  }

  void count() {
    const auto unread = client_->get_unread_counts({});
    if (unread) {
      record(unread->as_of().position(), CountedUnread{.total = unread->total()});
    } else {
      add_error(unread.error());
    }
  }

  // Marks as read, or deletes, a few of the messages that this device's last read returned. Any device of the
  // user, including this one, may have marked or deleted those messages since.
  template <class Request, class Change, class Response>
  void change(client::WriteOutcome<Response> (client::Client::*method)(Request, const client::CallOptions&)) {
    Change change;
    for (std::size_t i = 0; i < kMaxIdsPerChange; ++i) {
      change.requested_ids.push_back(last_read_[below(last_read_.size())].id);
    }
    std::ranges::sort(change.requested_ids);
    const auto [first, last] = std::ranges::unique(change.requested_ids);
    change.requested_ids.erase(first, last);
    Request request;
    request.mutable_message_ids()->Add(change.requested_ids.begin(), change.requested_ids.end());
    const auto outcome = (client_.get()->*method)(request, {});
    const auto* const refused = std::get_if<client::Refused>(&outcome);
    if (const auto* const done = std::get_if<client::Done<Response>>(&outcome)) {
      const auto& ids = done->response.message_ids();
      change.applied_ids.assign(ids.begin(), ids.end());
      record(done->response.position(), std::move(change));
    } else if (refused != nullptr && refused->error.is_final()) {
      record(refused->error.position.value(), std::move(change));
    } else {
      add_error(outcome);
    }
  }

  template <class Details>
  void record(std::uint64_t position, Details details) {
    operation_.ended = steady_clock::now();
    operation_.position = position;
    operation_.details = std::move(details);
    history.push_back(std::move(operation_));
  }

  template <class Outcome>
  void add_error(const Outcome& outcome) {
    const auto* const refused = std::get_if<client::Refused>(&outcome);
    add_error(refused != nullptr ? refused->error : std::get<client::Unknown>(outcome).error);
  }
  void add_error(const base::Error& error) {
    errors.push_back(
        fmt::format("person {}: {} {}: {}", user_, base::to_string(error.code), error.reason, error.message));
  }

  MixedWorkload& workload_;
  const UserNumber user_;
  std::mt19937_64 random_;
  std::unique_ptr<client::Client> client_;
  UserNumber peer_ = 0;
  Operation operation_;
  std::vector<SeenMessage> last_read_;  // The result of this device's last read.
  std::jthread thread_;
};

MixedWorkload::MixedWorkload(const Cluster& cluster, MixedWorkloadOptions options)
    : options_(std::move(options)) {
  const auto any_node = cluster.client();
  for (UserNumber user = 0; user < options_.users; ++user) {
    tokens_.push_back(sign_up(*any_node, user_name(user)));
  }
  last_acknowledged_ = steady_clock::now();
  std::mt19937_64 random(options_.seed);
  for (std::uint32_t device = 0; device < options_.devices; ++device) {
    for (UserNumber user = 0; user < options_.users; ++user) {
      const bool uses_single_node = device == 1 && !options_.single_nodes.empty();
      auto client_options =
          uses_single_node
              ? cluster.client_options({options_.single_nodes[user % options_.single_nodes.size()]})
              : cluster.client_options();
      client_options.token = tokens_[user];
      client_options.timeout = kCallTimeout;
      // Keep attempts short, because a frozen node blocks each of its callers for a whole attempt.
      client_options.attempt_timeout = milliseconds(1'000);
      client_options.skip_times.initial = milliseconds(2'000);
      devices_.push_back(std::make_unique<Device>(
          *this, user, random(), std::make_unique<client::Client>(std::move(client_options))));
    }
  }
}

MixedWorkload::~MixedWorkload() { finish(); }

void MixedWorkload::finish() {
  for (const auto& device : devices_) {
    device->request_stop();
  }
  for (const auto& device : devices_) {
    device->join();
    std::ranges::move(device->history, std::back_inserter(history_));
    std::ranges::move(device->errors, std::back_inserter(errors_));
  }
  devices_.clear();
}

void MixedWorkload::record_acknowledgement() {
  const std::scoped_lock lock(mutex_);
  const auto now = steady_clock::now();
  longest_gap_ = std::max(longest_gap_, now - last_acknowledged_);
  last_acknowledged_ = now;
  ++acknowledged_;
}

milliseconds MixedWorkload::take_longest_gap() {
  const std::scoped_lock lock(mutex_);
  return std::chrono::duration_cast<milliseconds>(std::exchange(longest_gap_, steady_clock::duration(0)));
}

void MixedWorkload::wait_for_more(std::uint64_t sends) const {
  const std::uint64_t target = acknowledged_ + sends;
  EXPECT_TRUE(wait_until([&] { return acknowledged_ >= target; }, std::chrono::minutes(2)))
      << "nothing more was acknowledged";
}

std::map<int, Inboxes> MixedWorkload::inboxes_at(Cluster& cluster, const std::vector<int>& nodes) const {
  std::uint64_t last = 0;
  for (const Operation& operation : history_) {
    last = std::max(last, operation.position);
  }
  cluster.wait_until_applied(nodes, last);
  std::map<int, Inboxes> all;
  for (const int node : nodes) {
    const auto node_client = cluster.client({node});
    for (UserNumber user = 0; user < options_.users; ++user) {
      node_client->set_token(tokens_[user]);
      auto& inbox = all[node][user];
      v1::ListMessagesRequest request;
      request.set_page_size(500);
      // Use a stale read, so that the result comes from this node's own state. A node with an unreadable
      // state would forward a linearizable read to the leader, and the test would not notice the damage.
      request.set_stale(true);
      do {
        const auto page = node_client->list_messages(request);
        EXPECT_TRUE(page.has_value()) << "node " << node << ": " << (page ? "" : page.error().message);
        if (!page) {
          break;
        }
        std::ranges::transform(page->messages(), std::back_inserter(inbox), to_seen);
        request.set_page_token(page->next_page_token());
      } while (!request.page_token().empty());
    }
  }
  return all;
}

}  // namespace parley::testing
