// The handlers for a single existing message: GetMessage, EditMessage, RetractMessage, React and PinMessage.
#include "chat/model/text_normalization.h"
#include "service/auth/authorized_reads.h"
#include "service/auth/authorized_writes.h"
#include "service/encoding/api_conversion.h"
#include "service/handlers.h"
#include "service/handlers/mention_resolver.h"
#include "service/request_validation.h"

namespace parley::service {
namespace {

void change_message(const auto& call, chat::MessageChange change, std::string text = {}) {
  if (const std::uint64_t id = call->request().message_id();
      !fail_if_error(*call, check_id("message_id", id))) {
    write_session_command(
        call, chat::ChangeMessage{.message = chat::MessageId(id), .change = change, .text = std::move(text)});
  }
}

}  // namespace

void get_message(const CallPtr<v1::GetMessageRequest, v1::GetMessageResponse>& call) {
  read_as_session(
      call, false, [call](chat::Reader& reader, const chat::SessionInfo& caller, const node::AsOf& as_of) {
        const auto message_info = reader.message(
            caller.account, chat::MessageId(call->request().message_id()), call->request().preview());
        if (fail_if_error(*call, message_info)) {
          return;
        }
        auto& response = call->response();
        convert(message_info->message, caller.account, *response.mutable_message());
        for (const chat::EarlierText& text : message_info->earlier_texts) {
          v1::EarlierText& out = *response.add_earlier();
          out.set_body(text.body);
          set_time(*out.mutable_written_at(), text.written_at_unix_ms);
        }
        response.mutable_read_by()->Add(message_info->read_by.begin(), message_info->read_by.end());
        response.set_read_by_count(message_info->read_by_count);
        call->succeed(as_of);
      });
}

void edit_message(const CallPtr<v1::EditMessageRequest, v1::EditMessageResponse>& call) {
  const auto& request = call->request();
  if (fail_if_error(*call, chat::check_body(request.body()), check_id("message_id", request.message_id()))) {
    return;
  }
  auto edit = std::make_unique<chat::ChangeMessage>(
      chat::ChangeMessage{.message = chat::MessageId(request.message_id()),
                          .change = chat::MessageChange::edit,
                          .text = request.body()});
  // Resolve the mentions even if the new text has none. An empty result makes the edit remove the message's
  // earlier mentions, whereas an absent result would keep them.
  const MentionTarget target{
      .body = edit->text, .edited_message = edit->message, .mentions = &edit->mentions};
  resolve_mentions(call, {target},
                   [call, edit = std::move(edit)] { write_session_command(call, std::move(*edit)); });
}

void retract_message(const CallPtr<v1::RetractMessageRequest, v1::RetractMessageResponse>& call) {
  change_message(call, chat::MessageChange::retract);
}

void react(const CallPtr<v1::ReactRequest, v1::ReactResponse>& call) {
  if (const auto emoji = chat::check_emoji(call->request().emoji()); !fail_if_error(*call, emoji)) {
    change_message(call, call->request().remove() ? chat::MessageChange::unreact : chat::MessageChange::react,
                   *emoji);
  }
}

void pin_message(const CallPtr<v1::PinMessageRequest, v1::PinMessageResponse>& call) {
  change_message(call, call->request().remove() ? chat::MessageChange::unpin : chat::MessageChange::pin);
}

}  // namespace parley::service
