// Tests the simulator against the contract in protocol.h, with protocols that are small enough to predict.
#include "lab/simulation/simulator.h"

#include <SQLiteCpp/Database.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <stdexcept>

#include "lab/experiment/availability_and_cost.h"
#include "lab/simulation/links.h"

namespace parley::lab {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// A replica for testing the simulator. For each chat message, the test's client calls server 1, and puts the
// message's text into the call's `type` field. That field selects what this replica does.
class ProbeReplica final : public Replica {
 public:
  explicit ProbeReplica(const ReplicaContext& context)
      : environment_(context.environment), database_(context.database) {}

  void start() override {
    database_.exec("CREATE TABLE IF NOT EXISTS starts(n); INSERT INTO starts VALUES (1)");
    environment_.note("start " + database_.execAndGet("SELECT count(*) FROM starts").getString());
  }

  void handle(const Message& request, Responder respond) override {
    if (request.type == "relay") {
      environment_.send(ServerId(3), {.type = "copy"});
      environment_.send(ServerId(3), {.type = "heartbeat", .is_periodic = true});
      environment_.call(ServerId(2), {.type = "copy"}, [respond](const auto&) { respond({.type = "done"}); });
      return;
    }
    if (request.type == "timer") {
      environment_.after(Duration(500), [this] { environment_.note("timer"); });
    }
    if (request.type == "spin") {
      spin();
    }
    if (request.type == "storm") {
      for (const std::uint32_t id : {1U, 2U}) {
        environment_.send(ServerId(id), {.type = "storm"});
      }
    }
    if (request.type == "burst") {
      for (int number = 0; number < 50; ++number) {
        environment_.send(ServerId(2), {.type = std::to_string(number)});
      }
    }
    respond({.type = "done"});
  }

  [[nodiscard]] std::optional<ServerId> leader() const override { return ServerId(1); }

 private:
  void spin() {
    environment_.after(Duration(0), [this] { spin(); });
  }

  Environment& environment_;
  SQLite::Database& database_;
};

class ProbeClient final : public Client {
 public:
  explicit ProbeClient(const ClientContext& context) : environment_(context.environment) {}

  void submit(Request request, ResponseHandler on_response) override {
    const auto* const send = std::get_if<SendMessage>(&request);
    if (send != nullptr && send->text == "hang") {
      return;
    }
    environment_.call(ServerId(1), {.type = send != nullptr ? send->text : "other"},
                      [on_response](const CallResult& reply) {
                        on_response(reply ? std::optional(Response()) : std::nullopt);
                      });
  }

