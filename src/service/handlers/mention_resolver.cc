#include "service/handlers/mention_resolver.h"

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "chat/model/format_limits.h"
#include "service/auth/authorized_writes.h"
#include "service/auth/bearer_token.h"
#include "service/auth/state_format_gate.h"
#include "service/markdown/mentions.h"
#include "service/request_validation.h"

namespace parley::service {
namespace {

// A job parses about this much text of a batch of messages, and then lets the jobs of other sessions run.
constexpr std::size_t kParsedBytesPerJob = 16UL * 1024;

base::Result<std::vector<chat::AccountId>> nobody_unless_state_is_broken(const base::Error& error) {
  if (node::is_state_broken(error)) {
    return std::unexpected(error);
  }
  return std::vector<chat::AccountId>();
}

// Like online_members(), but looks up the author from `session` and the room from `target`.
base::Result<std::vector<chat::AccountId>> online_members_for(const node::ChatNode& node,
                                                              chat::Reader& reader,
                                                              const chat::SessionHash& session,
                                                              const MentionTarget& target) {
  const auto caller = reader.session(session);
  if (!caller) {
    return std::unexpected(caller.error());
  }
  if (!*caller) {
    return std::vector<chat::AccountId>();
  }
  const chat::AccountId author = (*caller)->account;
  const auto room = target.room.is_none() ? reader.conversation_of(author, target.edited_message)
                                          : base::Result<chat::ConversationId>(target.room);
  return room ? online_members(node, reader, author, *room) : nobody_unless_state_is_broken(room.error());
}

// Resolves the mentions in all messages of one call. It works in steps, each of which runs as a job of the
// SessionJobQueue or as the callback of a read. The class needs no mutex: each step holds the queue's only
// permit for this session, so no two steps overlap.
class MentionResolution : public std::enable_shared_from_this<MentionResolution> {
 public:
  using PermitPtr = SessionJobQueue::PermitPtr;

  MentionResolution(CallBasePtr call, const chat::SessionHash& session, std::vector<MentionTarget> targets,
                    std::move_only_function<void()> propose)
      : call_(std::move(call)),
        session_(session),
        targets_(std::move(targets)),
        propose_(std::move(propose)) {}

  void start(const PermitPtr& permit) {
    if (targets_.empty() || call_->service().format >= chat::StateFormat::v5_activity) {
      parse(permit);
      return;
    }
    // A command may carry resolved mentions only if state format 5 is usable: either the state has reached
    // that format, or all members report that they support it. Otherwise the field `mentions` stays absent.
    //
    // The service caches the state's format. After a restart, the cached format is 1 until a read updates it.
    // An outdated value could make format 5 seem unusable. So call require_format() first, which makes such a
    // read if the cached format is below the required one. Require only format 2, which room
    // messages and edits need anyway. Requiring format 5 would reject valid calls in an older cluster.
    require_format(call_, chat::StateFormat::v2_rooms, [self = shared_from_this(), permit] {
      is_format_usable(*self->call_, chat::StateFormat::v5_activity) ? self->parse_later(permit)
                                                                     : self->propose_();
    });
  }

 private:
  void parse_later(const PermitPtr& permit) {
    permit->continue_with([self = shared_from_this()](const PermitPtr& next) { self->parse(next); });
  }

  void parse(const PermitPtr& permit) {
    for (std::size_t parsed_bytes = 0; next_ < targets_.size(); ++next_) {
      if (parsed_bytes >= kParsedBytesPerJob) {
        parse_later(permit);
        return;
      }
      const MentionTarget& target = targets_[next_];
      std::optional<chat::Mentions>& mentions = *target.mentions;
      if (!mentions) {
        mentions = parse_mentions(target.body);
        parsed_bytes += target.body.size();
      }
      if (mentions->here) {
        if (!online_by_room_.contains(target.room)) {
          read_online_members(permit);
          return;
        }
        mentions->online = online_by_room_.at(target.room);
      }
    }
    propose_();
  }

  // Looks up the online members of the current target's room, and then continues parsing. The read is
  // linearizable, so that @here includes a member who was added just before.
  void read_online_members(const PermitPtr& permit) {
    auto on_read = [this, self = shared_from_this(), permit](base::Result<chat::Reader*> reader,
                                                             const node::AsOf&) {
      const MentionTarget& target = targets_[next_];
      auto online = reader ? online_members_for(call_->node(), **reader, session_, target)
                           : std::unexpected(reader.error());
      if (!fail_if_error(*call_, online)) {
        online_by_room_.emplace(target.room, *std::move(online));
        parse_later(permit);
      }
    };
    call_->node().read(node::ReadMode::linearizable, call_->deadline(), std::move(on_read));
  }

  const CallBasePtr call_;
  const chat::SessionHash session_;
  const std::vector<MentionTarget> targets_;
  std::move_only_function<void()> propose_;
  std::size_t next_ = 0;  // The index in `targets_` of the first message whose mentions are not resolved yet.
  // Caches the online members of each room, for @here. A request to edit a message names no room, so the list
  // for an edit is stored under room id zero. That id never stands for two different rooms, because a call
  // edits only one message.
  std::map<chat::RoomId, std::vector<chat::AccountId>> online_by_room_;
};

}  // namespace

base::Result<std::vector<chat::AccountId>> online_members(const node::ChatNode& node, chat::Reader& reader,
                                                          chat::AccountId author,
                                                          chat::ConversationId conversation) {
  const auto members = reader.conversation_members(author, conversation);
  if (!members) {
    return nobody_unless_state_is_broken(members.error());
  }
  std::vector<chat::AccountId> online;
  for (const chat::AccountId member : *members) {
    if (online.size() < chat::kMaxHereMentions && member != author && node.is_online(member)) {
      online.push_back(member);
    }
  }
  return online;
}

void add_mention_target(chat::SendMessage& message, std::vector<MentionTarget>& targets) {
  if (may_mention(message)) {
    targets.push_back({.body = message.body, .room = message.room, .mentions = &message.mentions});
  }
}

void resolve_mentions(const CallBasePtr& call, std::vector<MentionTarget> targets,
                      std::move_only_function<void()> propose) {
  const auto session = session_from_token(call->node(), call->authorization());
  if (fail_if_error(*call, session)) {
    return;
  }
  SessionJobQueue& queue = *call->service().mention_jobs;
  if (targets.empty() && !queue.has_jobs_of(*session)) {
    propose();
    return;
  }
  auto resolution =
      std::make_shared<MentionResolution>(call, *session, std::move(targets), std::move(propose));
  queue.submit(*session, [resolution = std::move(resolution)](const SessionJobQueue::PermitPtr& permit) {
    resolution->start(permit);
  });
}

}  // namespace parley::service
