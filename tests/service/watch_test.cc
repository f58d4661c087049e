// Tests the service's streaming methods: Watch, WatchStatus, and the permission check of Backup.
#include <gtest/gtest.h>

#include "tests/service/api.h"

namespace parley::test {
namespace {

template <class Request>
std::unique_ptr<service::StreamHandle> open(Api& api, const Request& request, const User& user,
                                            const std::shared_ptr<StreamRecorder>& recorder) {
  return api.service->open(*service::find_method(Api::service_of<Request>(), Api::method_of<Request>()),
                           request.SerializeAsString(), {.authorization = user.authorization()}, recorder);
}

TEST(Watch, SendsAHeartbeatFirstAndThenLiveEvents) {
  Api api;
  const User alice = api.create_account("alice");
  const User bob = api.create_account("bob");
  const auto recorder = std::make_shared<StreamRecorder>();
  const auto handle = open(api, v1::WatchRequest(), bob, recorder);
  const auto first = recorder->next<v1::WatchResponse>();
  ASSERT_TRUE(first);
  ASSERT_TRUE(first->has_heartbeat());
  EXPECT_EQ(first->position(), bob.id);
  EXPECT_TRUE(first->heartbeat().writable());
  const auto sent = api.send(alice, "bob", "hello");
  const auto second = recorder->next<v1::WatchResponse>();
  ASSERT_TRUE(second);
  EXPECT_EQ(second->position(), sent.id());
  EXPECT_EQ(second->message().body(), "hello");
  EXPECT_EQ(second->request_id(), "") << "only on its author's streams";
  EXPECT_EQ(second->message().request_id(), "");
  v1::MarkReadRequest mark;
  mark.add_message_ids(sent.id());
  ASSERT_TRUE(api.call<v1::MarkReadResponse>(mark, bob.authorization()));
  const auto third = recorder->next<v1::WatchResponse>();
  ASSERT_TRUE(third);
  EXPECT_EQ(third->read().message_ids(0), sent.id());
  EXPECT_FALSE(third->request_id().empty());
}

TEST(Watch, ResumesAfterAPosition) {
  Api api;
  const User alice = api.create_account("alice");
  const auto first = api.send(alice, "alice", "one");
  const auto second = api.send(alice, "alice", "two");
  v1::WatchRequest request;
  request.set_after_position(first.id());
  const auto recorder = std::make_shared<StreamRecorder>();
  const auto handle = open(api, request, alice, recorder);
  ASSERT_TRUE(recorder->next<v1::WatchResponse>()->has_heartbeat());
  const auto event = recorder->next<v1::WatchResponse>();
  ASSERT_TRUE(event);
  EXPECT_EQ(event->position(), second.id());
  EXPECT_EQ(event->message().request_id(), second.request_id());
}

// In these tests, Bob deletes a direct message from his own view, and a later event quotes that message.
class WatchAfterDeletion : public ::testing::Test {
 protected:
  void SetUp() override {
    for (const auto& recorder : {for_alice_, for_bob_}) {
      ASSERT_TRUE(recorder->next<v1::WatchResponse>()) << "the first heartbeat";
    }
  }

  std::shared_ptr<StreamRecorder> watch(const User& user) {
    v1::WatchRequest request;
    request.set_after_position(first_);
    request.set_all_events(true);
    auto recorder = std::make_shared<StreamRecorder>();
    streams_.push_back(open(api_, request, user, recorder));
    return recorder;
  }

  // Skips the earlier events, and returns the details of the message in the event at `position`.
  static v1::MessageDetails details_at(StreamRecorder& recorder, std::uint64_t position) {
    while (const auto event = recorder.next<v1::WatchResponse>()) {
      if (!event->has_heartbeat() && event->position() >= position) {
        return (event->has_message() ? event->message() : event->message_changed().message()).details();
      }
    }
    return {};
  }

  std::uint64_t reply_in_thread(const User& sender, const User& recipient) {
    v1::SendMessageRequest request;
    request.set_recipient(recipient.name);
    request.set_body("reply");
    request.set_thread_id(first_);
    return api_.call<v1::SendMessageResponse>(request, sender.authorization()).value().message().id();
  }

  void delete_for_bob(std::uint64_t message) {
    v1::DeleteMessagesRequest request;
    request.add_message_ids(message);
    ASSERT_TRUE(api_.call<v1::DeleteMessagesResponse>(request, bob_.authorization()));
  }