 private:
  Environment& environment_;
};

constexpr Protocol kProbe{.name = "probe",
                          .make_replica = [](const ReplicaContext& context) -> std::unique_ptr<Replica> {
                            return std::make_unique<ProbeReplica>(context);
                          },
                          .make_client = [](const ClientContext& context) -> std::unique_ptr<Client> {
                            return std::make_unique<ProbeClient>(context);
                          }};

SimulatedRun probe(std::vector<Step> steps, std::uint64_t seed = 1) {
  return simulate(kProbe, {.seed = seed, .steps = std::move(steps)}, Detail::all_events);
}

Step alice_calls(std::string type, Duration wait = kSettlingWait) {
  return {SendStep{User::alice, std::move(type)}, wait};
}

template <class What>
std::vector<std::pair<Duration, What>> events_in_step(const SimulatedRun& run, std::size_t step) {
  std::vector<std::pair<Duration, What>> found;
  for (const Event& event : run.record.events) {
    const auto* const what = std::get_if<What>(&event.what);
    if (what != nullptr && event.step == step) {
      found.emplace_back(event.time, *what);
    }
  }
  return found;
}

std::vector<std::string> all_notes(const SimulatedRun& run) {
  std::vector<std::string> phrases;
  for (const Event& event : run.record.events) {
    if (const auto* const note = std::get_if<Note>(&event.what)) {
      phrases.push_back(note->phrase);
    }
  }
  return phrases;
}

std::vector<Duration> delays_in_step(const SimulatedRun& run, std::size_t step) {
  std::vector<Duration> delays;
  for (const auto& [time, message] : events_in_step<Transmission>(run, step)) {
    delays.push_back(message.arrives_at - time);
  }
  return delays;
}

TEST(LabSimulator, ACallToAServerThatIsDownFailsAfterOneRoundTrip) {
  const SimulatedRun run = probe({{CrashStep{ServerId(1)}}, alice_calls("ping")});
  const auto [time, completion] = events_in_step<Completion>(run, 1).at(0);
  EXPECT_FALSE(completion.succeeded);
  EXPECT_GE(time - kSettlingWait, 2 * kMinLinkDelay);
  EXPECT_LE(time - kSettlingWait, 2 * kMaxLinkDelay);
  EXPECT_TRUE(events_in_step<Transmission>(run, 1).at(0).second.is_lost);
}

TEST(LabSimulator, ACallAcrossAPartitionTimesOut) {
  const SimulatedRun run = probe({{CutStep{{User::alice}}}, alice_calls("timer")});
  const auto [time, completion] = events_in_step<Completion>(run, 1).at(0);
  EXPECT_FALSE(completion.succeeded);
  EXPECT_EQ(time, kSettlingWait + kCallTimeout);
  EXPECT_THAT(all_notes(run), IsEmpty());
  EXPECT_EQ(run.record.steps.at(1).cut_links.size(), 4);
  EXPECT_THAT(run.record.steps.at(2).cut_links, IsEmpty());
}

TEST(LabSimulator, ACutLosesTheMessagesInFlight) {
  const SimulatedRun run = probe({alice_calls("timer", Duration(0)), {CutStep{{ServerId(1)}}}});
  EXPECT_TRUE(events_in_step<Transmission>(run, 0).at(0).second.is_lost);
  EXPECT_THAT(all_notes(run), IsEmpty());
}

TEST(LabSimulator, ACrashDropsTheTimersAndKeepsTheDatabase) {
  EXPECT_THAT(all_notes(probe({alice_calls("timer")})), ElementsAre("timer"));
  const SimulatedRun run = probe({alice_calls("timer", Duration(100)),
                                  {CrashStep{ServerId(1)}, Duration(0)},
                                  {RestartStep{ServerId(1)}}});
  EXPECT_THAT(all_notes(run), ElementsAre("start 2"));
  EXPECT_TRUE(run.record.start.servers.at(0).believes_it_leads);
  EXPECT_FALSE(run.record.steps.at(1).servers.at(0).is_running);
}

TEST(LabSimulator, ACrashDropsThePendingCalls) {
  const SimulatedRun run = probe({{CutStep{{ServerId(2)}}},
                                  alice_calls("relay", Duration(50)),
                                  {CrashStep{ServerId(1)}, Duration(0)},
                                  {RestartStep{ServerId(1)}}});
  EXPECT_THAT(events_in_step<Transmission>(run, 3), IsEmpty());
}

TEST(LabSimulator, StepsWithoutEffectAreNoFaults) {
  const SimulatedRun run = probe({{RestartStep{ServerId(1)}}, {HealStep{}}});
  EXPECT_THAT(events_in_step<Fault>(run, 0), IsEmpty());
  EXPECT_THAT(events_in_step<Fault>(run, 1), IsEmpty());
}

TEST(LabSimulator, MessagesOnOneLinkKeepTheirOrder) {
  std::vector<Duration> arrivals;
  for (const auto& [time, message] : events_in_step<Transmission>(probe({alice_calls("burst")}), 0)) {
    if (message.to == Node(ServerId(2))) {
      arrivals.push_back(message.arrives_at);
    }
  }
  EXPECT_EQ(arrivals.size(), 50);
  EXPECT_TRUE(std::ranges::is_sorted(arrivals));
}

TEST(LabSimulator, DelaysDependOnTheSeedButNotOnEarlierSteps) {
  std::set<std::vector<Duration>> patterns;
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    const std::vector<Duration> alone = delays_in_step(probe({alice_calls("relay")}, seed), 0);
    EXPECT_EQ(delays_in_step(probe({alice_calls("burst", Duration(77)), alice_calls("relay")}, seed), 1),
              alone);
    patterns.insert(alone);
  }
  EXPECT_GT(patterns.size(), 1);
}

