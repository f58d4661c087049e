// Tests each checker twice: with handwritten histories, and with a deliberate bug in a wrapper around the
// client or the replica of the lab's Raft protocol.
#include "lab/checkers/checkers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "lab/chat/chat_store.h"
#include "lab/experiment/run.h"
#include "lab/protocols/registry.h"

namespace parley::lab {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using Texts = std::vector<std::string>;

// Builds a history in which each operation begins after the previous one has ended.
class HistoryBuilder {
 public:
  HistoryBuilder& sent(std::string text) { return add({.sent_text = std::move(text), .succeeded = true}); }
  HistoryBuilder& failed_to_send(std::string text) { return add({.sent_text = std::move(text)}); }
  HistoryBuilder& read(Texts texts) {
    return add({.user = User::bob, .succeeded = true, .listed = std::move(texts)});
  }
  HistoryBuilder& failed_to_read() { return add({.user = User::bob}); }
  HistoryBuilder& final_read(Texts texts) {
    return add({.user = User::bob, .is_final_read = true, .succeeded = true, .listed = std::move(texts)});
  }
  // Makes the last operation begin before the previous one has ended.
  HistoryBuilder& overlapping() {
    std::swap(history.operations.rbegin()[0].began_at, history.operations.rbegin()[1].ended_at);
    return *this;
  }
  HistoryBuilder& server(const Texts& texts) {
    ServerState state{.id = ServerId(static_cast<std::uint32_t>(history.final_servers.size() + 1))};
    for (const std::string& text : texts) {
      state.messages.push_back({.id = {text}, .text = text});
    }
    history.final_servers.push_back(std::move(state));
    return *this;
  }

  [[nodiscard]] std::vector<Promise> broken() const {
    std::vector<Promise> promises;
    for (const Violation& violation : check_promises(history)) {
      promises.push_back(violation.promise);
    }
    return promises;
  }
  [[nodiscard]] std::string explanation() const { return check_promises(history).at(0).explanation; }

  History history;

