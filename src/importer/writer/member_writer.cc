#include "importer/writer/member_writer.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <limits>

#include "base/limits.h"

namespace parley::importer {
namespace {

// A value for ImportedMember::visible_after. If the room hides its past, this value hides all messages that
// the room has when the member is added.
constexpr chat::MessageId kAllExistingMessages{std::numeric_limits<std::int64_t>::max()};

}  // namespace

MemberWriter::MemberWriter(const WriterContext& context, const Placement& placement,
                           ConversationId conversation)
    : context_(context),
      placement_(placement),
      conversation_(context.directory.at(conversation)),
      title_(context.directory.title(conversation)) {
  for (const auto& [person, sequence] : conversation_.visible_after) {
    boundaries_.try_emplace(sequence);
  }
}

void MemberWriter::observe(const Message& message) {
  newest_message_unix_ms_ = std::max(newest_message_unix_ms_, message.sent_at_unix_us / 1'000);
  for (auto boundary = std::make_reverse_iterator(boundaries_.lower_bound(message.sequence));
       boundary != boundaries_.rend() && boundary->second.first_visible_key.empty(); ++boundary) {
    boundary->second = {.last_hidden_key = previous_key_, .first_visible_key = message.key};
  }
  previous_key_ = message.key;
}

Status MemberWriter::write(const Placement::Part& part) {
  if (placement_.is_direct() && !part.is_archive()) {
    return {};
  }
  std::vector<PersonId> current;
  std::ranges::copy_if(conversation_.members, std::back_inserter(current), [this](PersonId person) {
    return !conversation_.departed.contains(person) &&
           !context_.accounts.is_deleted(context_.accounts.id_of(person));
  });
  const auto people = not_yet_added(current, part.target.id);
  if (!people) {
    return std::unexpected(people.error());
  }
  // In a room that is private or hides its past, new members could read messages that were not meant for
  // them. Such a room therefore gets new members only if both of these conditions hold:
  // - The room has no message that is newer than the newest one in this export. A newer message comes from a
  //   newer export, or was written in Parley after the import.
  // - The room's import is unfinished. That is always so for a locked room. For an unlocked room, it is so
  //   only if the room is not closed to imports and none of the exported members has been added yet.
  const bool has_newer_messages = part.target.newest_message_unix_ms > newest_message_unix_ms_;
  const bool is_unfinished =
      part.target.is_locked || (!part.target.is_closed_to_imports && people->size() == current.size());
  if ((has_newer_messages || !is_unfinished) && (!part.target.is_public || part.target.hides_past)) {
    for (const PersonId person : *people) {
      context_.report.add(Reason::members_not_added,
                          fmt::format("{} in {}", context_.directory.at(person).name, title_));
    }
    return {};
  }
  for (std::span<const PersonId> rest = *people; !rest.empty();) {
    const std::size_t count = std::min(rest.size(), base::kMaxMembersPerChange);
    if (const auto added = add(part.target.id, rest.first(count)); !added) {
      return std::unexpected(added.error());
    }
    rest = rest.subspan(count);
  }
  return {};
}

Result<std::vector<PersonId>> MemberWriter::not_yet_added(const std::vector<PersonId>& candidates,
                                                          chat::RoomId room) {
  std::vector<std::string> keys;
  for (const PersonId person : candidates) {
    keys.push_back(chat::import_key_of(context_.accounts.id_of(person)));
  }
  const auto items = context_.destination.look_up({chat::ImportKeyKind::member, room}, keys);
  if (!items) {
    return std::unexpected(items.error());
  }
  std::vector<PersonId> people;
  for (std::size_t index = 0; index < candidates.size(); ++index) {
    if (items->at(index).id == 0) {
      people.push_back(candidates[index]);
    }
  }
  // Put the owners first, because write() may split this list across several ImportMembers commands. If the
  // first command left the room without an owner, the state machine would make some other member an owner.
  std::ranges::sort(people, {}, [this](PersonId person) {
    return std::pair(!conversation_.owners.contains(person), person);
  });
  return people;
}

// Returns the id up to which the room's messages are hidden from `person`. In the export, the last message
// that is hidden from the person is followed by the first message that is visible to the person. In the room,
// those two messages are usually adjacent too, but not always. The result is therefore the greater of these
// ids:
// - The id just before the first visible message. This id also hides any messages that lie between the last
//   hidden message and the first visible message. Such messages come from an earlier import, and the source
//   chat has erased them since.
// - The id of the last hidden message. This id is the greater one if an older export is imported after a
//   newer one, because the older, hidden messages are then appended after the visible ones.
Result<chat::MessageId> MemberWriter::hidden_up_to(PersonId person) {
  const auto bound = conversation_.visible_after.find(person);
  if (bound == conversation_.visible_after.end()) {
    return chat::MessageId();
  }
  const Boundary& boundary = boundaries_.at(bound->second);
  if (boundary.first_visible_key.empty()) {
    return kAllExistingMessages;
  }
  std::vector<std::string> keys = {to_import_key(boundary.first_visible_key)};
  if (!boundary.last_hidden_key.empty()) {
    keys.push_back(to_import_key(boundary.last_hidden_key));
  }
  const auto items = context_.destination.look_up(placement_.message_scope(), keys);
  if (!items) {
    return std::unexpected(items.error());
  }
  const std::uint64_t first_visible = items->front().id;
  const std::uint64_t last_hidden = items->size() > 1 ? items->back().id : 0;
  return first_visible == 0 ? kAllExistingMessages
                            : chat::MessageId(std::max(first_visible - 1, last_hidden));
}

Status MemberWriter::add(chat::RoomId room, std::span<const PersonId> people) {
  chat::ImportMembers command{.room = room};
  for (const PersonId person : people) {
    const auto visible_after = hidden_up_to(person);
    if (!visible_after) {
      return std::unexpected(visible_after.error());
    }
    // The people of a group or a direct conversation are equals, so all of them own its archive.
    const bool is_owner = !conversation_.is_room() || conversation_.owners.contains(person);
    command.members.push_back({context_.accounts.id_of(person), is_owner, *visible_after});
  }
  const auto together = context_.destination.run(command, chat::Verdict::too_many_memberships);
  if (!together) {
    return std::unexpected(together.error());
  }
  // The whole command is refused if adding any one person would exceed a limit on room memberships. In that
  // case, add the people one at a time, so that only the people who do not fit are skipped.
  for (std::size_t index = 0; together->verdict != chat::Verdict::done && index < people.size(); ++index) {
    const auto alone = context_.destination.run(chat::ImportMembers{room, {command.members[index]}},
                                                chat::Verdict::too_many_memberships);
    if (!alone) {
      return std::unexpected(alone.error());
    }
    if (alone->verdict != chat::Verdict::done) {
      context_.report.add(Reason::too_many_members,
                          fmt::format("{} in {}", context_.directory.at(people[index]).name, title_));
    }
  }
  return {};
}

}  // namespace parley::importer