TEST(LabSimulator, AUserQueuesRequestsAndTheEpilogueWaitsForThem) {
  const SimulatedRun run = probe(
      {{CutStep{{User::alice}}}, alice_calls("first", Duration(0)), alice_calls("second", Duration(0))});
  const std::vector<Operation>& operations = run.history.operations;
  ASSERT_EQ(operations.size(), 2 + kSimulatedServers);
  EXPECT_LT(operations[0].ended_at, operations[1].began_at);
  EXPECT_FALSE(operations[1].succeeded);
  EXPECT_TRUE(operations.back().is_final_read && operations.back().succeeded);
}

TEST(LabSimulator, TheEpilogueFirstRestartsTheServerThatCrashedLast) {
  const SimulatedRun run =
      probe({{CrashStep{ServerId(1)}}, {CrashStep{ServerId(3)}}, {CrashStep{ServerId(2)}}});
  std::vector<std::uint32_t> restarted;
  for (const auto& [time, fault] : events_in_step<Fault>(run, 3)) {
    restarted.push_back(std::get<RestartStep>(fault.action).server.value());
  }
  EXPECT_THAT(restarted, ElementsAre(2, 3, 1));
}

TEST(LabSimulator, CostsFollowTheCausalChainWithoutPeriodicMessages) {
  const Operation relay = probe({alice_calls("relay")}).history.operations.at(0);
  EXPECT_EQ(relay.messages, 5);
  EXPECT_EQ(relay.hops, 4);
}

TEST(LabSimulator, AvailabilityCountsEverySetOfSurvivors) {
  // The test protocol kProbe answers a request if and only if server 1 is alive.
  const AvailabilityAndCost measured = measure_availability_and_cost(kProbe, 1, 1);
  EXPECT_THAT(measured.availability,
              ElementsAre(Availability{12, 4}, Availability{12, 8}, Availability{4, 4}));
  EXPECT_EQ(measured.write_cost, (WriteCost{.writes = 2, .messages = 4, .hops = 4}));
}

TEST(LabSimulator, StopsAProtocolThatDoesNotComeToRest) {
  for (const char* const type : {"storm", "spin"}) {
    const SimulatedRun run = probe({alice_calls("ping"), alice_calls(type), alice_calls("later")});
    EXPECT_EQ(run.record.stopped_in_step, 1) << type;
    EXPECT_EQ(run.record.steps.size(), 4);
    EXPECT_EQ(run.record.events.back().step, 1);
    EXPECT_LT(run.record.events.size(), 2 * kStormMessages);
    EXPECT_THAT(run.history.final_servers, IsEmpty());
  }
  EXPECT_EQ(probe({alice_calls("hang")}).record.stopped_in_step, 1);
  EXPECT_EQ(probe({alice_calls("ping")}).record.stopped_in_step, std::nullopt);
}

TEST(LabSimulator, RejectsAProtocolThatCannotCreateAccounts) {
  struct FailingClient final : Client {
    void submit(Request /*request*/, ResponseHandler on_response) override { on_response(std::nullopt); }
  };
  Protocol broken = kProbe;
  broken.make_client = [](const ClientContext&) -> std::unique_ptr<Client> {
    return std::make_unique<FailingClient>();
  };
  EXPECT_THROW(std::ignore = simulate(broken, {}, Detail::history_only), std::runtime_error);
}

}  // namespace
}  // namespace parley::lab
