#include "sim/cluster/sequential_client.h"

#include <fmt/format.h>

#include <array>
#include <cstring>
#include <utility>

namespace parley::sim {
namespace {

constexpr Duration kLongestSequentialPause{40'000};
constexpr Duration kSequentialRetryPause{30'000};
constexpr Duration kSequentialAttemptTimeout{500'000};  // The deadline that the node gets for one attempt.
// The client retries after this time without a response, because a crashed node never responds.
constexpr Duration kSequentialClientTimeout{600'000};
constexpr std::uint64_t kRepeatedWritesPercent = 25;
constexpr std::uint64_t kComparisonsPercent = 30;

}  // namespace

void SequentialClient::start() {
  is_running_ = true;
  begin_later();
}

void SequentialClient::retry_after(Duration delay, std::function<void()> retry) {
  cluster_.scheduler.after(delay, [this, attempt = ++attempt_, retry = std::move(retry)] {
    if (attempt == attempt_) {
      retry();
    }
  });
}

void SequentialClient::begin_later() {
  retry_after(rng_.between(Duration(0), kLongestSequentialPause), [this] { begin(); });
}

void SequentialClient::begin() {
  if (continue_setup()) {
    return;
  }
  if (is_stopping_ || rng_.chance(kComparisonsPercent)) {
    compare_state();
  } else if (!completed_.empty() && rng_.chance(kRepeatedWritesPercent)) {
    repeat_earlier_write();
  } else {
    change_state();
  }
}

chat::RequestKey SequentialClient::new_request() {
  const std::uint64_t number = rng_.next();
  std::array<std::uint8_t, 10> random{};
  std::memcpy(random.data() + 2, &number, sizeof number);
  return {.id = base::make_request_id(cluster_.context.wall_clock().count(), random),
          .content_digest = number};
}

chat::SessionHash SequentialClient::new_session() {
  const std::uint64_t secret = rng_.next();
  chat::SessionHash session;
  std::memcpy(session.bytes.data(), &secret, sizeof secret);
  return session;
}

void SequentialClient::create_account(chat::Principal& principal, const std::string& name) {
  principal.session = new_session();
  write(chat::CreateAccount{.request = new_request(),
                            .name = name,
                            .password_hash = "$argon2id$fake",
                            .session = principal.session},
        [&principal](const chat::CommandResult& result) { principal.account = result.account; });
}

void SequentialClient::write(const chat::Command& command, OnResult on_done) {
  write_expecting(chat::Verdict::done, [command] { return command; }, std::move(on_done));
}

void SequentialClient::write_expecting(chat::Verdict expected, const MakeCommand& make_command,
                                       OnResult on_done) {
  send_until_answered(
      make_command, [this, expected, on_done = std::move(on_done)](const CompletedWrite& sent) {
        const std::size_t number = sent.command.index() + 1;
        if (sent.result.verdict != expected) {
          cluster_.history.report_violation(
              fmt::format("the {} client's command {} has verdict {} instead of {}", name_, number,
                          static_cast<int>(sent.result.verdict), static_cast<int>(expected)));
        }
        cluster_.trace.record("the {} client's command {} is acknowledged at position {}", name_, number,
                              sent.result.position.value());
        // Only a final verdict has a stored result that a retry must return.
        if (chat::is_final(expected)) {
          completed_.push_back(sent);
        }
        if (on_done) {
          on_done(sent.result);
        }
      });
}

void SequentialClient::repeat_earlier_write() {
  const CompletedWrite earlier = rng_.pick(completed_);
  const auto on_answer = [this, first = earlier.result](const CompletedWrite& repeated) {
    const chat::CommandResult& result = repeated.result;
    cluster_.history.count_event(name_ + "_command_repeated");
    if (result.verdict != first.verdict || result.position != first.position || result.room != first.room) {
      cluster_.history.report_violation(
          fmt::format("the {} client's command at position {} had another result when it was retried", name_,
                      first.position.value()));
    }
  };
  send_until_answered([command = earlier.command] { return command; }, on_answer);
}

void SequentialClient::send_until_answered(const MakeCommand& make_command, const OnAnswer& on_answer) {
  const auto retry = [this, make_command, on_answer] { send_until_answered(make_command, on_answer); };
  retry_after(kSequentialClientTimeout, retry);
  const chat::Command command = make_command();
  const auto on_result = [this, attempt = attempt_, command, retry,
                          on_answer](const base::Result<chat::CommandResult>& result) {
    if (attempt != attempt_) {
      return;
    }
    if (result) {
      on_answer({command, *result});
      begin_later();
    } else {
      retry_after(kSequentialRetryPause, retry);
    }
  };
  rng_.pick(cluster_.nodes)->write(command, kSequentialAttemptTimeout, on_result);
}

void SequentialClient::compare_state() {
  const auto retry = [this] { compare_state(); };
  retry_after(kSequentialClientTimeout, retry);
  SimulatedNode& node = *rng_.pick(cluster_.nodes);
  node.read(kSequentialAttemptTimeout, [this, &node, attempt = attempt_, retry](
                                           base::Result<chat::Reader*> reader, const node::AsOf&) {
    if (attempt != attempt_) {
      return;
    }
    const auto is_expected = reader ? has_expected_state(**reader, node) : std::unexpected(reader.error());
    if (!is_expected && (!reader || is_expected.error().code == base::Code::unavailable)) {
      retry_after(kSequentialRetryPause, retry);
      return;
    }
    cluster_.history.count_event(name_ + "_compared");
    if (!is_expected.value_or(false)) {
      cluster_.history.report_violation(
          fmt::format("at position {}, the {} client's commands have not taken effect exactly once",
                      (*reader)->applied().value(), name_));
    }
    if (is_stopping_) {
      ++attempt_;
      is_running_ = false;
    } else {
      begin_later();
    }
  });
}

}  // namespace parley::sim
