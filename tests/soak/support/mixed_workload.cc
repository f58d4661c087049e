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

// The timeout of a call. It is longer than any fault lasts.
constexpr std::chrono::minutes kUntilItIsKnown{10};
constexpr std::size_t kPage = 10;
constexpr std::size_t kMostIds = 3;

std::string crowd_name(PersonNumber person) { return fmt::format("person.{}", person); }

SeenMessage to_seen(const v1::Message& message) {
  return {.id = message.id(), .text = text_of(message.body()), .is_read = message.read()};
}

}  // namespace

class Crowd::Device {
 public:
  Device(Crowd& crowd, PersonNumber person, std::uint64_t seed, std::unique_ptr<client::Client> client)
      : crowd_(crowd), person_(person), random_(seed), client_(std::move(client)) {
    thread_ = std::jthread([this](const std::stop_token& stop) {
      while (!stop.stop_requested()) {
        act();
      }
    });
  }

  void request_stop() { thread_.request_stop(); }
  void join() { thread_.join(); }
  std::vector<Operation> history;
  std::vector<std::string> complaints;

 private:
  void act() {
    const Habits& habits = crowd_.options_.habits;
    peer_ = (person_ + 1 + below(crowd_.options_.people - 1)) % crowd_.options_.people;
    auto drawn = static_cast<std::int64_t>(below(100));
    const auto is_drawn = [&drawn](std::uint32_t percent) { return (drawn -= percent) < 0; };
    operation_ = {.person = person_, .began = steady_clock::now()};
    if (is_drawn(habits.reads)) {
      read();
    } else if (is_drawn(habits.counts)) {
      count();
    } else if (is_drawn(habits.marks) && !known_.empty()) {
      change<v1::MarkReadRequest, MarkedRead>(&client::Client::mark_read);
    } else if (is_drawn(habits.deletions) && !known_.empty()) {
      change<v1::DeleteMessagesRequest, Deleted>(&client::Client::delete_messages);
    } else {
      send();
    }
  }

  std::uint64_t below(std::uint64_t bound) { return random_() % bound; }

  void send() {
    const Text text = crowd_.next_text_++;
    v1::SendMessageRequest request;
    request.set_recipient(crowd_name(peer_));
    request.set_body(body_of(text) + std::string(crowd_.options_.padding_bytes, ' '));
    const auto outcome = client_->send_message(request);
    if (const auto* const done = std::get_if<client::Done<v1::SendMessageResponse>>(&outcome)) {
      crowd_.acknowledge();
      keep(done->answer.position(), Sent{.recipient = peer_, .text = text});
    } else {
      complain(outcome);
    }
  }

  void read() {
    v1::ListMessagesRequest request;
    request.set_peer(crowd_name(peer_));
    request.set_newest_first(true);
    request.set_page_size(kPage);
    const auto page = client_->list_messages(request);
    if (!page) {
      complain(page.error());
      return;
    }
    ReadConversation read{.peer = peer_, .at_most = kPage};
    std::ranges::transform(page->messages(), std::back_inserter(read.seen), to_seen);
    known_ = read.seen;
    keep(page->as_of().position(), std::move(read));
  }

  void count() {
    const auto unread = client_->get_unread_counts({});
    if (unread) {
      keep(unread->as_of().position(), CountedUnread{.total = unread->total()});
    } else {
      complain(unread.error());
    }
  }

  // Marks as read, or deletes, a few of the messages that this device read last. The user's other device may
  // already have changed them.
  template <class Request, class Change, class Response>
  void change(client::WriteOutcome<Response> (client::Client::*method)(Request, const client::CallOptions&)) {
    Change change;
    for (std::size_t i = 0; i < kMostIds; ++i) {
      change.asked.push_back(known_[below(known_.size())].id);
    }
    std::ranges::sort(change.asked);
    const auto [first, last] = std::ranges::unique(change.asked);
    change.asked.erase(first, last);
    Request request;
    request.mutable_message_ids()->Add(change.asked.begin(), change.asked.end());
    const auto outcome = (client_.get()->*method)(request, {});
    const auto* const refused = std::get_if<client::Refused>(&outcome);
    if (const auto* const done = std::get_if<client::Done<Response>>(&outcome)) {
      const auto& ids = done->answer.message_ids();
      change.done.assign(ids.begin(), ids.end());
      keep(done->answer.position(), std::move(change));
    } else if (refused != nullptr && refused->error.is_final()) {
      keep(refused->error.position.value(), std::move(change));
    } else {
      complain(outcome);
    }
  }

