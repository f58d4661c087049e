// Finds the contents of the files that are attached to a Slack message. Slack's own exports have only links
// to them. The third-party tool slackdump also packs the contents, as __uploads/ID/NAME or as
// CHANNEL/attachments/ID-NAME.
#pragma once

#include <string>
#include <string_view>

#include "importer/archive/archive.h"
#include "importer/archive/record_fields.h"
#include "importer/model/report.h"
#include "importer/model/types.h"

namespace parley::importer {

struct SlackFolders {
  const Archive& archive;
  std::string root;     // The export's top folder.
  std::string channel;  // The folder of the message's conversation, including `root`.
};

// Removes the access tokens from the links in `text`. Slack appends "?t=xoxe-…" to the links in an export.
// That token opens the workspace's private files.
[[nodiscard]] std::string without_access_tokens(std::string_view text);

// Whether `path`, which is relative to the export's top folder, is in one of the folders for attached files.
[[nodiscard]] bool is_slack_attachment(std::string_view path);

// Attaches `file` to the message. If its contents are not available, appends a link or a note to the text.
void attach_slack_file(const Json& file, const SlackFolders& folders, Message& message, Report& report);

}  // namespace parley::importer
