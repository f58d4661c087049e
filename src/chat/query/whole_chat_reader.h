// WholeChatReader returns all accounts, conversations and messages of a state, for the export of the whole
// chat. It supports every state format. Unlike Reader, it checks no access rights. It leaves out credentials,
// deleted rooms, messages that are waiting to be erased with their room or author, direct messages that
// neither their sender nor their recipient can see, and the content of retracted messages and deleted files.
// It does return a file that is waiting to be deleted by a task.
//
// The reader holds one read snapshot for its whole lifetime, which would keep a running node from emptying
// SQLite's WAL. So give the reader a copy of the state. Only one thread may use a reader at a time.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/blob_hash.h"
#include "chat/model/access_types.h"
#include "chat/model/room_types.h"
#include "chat/model/state_types.h"

namespace parley::chat {

struct FullAccount {
  AccountId id;
  Profile profile;
  Standing standing = Standing::member;
  std::int64_t created_at_unix_ms = 0;
  std::optional<File> picture;
};

struct FullConversation {
  ConversationId id;
  std::optional<Room> room;  // Nullopt for a direct conversation.
  // In order of account id. For a direct conversation, only the field `account` of each member is set.
  std::vector<RoomMembership> members;
  std::optional<File> picture;
};

struct FullMessage {
  MessageId id;
  Message message;
  // The message that the author chose to quote, or none. The quote in `message` can differ, because for a
  // reply in a thread it defaults to the thread's first message.
  MessageId quoted;
  // In a direct conversation, the account that has deleted the message from its own view, if any.
  AccountId hidden_from;
  std::vector<EarlierText> earlier_texts;
};

struct FileChunk {
  base::BlobHash hash;
  bool is_in_other_files = false;
};

class WholeChatReader {
 public:
  [[nodiscard]] static StateResult<std::unique_ptr<WholeChatReader>> open(const StateOptions& options);
  ~WholeChatReader();
  WholeChatReader(const WholeChatReader&) = delete;
  WholeChatReader& operator=(const WholeChatReader&) = delete;

  [[nodiscard]] StateResult<std::string> chat_name();

  // Each of these functions returns the item with the lowest id above `after`, or nullopt if there is none.
  // Deleted accounts are included, because their messages remain in other people's conversations.
  [[nodiscard]] StateResult<std::optional<FullAccount>> next_account(AccountId after);
  [[nodiscard]] StateResult<std::optional<FullConversation>> next_conversation(ConversationId after);
  [[nodiscard]] StateResult<std::optional<FullMessage>> next_message(MessageId after);

  // Returns the chunks of a completely uploaded file, in order. An image's preview is stored as an extra
  // chunk, which is left out.
  [[nodiscard]] StateResult<std::vector<FileChunk>> chunks(const File& file);

 private:
  struct State;
  explicit WholeChatReader(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace parley::chat
