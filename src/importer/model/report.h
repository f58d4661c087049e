// A Report counts the things in an export that an import changes or skips, by reason. Its size is bounded,
// however large the export is. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace parley::importer {

// Why an import changes or skips something. describe() returns the text that the operator sees.
enum class Reason : std::uint8_t {
  account_renamed,
  room_renamed,
  description_shortened,
  unlisted_person,
  guest_disabled,
  deleted_account_disabled,
  admin_demoted,
  room_made_private,
  bot_made_account,
  history_archived,
  room_taken_over,
  outside_author,
  group_made_room,
  hidden_message_shown,
  message_split,
  reply_without_thread,
  reply_time_changed,
  control_characters,
  access_token_removed,
  unknown_block,
  external_file,
  file_renamed,
  system_message,
  unknown_type,
  unlisted_conversation,
  missing_folder,
  empty_message,
  repeated_message,
  link_preview,
  missing_file,
  unattached_file,
  file_too_large,
  unknown_emoji,
  anonymous_reaction,
  too_many_reactions,
  too_many_pins,
  too_many_members,
  members_not_added,
  download_skipped,
  missing_quote,
  deleted_recipient,
  erased_content,
  empty_room_exists,
  changed_since_import,
  unsupported,
};

enum class Effect : std::uint8_t { changed, skipped };

struct ReasonDescription {
  Effect effect = Effect::changed;
  std::string_view code;  // Appears in JSON output, so it must not change.
  std::string_view text;
};

[[nodiscard]] ReasonDescription describe(Reason reason);

class Report {
 public:
  static constexpr std::size_t kMaxSubjects = 1'000;

  struct Finding {
    std::uint64_t count = 0;
    // A separate count for each of the first kMaxSubjects subjects. Further subjects are included only in the
    // total, `count`.
    std::map<std::string, std::uint64_t> subjects;
  };

  // `subject` says what is affected, such as the name of a room or of an emoji. A count of zero is ignored.
  void add(Reason reason, std::string_view subject, std::uint64_t count = 1);

  [[nodiscard]] const std::map<Reason, Finding>& findings() const { return findings_; }

 private:
  std::map<Reason, Finding> findings_;
};

}  // namespace parley::importer
