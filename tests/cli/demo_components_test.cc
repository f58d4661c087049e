// Tests the components of `parley demo`: the write history checker, the automatic script, the timeline and
// the peer proxies.
#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <string>
#include <vector>

#include "cli/demo/auto_script.h"
#include "cli/demo/peer_proxies.h"
#include "cli/demo/socket_owner.h"
#include "cli/demo/timeline.h"
#include "cli/demo/write_history.h"
#include "tests/support/wait_until.h"

namespace parley::demo {
namespace {

using std::chrono::milliseconds;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using testing::wait_until;

// Starts with three writes that were acknowledged and delivered, and one write that was refused.
class WriteHistoryTest : public ::testing::Test {
 protected:
  WriteHistoryTest() {
    for (const std::uint64_t id : {10U, 11U, 12U}) {
      const std::size_t number = history_.begin(Speaker::ann);
      history_.on_acknowledged(number, id);
      history_.on_delivered(Speaker::bob, number);
    }
    history_.on_refused(history_.begin(Speaker::bob));
  }
  [[nodiscard]] static std::vector<StoredMessage> correct_messages() {
    return {{Speaker::ann, 0, 10}, {Speaker::ann, 1, 11}, {Speaker::ann, 2, 12}};
  }
  WriteHistory history_;
};

TEST_F(WriteHistoryTest, CorrectHistoryIsClean) {
  const Verdict verdict = history_.check({correct_messages(), correct_messages()});
  EXPECT_TRUE(verdict.is_clean());
  EXPECT_THAT(verdict.violations, ElementsAre());
  EXPECT_EQ(verdict.counts.sent, 4);
  EXPECT_EQ(verdict.counts.acknowledged, 3);
  EXPECT_EQ(verdict.counts.refused, 1);
}

TEST_F(WriteHistoryTest, LostWriteIsReportedOnceForAllNodes) {
  auto incomplete = correct_messages();
  incomplete.erase(incomplete.begin() + 1);
  const Verdict verdict = history_.check({correct_messages(), incomplete, incomplete});
  EXPECT_EQ(verdict.lost, 1);
  EXPECT_FALSE(verdict.is_clean());
  EXPECT_THAT(verdict.violations, ElementsAre(HasSubstr("#1 was acknowledged as message 11, and node 2")));
}

TEST_F(WriteHistoryTest, DuplicateIsReported) {
  auto twice = correct_messages();
  twice.push_back({Speaker::ann, 2, 13});
  const Verdict verdict = history_.check({twice});
  EXPECT_EQ(verdict.duplicated, 1);
  EXPECT_THAT(verdict.violations, ElementsAre(HasSubstr("#2 is stored 2 times")));
}

TEST_F(WriteHistoryTest, DeliveredTwiceIsDuplicateAndNeverDeliveredIsLost) {
  history_.on_delivered(Speaker::bob, 0);
  history_.on_acknowledged(history_.begin(Speaker::bob), 14);
  EXPECT_FALSE(history_.all_acknowledged_are_delivered());
  auto stored = correct_messages();
  stored.push_back({Speaker::bob, 4, 14});
  const Verdict verdict = history_.check({stored});
  EXPECT_EQ(verdict.duplicated, 1);
  EXPECT_EQ(verdict.lost, 1);
  history_.disable_delivery_check();
  EXPECT_EQ(history_.check({stored}).lost, 0) << "the watch reported that it skipped events";
}

TEST_F(WriteHistoryTest, ReportsChangedIdStoredRefusalAndWrongOrder) {
  auto moved = correct_messages();
  moved[0].id = 20;
  moved.push_back({Speaker::bob, 3, 9});
  const Verdict verdict = history_.check({moved});
  EXPECT_EQ(verdict.lost, 1) << "the stored message differs from the acknowledged one";
  EXPECT_EQ(verdict.resurrected, 1);
  EXPECT_EQ(verdict.misordered, 1)
      << "the send began after message 12 was acknowledged, but is ordered before it";
}

TEST_F(WriteHistoryTest, IgnoresMessagesTypedByUsers) {
  auto stored = correct_messages();
  stored.push_back({Speaker::bob, 1, 15});
  stored.push_back({Speaker::ann, 99, 16});
  EXPECT_TRUE(history_.check({stored}).is_clean());
  EXPECT_EQ(parse_number_tag(tag_with_number("And yet we talk.", 17)), 17);
  EXPECT_FALSE(parse_number_tag("hello #1 fan"));
  EXPECT_FALSE(parse_number_tag("hello"));
}

TEST_F(WriteHistoryTest, UnknownOutcomeCountsAsResolvedOnceAcknowledged) {
  const std::size_t number = history_.begin(Speaker::bob);
  history_.on_unknown(number);
  history_.on_unknown(number);
  EXPECT_EQ(history_.counts().resolved, 0);
  EXPECT_EQ(history_.counts().pending, 1);
  history_.on_acknowledged(number, 30);
  EXPECT_EQ(history_.counts().resolved, 1);
  EXPECT_EQ(history_.counts().pending, 0);
}

TEST(DemoScript, WaitsForStableClusterBetweenActions) {
  auto script = Script::parse("lb", milliseconds(1'000));
  ASSERT_TRUE(script);
  const Time begin{std::chrono::seconds(100)};
  const auto at = [begin](int ms) { return begin + milliseconds(ms); };
  EXPECT_FALSE(script->due_action(at(0), true));
  EXPECT_EQ(script->due_action(at(1'000), true), Action::kill_leader);
  script->advance(at(1'000));
  EXPECT_FALSE(script->due_action(at(1'500), false));
  EXPECT_FALSE(script->due_action(at(5'000), true)) << "the fault-free period has only just begun";
  EXPECT_EQ(script->due_action(at(6'000), true), Action::bring_back);
  script->advance(at(6'000));
  EXPECT_EQ(script->due_action(at(70'000), false), Action::quit) << "the script does not wait forever";
  EXPECT_FALSE(Script::parse("lx", milliseconds(1)));
}

TEST(DemoScript, KeepsAPauseThatIsLongerThanTheWaitForStability) {
  auto script = Script::parse("l", std::chrono::minutes(5));
  ASSERT_TRUE(script);
  const Time begin{std::chrono::seconds(100)};
  EXPECT_FALSE(script->due_action(begin, true));
  EXPECT_FALSE(script->due_action(begin + std::chrono::minutes(4), true));
  EXPECT_EQ(script->due_action(begin + std::chrono::minutes(5), true), Action::kill_leader);
}

TEST(DemoScript, SkipsActionThatStaysImpossible) {
  auto script = Script::parse("aw", milliseconds(0));
  ASSERT_TRUE(script);
  const Time begin{std::chrono::seconds(100)};
  EXPECT_EQ(script->due_action(begin, true), Action::add);
  EXPECT_FALSE(script->should_skip(begin + milliseconds(9'000)));
  EXPECT_EQ(script->due_action(begin + milliseconds(10'000), true), Action::add);
  EXPECT_TRUE(script->should_skip(begin + milliseconds(10'000)));
  script->advance(begin + milliseconds(10'000));
  EXPECT_EQ(script->due_action(begin + milliseconds(10'100), true), Action::wipe);
  EXPECT_FALSE(script->should_skip(begin + milliseconds(10'100)));
}

TEST(DemoTimeline, MeasuresGapOfEachFaultSeparately) {
  const Time begin{std::chrono::seconds(100)};
  Timeline story(begin);
  story.add({.time = begin, .text = "killed node 1", .is_fault = true});
  story.add({.time = begin + milliseconds(500), .text = "restarted node 1"});
  story.add({.time = begin + milliseconds(900), .text = "killed node 2", .is_fault = true});
  story.update_gaps(begin + milliseconds(1'000),
                    [](Time from, Time to) { return std::chrono::duration_cast<milliseconds>(to - from); });
  const auto lines = story.lines();
  EXPECT_EQ(lines[0].longest_gap, milliseconds(900)) << "the gap is measured up to the next fault";
  EXPECT_FALSE(lines[1].longest_gap);
  EXPECT_EQ(lines[2].longest_gap, milliseconds(100));
}

// Owns a TCP socket and closes it on destruction.
class Socket {
 public:
  explicit Socket(int descriptor) : fd_(descriptor) {}
  ~Socket() { ::close(fd_); }
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;
  [[nodiscard]] int fd() const { return fd_; }

  static sockaddr_in loopback(std::uint16_t port) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    return address;
  }
  [[nodiscard]] std::uint16_t listen() const {
    sockaddr_in address = loopback(0);
    socklen_t size = sizeof(address);
    auto* const generic = reinterpret_cast<sockaddr*>(&address);
    EXPECT_EQ(::bind(fd_, generic, size), 0);
    EXPECT_EQ(::listen(fd_, 8), 0);
    ::getsockname(fd_, generic, &size);
    return ntohs(address.sin_port);
  }
  [[nodiscard]] bool dial(std::uint16_t port) const {
    const sockaddr_in address = loopback(port);
    return ::connect(fd_, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0;
  }
  void send_text(const std::string& text) const {
    EXPECT_EQ(::send(fd_, text.data(), text.size(), MSG_NOSIGNAL), static_cast<ssize_t>(text.size()));
  }
  // Returns up to 100 of the bytes that have arrived, without blocking. Returns "(closed)" at the end of the
  // stream.
  [[nodiscard]] std::string receive_available() const {
    std::array<char, 100> buffer{};
    const ssize_t received_bytes = ::recv(fd_, buffer.data(), buffer.size(), MSG_DONTWAIT);
    return received_bytes < 0    ? ""
           : received_bytes == 0 ? "(closed)"
                                 : std::string(buffer.data(), static_cast<std::size_t>(received_bytes));
  }

 private:
  int fd_;
};

Socket new_socket() { return Socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)); }

// The test process plays both nodes: it dials as node 1 and listens as node 2.
class PeerProxiesTest : public ::testing::Test {
 protected:
  PeerProxiesTest() : port_(listener_.listen()) {
    const base::Address nowhere{"127.0.0.1", 1};
    auto opened = PeerProxies::open({{.client = nowhere, .http = nowhere, .peer = nowhere},
                                     {.client = nowhere, .http = nowhere, .peer = {"127.0.0.1", port_}}});
    EXPECT_TRUE(opened);
    proxies_ = *std::move(opened);
    proxies_->on_node_started(1, ::getpid());
  }
  [[nodiscard]] std::uint16_t proxy_port(int node) const {
    return proxies_->addresses(node).advertised_peer.port;
  }
  [[nodiscard]] Socket accept() const {
    return Socket(::accept4(listener_.fd(), nullptr, nullptr, SOCK_CLOEXEC));
  }
  [[nodiscard]] static bool receives(const Socket& socket, const std::string& text) {
    std::string all;
    return wait_until([&] { return (all += socket.receive_available()) == text; });
  }
  [[nodiscard]] bool has_pending_connection() const {
    pollfd file{.fd = listener_.fd(), .events = POLLIN, .revents = 0};
    return ::poll(&file, 1, 0) == 1;
  }
  Socket listener_ = new_socket();
  std::uint16_t port_;
  std::unique_ptr<PeerProxies> proxies_;
};

TEST_F(PeerProxiesTest, ForwardBothWaysAndPropagateClose) {
  const Socket dialler = new_socket();
  ASSERT_TRUE(dialler.dial(proxy_port(2)));
  {
    const Socket node = accept();
    dialler.send_text("hello");
    EXPECT_TRUE(receives(node, "hello"));
    node.send_text("yes?");
    EXPECT_TRUE(receives(dialler, "yes?"));
  }
  EXPECT_TRUE(receives(dialler, "(closed)"));
}

TEST_F(PeerProxiesTest, CutLinkHoldsBytesUntilHealed) {
  const Socket dialler = new_socket();
  ASSERT_TRUE(dialler.dial(proxy_port(2)));
  const Socket node = accept();
  dialler.send_text("before");
  ASSERT_TRUE(receives(node, "before"));
  proxies_->cut(1);
  dialler.send_text("while it is cut");
  // A connection that is opened during the cut must also be held until the link is healed.
  const Socket late = new_socket();
  ASSERT_TRUE(late.dial(proxy_port(2)));
  late.send_text("late");
  std::size_t polls = 0;
  EXPECT_TRUE(wait_until([&] {
    EXPECT_EQ(node.receive_available(), "") << "no data passes, and the connection stays open";
    EXPECT_FALSE(has_pending_connection()) << "no connection gets through";
    return ++polls > 30;
  }));
  proxies_->heal(1);
  EXPECT_TRUE(receives(node, "while it is cut"));
  const Socket second = accept();
  EXPECT_TRUE(receives(second, "late"));
}

TEST_F(PeerProxiesTest, CloseConnectionsToDeadNodeOrFromUnknownProcess) {
  const Socket to_dead = new_socket();
  ASSERT_TRUE(to_dead.dial(proxy_port(1))) << "nothing listens behind the proxy";
  EXPECT_TRUE(receives(to_dead, "(closed)"));
  // The proxy identifies the dialling node by its process id. The fixture has registered the test process as
  // node 1. Registering pid 1 in its place makes the test process unknown, so the proxy must close the
  // connections that the test opens.
  proxies_->on_node_started(1, 1);
  const Socket stranger = new_socket();
  ASSERT_TRUE(stranger.dial(proxy_port(2)));
  EXPECT_TRUE(receives(stranger, "(closed)"));
}

TEST(SocketOwner, IsFoundAmongTheCandidatesOnly) {
  const Socket listener = new_socket();
  const Socket dialler = new_socket();
  ASSERT_TRUE(dialler.dial(listener.listen()));
  const Socket accepted(::accept4(listener.fd(), nullptr, nullptr, SOCK_CLOEXEC));
  const std::array<pid_t, 2> with = {1, ::getpid()};
  const std::array<pid_t, 1> without = {1};
  EXPECT_EQ(owner_of_other_end(accepted.fd(), with), ::getpid());
  EXPECT_FALSE(owner_of_other_end(accepted.fd(), without));
}

}  // namespace
}  // namespace parley::demo