 private:
  HistoryBuilder& add(Operation operation) {
    operation.began_at = 2 * history.operations.size();
    operation.ended_at = operation.began_at + 1;
    operation.completion_event = 100 + history.operations.size();
    history.operations.push_back(std::move(operation));
    return *this;
  }
};

TEST(LabCheckers, AFailedRequestBreaksNoPromise) {
  EXPECT_THAT(HistoryBuilder().failed_to_send("a").read({}).final_read({}).server({}).broken(), IsEmpty());
  EXPECT_THAT(HistoryBuilder().failed_to_send("a").read({}).final_read({"a"}).server({"a"}).broken(),
              IsEmpty());
  EXPECT_THAT(HistoryBuilder().sent("a").failed_to_read().final_read({"a"}).server({"a"}).broken(),
              IsEmpty());
}

TEST(LabCheckers, AMessageIsLostIfAnyFinalReadMissesIt) {
  const HistoryBuilder lost = HistoryBuilder().sent("a").read({"a"}).final_read({}).server({});
  EXPECT_THAT(lost.broken(), ElementsAre(Promise::nothing_lost));
  EXPECT_EQ(lost.explanation(),
            "Alice was told that \"a\" had been sent. In the end no server has the message.");
  const HistoryBuilder missed_once =
      HistoryBuilder().sent("a").final_read({"a"}).final_read({}).final_read({"a"}).server({"a"});
  ASSERT_THAT(missed_once.broken(), ElementsAre(Promise::nothing_lost));
  EXPECT_EQ(check_promises(missed_once.history).at(0).event, 102) << "the read that misses the message";
  EXPECT_THAT(HistoryBuilder().sent("a").server({"a"}).explanation(), HasSubstr("server 1 still has"));
  EXPECT_THAT(HistoryBuilder().sent("a").broken(), IsEmpty()) << "a stopped run has no final reads";
}

TEST(LabCheckers, TheMomentOfLossIsTheRemovalOfTheLastCopy) {
  const History history = HistoryBuilder().sent("a").final_read({}).final_read({}).server({}).history;
  std::vector<Event> events{{.what = StoreChange{.server = ServerId(1), .added = {"a"}}},
                            {.what = StoreChange{.server = ServerId(2), .added = {"a"}}},
                            {.what = StoreChange{.server = ServerId(2), .removed = {"a"}}}};
  EXPECT_EQ(check_promises(history, events).at(0).event, 101) << "a copy remains";
  events.push_back({.what = StoreChange{.server = ServerId(1), .removed = {"a"}}});
  events.push_back({.what = StoreChange{.server = ServerId(1), .added = {"b"}}});
  EXPECT_EQ(check_promises(history, events).at(0).event, 3);
}

TEST(LabCheckers, FindsDuplicatesInReadsAndInReplicas) {
  EXPECT_THAT(HistoryBuilder().read({"a", "b", "a"}).read({"a", "b"}).broken(),
              ElementsAre(Promise::nothing_twice));
  EXPECT_EQ(HistoryBuilder().server({"a", "a"}).explanation(),
            "\"a\" was sent once, but server 1 lists it more than once.");
}

TEST(LabCheckers, FindsAPairInOppositeOrders) {
  EXPECT_THAT(HistoryBuilder().read({"a", "c"}).read({"a", "b", "c"}).broken(), IsEmpty());
  EXPECT_THAT(HistoryBuilder().read({"a", "c"}).read({"c", "b", "a"}).broken(),
              ElementsAre(Promise::one_order));
  EXPECT_EQ(HistoryBuilder().read({"a", "b"}).server({"b", "a"}).explanation(),
            "\"a\" comes before \"b\" according to a read by Bob, but after it according to server 1.");
}

TEST(LabCheckers, AReadIsStaleOnlyIfItBeganAfterTheMessageWasKnown) {
  EXPECT_THAT(HistoryBuilder().sent("a").read({}).broken(), ElementsAre(Promise::no_stale_read));
  EXPECT_THAT(HistoryBuilder().sent("a").read({}).overlapping().broken(), IsEmpty());
  EXPECT_THAT(HistoryBuilder().failed_to_send("a").read({"a"}).read({}).explanation(),
              HasSubstr("an earlier read by Bob"));
  EXPECT_THAT(HistoryBuilder().read({"a"}).read({}).overlapping().broken(), IsEmpty());
}

TEST(LabCheckers, ReplicasMustAgreeOnMessagesAndIds) {
  HistoryBuilder builder = HistoryBuilder().server({"a"}).server({"a"}).server({"a"});
  EXPECT_THAT(builder.broken(), IsEmpty());
  builder.history.final_servers[2].messages[0].id = {"another"};
  EXPECT_THAT(builder.broken(), ElementsAre(Promise::replicas_equal));
  EXPECT_THAT(builder.explanation(),
              HasSubstr("servers 1 and 3 have the same texts but disagree on their ids"));
  EXPECT_THAT(HistoryBuilder().server({}).server({"a"}).explanation(),
              HasSubstr("server 2 has \"a\" and server 1 does not"));
}

const Protocol& sound_raft() { return *find_protocol("raft"); }

// Returns the Raft protocol with a client that passes each request to the real client through `Bug::submit`.
template <class Bug>
Protocol raft_with_client_bug() {
  struct BuggyClient final : Client {
    explicit BuggyClient(const ClientContext& context) : inner(sound_raft().make_client(context)) {}
    void submit(Request request, ResponseHandler on_response) override {
      bug.submit(*inner, request, on_response);
    }
    std::unique_ptr<Client> inner;
    Bug bug;
  };
  Protocol protocol = sound_raft();
  protocol.make_client = [](const ClientContext& context) -> std::unique_ptr<Client> {
    return std::make_unique<BuggyClient>(context);
  };
  return protocol;
}

void expect_only_the_bug_breaks(const Protocol& buggy, Promise promise, std::vector<Step> steps) {
  const Schedule schedule{.seed = 1, .steps = std::move(steps)};
  EXPECT_TRUE(judge_run(sound_raft(), schedule).is_clean());
  EXPECT_THAT(judge_run(buggy, schedule).broken, ElementsAre(promise));
}

TEST(LabPlantedBugs, AcknowledgingAFailedSendLosesAMessage) {
  struct Bug {
    static void submit(Client& inner, const Request& request, const ResponseHandler& on_response) {
      inner.submit(request,
                   [on_response](const auto& response) { on_response(response.value_or(Response())); });
    }
  };
  expect_only_the_bug_breaks(raft_with_client_bug<Bug>(), Promise::nothing_lost,
                             {{CutStep{{User::alice}}}, {SendStep{User::alice, "a"}}});
}

TEST(LabPlantedBugs, RepeatingASendAsANewRequestStoresItTwice) {
  struct Bug {
    static void submit(Client& inner, const Request& request, const ResponseHandler& on_response) {
      inner.submit(request,
                   [&inner, request, on_response](const auto&) { inner.submit(request, on_response); });
    }
  };
  expect_only_the_bug_breaks(raft_with_client_bug<Bug>(), Promise::nothing_twice,
                             {{SendStep{User::alice, "a"}}});
}

TEST(LabPlantedBugs, ListingBySenderChangesTheOrder) {
  struct Bug {
    static void submit(Client& inner, const Request& request, const ResponseHandler& on_response) {
      inner.submit(request, [on_response](std::optional<Response> response) {
        if (response) {
          std::ranges::sort(response->messages, {}, &ChatMessage::sender);
        }
        on_response(response);
      });
    }
  };
  expect_only_the_bug_breaks(raft_with_client_bug<Bug>(), Promise::one_order,
                             {{SendStep{User::bob, "a"}}, {SendStep{User::alice, "b"}}});
}

TEST(LabPlantedBugs, CachingAReadMakesTheNextOneStale) {
  struct Bug {
    void submit(Client& inner, const Request& request, const ResponseHandler& on_response) {
      if (cached) {
        return on_response(cached);
      }
      inner.submit(request, [this, request, on_response](const auto& response) {
        if (!is_write(request)) {
          cached = response;
        }
        on_response(response);
      });
    }
    std::optional<Response> cached;
  };
  expect_only_the_bug_breaks(raft_with_client_bug<Bug>(), Promise::no_stale_read,
                             {{ReadStep{User::alice}}, {SendStep{User::bob, "a"}}, {ReadStep{User::alice}}});
}

TEST(LabPlantedBugs, ForgettingMessagesAtARestartMakesReplicasDiffer) {
  Protocol forgetful = sound_raft();
  forgetful.make_replica = [](const ReplicaContext& context) {
    std::unique_ptr<Replica> replica = sound_raft().make_replica(context);
    ChatStore store(context.database);
    store.replace_with({.accounts = store.snapshot().accounts});
    return replica;
  };
  expect_only_the_bug_breaks(forgetful, Promise::replicas_equal,
                             {{SendStep{User::alice, "a"}}, {CrashStep{ServerId(2)}}});
}

}  // namespace
}  // namespace parley::lab
