// A message that is sent with files and no text gets the list of the files' names as its body. These
// functions build that list and remove a deleted file's name from it. Private to chat.
#pragma once

#include <string>
#include <vector>

#include "chat/model/types.h"

namespace parley::chat {

// Joins the names with ", ". A deleted file is listed as "(file deleted)".
[[nodiscard]] std::string join_file_names(const std::vector<File>& files);

// Replaces the name of file `deleted` with "(file deleted)" in a message's body, if that body looks like the
// generated list of file names (see join_file_names()). Text that the author typed can look the same, so the
// caller must check that the body was generated before it uses the result. `files` are the message's files
// before the deletion.
[[nodiscard]] std::string without_file_name(const std::string& body, std::vector<File> files, FileId deleted);

}  // namespace parley::chat
