// Tests that Watch delivers each event once and in order, even if a stream fails, goes silent or is served by
// a node that is cut off. The tests use scripted servers.
#include "client/watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "tests/client/line_log.h"
#include "tests/client/scripted_server.h"
#include "tests/support/wait_until.h"

namespace parley::client {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::refused_status;
using testing::Script;
using testing::ScriptedServer;
using Writer = grpc::ServerWriter<v1::WatchResponse>;
using ::testing::ElementsAre;

v1::WatchResponse heartbeat(std::uint64_t position, const std::string& cluster = "c1") {
  v1::WatchResponse response;
  response.set_position(position);
  response.mutable_heartbeat()->mutable_as_of()->set_cluster_id(cluster);
  response.mutable_heartbeat()->set_writable(true);
  return response;
}
// Returns the heartbeat of a node that has not heard from a majority for five seconds.
v1::WatchResponse cut_off_heartbeat(std::uint64_t position) {
  v1::WatchResponse response = heartbeat(position);
  response.mutable_heartbeat()->mutable_as_of()->set_age_ms(5'000);
  response.mutable_heartbeat()->set_writable(false);
  return response;
}
// Returns the heartbeat of a node that accepts writes, but whose data is seven seconds old.
v1::WatchResponse behind_heartbeat(std::uint64_t position) {
  v1::WatchResponse response = heartbeat(position);
  response.mutable_heartbeat()->mutable_as_of()->set_age_ms(7'000);
  return response;
}
v1::WatchResponse message(std::uint64_t position) {
  v1::WatchResponse response;
  response.set_position(position);
  response.mutable_message()->set_id(position);
  return response;
}

// Records the handler's calls as lines of text.
class Recorder final : public WatchHandler, public testing::LineLog {
 public:
  Recorder() : LineLog(seconds(30)) {}

  void on_connected(const std::string&, std::uint64_t position) override {
    add("connected " + std::to_string(position));
  }
  void on_event(const v1::WatchResponse& event) override {
    if (!event.has_heartbeat()) {
      add("event " + std::to_string(event.position()));
    }
  }
  void on_resync() override { add("resync"); }
  void on_stream_error(const std::string&, const base::Error& error) override {
    add(error.reason == "CUT_OFF" ? "cut off" : "trouble");
  }
  void on_end(const base::Error& error) override { add("end " + base::to_string(error.code)); }
};

// A fake Watch method that serves its n-th stream with the n-th function of `stream_scripts`. A stream ends
// when its function returns, except that the last function's stream stays open if that function returns OK.
// Any further streams stay open and silent.
class FakeWatchMethod {
 public:
  using StreamScript = std::function<grpc::Status(const v1::WatchRequest&, Writer&)>;
  explicit FakeWatchMethod(std::vector<StreamScript> stream_scripts)
      : stream_scripts_(std::move(stream_scripts)) {}

  [[nodiscard]] Script script() {
    Script script;
    script.watch = [this](grpc::ServerContext& context, const v1::WatchRequest& request, Writer& writer) {
      std::size_t number = 0;
      {
        const std::scoped_lock lock(mutex_);
        number = requests_.size();
        requests_.push_back(request);
      }
      if (number < stream_scripts_.size()) {
        const grpc::Status status = stream_scripts_[number](request, writer);
        if (number + 1 < stream_scripts_.size() || !status.ok()) {
          return status;
        }
      }
      EXPECT_TRUE(testing::wait_until([&] { return context.IsCancelled(); }));
      return grpc::Status::CANCELLED;
    };
    return script;
  }
  [[nodiscard]] std::vector<v1::WatchRequest> requests() {
    const std::scoped_lock lock(mutex_);
    return requests_;
  }

 private:
  const std::vector<StreamScript> stream_scripts_;
  std::mutex mutex_;
  std::vector<v1::WatchRequest> requests_;
};

// A fake GetStatus method, which responds to the MajorityProbe and counts the requests.
class FakeStatusMethod {
 public:
  explicit FakeStatusMethod(bool writable, std::string cluster = "c1")
      : is_writable_(writable), cluster_(std::move(cluster)) {}

  void add_to(Script& script) {
    script.get_status = [this](grpc::ServerContext&, const v1::GetStatusRequest&,
                               v1::GetStatusResponse& response) {
      if (action_) {
        action_();
      }
      response.set_cluster_id(cluster_);
      response.set_writable(is_writable_);
      response.mutable_as_of()->set_age_ms(is_writable_ ? age_ms_.load() : 5'000);
      ++request_count_;
      return grpc::Status::OK;
    };
  }
  void set_writable() { is_writable_ = true; }
  // Sets how stale the node claims its state to be (`as_of.age_ms`) while it is writable.
  void set_age_ms(std::uint32_t age_ms) { age_ms_ = age_ms; }
  // Sets a function to call before each response.
  void on_request(std::function<void()> action) { action_ = std::move(action); }
  [[nodiscard]] int request_count() const { return request_count_; }

 private:
  std::atomic<bool> is_writable_;
  std::atomic<std::uint32_t> age_ms_ = 20;
  const std::string cluster_;
  std::atomic<int> request_count_ = 0;
  std::function<void()> action_;
};

Client make_client(const std::vector<base::Address>& servers) {
  ClientOptions options;
  options.servers = servers;
  options.first_server = 0;
  options.connect_timeout = options.keepalive_interval = seconds(60);  // Tolerate a slow machine.
  return Client(std::move(options));
}

TEST(Watch, DeliversTypingEventsWithoutMovingThePosition) {
  FakeWatchMethod method({[](const v1::WatchRequest&, Writer& writer) {
    writer.Write(heartbeat(10));
    for (const std::uint64_t position : {0U, 10U, 99U}) {
      v1::WatchResponse typing;
      typing.set_position(position);
      typing.mutable_typing();
      writer.Write(typing);
    }
    writer.Write(message(11));
    return grpc::Status::OK;
  }});
  const ScriptedServer server(method.script());
  Client client = make_client({server.address()});
  Recorder recorder;
  const Watch watch(client, {.typing = true}, recorder);
  EXPECT_THAT(recorder.wait_for("event 11"),
              ElementsAre("connected 10", "event 0", "event 10", "event 99", "event 11"));
  EXPECT_TRUE(method.requests()[0].typing());
}

TEST(Watch, ResumesAtAnotherNodeFromLastPosition) {
  FakeWatchMethod origin({[](const v1::WatchRequest&, Writer& writer) {
    writer.Write(heartbeat(10));
    writer.Write(message(11));
    writer.Write(message(13));
    return grpc::Status(grpc::StatusCode::UNAVAILABLE, "killed");
  }});
  FakeWatchMethod destination({[](const v1::WatchRequest&, Writer& writer) {
    writer.Write(heartbeat(13));
    writer.Write(message(13));  // The watch already has this event, and must drop it.
    writer.Write(message(15));
    return grpc::Status::OK;
  }});
  const ScriptedServer first(origin.script());
  const ScriptedServer second(destination.script());
  Client client = make_client({first.address(), second.address()});
  Recorder recorder;
  const Watch watch(client, {}, recorder);
  EXPECT_THAT(recorder.wait_for("event 15"),
              ElementsAre("connected 10", "event 11", "event 13", "trouble", "connected 13", "event 15"));
  EXPECT_FALSE(origin.requests()[0].has_after_position());
  EXPECT_EQ(destination.requests()[0].after_position(), 13U);
  EXPECT_EQ(destination.requests()[0].cluster_id(), "c1");
}

TEST(Watch, HeartbeatsAdvanceResumePosition) {
  FakeWatchMethod streams({[](const v1::WatchRequest&, Writer& writer) {
                             writer.Write(heartbeat(10));
                             writer.Write(heartbeat(40));
                             return grpc::Status(grpc::StatusCode::UNAVAILABLE, "killed");
                           },
                           [](const v1::WatchRequest&, Writer& writer) {
                             writer.Write(heartbeat(40));
                             writer.Write(message(41));
                             return grpc::Status::OK;
                           }});
  const ScriptedServer server(streams.script());
  Client client = make_client({server.address()});
  Recorder recorder;
  const Watch watch(client, {}, recorder);
  recorder.wait_for("event 41");
  EXPECT_EQ(streams.requests()[1].after_position(), 40U);
}

TEST(Watch, ReportsResyncOnceNextStreamHasStarted) {
  FakeWatchMethod streams({[](const v1::WatchRequest&, Writer& writer) {
                             v1::WatchResponse response;
                             response.mutable_resync()->set_oldest_position(500);
                             writer.Write(response);
                             return grpc::Status::OK;
                           },
                           [](const v1::WatchRequest&, Writer& writer) {
                             writer.Write(heartbeat(900, "c2"));
                             writer.Write(message(901));
                             return grpc::Status::OK;
                           }});
  const ScriptedServer server(streams.script());
  Client client = make_client({server.address()});
  Recorder recorder;
  const Watch watch(client, {.after_position = 7, .cluster_id = "c1"}, recorder);
  EXPECT_THAT(recorder.wait_for("event 901"), ElementsAre("connected 900", "resync", "event 901"));
  EXPECT_FALSE(streams.requests()[1].has_after_position());
}

TEST(Watch, LeavesSilentNode) {
  FakeWatchMethod silent({[](const v1::WatchRequest&, Writer& writer) {
    writer.Write(heartbeat(1));
    return grpc::Status::OK;
  }});
  FakeWatchMethod responsive({[](const v1::WatchRequest&, Writer& writer) {
    writer.Write(heartbeat(1));
    writer.Write(message(2));
    return grpc::Status::OK;
  }});
  const ScriptedServer first(silent.script());
  const ScriptedServer second(responsive.script());
  Client client = make_client({first.address(), second.address()});
  Recorder recorder;
  const Watch watch(client, {.silence_limit = seconds(3)}, recorder);
  EXPECT_THAT(recorder.wait_for("event 2"), ElementsAre("connected 1", "trouble", "connected 1", "event 2"));
}

// Returns options with which the watch does not leave a node just because its stream is silent. The scripted
// node sends no heartbeats after its script has ended.
WatchOptions long_silence_limit() { return {.silence_limit = seconds(60)}; }

TEST(Watch, SwitchesNodeOnRequest) {
  FakeWatchMethod origin({[](const v1::WatchRequest&, Writer& writer) {
    writer.Write(heartbeat(1));
    return grpc::Status::OK;
  }});
  FakeWatchMethod destination({[](const v1::WatchRequest&, Writer& writer) {
    writer.Write(heartbeat(1));
    writer.Write(message(2));
    return grpc::Status::OK;
  }});
  const ScriptedServer first(origin.script());
  const ScriptedServer second(destination.script());
  Client client = make_client({first.address(), second.address()});
  Recorder recorder;
  Watch watch(client, long_silence_limit(), recorder);
  recorder.wait_for("connected 1");
  watch.switch_server();
  recorder.wait_for("event 2");
}

TEST(Watch, LeavesCutOffNodeForWritableNode) {
  FakeWatchMethod origin({[](const v1::WatchRequest&, Writer& writer) {
    writer.Write(heartbeat(10));
    writer.Write(message(11));
    writer.Write(cut_off_heartbeat(11));
    return grpc::Status::OK;
  }});
  FakeWatchMethod unused_node({});
  FakeWatchMethod destination({[](const v1::WatchRequest&, Writer& writer) {
    writer.Write(heartbeat(11));
    writer.Write(message(11));  // The watch already has this event, and must drop it.
    writer.Write(message(12));
    return grpc::Status::OK;
  }});
  FakeStatusMethod cut_off_too(false);
  FakeStatusMethod other_cluster(true, "c2");
  // The test must show that the watch probes and rejects the two unsuitable nodes above. The probes start at
  // a random node, so the watch could find the healthy node first and probe no further. To prevent that, the
  // healthy node reports itself writable only after both unsuitable nodes have been probed.
  FakeStatusMethod healthy(false);
  healthy.on_request([&] {
    if (cut_off_too.request_count() > 0 && other_cluster.request_count() > 0) {
      healthy.set_writable();
    }
  });
  std::vector<Script> scripts = {origin.script(), unused_node.script(), unused_node.script(),
                                 destination.script()};
  cut_off_too.add_to(scripts[1]);
  other_cluster.add_to(scripts[2]);
  healthy.add_to(scripts[3]);
  const ScriptedServer first(scripts[0]);
  const ScriptedServer second(scripts[1]);
  const ScriptedServer third(scripts[2]);
  const ScriptedServer fourth(scripts[3]);
  Client client = make_client(
      {first.address(), testing::dead_address(), second.address(), third.address(), fourth.address()});
  Recorder recorder;
  const Watch watch(client, long_silence_limit(), recorder);
  EXPECT_THAT(recorder.wait_for("event 12"),
              ElementsAre("connected 10", "event 11", "cut off", "connected 11", "event 12"));
  EXPECT_EQ(destination.requests()[0].after_position(), 11U);
  EXPECT_THAT(unused_node.requests(), ::testing::IsEmpty());
  EXPECT_GE(cut_off_too.request_count(), 1);
  EXPECT_GE(other_cluster.request_count(), 1);
}

// The watched node sends `bad_heartbeat`, and the other node is no better until `recover` is called. Checks
// that the watch stays and keeps probing until then, and moves afterwards.
void expect_stays_until_recovery(FakeStatusMethod& other, v1::WatchResponse (*bad_heartbeat)(std::uint64_t),
                                 const std::function<void()>& recover) {
  FakeWatchMethod origin({[&other, bad_heartbeat](const v1::WatchRequest&, Writer& writer) {
    writer.Write(bad_heartbeat(10));
    EXPECT_TRUE(testing::wait_until([&] { return other.request_count() >= 3; }));
    writer.Write(bad_heartbeat(10));
    writer.Write(message(11));  // The watch must still be on this stream.
    return grpc::Status::OK;
  }});
  FakeWatchMethod destination({[](const v1::WatchRequest&, Writer& writer) {
    writer.Write(heartbeat(12));
    return grpc::Status::OK;
  }});
  Script script = destination.script();
  other.add_to(script);
  const ScriptedServer first(origin.script());
  const ScriptedServer second(script);
  Client client = make_client({first.address(), second.address()});
  Recorder recorder;
  const Watch watch(client, long_silence_limit(), recorder);
  EXPECT_THAT(recorder.wait_for("event 11"), ElementsAre("connected 10", "event 11"));
  recover();
  EXPECT_THAT(recorder.wait_for("connected 12"),
              ElementsAre("connected 10", "event 11", "cut off", "connected 12"));
}

TEST(Watch, StaysAndKeepsProbingWhileNoNodeHasMajority) {
  FakeStatusMethod other(false);
  expect_stays_until_recovery(other, cut_off_heartbeat, [&other] { other.set_writable(); });
}

// The only server acts as a load balancer that has stopped sending new calls to the stream's node.
TEST(Watch, ReopensTheStreamIfItsOnlyServerIsWritableButTheStreamsNodeIsCutOff) {
  FakeStatusMethod healthy(true);
  FakeWatchMethod balancer({[&healthy](const v1::WatchRequest&, Writer& writer) {
                              writer.Write(cut_off_heartbeat(10));
                              EXPECT_TRUE(testing::wait_until([&] { return healthy.request_count() > 0; }));
                              // Writing fails once the watch has cancelled the stream.
                              EXPECT_TRUE(
                                  testing::wait_until([&] { return !writer.Write(cut_off_heartbeat(10)); }));
                              return grpc::Status::OK;
                            },
                            [](const v1::WatchRequest&, Writer& writer) {
                              writer.Write(heartbeat(10));
                              writer.Write(message(11));
                              return grpc::Status::OK;
                            }});
  Script script = balancer.script();
  healthy.add_to(script);
  const ScriptedServer server(script);
  Client client = make_client({server.address()});
  Recorder recorder;
  const Watch watch(client, long_silence_limit(), recorder);
  EXPECT_THAT(recorder.wait_for("event 11"),
              ElementsAre("connected 10", "cut off", "connected 10", "event 11"));
  EXPECT_EQ(balancer.requests()[1].after_position(), 10U);
}

TEST(Watch, LeavesWritableNodeThatIsFarBehind) {
  FakeWatchMethod origin({[](const v1::WatchRequest&, Writer& writer) {
    writer.Write(heartbeat(10));
    writer.Write(message(11));
    writer.Write(behind_heartbeat(11));
    return grpc::Status::OK;
  }});
  FakeWatchMethod destination({[](const v1::WatchRequest&, Writer& writer) {
    writer.Write(heartbeat(11));
    writer.Write(message(12));
    return grpc::Status::OK;
  }});
  FakeStatusMethod healthy(true);
  Script script = destination.script();
  healthy.add_to(script);
  const ScriptedServer first(origin.script());
  const ScriptedServer second(script);
  Client client = make_client({first.address(), second.address()});
  Recorder recorder;
  const Watch watch(client, long_silence_limit(), recorder);
  EXPECT_THAT(recorder.wait_for("event 12"),
              ElementsAre("connected 10", "event 11", "cut off", "connected 11", "event 12"));
  EXPECT_EQ(destination.requests()[0].after_position(), 11U);
}

// A watch must not move from a lagging node to another node that lags too. Otherwise watches would keep
// moving between the nodes while all of them are overloaded.
TEST(Watch, StaysWhileOtherNodesAreBehindToo) {
  FakeStatusMethod other(true);
  other.set_age_ms(4'000);
  expect_stays_until_recovery(other, behind_heartbeat, [&other] { other.set_age_ms(20); });
}

TEST(Watch, EndsWhenSessionEnds) {
  FakeWatchMethod streams({[](const v1::WatchRequest&, Writer& writer) {
    writer.Write(heartbeat(1));
    return refused_status(grpc::StatusCode::UNAUTHENTICATED, "logged out");
  }});
  const ScriptedServer server(streams.script());
  Client client = make_client({server.address()});
  Recorder recorder;
  const Watch watch(client, {}, recorder);
  recorder.wait_for("end UNAUTHENTICATED");
}

}  // namespace
}  // namespace parley::client
