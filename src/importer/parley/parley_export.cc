#include "importer/parley/parley_export.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "base/text/count_with_noun.h"
#include "chat/model/file_types.h"
#include "importer/archive/json_records.h"
#include "importer/parley/parley_message.h"

namespace parley::importer {
namespace {

Result<Json> read_parley_manifest(const Archive& archive, const std::string& path) {
  Json manifest;
  const Status done = for_each_record(archive, path, [&](const Json& record) {
    manifest = record;
    return Status();
  });
  if (!done) {
    return std::unexpected(done.error());
  }
  if (const std::int64_t version = integer_member(manifest, "version"); version != 1) {
    return std::unexpected(
        version == 0 ? path + R"(: the key "version" is missing or is not a positive number)"
                     : fmt::format("{}: the export has version {} of Parley's format, but this release reads "
                                   "only version 1; use a newer version of parley",
                                   path, version));
  }
  return manifest;
}

bool is_deleted_person(const Json& person) { return text_member(person, "status") == "deleted"; }

bool has_no_members(const Json& conversation) { return list_member(conversation, "members").empty(); }

class ParleyExportReader {
 public:
  ParleyExportReader(const Archive& archive, const std::string& root, Json manifest, History& history)
      : manifest_(std::move(manifest)), context_{.archive = archive, .root = root}, history_(history) {}

  Status read() {
    report_if(!text_member(manifest_, "chatName").empty(), "name of the chat");
    // The name of a deleted account, or of a room that everyone has left, may be in use again. If two records
    // have the same name, the record that is added first keeps the name. So add deleted accounts and rooms
    // without members last.
    Status done = read_list_in_two_passes("people", is_deleted_person,
                                          [this](const Json& person) { return add_person(person); });
    if (done) {
      done = read_list_in_two_passes("conversations", has_no_members,
                                     [this](const Json& record) { return add_conversation(record); });
    }
    if (done) {
      done = read_list("messages", [this](const Json& message) {
        return add_parley_message(message, context_, history_);
      });
    }
    if (done) {
      history_.report_unattached_files(context_.archive, context_.root, [this](const std::string& path) {
        return path.starts_with("files/") && !picture_paths_.contains(context_.root + path);
      });
    }
    return done;
  }

 private:
  // Visits the records of the file `name`.jsonl. A file that was cut off at the end of a line is still valid
  // JSON Lines, so this function also compares the number of records with the number in the manifest.
  Status read_list(const char* name, const RecordVisitor& visit) {
    const std::string path = fmt::format("{}{}.jsonl", context_.root, name);
    if (!context_.archive.entries().contains(path)) {
      return std::unexpected(path + " is missing");
    }
    std::int64_t count = 0;
    const auto count_and_visit = [&](const Json& record) -> Status {
      ++count;
      return text_member(record, "id").empty() ? std::unexpected(R"(the record has no "id")") : visit(record);
    };
    if (Status done = for_each_record(context_.archive, path, count_and_visit, EmptyFile::is_allowed);
        !done) {
      return done;
    }
    const auto records = [](std::int64_t number) {
      return base::count_with_noun(static_cast<std::uint64_t>(number), "record");
    };
    if (!member(manifest_, name).is_null() && integer_member(manifest_, name) != count) {
      return std::unexpected(
          fmt::format(R"({}: the file has {}, but {} expects {}; get a complete copy of the export, or )"
                      R"(correct "{}" in {} if you have edited the file)",
                      path, records(count), kParleyManifest, records(integer_member(manifest_, name)), name,
                      kParleyManifest));
    }
    return {};
  }

  // Reads the file twice with read_list(). The first pass visits the records for which `comes_last` returns
  // false, and the second pass visits the rest.
  Status read_list_in_two_passes(const char* name, bool (*comes_last)(const Json&),
                                 const RecordVisitor& visit) {
    const auto read_pass = [&](bool is_last_pass) {
      return read_list(name, [&](const Json& record) {
        return comes_last(record) == is_last_pass ? visit(record) : Status();
      });
    };
    const Status first = read_pass(false);
    return first ? read_pass(true) : first;
  }

  Status add_person(const Json& person) {
    const std::string status = text_member(person, "status");
    if (status != "active" && status != "disabled" && status != "deleted") {
      return std::unexpected(R"("status" must be "active", "disabled" or "deleted")");
    }
    auto picture = find_picture(person);
    if (!picture) {
      return std::unexpected(picture.error());
    }
    Directory& directory = history_.directory();
    const PersonId id = directory.add_person({.key = text_member(person, "id"),
                                              .name = text_member(person, "name"),
                                              .display_name = text_member(person, "displayName"),
                                              .about = text_member(person, "about"),
                                              .is_bot = flag_member(person, "bot"),
                                              .is_disabled = status != "active",
                                              .picture = *std::move(picture)},
                                             flag_member(person, "admin") ? Role::admin : Role::member);
    if (is_deleted_person(person)) {
      history_.report().add(Reason::deleted_account_disabled, directory.at(id).name);
    }
    return {};
  }