  template <class What>
  void keep(std::uint64_t position, What what) {
    operation_.ended = steady_clock::now();
    operation_.position = position;
    operation_.what = std::move(what);
    history.push_back(std::move(operation_));
  }

  template <class Outcome>
  void complain(const Outcome& outcome) {
    const auto* const refused = std::get_if<client::Refused>(&outcome);
    complain(refused != nullptr ? refused->error : std::get<client::Unknown>(outcome).error);
  }
  void complain(const base::Error& error) {
    complaints.push_back(fmt::format("person {}: {} {}: {}", person_, base::to_string(error.code),
                                     error.reason, error.message));
  }

  Crowd& crowd_;
  const PersonNumber person_;
  std::mt19937_64 random_;
  std::unique_ptr<client::Client> client_;
  PersonNumber peer_ = 0;
  Operation operation_;
  std::vector<SeenMessage> known_;  // The result of this device's last read.
  std::jthread thread_;
};

Crowd::Crowd(const Cluster& cluster, CrowdOptions options) : options_(std::move(options)) {
  const auto everywhere = cluster.client();
  for (PersonNumber person = 0; person < options_.people; ++person) {
    tokens_.push_back(sign_up(*everywhere, crowd_name(person)));
  }
  last_acknowledged_ = steady_clock::now();
  std::mt19937_64 random(options_.seed);
  for (std::uint32_t device = 0; device < options_.devices; ++device) {
    for (PersonNumber person = 0; person < options_.people; ++person) {
      const bool asks_one = device == 1 && !options_.single_nodes.empty();
      auto client_options =
          asks_one ? cluster.client_options({options_.single_nodes[person % options_.single_nodes.size()]})
                   : cluster.client_options();
      client_options.token = tokens_[person];
      client_options.timeout = kUntilItIsKnown;
      // Keep attempts short, because a frozen node blocks each of its callers for a whole attempt.
      client_options.attempt_timeout = milliseconds(1'000);
      client_options.skip.first = milliseconds(2'000);
      devices_.push_back(std::make_unique<Device>(
          *this, person, random(), std::make_unique<client::Client>(std::move(client_options))));
    }
  }
}

Crowd::~Crowd() { finish(); }

void Crowd::finish() {
  for (const auto& device : devices_) {
    device->request_stop();
  }
  for (const auto& device : devices_) {
    device->join();
    std::ranges::move(device->history, std::back_inserter(history_));
    std::ranges::move(device->complaints, std::back_inserter(complaints_));
  }
  devices_.clear();
}

void Crowd::acknowledge() {
  const std::scoped_lock lock(mutex_);
  const auto now = steady_clock::now();
  longest_gap_ = std::max(longest_gap_, now - last_acknowledged_);
  last_acknowledged_ = now;
  ++acknowledged_;
}

milliseconds Crowd::take_longest_gap() {
  const std::scoped_lock lock(mutex_);
  return std::chrono::duration_cast<milliseconds>(std::exchange(longest_gap_, steady_clock::duration(0)));
}

void Crowd::wait_for_more(std::uint64_t sends) const {
  const std::uint64_t wanted = acknowledged_ + sends;
  EXPECT_TRUE(wait_until([&] { return acknowledged_ >= wanted; }, std::chrono::minutes(2)))
      << "nothing more was acknowledged";
}

std::map<int, Inboxes> Crowd::inboxes_at(Cluster& cluster, const std::vector<int>& nodes) const {
  std::uint64_t last = 0;
  for (const Operation& operation : history_) {
    last = std::max(last, operation.position);
  }
  cluster.wait_until_applied(nodes, last);
  std::map<int, Inboxes> all;
  for (const int node : nodes) {
    const auto here = cluster.client({node});
    for (PersonNumber person = 0; person < options_.people; ++person) {
      here->set_token(tokens_[person]);
      auto& inbox = all[node][person];
      v1::ListMessagesRequest request;
      request.set_page_size(500);
      // Use a stale read, because a node that cannot read its own state would forward a linearizable read to
      // the leader.
      request.set_stale(true);
      do {
        const auto page = here->list_messages(request);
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
