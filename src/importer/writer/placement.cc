#include "importer/writer/placement.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/crc32c.h"
#include "base/limits.h"
#include "base/text/terminal_escaping.h"
#include "chat/model/text_normalization.h"

namespace parley::importer {
namespace {

// Returns a name such as "general (history)" for the number 1, and "general (history 2)" for the number 2.
chat::NormalizedName archive_name(std::string_view stem, std::size_t number) {
  const std::string suffix = number == 1 ? " (history)" : fmt::format(" (history {})", number);
  return chat::check_room_name(
             std::string(base::utf8_prefix(stem, base::kMaxDisplayNameChars - suffix.size())) + suffix)
      .value_or(chat::NormalizedName());
}

void count_conversation(const chat::LockForImport& command, Counts& counts) {
  if (command.accounts.empty()) {
    ++(command.by_invitation ? counts.private_rooms : counts.public_rooms);
    counts.archived_rooms += command.is_archived ? 1U : 0U;
  } else {
    ++(command.accounts.size() > 2 ? counts.groups : counts.direct_conversations);
  }
}

}  // namespace

Placement::Placement(const WriterContext& context, ConversationId conversation)
    : context_(context),
      conversation_(context.directory.at(conversation)),
      title_(context.directory.title(conversation)),
      key_(conversation_.key) {
  if (conversation_.is_identified_by_people) {
    // Use the people's accounts, which stay the same if someone is renamed in the source chat.
    key_.resize(key_.find(':'));
    for (const chat::AccountId account : context.accounts.ids_of(conversation_.members)) {
      key_ += fmt::format(":{}", account.value());
    }
  }
  if (!conversation_.is_room()) {
    participants_ = context.accounts.ids_of(conversation_.members);
  }
}

chat::LockForImport Placement::lock_command(std::size_t archive_number) const {
  const bool is_private = conversation_.kind != ConversationKind::public_room;
  return {.key = to_import_key(fmt::format("{}\n{}\n{}", context_.accounts.source(), archive_number, key_)),
          .fingerprint = base::crc32c(fmt::format("{}\n{}\n{}\n{}", conversation_.name, conversation_.topic,
                                                  is_private, conversation_.is_archived)),
          .accounts = participants_,
          .name = chat::check_room_name(conversation_.name).value_or(chat::NormalizedName()),
          .topic = conversation_.topic,
          .by_invitation = is_private,
          .hides_past = conversation_.hides_past,
          .is_archived = conversation_.is_archived};
}

Status Placement::load() {
  for (std::size_t number = 0;; ++number) {
    const chat::LockForImport command = lock_command(number);
    const auto item = context_.destination.look_up_one({chat::ImportKeyKind::conversation}, command.key);
    if (!item) {
      return std::unexpected(item.error());
    }
    if (item->id == 0 && number == 0) {
      // Part 0 is missing if an earlier import could not use the conversation itself, and began with part 1.
      continue;
    }
    if (item->id == 0) {
      return {};
    }
    const chat::ConversationId id(item->id);
    const auto target = context_.destination.find_target({.id = id});
    if (!target) {
      return std::unexpected(target.error());
    }
    if (parts_.empty() && item->fingerprint != command.fingerprint) {
      context_.report.add(Reason::changed_since_import, "the name, topic or settings of " + title_);
    }
    // The target is missing if the room, or both accounts of a direct conversation, were deleted. The
    // importer must not add messages to such a part, so mark the part as closed to imports.
    parts_.push_back({target->value_or(chat::ImportTarget{.id = id, .is_closed_to_imports = true}), number,
                      item->is_erased});
  }
}

Status Placement::lock_for(const Message& first_new) {
  const auto is_locked = parts_.empty() ? create_conversation() : continue_last_part(first_new);
  if (!is_locked) {
    return std::unexpected(is_locked.error());
  }
  return *is_locked ? Status() : create_archive();
}

Status Placement::create_empty() {
  const auto is_created = create_conversation();
  if (!is_created) {
    return std::unexpected(is_created.error());
  }
  if (!*is_created && conversation_.is_room()) {
    context_.report.add(Reason::empty_room_exists, title_);
  }
  return {};
}

Result<bool> Placement::continue_last_part(const Message& first_new) {
  chat::ImportTarget& target = parts_.back().target;
  chat::LockForImport command = lock_command(parts_.back().archive_number);
  command.lock_version = target.lock_version;
  // Compare the times only if the messages have no Message::sequence. Messages that have a sequence are
  // sorted by that number, so their times may be out of order.
  const bool is_older =
      first_new.sequence == 0 && first_new.sent_at_unix_us / 1'000 < target.newest_message_unix_ms;
  if (target.is_closed_to_imports || is_older || (target.is_public && command.by_invitation)) {
    return false;
  }
  // Someone who has left a private channel must not receive its later messages.
  if (command.by_invitation && !is_direct()) {
    if (auto has_left = has_former_member(target.id); !has_left || *has_left) {
      return has_left ? Result<bool>(false) : has_left;
    }
  }
  const auto result = context_.destination.run(command, chat::Verdict::import_conflict);
  if (!result) {
    return std::unexpected(result.error());
  }
  target.is_locked = result->verdict == chat::Verdict::done;
  return target.is_locked;
}

Result<bool> Placement::has_former_member(chat::RoomId room) {
  std::set<chat::AccountId> others = context_.accounts.existing_ids();
  for (const PersonId person : conversation_.members) {
    if (!conversation_.departed.contains(person)) {
      others.erase(context_.accounts.id_of(person));
    }
  }
  std::vector<std::string> keys;
  for (const chat::AccountId account : others) {
    keys.push_back(chat::import_key_of(account));
  }
  const auto items = context_.destination.look_up({chat::ImportKeyKind::member, room}, keys);
  if (!items) {
    return std::unexpected(items.error());
  }
  return std::ranges::any_of(*items, [](const chat::ImportedItem& item) { return item.id != 0; });
}

Result<bool> Placement::create_conversation() {
  const chat::LockForImport command = lock_command(0);
  const auto existing =
      context_.destination.find_target({.room_key = command.name.key, .accounts = participants_});
  if (!existing) {
    return std::unexpected(existing.error());
  }
  if (*existing && !(*existing)->can_be_taken_over(conversation_.is_room(),
                                                   !command.by_invitation && !command.hides_past)) {
    return false;
  }
  if (*existing && conversation_.is_room()) {
    context_.report.add(Reason::room_taken_over, title_);
  }
  return create_part(command, 0);
}

Status Placement::create_archive() {
  const std::size_t archive_number = parts_.empty() ? 1 : parts_.back().archive_number + 1;
  chat::LockForImport command = lock_command(archive_number);
  command.accounts.clear();
  command.is_archived = true;
  // If an owner has made the imported room private, its archive is private too.
  command.by_invitation = command.by_invitation || (!parts_.empty() && !parts_.front().target.is_public);
  for (std::size_t number = archive_number;; ++number) {
    command.name = archive_name(conversation_.is_room() ? conversation_.name : title_, number);
    const auto existing = context_.destination.find_target({.room_key = command.name.key});
    if (!existing) {
      return std::unexpected(existing.error());
    }
    if (!*existing) {
      break;
    }
  }
  const auto is_created = create_part(command, archive_number);
  if (!is_created || !*is_created) {
    return std::unexpected(is_created ? chat::error_of(chat::Verdict::import_conflict).message
                                      : is_created.error());
  }
  context_.report.add(Reason::history_archived, fmt::format("{} -> #{}", title_, command.name.shown));
  return {};
}

Result<bool> Placement::create_part(const chat::LockForImport& command, std::size_t archive_number) {
  const auto result = context_.destination.run(command, chat::Verdict::import_conflict);
  if (!result) {
    return std::unexpected(result.error());
  }
  if (result->verdict != chat::Verdict::done) {
    return false;
  }
  parts_.push_back(
      {{.id = result->room, .is_public = !command.by_invitation, .is_locked = true}, archive_number});
  count_conversation(command, context_.counts);
  return true;
}

}  // namespace parley::importer