  Status add_conversation(const Json& record) {
    if (Status checked = check_arrays(record, {"members", "createdFor"}); !checked) {
      return checked;
    }
    auto picture = find_picture(record);
    if (!picture) {
      return std::unexpected(picture.error());
    }
    const std::string kind = text_member(record, "kind");
    ConversationId id;
    if (kind == "public" || kind == "private") {
      id = add_room(record, kind == "public", *std::move(picture));
    } else if (kind == "group" || kind == "direct") {
      id = add_conversation_of_people(record);
    } else {
      return std::unexpected(R"("kind" must be "public", "private", "group" or "direct")");
    }
    if (id.is_none()) {
      return std::unexpected(R"(the conversation has no "members")");
    }
    context_.conversations.emplace(text_member(record, "id"), id);
    return {};
  }

  ConversationId add_room(const Json& record, bool is_public, std::optional<File> picture) {
    Directory& directory = history_.directory();
    std::map<PersonId, std::int64_t> visible_after;
    for (const Json& entry : list_member(record, "members")) {
      if (const std::int64_t sequence = integer_member(entry, "visibleAfter"); sequence != 0) {
        visible_after.emplace(directory.find_or_add_person(text_member(entry, "personId")), sequence);
      }
    }
    const ConversationId room = directory.add_room(
        {.key = text_member(record, "id"),
         .kind = is_public ? ConversationKind::public_room : ConversationKind::private_room,
         .name = text_member(record, "name"),
         .topic = text_member(record, "topic"),
         .is_archived = flag_member(record, "archived"),
         .hides_past = flag_member(record, "hidesPast"),
         .visible_after = std::move(visible_after),
         .picture = std::move(picture)});
    for (const Json& entry : list_member(record, "members")) {
      directory.add_member(room, directory.find_or_add_person(text_member(entry, "personId")),
                           flag_member(entry, "owner"));
    }
    report_if(flag_member(record, "default"), "setting of a default room");
    return room;
  }

  ConversationId add_conversation_of_people(const Json& record) {
    std::vector<std::string> members;
    for (const Json& entry : list_member(record, "members")) {
      members.push_back(text_member(entry, "personId"));
    }
    // A group is identified by the people that it was created for, even if some of them have left.
    const std::vector<std::string> people = strings_member(record, "createdFor");
    Directory& directory = history_.directory();
    const ConversationId id = directory.find_or_add_conversation_of(people.empty() ? members : people);
    for (const std::string& person : people) {
      if (std::ranges::count(members, person) == 0) {
        directory.mark_departed(id, directory.find_person(person));
      }
    }
    return id;
  }

  // Returns nullopt if the record has no picture, or one that Parley cannot use.
  Result<std::optional<File>> find_picture(const Json& record) {
    const Json& picture = member(record, "picture");
    auto file = find_parley_file(picture, context_);
    if (!file) {
      return std::unexpected(file.error());
    }
    picture_paths_.insert(file->archive_path);
    if (!chat::can_be_picture({.media_type = file->media_type, .size_bytes = file->size_bytes})) {
      report_if(!picture.is_null(), "picture that is missing, too large or not an image");
      return std::nullopt;
    }
    if (const Status intact = context_.archive.verify(file->archive_path); !intact) {
      return std::unexpected(intact.error());
    }
    file->name = to_file_name(file->name);
    return *std::move(file);
  }

  void report_if(bool is_present, std::string_view unsupported_thing) {
    history_.report().add(Reason::unsupported, unsupported_thing, is_present ? 1 : 0);
  }

  const Json manifest_;
  ParleyMessageContext context_;
  History& history_;
  std::set<std::string> picture_paths_;
};

}  // namespace

std::string parley_cluster_id(const Archive& archive, const std::string& root) {
  const auto manifest = read_parley_manifest(archive, root + std::string(kParleyManifest));
  return manifest ? text_member(*manifest, "clusterId") : "";
}

Status read_parley_export(const Archive& archive, const std::string& root, History& history) {
  auto manifest = read_parley_manifest(archive, root + std::string(kParleyManifest));
  if (!manifest) {
    return std::unexpected(manifest.error());
  }
  return ParleyExportReader(archive, root, *std::move(manifest), history).read();
}

}  // namespace parley::importer
