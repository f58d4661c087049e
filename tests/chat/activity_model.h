// ActivityModel is a naive in-memory model of what api.proto promises about mentions, threads, activity,
// saved messages and preferences. It shares only value types with the state machine. It keeps every message,
// and computes each count by looking at all of them.
//
// If a method models a command and returns bool, the result says whether the command must succeed. Such a
// method changes nothing if the command must be refused. Used only on the test's thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "chat/model/activity_types.h"
#include "chat/model/format_limits.h"

namespace parley::chat::testing {

// The accounts that a text mentions, whether or not they are members of the room.
struct ModelText {
  std::set<AccountId> named;
  std::optional<std::set<AccountId>> online;  // Present if the text contains @here.
  bool has_all = false;
};

struct ModelMessage {
  MessageId id;
  ConversationId conversation;
  AccountId sender;
  AccountId quoted_author;
  MessageId thread;
  bool is_thread_only = false;
  bool is_retracted = false;
  // Whether the recipient has read the message. Used only for direct messages.
  bool is_read = false;
  std::set<AccountId> named;
  std::optional<std::set<AccountId>> here;
  MessageId all_since;  // The position of the send or edit that added @all.

  [[nodiscard]] std::set<AccountId> mentioned() const;
  [[nodiscard]] MessageId thread_root() const { return thread.is_none() ? id : thread; }
};

struct ModelItem {
  MessageId order;
  ActivityKind kind{};
  MessageId message;
  bool is_unread = true;
  std::uint32_t unread_replies = 0;  // Set only in the result of ActivityModel::activity().
  auto operator<=>(const ModelItem&) const = default;
};

// An account's state in one conversation. The account loses all of it when it leaves the conversation.
struct ModelMember {
  MessageId joined_at;
  MessageId read_up_to;
  std::map<MessageId, ModelItem> message_items;
  std::map<MessageId, ModelItem> thread_items;
  std::map<MessageId, MessageId> followed;  // The read position in each followed thread.
  std::set<MessageId> unfollowed;
  NotificationLevel level = NotificationLevel::unspecified;
  bool is_favorite = false;
};

struct ModelConversation {
  enum class Kind : std::uint8_t { public_room, private_room, group, direct };
  Kind kind{};
  AccountId owner;
  bool hides_past = false;
  bool is_default = false;
  // For a group or a direct conversation, the accounts that it was created for.
  std::set<AccountId> created_for;
  std::map<AccountId, ModelMember> members;
};

struct ModelCounts {
  std::uint32_t unread = 0;
  std::uint32_t mentions = 0;
  MessageId last_message;
};

class ActivityModel {
 public:
  explicit ActivityModel(const FormatLimits& limits) : limits_(limits) {}

  void join(ConversationId id, AccountId account, MessageId now);
  [[nodiscard]] bool send(ModelMessage message, const ModelText& text);
  [[nodiscard]] bool edit(AccountId caller, MessageId id, const ModelText& text, MessageId now);
  [[nodiscard]] bool retract(AccountId caller, MessageId id);
  void mark_activity_read(AccountId caller, const std::vector<MessageId>& ids, MessageId up_to);
  [[nodiscard]] bool mark_unread(AccountId caller, MessageId id);
  [[nodiscard]] bool follow(AccountId caller, MessageId id, bool removes, MessageId now);
  void mark_thread_read(AccountId caller, MessageId id, MessageId up_to);
  [[nodiscard]] bool save(AccountId caller, MessageId id, bool removes);
  [[nodiscard]] bool set_preference(AccountId caller, ConversationId id,
                                    std::optional<NotificationLevel> level, std::optional<bool> is_favorite);

  // Returns nullptr if the account is not a member.
  [[nodiscard]] ModelMember* member(ConversationId id, AccountId account);
  [[nodiscard]] bool can_see(AccountId account, MessageId id) const;
  // Whether the account can see the message `id`, or any reply in the thread that this message starts.
  [[nodiscard]] bool can_see_thread(AccountId account, MessageId id) const;
  [[nodiscard]] std::vector<MessageId> replies(MessageId thread) const;
  // Returns the replies in `thread` after `position`, except those that `account` sent.
  [[nodiscard]] std::vector<MessageId> replies_for(AccountId account, MessageId thread,
                                                   MessageId position) const;
  [[nodiscard]] std::vector<ModelItem> activity(AccountId account) const;  // Newest first.
  [[nodiscard]] ModelCounts counts(AccountId account, ConversationId id, bool hides_thread_replies) const;
  [[nodiscard]] std::vector<ConversationPreference> preferences(AccountId account) const;

  std::map<ConversationId, ModelConversation> conversations;
  std::map<MessageId, ModelMessage> messages;
  std::map<AccountId, std::vector<MessageId>> saved;  // Most recently saved first.

 private:
  void set_text(ModelMessage& message, const ModelText& text, MessageId now);
  void update_items(const ModelMessage& before, const ModelMessage& after, MessageId now);
  // Returns true if this call makes the account a follower of the thread.
  bool follow_automatically(AccountId account, MessageId thread, MessageId read_up_to);
  void add_reply(const ModelMessage& reply);
  void make_thread_unread(AccountId account, MessageId thread, MessageId reply);
  void put_item(AccountId account, const ModelItem& item);  // Evicts another item if necessary.

  const FormatLimits limits_;
};

}  // namespace parley::chat::testing
