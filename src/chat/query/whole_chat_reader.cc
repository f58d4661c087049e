#include "chat/query/whole_chat_reader.h"

#include <algorithm>
#include <utility>

#include "chat/sqlite/statements.h"
#include "chat/tables/schema.h"
#include "chat/tables/store.h"
#include "chat/tables/visibility_and_views.h"

namespace parley::chat {
namespace {

// Calls `read`, and converts its exceptions to a StateError.
template <class Read>
auto catch_state_errors(Read read) -> StateResult<decltype(read())> {
  try {
    return read();
  } catch (const SQLite::Exception& exception) {
    return std::unexpected(to_failure(exception).error);
  } catch (const StateException& exception) {
    return std::unexpected(exception.error);
  }
}

std::optional<File> picture_file_of(Store& store, FileHolder owner) {
  const auto row = store.files.find(store.files.picture_of(owner));
  return row ? std::optional(row->file) : std::nullopt;
}

FullConversation full_room(Store& store, const Room& room) {
  std::vector<RoomMembership> members = store.rooms.memberships_in(room.id, {}, kNoRowLimit);
  // The memberships of a deleted account remain until a Sweep has erased them.
  std::erase_if(members, [&](const RoomMembership& member) { return !store.is_alive(member.account); });
  return {room.id, room, std::move(members), picture_file_of(store, holder(room.id))};
}

FullConversation full_direct_conversation(ConversationId id, const AccountPair& pair) {
  FullConversation conversation{.id = id, .members = {{.account = pair.low}}};
  if (!pair.is_self()) {
    conversation.members.push_back({.account = pair.high});
  }
  return conversation;
}

// Returns nullopt for a direct message that neither of its two accounts can see any longer, and for a message
// that is waiting to be erased with its room or its author.
std::optional<FullMessage> full_message(Store& store, MessageRow row) {
  const MessageLocation location = row.location;
  FullMessage full{.id = location.id, .message = to_message(store, std::move(row), {})};
  const bool is_retracted = full.message.details && full.message.details->is_retracted;
  if (store.erasures.is_deleted(location.conversation) ||
      (!is_retracted && store.erasures.are_messages_erased(full.message.sender))) {
    return std::nullopt;
  }
  if (!is_room_lane(location.lane)) {
    bool is_visible = false;
    for (const AccountId account : {full.message.sender, full.message.recipient}) {
      if (!store.is_alive(account)) {
        continue;
      }
      if (can_see(store, account, location)) {
        is_visible = true;
      } else {
        full.hidden_from = account;
      }
    }
    if (!is_visible) {
      return std::nullopt;
    }
  }
  if (full.message.details) {
    full.quoted = store.details.find(location.id).value_or(MessageDetailRow{}).reply_to;
    full.earlier_texts = store.details.earlier_texts(location.id);
  }
  return full;
}

}  // namespace

struct WholeChatReader::State {
  static constexpr std::size_t kCacheRows = 20'000;

  explicit State(std::unique_ptr<SQLite::Database> opened) : db(std::move(opened)), store(*db, kCacheRows) {
    db->exec("BEGIN");
    store.reload();
  }

  std::unique_ptr<SQLite::Database> db;
  Store store;
  Statements conversation_sql{*db, store.format, StateFormat::v1};
  Statements room_sql{*db, store.format, StateFormat::v2_rooms};
};

WholeChatReader::WholeChatReader(std::unique_ptr<State> state) : state_(std::move(state)) {}
WholeChatReader::~WholeChatReader() = default;

StateResult<std::unique_ptr<WholeChatReader>> WholeChatReader::open(const StateOptions& options) {
  return catch_state_errors([&] {
    auto db = open_for_reading(options);
    require_schema(*db);
    return std::unique_ptr<WholeChatReader>(new WholeChatReader(std::make_unique<State>(std::move(db))));
  });
}

StateResult<std::string> WholeChatReader::chat_name() {
  return catch_state_errors([&] { return state_->store.access.chat_name(); });
}

StateResult<std::optional<FullAccount>> WholeChatReader::next_account(AccountId after) {
  return catch_state_errors([&]() -> std::optional<FullAccount> {
    Store& store = state_->store;
    const auto id = store.accounts.next_id(after);
    const auto row = id ? store.accounts.find(*id) : std::nullopt;
    if (!row) {
      return std::nullopt;
    }
    FullAccount account{.id = row->id,
                        .profile = {.account = row->id, .name = row->name, .is_bot = store.is_bot(row->id)},
                        .created_at_unix_ms = row->created_at_unix_ms};
    if (row->alive) {
      account.profile = profile_of(store, row->id);
      account.standing = store.access.standing(row->id);
      account.picture = picture_file_of(store, holder(row->id));
    }
    return account;
  });
}

StateResult<std::optional<FullConversation>> WholeChatReader::next_conversation(ConversationId after) {
  return catch_state_errors([&]() -> std::optional<FullConversation> {
    struct DirectRow {
      ConversationId id;
      AccountPair pair;
    };
    const auto direct = state_->conversation_sql.first<DirectRow>(
        "SELECT id, low, high FROM conversation WHERE id > ? ORDER BY id LIMIT 1", after);
    std::optional<RoomId> room = after;
    do {
      room = state_->room_sql.first<RoomId>("SELECT id FROM room WHERE id > ? ORDER BY id LIMIT 1", *room);
    } while (room && state_->store.erasures.is_deleted(*room));
    if (room && (!direct || *room < direct->id)) {
      return full_room(state_->store, *state_->store.rooms.find(*room));
    }
    return direct ? std::optional(full_direct_conversation(direct->id, direct->pair)) : std::nullopt;
  });
}

StateResult<std::optional<FullMessage>> WholeChatReader::next_message(MessageId after) {
  return catch_state_errors([&]() -> std::optional<FullMessage> {
    Store& store = state_->store;
    for (Position position(after.value());;) {
      std::vector<MessageRow> rows = store.messages.between(position, store.state_row.applied, 1);
      if (rows.empty()) {
        return std::nullopt;
      }
      position = Position(rows.front().location.id.value());
      if (auto message = full_message(store, std::move(rows.front()))) {
        return message;
      }
    }
  });
}

StateResult<std::vector<FileChunk>> WholeChatReader::chunks(const File& file) {
  return catch_state_errors([&] {
    FileTable& files = state_->store.files;
    std::vector<FileChunk> chunks;
    for (std::uint64_t offset = 0; offset < file.metadata.size_bytes; offset += base::kChunkBytes) {
      const auto blob = files.chunk(file.id, chunk_at(offset));
      if (!blob) {
        throw_damaged("file " + std::to_string(file.id.value()) + " lacks a chunk");
      }
      chunks.push_back({blob->hash, files.files_with_blob(blob->hash, 2).size() > 1});
    }
    return chunks;
  });
}

}  // namespace parley::chat
