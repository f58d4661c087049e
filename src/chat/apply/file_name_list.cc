#include "chat/apply/file_name_list.h"

#include <algorithm>
#include <string_view>
#include <utility>

namespace parley::chat {
namespace {

// Both texts end up in the replicated state, so changing them needs a new state format.
constexpr const char* kNameSeparator = ", ";
constexpr std::string_view kDeletedFileName = "(file deleted)";

}  // namespace

std::string join_file_names(const std::vector<File>& files) {
  std::string names;
  for (const File& file : files) {
    names.append(names.empty() ? "" : kNameSeparator);
    names.append(file.is_deleted() ? kDeletedFileName : std::string_view(file.metadata.name));
  }
  return names;
}

std::string without_file_name(const std::string& body, std::vector<File> files, FileId deleted) {
  const bool is_list = body == join_file_names(files);
  const bool had_deleted_files = std::ranges::any_of(files, &File::is_deleted);
  const std::string name = std::exchange(std::ranges::find(files, deleted, &File::id)->metadata.name, {});
  if (is_list) {
    return join_file_names(files);
  }
  // A message that was sent without text has the list of its files' names as its body. The comparison above
  // does not recognize such a list if one of the files was deleted before state format 4. That deletion
  // erased the name from the file's metadata but left it in the body, so join_file_names() cannot reproduce
  // the body. Therefore, if one of the message's files was deleted earlier, search the body for just the name
  // of the file that is being deleted now.
  const std::size_t at =
      (kNameSeparator + body + kNameSeparator).find(kNameSeparator + name + kNameSeparator);
  if (had_deleted_files && at != std::string::npos) {
    return std::string(body).replace(at, name.size(), kDeletedFileName);
  }
  return body;
}

}  // namespace parley::chat
