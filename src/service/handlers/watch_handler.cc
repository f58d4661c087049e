// The handler of Watch, which streams an account's events to the client as the node applies them.
#include <memory>
#include <utility>
#include <variant>

#include "service/auth/authorized_reads.h"
#include "service/auth/bearer_token.h"
#include "service/encoding/api_conversion.h"
#include "service/handlers.h"
#include "service/request_validation.h"

namespace parley::service {
namespace {

// Returns true for the kinds of event that existed before rooms were added. Clients from that time expect no
// others, so a watch receives only these unless it sets all_events.
bool is_legacy_event(const chat::Event& event) {
  return (std::holds_alternative<chat::MessageSent>(event.payload) && !event.room_members) ||
         std::holds_alternative<chat::MessagesRead>(event.payload) ||
         (std::holds_alternative<chat::MessagesDeleted>(event.payload) && !event.room_members) ||
         std::holds_alternative<chat::AccountDeleted>(event.payload);
}

bool is_late_activity(const chat::Event& event) {
  const auto* const change = std::get_if<chat::PersonalChange>(&event.payload);
  return change != nullptr && change->kind == chat::PersonalChangeKind::late_activity;
}

// Passes a subscription's events to the stream. The stream owns the subscription, which owns this object, so
// the pointer back to the stream is weak.
class WatchFeed : public node::WatchSink {
 public:
  struct Options {
    bool wants_all_events = false;
    bool wants_typing = false;
    bool wants_late_activity = false;
  };

  WatchFeed(std::weak_ptr<Stream> stream, chat::AccountId account, const chat::SessionHash& session,
            Options options)
      : stream_(std::move(stream)), account_(account), session_(session), options_(options) {}

  [[nodiscard]] bool on_event(const chat::SharedEvent& event) override {
    if (std::holds_alternative<chat::SessionsEnded>(event->payload) ||
        !(options_.wants_all_events || is_legacy_event(*event)) ||
        (!options_.wants_late_activity && is_late_activity(*event))) {
      return true;
    }
    last_position_ = event->position;
    const auto stream = stream_.lock();
    return stream && stream->send(stream->service().event_views.serialize(event, account_));
  }

  [[nodiscard]] bool on_heartbeat(base::Position position, const node::AsOf& as_of, bool writable) override {
    last_position_ = position;
    const auto stream = stream_.lock();
    if (!stream) {
      return false;
    }
    stream->service().session_renewer->record_use(session_);
    return stream->send(stream->service().event_views.serialize_heartbeat(position, as_of, writable));
  }

  [[nodiscard]] bool on_resync(base::Position oldest_position) override {
    v1::WatchResponse response;
    response.mutable_resync()->set_oldest_position(oldest_position.value());
    const auto stream = stream_.lock();
    return stream && stream->send(response.SerializeAsString());
  }

  void on_typing(const node::TypingNotice& notice) override {
    if (const auto stream = options_.wants_typing ? stream_.lock() : nullptr) {
      v1::WatchResponse response;
      // A notice has no position in the log. Repeat the previous response's position, so that a client that
      // stores every position still resumes correctly.
      response.set_position(last_position_.value());
      convert(notice, *response.mutable_typing());
      stream->send_unless_backlogged(response.SerializeAsString());
    }
  }

  void on_end(const base::Error& status) override {
    if (const auto stream = stream_.lock()) {
      stream->finish(status);
    }
  }

 private:
  std::weak_ptr<Stream> stream_;
  const chat::AccountId account_;
  const chat::SessionHash session_;
  const Options options_;
  base::Position last_position_;  // The position of the latest event or heartbeat that was sent.
};

}  // namespace

void watch(const std::shared_ptr<Stream>& stream, const v1::WatchRequest& request) {
  const auto session = session_from_token(stream->service().node, stream->take_authorization());
  if (!session) {
    stream->finish(session.error());
    return;
  }
  node::WatchStart start{
      .session = *session, .cluster_id = request.cluster_id(), .connection_id = stream->connection_id()};
  if (const auto checked = check_id("after_position", request.after_position()); !checked) {
    stream->finish(checked.error());
    return;
  }
  if (request.has_after_position()) {
    start.after = base::Position(request.after_position());
  }
  const WatchFeed::Options options{.wants_all_events = request.all_events(),
                                   .wants_typing = request.typing(),
                                   .wants_late_activity = request.late_activity()};
  // Check the session with a stale read, so that a watch also works on a node that is cut off from the
  // majority.
  read_with_session(
      stream->service(), *session, stream->deadline(), true,
      [stream, options, start = std::move(start)](chat::Reader&, const chat::SessionInfo& caller,
                                                  const node::AsOf&) mutable {
        start.account = caller.account;
        stream->hold_subscription(stream->service().node.watch(
            start, std::make_shared<WatchFeed>(stream, caller.account, start.session, options)));
      },
      [stream](const base::Error& error) { stream->finish(error); });
}

}  // namespace parley::service
