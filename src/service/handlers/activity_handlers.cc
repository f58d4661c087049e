// The handlers of ActivityService for activity items, threads and saved messages.
#include "chat/model/format_limits.h"
#include "service/auth/authorized_reads.h"
#include "service/auth/authorized_writes.h"
#include "service/auth/state_format_gate.h"
#include "service/encoding/api_conversion.h"
#include "service/handlers.h"
#include "service/request_validation.h"

namespace parley::service {

void list_activity(const CallPtr<v1::ListActivityRequest, v1::ListActivityResponse>& call) {
  if (fail_if_error(*call, check_page_size(call->request().page_size()))) {
    return;
  }
  read_as_session(call, call->request().stale(),
                  [call](chat::Reader& reader, const chat::SessionInfo& caller, const node::AsOf& as_of) {
                    const auto& request = call->request();
                    const auto activity = reader.activity(caller.account, request.unread_only(),
                                                          {request.page_size(), request.page_token()});
                    if (fail_if_error(*call, check_format(*call, chat::StateFormat::v5_activity), activity)) {
                      return;
                    }
                    for (const chat::ActivityItem& item : activity->page.items) {
                      convert(item, caller.account, *call->response().add_items());
                    }
                    call->response().set_next_page_token(activity->page.next_page_token);
                    call->response().set_unread_count(activity->unread_count);
                    call->succeed(as_of);
                  });
}

void mark_activity_read(const CallPtr<v1::MarkActivityReadRequest, v1::MarkActivityReadResponse>& call) {
  const auto& request = call->request();
  auto ids =
      check_id_set<chat::MessageId>("message_ids", request.message_ids(), 0, chat::kMaxItemsMarkedAtOnce);
  if (fail_if_error(*call, ids, check_id("up_to", request.up_to()))) {
    return;
  }
  write_session_command(
      call, request.request_id(),
      chat::MarkActivityRead{.message_ids = *std::move(ids), .up_to = chat::MessageId(request.up_to())},
      [call](const chat::CommandResult& result) {
        call->response().set_more(result.has_more);
        respond_with_position(call)(result);
      });
}

void mark_unread(const CallPtr<v1::MarkUnreadRequest, v1::MarkUnreadResponse>& call) {
  if (const std::uint64_t id = call->request().message_id();
      !fail_if_error(*call, check_id("message_id", id))) {
    write_session_command(call, chat::MarkUnread{.message = chat::MessageId(id)});
  }
}

void get_thread(const CallPtr<v1::GetThreadRequest, v1::GetThreadResponse>& call) {
  if (fail_if_error(*call, check_id("thread_id", call->request().thread_id()))) {
    return;
  }
  read_as_session(call, call->request().stale(),
                  [call](chat::Reader& reader, const chat::SessionInfo& caller, const node::AsOf& as_of) {
                    const auto thread =
                        reader.thread(caller.account, chat::MessageId(call->request().thread_id()));
                    if (fail_if_error(*call, thread)) {
                      return;
                    }
                    convert(thread->message, caller.account, *call->response().mutable_message());
                    call->response().set_following(thread->is_following);
                    call->response().set_read_up_to(thread->read_up_to.value());
                    call->succeed(as_of);
                  });
}

void follow_thread(const CallPtr<v1::FollowThreadRequest, v1::FollowThreadResponse>& call) {
  const auto& request = call->request();
  if (!fail_if_error(*call, check_id("thread_id", request.thread_id()))) {
    write_session_command(
        call, chat::FollowThread{.thread = chat::MessageId(request.thread_id()), .remove = request.remove()});
  }
}

void mark_thread_read(const CallPtr<v1::MarkThreadReadRequest, v1::MarkThreadReadResponse>& call) {
  const auto& request = call->request();
  if (!fail_if_error(*call, check_id("thread_id", request.thread_id()), check_id("up_to", request.up_to()))) {
    write_session_command(call, chat::MarkThreadRead{.thread = chat::MessageId(request.thread_id()),
                                                     .up_to = chat::MessageId(request.up_to())});
  }
}

void save_message(const CallPtr<v1::SaveMessageRequest, v1::SaveMessageResponse>& call) {
  const auto& request = call->request();
  if (!fail_if_error(*call, check_id("message_id", request.message_id()))) {
    write_session_command(call, chat::SaveMessage{.message = chat::MessageId(request.message_id()),
                                                  .remove = request.remove()});
  }
}

void list_saved_messages(const CallPtr<v1::ListSavedMessagesRequest, v1::ListSavedMessagesResponse>& call) {
  if (fail_if_error(*call, check_page_size(call->request().page_size()))) {
    return;
  }
  read_as_session(call, call->request().stale(),
                  [call](chat::Reader& reader, const chat::SessionInfo& caller, const node::AsOf& as_of) {
                    const auto& request = call->request();
                    const auto page =
                        reader.saved_messages(caller.account, {request.page_size(), request.page_token()});
                    if (fail_if_error(*call, page)) {
                      return;
                    }
                    for (const chat::Message& message : page->items) {
                      convert(message, caller.account, *call->response().add_messages());
                    }
                    call->response().set_next_page_token(page->next_page_token);
                    call->succeed(as_of);
                  });
}

}  // namespace parley::service
