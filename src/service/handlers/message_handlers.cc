// The handlers of SendMessage, ListMessages, ListConversations, MarkRead, DeleteMessages, GetUnreadCounts and
// SearchMessages.
#include <algorithm>
#include <memory>
#include <span>
#include <string>
#include <utility>

#include "chat/model/request_validation.h"
#include "service/auth/authorized_reads.h"
#include "service/auth/authorized_writes.h"
#include "service/auth/bearer_token.h"
#include "service/encoding/api_conversion.h"
#include "service/encoding/message_list_writer.h"
#include "service/handlers.h"
#include "service/handlers/mention_resolver.h"
#include "service/request_validation.h"

namespace parley::service {
namespace {

chat::PageRequest make_page_request(std::int32_t page_size, const std::string& page_token) {
  return {page_size, page_token};
}

std::span<const std::uint64_t> span_of(const google::protobuf::RepeatedField<std::uint64_t>& ids) {
  static_assert(sizeof(std::uint64_t) == sizeof(*ids.data()));
  return {ids.data(), static_cast<std::size_t>(ids.size())};
}

// Implements both MarkRead and DeleteMessages, which differ only in their command type.
template <class Command, class Request, class Response>
void write_message_id_set(const CallPtr<Request, Response>& call) {
  auto ids = chat::check_message_ids(span_of(call->request().message_ids()));
  const auto request_id = parse_or_generate_request_id(*call, call->request().request_id());
  if (fail_if_error(*call, ids, request_id)) {
    return;
  }
  write_as_session(
      call,
      [id = *request_id, ids = *std::move(ids)](const chat::Principal& principal) {
        return with_content_digest(Command{{.id = id}, principal, ids});
      },
      [call](const chat::CommandResult& result) {
        call->response().set_position(result.position.value());
        for (const auto id : result.message_ids) {
          call->response().add_message_ids(id.value());
        }
        call->succeed();
      });
}

// Validates the attached file ids and the body. The body may be empty only if the message has files.
base::Result<void> check_content(const v1::SendMessageRequest& request, const std::string& prefix) {
  if (const auto& ids = request.file_ids(); !ids.empty()) {
    const auto is_valid_id = [&ids](std::uint64_t id) {
      return id != 0 && check_id({}, id) && std::ranges::count(ids, id) == 1;
    };
    auto checked =
        check_field(span_of(ids).size() <= base::kMaxFilesPerMessage && std::ranges::all_of(ids, is_valid_id),
                    prefix + "file_ids", "at most 10 distinct file ids");
    if (!checked || request.body().empty()) {
      return checked;
    }
  }
  return chat::check_body(request.body(), prefix + "body");
}

// Validates the name of a direct message's recipient. The JSON decoder ignores unknown fields, so a request
// that names its room in the wrong field looks like a direct message without a valid recipient. The error
// therefore also says how to name a room.
base::Result<std::string> check_recipient(const v1::SendMessageRequest& request, const std::string& prefix) {
  auto name = chat::check_name(request.recipient(), prefix + "recipient");
  if (!name) {
    name.error().message += "; to send to a room, put its id in room_id (roomId in JSON)";
  }
  return name;
}

void propose_message(const CallPtr<v1::SendMessageRequest, v1::SendMessageResponse>& call,
                     chat::SendMessage&& message) {
  write_session_command(call, call->request().request_id(), std::move(message),
                        [call](const chat::CommandResult& result) {
                          convert(result.message, result.account, *call->response().mutable_message());
                          call->response().set_position(result.position.value());
                          call->succeed();
                        });
}

// Converts `start_at` to milliseconds, rounding up. Send times are whole milliseconds, so the rounded time
// selects the same messages as the exact time.
base::Result<std::optional<std::int64_t>> check_start_time(const v1::ListMessagesRequest& request) {
  if (!request.has_start_at()) {
    return std::nullopt;
  }
  constexpr std::int64_t kYear1_s = -62'135'596'800;
  constexpr std::int64_t kYear10000_s = 253'402'300'800;
  constexpr std::int32_t kMillisecond_ns = 1'000'000;
  const google::protobuf::Timestamp& at = request.start_at();
  const bool is_time = at.seconds() >= kYear1_s && at.seconds() < kYear10000_s && at.nanos() >= 0 &&
                       at.nanos() < 1000 * kMillisecond_ns;
  if (auto error =
          first_error(check_field(is_time, "start_at", "a time in the years 1 to 9999"),
                      check_field(!request.peer().empty() || request.conversation_id() != 0, "start_at",
                                  "absent unless a conversation is specified"),
                      check_field(request.beyond_id() == 0, "beyond_id", "0 when start_at is set"))) {
    return std::unexpected(*std::move(error));
  }
  return at.seconds() * 1000 + (at.nanos() + kMillisecond_ns - 1) / kMillisecond_ns;
}

}  // namespace

base::Result<chat::SendMessage> check_send_request(const v1::SendMessageRequest& request,
                                                   const std::string& prefix) {
  const bool is_direct = request.room_id() == 0;
  auto recipient = is_direct ? check_recipient(request, prefix) : std::string();
  const bool has_both = !is_direct && (!request.recipient().empty() || request.recipient_id() != 0);
  if (auto error = first_error(recipient, check_content(request, prefix),
                               check_field(!has_both, prefix + "recipient", "empty when room_id is set"),
                               check_id(prefix + "recipient_id", request.recipient_id()),
                               check_id(prefix + "room_id", request.room_id()),
                               check_id(prefix + "reply_to", request.reply_to()),
                               check_id(prefix + "thread_id", request.thread_id()))) {
    return std::unexpected(*std::move(error));
  }
  return chat::SendMessage{
      .recipient = *std::move(recipient),
      .recipient_id = chat::AccountId(request.recipient_id()),
      .body = request.body(),
      .room = chat::RoomId(request.room_id()),
      .reply_to = chat::MessageId(request.reply_to()),
      .files = std::vector<chat::FileId>(request.file_ids().begin(), request.file_ids().end()),
      .thread = chat::MessageId(request.thread_id()),
      .also_to_room = request.also_to_room() && request.thread_id() != 0};
}

void send_message(const CallPtr<v1::SendMessageRequest, v1::SendMessageResponse>& call) {
  auto message = check_send_request(call->request(), {});
  if (fail_if_error(*call, message)) {
    return;
  }
  // Most messages have no mention, and can be proposed at once. This is allowed only while no mentions are
  // waiting to be resolved, because the message could otherwise overtake an earlier message of the same
  // session.
  if (!may_mention(*message) && call->service().mention_jobs->is_idle()) {
    propose_message(call, *std::move(message));
    return;
  }
  auto pending = std::make_unique<chat::SendMessage>(*std::move(message));
  std::vector<MentionTarget> targets;
  add_mention_target(*pending, targets);
  resolve_mentions(call, std::move(targets),
                   [call, pending = std::move(pending)] { propose_message(call, std::move(*pending)); });
}

void list_messages(const CallPtr<v1::ListMessagesRequest, v1::ListMessagesResponse>& call) {
  auto& request = call->request();
  const auto start_at_unix_ms = check_start_time(request);
  const bool is_inbox = request.peer().empty() && request.conversation_id() == 0 && request.thread_id() == 0;
  if (fail_if_error(*call, check_id("beyond_id", request.beyond_id()),
                    check_field(!is_inbox || !request.pinned_only(), "pinned_only",
                                "false unless a conversation is specified"),
                    check_field(!request.only_thread_replies() || !request.hide_thread_replies(),
                                "only_thread_replies", "false when hide_thread_replies is set"),
                    check_page_size(request.page_size()),
                    check_id("conversation_id", request.conversation_id()),
                    check_id("thread_id", request.thread_id()), start_at_unix_ms)) {
    return;
  }
  chat::MessageQuery query{.conversation = chat::ConversationId(request.conversation_id()),
                           .unread_only = request.unread_only(),
                           .newest_first = request.newest_first(),
                           .page = make_page_request(request.page_size(), request.page_token()),
                           .beyond = chat::MessageId(request.beyond_id()),
                           .pinned_only = request.pinned_only(),
                           .thread = chat::MessageId(request.thread_id()),
                           .hide_thread_replies = request.hide_thread_replies(),
                           .start_at_unix_ms = *start_at_unix_ms,
                           .include_joins = request.include_joins(),
                           .preview = request.preview(),
                           .only_thread_replies = request.only_thread_replies()};
  if (!request.peer().empty()) {
    auto peer = chat::check_name(request.peer(), "peer");
    if (fail_if_error(*call, peer)) {
      return;
    }
    query.peer = *std::move(peer);
  }
  read_as_session(call, request.stale(),
                  [call, query = std::move(query)](chat::Reader& reader, const chat::SessionInfo& caller,
                                                   const node::AsOf& as_of) {
                    MessageListWriter messages;
                    auto page = reader.write_messages(caller.account, query, messages);
                    if (fail_if_error(*call, page)) {
                      return;
                    }
                    auto& response = call->response();
                    for (const chat::JoinNotice& join : page->joins) {
                      convert(join, *response.add_joins());
                    }
                    response.set_next_page_token(std::move(page->next_page_token));
                    call->succeed(as_of, messages.bytes());
                  });
}

void list_conversations(const CallPtr<v1::ListConversationsRequest, v1::ListConversationsResponse>& call) {
  if (fail_if_error(*call, check_page_size(call->request().page_size()))) {
    return;
  }
  read_as_session(call, call->request().stale(),
                  [call](chat::Reader& reader, const chat::SessionInfo& caller, const node::AsOf& as_of) {
                    auto& request = call->request();
                    auto page = reader.conversations(
                        caller.account, make_page_request(request.page_size(), request.page_token()));
                    if (fail_if_error(*call, page)) {
                      return;
                    }
                    auto& response = call->response();
                    for (const auto& row : page->items) {
                      convert(row, caller.account, *response.add_conversations());
                    }
                    response.set_next_page_token(std::move(page->next_page_token));
                    convert(as_of, *response.mutable_as_of());
                    call->succeed();
                  });
}

void mark_read(const CallPtr<v1::MarkReadRequest, v1::MarkReadResponse>& call) {
  write_message_id_set<chat::MarkRead>(call);
}

void delete_messages(const CallPtr<v1::DeleteMessagesRequest, v1::DeleteMessagesResponse>& call) {
  write_message_id_set<chat::DeleteMessages>(call);
}

void get_unread_counts(const CallPtr<v1::GetUnreadCountsRequest, v1::GetUnreadCountsResponse>& call) {
  if (fail_if_error(*call, check_page_size(call->request().page_size()))) {
    return;
  }
  read_as_session(call, call->request().stale(),
                  [call](chat::Reader& reader, const chat::SessionInfo& caller, const node::AsOf& as_of) {
                    auto& request = call->request();
                    auto unread = reader.unread_counts(
                        caller.account, make_page_request(request.page_size(), request.page_token()));
                    if (fail_if_error(*call, unread)) {
                      return;
                    }
                    auto& response = call->response();
                    for (const auto& row : unread->page.items) {
                      convert(row, *response.add_counts());
                    }
                    response.set_total(unread->total);
                    response.set_next_page_token(std::move(unread->page.next_page_token));
                    convert(as_of, *response.mutable_as_of());
                    call->succeed();
                  });
}

void search_messages(const CallPtr<v1::SearchMessagesRequest, v1::SearchMessagesResponse>& call) {
  const auto query = chat::parse_search(call->request().query(), call->request().utc_offset_minutes());
  const auto session = session_from_token(call->node(), call->authorization());
  if (fail_if_error(*call, query, check_page_size(call->request().page_size()), session)) {
    return;
  }
  // Do a linearizable read first, and start the search from its callback. By then this node's state contains
  // every message that was acknowledged before the call.
  read_as_session(
      call, false,
      [call, query, session](chat::Reader&, const chat::SessionInfo& caller, const node::AsOf& as_of) {
        auto on_found = [call, viewer = caller.account,
                         as_of](const base::Result<node::SearchResults>& found) {
          if (fail_if_error(*call, found)) {
            return;
          }
          for (const chat::SearchHit& hit : found->hits.items) {
            convert(hit, viewer, *call->response().add_hits());
          }
          call->response().set_next_page_token(found->hits.next_page_token);
          call->response().set_incomplete(!found->is_complete);
          call->succeed({found->position, as_of.age_ms, as_of.cluster_id});
        };
        call->node().search({*session, *query,
                             make_page_request(call->request().page_size(), call->request().page_token()),
                             call->deadline(), std::move(on_found)});
      });
}

}  // namespace parley::service