  Api api_;
  const User alice_ = api_.create_account("alice");
  const User bob_ = api_.create_account("bob");
  const std::uint64_t first_ = api_.send(alice_, "bob", "first").id();
  std::vector<std::unique_ptr<service::StreamHandle>> streams_;
  const std::shared_ptr<StreamRecorder> for_alice_ = watch(alice_);
  const std::shared_ptr<StreamRecorder> for_bob_ = watch(bob_);
};

TEST_F(WatchAfterDeletion, LiveAndReplayedRepliesQuoteOnlyTheIdOfTheDeletedMessage) {
  delete_for_bob(first_);
  const std::uint64_t reply = reply_in_thread(alice_, bob_);
  EXPECT_EQ(details_at(*for_alice_, reply).reply_to().text(), "first");
  for (const auto& recorder : {for_bob_, watch(bob_)}) {
    const v1::Quote quote = details_at(*recorder, reply).reply_to();
    EXPECT_EQ(quote.message_id(), first_);
    EXPECT_EQ(quote.text(), "");
  }
}

TEST_F(WatchAfterDeletion, LiveAndReplayedThreadSummariesLeaveOutTheDeletedLastReply) {
  const std::uint64_t reply = reply_in_thread(bob_, alice_);
  delete_for_bob(reply);
  v1::EditMessageRequest edit;
  edit.set_message_id(first_);
  edit.set_body("edited");
  const auto edited = api_.call<v1::EditMessageResponse>(edit, alice_.authorization());
  ASSERT_TRUE(edited);
  EXPECT_EQ(details_at(*for_alice_, edited->position()).thread().last_reply().text(), "reply");
  for (const auto& recorder : {for_bob_, watch(bob_)}) {
    const v1::Thread thread = details_at(*recorder, edited->position()).thread();
    EXPECT_EQ(thread.last_reply_id(), reply);
    EXPECT_FALSE(thread.has_last_reply());
  }
}

TEST(Watch, AnotherClustersPositionCausesAResync) {
  Api api;
  const User alice = api.create_account("alice");
  v1::WatchRequest request;
  request.set_after_position(5);
  request.set_cluster_id(std::string(32, 'f'));
  const auto recorder = std::make_shared<StreamRecorder>();
  const auto handle = open(api, request, alice, recorder);
  const auto first = recorder->next<v1::WatchResponse>();
  ASSERT_TRUE(first);
  EXPECT_TRUE(first->has_resync());
}

TEST(Watch, EndsWithItsSession) {
  Api api;
  const User alice = api.create_account("alice");
  const auto recorder = std::make_shared<StreamRecorder>();
  const auto handle = open(api, v1::WatchRequest(), alice, recorder);
  ASSERT_TRUE(api.call<v1::LogOutResponse>(v1::LogOutRequest(), alice.authorization()));
  const auto end = recorder->wait_for_end();
  ASSERT_TRUE(end);
  EXPECT_EQ(end->code, base::Code::unauthenticated);
}

TEST(Watch, NeedsAValidSession) {
  Api api;
  const User alice = api.create_account("alice");
  ASSERT_TRUE(api.call<v1::LogOutResponse>(v1::LogOutRequest(), alice.authorization()));
  const auto ended = std::make_shared<StreamRecorder>();
  const auto first = open(api, v1::WatchRequest(), alice, ended);
  ASSERT_TRUE(ended->wait_for_end());
  EXPECT_EQ(ended->wait_for_end()->code, base::Code::unauthenticated);
  const auto anonymous = std::make_shared<StreamRecorder>();
  const auto second = open(api, v1::WatchRequest(), User{}, anonymous);
  ASSERT_TRUE(anonymous->wait_for_end());
  EXPECT_EQ(anonymous->wait_for_end()->code, base::Code::unauthenticated);
}

TEST(Watch, RejectsOutOfRangePosition) {
  Api api;
  const User alice = api.create_account("alice");
  v1::WatchRequest request;
  request.set_after_position(std::uint64_t{1} << 63);
  const auto ended = std::make_shared<StreamRecorder>();
  const auto subscription = open(api, request, alice, ended);
  ASSERT_TRUE(ended->wait_for_end());
  EXPECT_EQ(ended->wait_for_end()->code, base::Code::invalid_argument);
  EXPECT_EQ(ended->wait_for_end()->field, "after_position");
  EXPECT_EQ(ended->wait_for_end()->limit, "0 to 2^63 - 1");
}

TEST(Watch, ASlowReaderIsCutOff) {
  Api api;
  const User alice = api.create_account("alice");
  const auto recorder = std::make_shared<StreamRecorder>(3);
  const auto handle = open(api, v1::WatchRequest(), alice, recorder);
  for (int i = 0; i < 5; ++i) {
    (void)api.send(alice, "alice", "event " + std::to_string(i));
  }
  const auto end = recorder->wait_for_end();
  ASSERT_TRUE(end);
  EXPECT_EQ(end->code, base::Code::resource_exhausted);
  EXPECT_EQ(api.node.watchers(), 0U) << "the node has released the watch";
}

TEST(Watch, ClosingTheStreamEndsTheSubscription) {
  Api api;
  const User alice = api.create_account("alice");
  const auto recorder = std::make_shared<StreamRecorder>();
  auto handle = open(api, v1::WatchRequest(), alice, recorder);
  ASSERT_TRUE(recorder->next_bytes());
  EXPECT_EQ(api.node.watchers(), 1U);
  handle.reset();
  EXPECT_EQ(api.node.watchers(), 0U);
  (void)api.send(alice, "alice", "for nobody");
}

TEST(Watch, ShutdownEndsAllStreams) {
  Api api;
  const User alice = api.create_account("alice");
  const auto recorder = std::make_shared<StreamRecorder>();
  const auto handle = open(api, v1::WatchRequest(), alice, recorder);
  const auto status_recorder = std::make_shared<StreamRecorder>();
  const auto status_handle = open(api, v1::WatchStatusRequest(), alice, status_recorder);
  ASSERT_TRUE(status_recorder->next<v1::WatchStatusResponse>());
  api.service->begin_shutdown();
  for (const auto& stream : {recorder, status_recorder}) {
    ASSERT_TRUE(stream->wait_for_end());
    EXPECT_EQ(stream->wait_for_end()->code, base::Code::unavailable);
  }
  const auto refused = api.call<v1::GetStatusResponse>(v1::GetStatusRequest(), alice.authorization());
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, base::Code::unavailable);
}

TEST(WatchStatus, RepeatsUntilItsSessionEnds) {
  Api api;
  const User alice = api.create_account("alice");
  v1::WatchStatusRequest request;
  request.set_interval_ms(100);
  const auto recorder = std::make_shared<StreamRecorder>();
  const auto handle = open(api, request, alice, recorder);
  for (int i = 0; i < 3; ++i) {
    const auto status = recorder->next<v1::WatchStatusResponse>();
    ASSERT_TRUE(status);
    EXPECT_EQ(status->status().node_id(), 1U);
    EXPECT_EQ(status->status().version(), "test");
  }
  ASSERT_TRUE(api.call<v1::LogOutResponse>(v1::LogOutRequest(), alice.authorization()));
  ASSERT_TRUE(recorder->wait_for_end());
  EXPECT_EQ(recorder->wait_for_end()->code, base::Code::unauthenticated);
}

TEST(WatchStatus, RefusesATooShortInterval) {
  Api api;
  const User alice = api.create_account("alice");
  v1::WatchStatusRequest request;
  request.set_interval_ms(1);
  const auto recorder = std::make_shared<StreamRecorder>();
  const auto handle = open(api, request, alice, recorder);
  const auto end = recorder->wait_for_end();
  ASSERT_TRUE(end);
  EXPECT_EQ(end->field, "interval_ms");
}

TEST(Backup, IsDeniedToNonOperatorsWithAnErrorThatNamesTheMethod) {
  Api api;
  for (const User& caller : {User{}, api.create_account("alice")}) {
    const auto recorder = std::make_shared<StreamRecorder>();
    const auto handle = open(api, v1::BackupRequest(), caller, recorder);
    const auto end = recorder->wait_for_end();
    ASSERT_TRUE(end);
    EXPECT_EQ(end->code, base::Code::permission_denied);
    EXPECT_NE(end->message.find("Backup"), std::string::npos);
  }
}

}  // namespace
}  // namespace parley::test
