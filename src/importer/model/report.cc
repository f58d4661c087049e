#include "importer/model/report.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/ensure.h"
#include "base/text/terminal_escaping.h"

namespace parley::importer {
namespace {

using DescribedReason = std::pair<Reason, ReasonDescription>;

constexpr auto kReasons = std::to_array<DescribedReason>({
    {Reason::account_renamed,
     {Effect::changed, "ACCOUNT_RENAMED",
      "Accounts that get another name, because theirs is taken or not valid in Parley"}},
    {Reason::room_renamed,
     {Effect::changed, "ROOM_RENAMED",
      "Rooms that get another name, because theirs is taken or not valid in Parley"}},
    {Reason::description_shortened,
     {Effect::changed, "DESCRIPTION_SHORTENED",
      "Display names, profile texts and topics that are shortened to Parley's limits"}},
    {Reason::unlisted_person,
     {Effect::changed, "UNLISTED_PERSON",
      "People and bots that the export does not list, and that get a disabled account"}},
    {Reason::guest_disabled,
     {Effect::changed, "GUEST_DISABLED",
      "Guests who get a disabled account, because in Parley they could read every public room"}},
    {Reason::deleted_account_disabled,
     {Effect::changed, "DELETED_ACCOUNT_DISABLED", "Deleted accounts that become disabled accounts"}},
    {Reason::admin_demoted,
     {Effect::changed, "ADMIN_DEMOTED",
      "Admins who get an ordinary account, because an import grants no admin rights"}},
    {Reason::room_made_private,
     {Effect::changed, "ROOM_MADE_PRIVATE",
      "Public channels that become private rooms, because some people had no access to them"}},
    {Reason::bot_made_account,
     {Effect::changed, "BOT_MADE_ACCOUNT",
      "Bots that get a disabled ordinary account, because a chat can have only 100 bots"}},
    {Reason::history_archived,
     {Effect::changed, "HISTORY_ARCHIVED",
      "Histories that go into a separate archive, because their conversation is in use or has changed"}},
    {Reason::room_taken_over,
     {Effect::changed, "ROOM_TAKEN_OVER",
      "Channels that go into an empty room of the same name, which keeps its own settings"}},
    {Reason::outside_author,
     {Effect::changed, "OUTSIDE_AUTHOR",
      "Messages that move to a private room, because their author is not in their direct conversation"}},
    {Reason::group_made_room,
     {Effect::changed, "GROUP_MADE_ROOM",
      "Group conversations that become private rooms, because they have a bot or more than 9 people"}},
    {Reason::hidden_message_shown,
     {Effect::changed, "HIDDEN_MESSAGE_SHOWN",
      "Direct messages that one person had deleted from their own view, and that now reappear there"}},
    {Reason::message_split,
     {Effect::changed, "MESSAGE_SPLIT",
      "Messages that are split into several, because they have more than 16,384 bytes or 10 files"}},
    {Reason::reply_without_thread,
     {Effect::changed, "REPLY_WITHOUT_THREAD",
      "Replies that become ordinary messages, because their thread does not start in the same room"}},
    {Reason::reply_time_changed,
     {Effect::changed, "REPLY_TIME_CHANGED",
      "Replies that get the time of their thread's first message, because their own is earlier"}},
    {Reason::control_characters,
     {Effect::changed, "CONTROL_CHARACTERS", "Messages from which control characters are removed"}},
    {Reason::access_token_removed,
     {Effect::changed, "ACCESS_TOKEN_REMOVED",
      "Messages with a link from which a Slack access token is removed"}},
    {Reason::unknown_block,
     {Effect::changed, "UNKNOWN_BLOCK",
      "Messages with a layout that Parley cannot show, which get their plain text as well"}},
    {Reason::external_file,
     {Effect::changed, "EXTERNAL_FILE", "Files in another service, such as Google Drive, that become links"}},
    {Reason::file_renamed,
     {Effect::changed, "FILE_RENAMED", "Files that get another name, because theirs is not valid in Parley"}},
    {Reason::system_message,
     {Effect::skipped, "SYSTEM_MESSAGE", "Automatic notices, such as joins and changes of topic"}},
    {Reason::unknown_type,
     {Effect::skipped, "UNKNOWN_TYPE", "Records and messages of a type that Parley does not know"}},
    {Reason::unlisted_conversation,
     {Effect::skipped, "UNLISTED_CONVERSATION",
      "Messages of an unknown conversation; if its name looks garbled, pass the original zip file"}},
    {Reason::missing_folder,
     {Effect::skipped, "MISSING_FOLDER",
      "Messages of channels without a folder; either those channels are empty or the export is incomplete"}},
    {Reason::empty_message, {Effect::skipped, "EMPTY_MESSAGE", "Messages with neither text nor files"}},
    {Reason::repeated_message,
     {Effect::skipped, "REPEATED_MESSAGE",
      "Extra copies of messages that the export contains more than once"}},
    {Reason::link_preview,
     {Effect::skipped, "LINK_PREVIEW", "Previews of links; the links themselves are kept"}},
    {Reason::missing_file,
     {Effect::skipped, "MISSING_FILE", "Attached files that are missing from the export"}},
    {Reason::unattached_file,
     {Effect::skipped, "UNATTACHED_FILE",
      "Files in the export that are not attached to any imported message"}},
    {Reason::file_too_large, {Effect::skipped, "FILE_TOO_LARGE", "Files of more than 1 GiB"}},
    {Reason::unknown_emoji, {Effect::skipped, "UNKNOWN_EMOJI", "Reactions with a custom or unknown emoji"}},
    {Reason::anonymous_reaction,
     {Effect::skipped, "ANONYMOUS_REACTION", "Reactions for which the export does not say who reacted"}},
    {Reason::too_many_reactions,
     {Effect::skipped, "TOO_MANY_REACTIONS",
      "Reactions beyond the limit of 400, or of 20 different emoji, on one message"}},
    {Reason::too_many_pins,
     {Effect::skipped, "TOO_MANY_PINS", "Pins beyond the limit of 50 for a conversation"}},
    {Reason::too_many_members,
     {Effect::skipped, "TOO_MANY_MEMBERS",
      "Memberships beyond the limit of 10,000 for a room, 1,000 for a person or 100 for a bot"}},
    {Reason::members_not_added,
     {Effect::skipped, "MEMBERS_NOT_ADDED",
      "New members of rooms that are private or hide their history; an owner can add them"}},
    {Reason::download_skipped,
     {Effect::skipped, "DOWNLOAD_SKIPPED", "Files that are not downloaded from Slack"}},
    {Reason::missing_quote,
     {Effect::skipped, "MISSING_QUOTE", "Quotes of messages that are missing or in another conversation"}},
    {Reason::deleted_recipient,
     {Effect::skipped, "DELETED_RECIPIENT",
      "Direct messages to accounts that have been deleted since an earlier import"}},
    {Reason::erased_content,
     {Effect::skipped, "ERASED_CONTENT",
      "New messages and reactions of erased people, and new messages in deleted rooms"}},
    {Reason::empty_room_exists,
     {Effect::skipped, "EMPTY_ROOM_EXISTS",
      "Empty channels that are not created, because a room with that name exists"}},
    {Reason::changed_since_import,
     {Effect::skipped, "CHANGED_SINCE_IMPORT",
      "Later changes, such as edits and reactions, to things that are already imported"}},
    {Reason::unsupported, {Effect::skipped, "UNSUPPORTED", "Other things that Parley does not import"}},
});

}  // namespace

ReasonDescription describe(Reason reason) {
  const auto* const found = std::ranges::find(kReasons, reason, &DescribedReason::first);
  base::ensure(found != kReasons.end(), "every reason has a description");
  return found->second;
}

void Report::add(Reason reason, std::string_view subject, std::uint64_t count) {
  constexpr std::size_t kMaxSubjectChars = 200;
  if (count == 0) {
    return;
  }
  Finding& finding = findings_[reason];
  finding.count += count;
  const std::string shown = base::escape_invalid_utf8(base::utf8_prefix(subject, kMaxSubjectChars));
  if (finding.subjects.size() < kMaxSubjects || finding.subjects.contains(shown)) {
    finding.subjects[shown] += count;
  }
}

}  // namespace parley::importer
