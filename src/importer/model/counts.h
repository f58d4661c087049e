// Counts says how much an import has added to the chat, or would add in a dry run.
#pragma once

#include <cstdint>

namespace parley::importer {

struct Counts {
  std::uint64_t people = 0;
  std::uint64_t disabled_people = 0;
  std::uint64_t linked_people = 0;  // The people who got an existing account. Not included in `people`.
  std::uint64_t bots = 0;
  std::uint64_t public_rooms = 0;
  std::uint64_t private_rooms = 0;
  std::uint64_t archived_rooms = 0;
  std::uint64_t groups = 0;
  std::uint64_t direct_conversations = 0;
  std::uint64_t messages = 0;  // Includes the replies.
  std::uint64_t replies = 0;
  std::uint64_t edited_messages = 0;
  std::uint64_t pins = 0;
  std::uint64_t reactions = 0;
  std::uint64_t files = 0;
  std::uint64_t files_to_download = 0;
  std::uint64_t file_bytes = 0;
  std::uint64_t largest_file_bytes = 0;
  // The people, bots and messages of the export that an earlier import has already added.
  std::uint64_t known_people = 0;
  std::uint64_t known_messages = 0;
};

}  // namespace parley::importer
