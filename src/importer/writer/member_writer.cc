#include "importer/writer/member_writer.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "base/limits.h"

namespace parley::importer {

MemberWriter::MemberWriter(const WriterContext& context, const Placement& placement,
                           ConversationId conversation)
    : context_(context),
      placement_(placement),
      conversation_(context.directory.at(conversation)),
      title_(context.directory.title(conversation)) {
  for (const auto& [person, sequence] : conversation_.visible_after) {
    last_keys_.try_emplace(sequence);
  }
}

void MemberWriter::observe(const Message& message) {
  if (const auto range = last_keys_.lower_bound(message.sequence); range != last_keys_.end()) {
    range->second = message.key;
  }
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
  // If a room is private or hides its past, add people only while its import is unfinished. Afterwards, the
  // room may hold messages that were written in this chat or that came from a newer export, and these people
  // may never have had access to them. An import is unfinished while the room is locked. It also counts as
  // unfinished if it added no members and the room is not in use.
  const bool is_unfinished =
      part.target.is_locked || (!part.target.is_in_use && people->size() == current.size());
  if (!is_unfinished && (!part.target.is_public || part.target.hides_past)) {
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
  // If the first batch had no owner, the state machine would appoint one.
  std::ranges::sort(people, {}, [this](PersonId person) {
    return std::pair(!conversation_.owners.contains(person), person);
  });
  return people;
}

Result<chat::MessageId> MemberWriter::last_hidden_message(PersonId person) {
  const auto bound = conversation_.visible_after.find(person);
  if (bound == conversation_.visible_after.end()) {
    return chat::MessageId();
  }
  const auto range = std::find_if(std::make_reverse_iterator(last_keys_.upper_bound(bound->second)),
                                  last_keys_.rend(), [](const auto& entry) { return !entry.second.empty(); });
  if (range == last_keys_.rend()) {
    return chat::MessageId();
  }
  const auto item =
      context_.destination.look_up_one(placement_.message_scope(), to_import_key(range->second));
  if (!item) {
    return std::unexpected(item.error());
  }
  return chat::MessageId(item->id);
}

Status MemberWriter::add(chat::RoomId room, std::span<const PersonId> people) {
  chat::ImportMembers command{.room = room};
  for (const PersonId person : people) {
    const auto visible_after = last_hidden_message(person);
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
  // If anyone exceeds a limit, add the people one at a time, to skip only those who do.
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
