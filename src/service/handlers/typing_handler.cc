// The handler of SendTyping, which notifies a conversation's other members without writing to the log.
#include <chrono>
#include <utility>
#include <vector>

#include "service/auth/authorized_reads.h"
#include "service/handlers.h"
#include "service/request_validation.h"

namespace parley::service {
namespace {

// Returns the members who get the notice, without the typist. If there are more than kMaxTypingRecipients
// other members, only those who are online get the notice, up to that number. An account can still count as
// offline for up to 2 seconds after its watch starts, and would then miss the notice. In smaller
// conversations, all members therefore get the notice, whether or not they count as online.
std::vector<chat::AccountId> typing_recipients(const node::ChatNode& node, chat::AccountId typist,
                                               std::vector<chat::AccountId> members) {
  std::erase(members, typist);
  if (members.size() > node::kMaxTypingRecipients) {
    std::erase_if(members, [&node](chat::AccountId member) { return !node.is_online(member); });
    members.resize(std::min(members.size(), node::kMaxTypingRecipients));
  }
  return members;
}

}  // namespace

void send_typing(const CallPtr<v1::SendTypingRequest, v1::SendTypingResponse>& call) {
  if (fail_if_error(*call, check_id("conversation_id", call->request().conversation_id()),
                    check_id("thread_id", call->request().thread_id()))) {
    return;
  }
  // The read is linearizable, so that a member who was just removed neither sends nor receives a notice.
  read_as_session(
      call, false, [call](chat::Reader& reader, const chat::SessionInfo& caller, const node::AsOf&) {
        node::TypingNotice notice{.conversation = chat::ConversationId(call->request().conversation_id()),
                                  .thread = chat::MessageId(call->request().thread_id()),
                                  .account = caller.account};
        auto members = reader.conversation_members(caller.account, notice.conversation);
        if (fail_if_error(*call, members)) {
          return;
        }
        if (call->service().typing_limiter.admit(notice, std::chrono::steady_clock::now())) {
          notice.recipients = typing_recipients(call->node(), caller.account, *std::move(members));
          call->node().publish_typing(notice);
        }
        call->succeed();
      });
}

}  // namespace parley::service
