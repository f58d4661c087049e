// Reader's queries about files, their chunks, and the space that they use.
#include <algorithm>
#include <set>

#include "chat/model/account_names.h"
#include "chat/query/reader_state.h"

namespace parley::chat {
namespace {

constexpr std::size_t kMaxFileRowsScanned = 2'000;  // The number of rows after which a query stops scanning.

// Whether `account` can see the message, account or room that uses a file.
bool sees_holder(Store& store, AccountId account, FileHolder holder, bool room_preview) {
  if (const auto place = store.messages.location(MessageId(holder.value()))) {
    return can_see(store, account, *place) ||
           (room_preview && allows_preview(store, place->conversation, account));
  }
  return store.is_alive(AccountId(holder.value())) ||
         !is_room_hidden_from(store, RoomId(holder.value()), account);
}

// Returns the file if `account` owns it or can see anything that uses it.
base::Result<FileRow> find_visible_file(Store& store, AccountId account, FileId id, bool room_preview) {
  auto row = store.files.find(id);
  if (row &&
      (row->owner == account || std::ranges::any_of(store.files.holders_of(id), [&](FileHolder holder) {
         return sees_holder(store, account, holder, room_preview);
       }))) {
    return *std::move(row);
  }
  return std::unexpected(error_of(Verdict::no_such_file));
}

// Returns the conversation that `query` selects:
// - The conversation's id, if the query names one conversation.
// - An id of zero (none), if the query selects all conversations.
// - nullopt, if the query names an account (`query.peer`) with which the caller has no direct conversation.
base::Result<std::optional<ConversationId>> requested_conversation(Store& store, AccountId caller,
                                                                   const MessageQuery& query) {
  const ConversationId id = query.conversation;
  if (!query.peer.empty()) {
    const auto peer = store.accounts.find_alive(fold_name(query.peer));
    if (!peer || !id.is_none()) {
      return std::unexpected(id.is_none() ? account_not_found("peer") : both_peer_and_conversation());
    }
    return store.conversations.find(pair_of(caller, peer->id));
  }
  if (const auto pair = store.conversations.members(id);
      id.is_none() || (pair && pair->has(caller)) || store.rooms.find_membership(id, caller)) {
    return id;
  }
  return std::unexpected(is_room_hidden_from(store, id, caller) ? conversation_not_found()
                                                                : error_of(Verdict::not_in_room));
}

std::vector<FileRow> page_of_files(Store& store, AccountId owner, FileId last, std::size_t limit) {
  return store.files.owned_by(owner, last.is_none() ? FileId(INT64_MAX) : last, limit);
}

}  // namespace

base::Result<FileView> Reader::file(AccountId caller, FileId id, bool room_preview) {
  return state_->query([&]() -> base::Result<FileView> {
    const auto row = find_visible_file(state_->store, caller, id, room_preview);
    if (!row) {
      return std::unexpected(row.error());
    }
    const bool is_complete = row->unstored_bytes == 0;
    return FileView{
        row->file, is_complete,
        is_complete ? row->file.metadata.size_bytes : state_->store.files.written_bytes(row->file)};
  });
}

base::Result<std::optional<base::BlobHash>> Reader::chunk(AccountId caller, FileId id, ChunkNumber number,
                                                          bool room_preview) {
  return state_->query([&]() -> base::Result<std::optional<base::BlobHash>> {
    const auto row = find_visible_file(state_->store, caller, id, room_preview);
    if (!row || row->unstored_bytes > 0) {
      return std::unexpected(row ? error_of(Verdict::file_incomplete) : row.error());
    }
    const auto blob = state_->store.files.chunk(id, number);
    return blob ? std::optional(blob->hash) : std::nullopt;
  });
}

base::Result<Page<Message>> Reader::messages_with_files(AccountId caller, const MessageQuery& query) {
  return state_->query([&]() -> base::Result<Page<Message>> {
    Store& store = state_->store;
    const auto requested = requested_conversation(store, caller, query);
    const auto page_size = check_page_size(query.page.page_size);
    if (!requested || !page_size) {
      return std::unexpected(requested ? page_size.error() : requested.error());
    }
    Page<Message> page;
    if (!*requested) {
      return page;
    }
    const PageScope scope = state_->scope("files " + std::to_string(caller.value()) + " " +
                                          std::to_string((*requested)->value()));
    const auto last = decode_id_page_token(scope, query.page.page_token);
    if (!last) {
      return std::unexpected(bad_page_token());
    }
    const auto ids = store.files.messages_with_files(
        **requested, *last == 0 ? kMaxMessageId : MessageId(*last), kMaxFileRowsScanned + 1);
    for (std::size_t at = 0, size_bytes = 0; at < ids.size(); ++at) {
      if (at == kMaxFileRowsScanned || std::ssize(page.items) == *page_size ||
          size_bytes >= base::kMaxPageBytes) {
        page.next_page_token = make_id_page_token(scope, ids[at - 1].value());
        break;
      }
      if (const auto place = store.messages.location(ids[at]); place && can_see(store, caller, *place)) {
        size_bytes +=
            page.items.emplace_back(to_message(store, *store.messages.find(ids[at]), caller)).size_bytes();
      }
    }
    return page;
  });
}

base::Result<Page<File>> Reader::uploads(AccountId caller, const PageRequest& page) {
  return state_->paged<File>("uploads " + std::to_string(caller.value()), page, &File::id,
                             [&](FileId last, std::size_t limit) {
                               std::vector<File> files;
                               for (FileRow& row : page_of_files(state_->store, caller, last, limit)) {
                                 files.push_back(std::move(row.file));
                               }
                               return files;
                             });
}

base::Result<Page<FileUsage>> Reader::file_usage(const PageRequest& page) {
  return state_->paged<FileUsage>(
      "file usage", page, &FileUsage::account, [&](AccountId last, std::size_t limit) {
        Store& store = state_->store;
        std::vector<FileUsage> usage;
        for (const SpaceRow& row : store.files.space_by_account(last, limit)) {
          usage.push_back(
              {row.account, store.name_of(row.account), store.is_alive(row.account), row.used_bytes});
        }
        return usage;
      });
}

base::Result<Page<AccountFile>> Reader::account_files(const AccountRef& owner, const PageRequest& page) {
  return state_->query([&]() -> base::Result<Page<AccountFile>> {
    const auto account = state_->store.find_including_deleted(owner);
    if (!account) {
      return std::unexpected(account_not_found());
    }
    return state_->paged<AccountFile>(
        "files of " + std::to_string(account->id.value()), page, &AccountFile::id,
        [&](FileId last, std::size_t limit) {
          std::vector<AccountFile> files;
          for (FileRow& row : page_of_files(state_->store, account->id, last, limit)) {
            files.push_back({row.file.id, std::move(row.file.metadata), row.unstored_bytes == 0, row.uses});
          }
          return files;
        });
  });
}

base::Result<FileSpace> Reader::file_space(AccountId caller) {
  return state_->query([&]() -> base::Result<FileSpace> { return state_->store.files.space(caller); });
}

base::Result<base::ReferencedBlobs> Reader::referenced_blobs(unsigned first_bucket) {
  return state_->query([&]() -> base::Result<base::ReferencedBlobs> {
    base::ReferencedBlobs referenced{.next_bucket = first_bucket};
    while (referenced.next_bucket < base::kBucketCount && referenced.blobs.size() < kMaxFileRowsScanned) {
      std::ranges::copy(state_->store.files.blobs_in_bucket(referenced.next_bucket++),
                        std::back_inserter(referenced.blobs));
    }
    return referenced;
  });
}

base::Result<std::vector<OwnedFile>> Reader::files_with_blobs(const std::vector<base::BlobHash>& hashes,
                                                              std::size_t limit) {
  return state_->query([&]() -> base::Result<std::vector<OwnedFile>> {
    Store& store = state_->store;
    std::set<FileId> seen;
    std::vector<OwnedFile> files;
    for (auto hash = hashes.begin(); hash != hashes.end() && files.size() < limit; ++hash) {
      for (const FileId id : store.files.files_with_blob(*hash, limit)) {
        const auto row = files.size() < limit && seen.insert(id).second ? store.files.find(id) : std::nullopt;
        if (row) {
          const auto owner = store.accounts.find(row->owner);
          files.push_back({id, row->file.metadata.name, owner ? owner->name : ""});
        }
      }
    }
    std::ranges::sort(files, {}, &OwnedFile::id);
    return files;
  });
}

}  // namespace parley::chat
