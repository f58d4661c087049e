#include "importer/history/message_spool.h"

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Statement.h>
#include <SQLiteCpp/VariadicBind.h>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>

template <class Tag, class Rep>
struct nlohmann::adl_serializer<parley::base::StrongId<Tag, Rep>> {
  using Id = parley::base::StrongId<Tag, Rep>;
  static void to_json(json& value, Id id) { value = id.value(); }
  static void from_json(const json& value, Id& id) { id = Id(value.get<Rep>()); }
};

namespace parley::importer {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(File, name, size_bytes, archive_path, download_url, media_type)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(EarlierText, text, written_at_unix_us)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(MessageExtras, quoted_key, earlier_texts, is_retracted, hidden_from)

namespace {

// Three details of this SQL need an explanation:
// - The `threads` setting lets SQLite sort on one extra thread.
// - BEGIN starts a transaction that is never committed, because no data has to outlive the connection.
// - The columns that has_thread_start() reads come before the column `text`, so that SQLite can read them
//   without loading a long text. This matters because has_thread_start() runs once for each reply.
constexpr const char* kSpoolSchema = R"sql(
PRAGMA journal_mode = OFF;
PRAGMA cache_size = -8000;
PRAGMA threads = 1;
BEGIN;
CREATE TABLE message (
  conversation INTEGER, key TEXT, author INTEGER, sequence INTEGER, sent_at_unix_us INTEGER,
  edited_at_unix_us INTEGER, thread_key TEXT, text TEXT,
  is_also_in_conversation INTEGER, is_pinned INTEGER, reactions_json TEXT, files_json TEXT, extras_json TEXT,
  corrected_text TEXT,
  UNIQUE (conversation, key)
) STRICT;
CREATE TABLE last_activity (conversation INTEGER PRIMARY KEY, unix_us INTEGER) STRICT;
)sql";

SQLite::Database create_spool_database() {
  SQLite::Database database("", SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE | SQLite::OPEN_NOMUTEX);
  database.exec(kSpoolSchema);
  return database;
}

// Most messages have neither reactions nor files, so an empty collection bypasses the JSON library.
std::string encode_collection(const auto& collection) {
  return collection.empty() ? "" : nlohmann::json(collection).dump();
}

template <class Collection>
Collection decode_collection(const std::string& json) {
  return json.empty() ? Collection() : nlohmann::json::parse(json).get<Collection>();
}

Message message_in(SQLite::Statement& row) {
  return {.conversation = ConversationId(row.getColumn(0).getUInt()),
          .key = row.getColumn(1).getString(),
          .author = PersonId(row.getColumn(2).getUInt()),
          .sequence = row.getColumn(3).getInt64(),
          .sent_at_unix_us = row.getColumn(4).getInt64(),
          .edited_at_unix_us = row.getColumn(5).getInt64(),
          .text = row.getColumn(7).getString(),
          .thread_key = row.getColumn(6).getString(),
          .is_also_in_conversation = row.getColumn(8).getInt() != 0,
          .is_pinned = row.getColumn(9).getInt() != 0,
          .reactions = decode_collection<decltype(Message::reactions)>(row.getColumn(10).getString()),
          .files = decode_collection<decltype(Message::files)>(row.getColumn(11).getString()),
          .extras = decode_collection<MessageExtras>(row.getColumn(12).getString()),
          .corrected_text = row.getColumn(13).getString()};
}

}  // namespace

struct MessageSpool::Database {
  SQLite::Database connection = create_spool_database();
  SQLite::Statement insert{connection,
                           "INSERT OR IGNORE INTO message VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)"};
  SQLite::Statement find{connection, "SELECT * FROM message WHERE conversation = ? AND key = ?"};
  SQLite::Statement update{
      connection, "UPDATE message SET is_pinned = ?, reactions_json = ? WHERE conversation = ? AND key = ?"};
  SQLite::Statement find_thread_start{connection,
                                      "SELECT 1 FROM message WHERE conversation = ? AND key = ? AND "
                                      "(sequence, sent_at_unix_us) <= (?, ?) AND thread_key = ''"};
};

MessageSpool::MessageSpool() = default;
MessageSpool::~MessageSpool() = default;

template <class Value>
Result<Value> MessageSpool::with_database(const std::function<Result<Value>(Database&)>& action) {
  try {
    if (!database_) {
      database_ = std::make_unique<Database>();
    }
    return action(*database_);
  } catch (const SQLite::Exception& error) {
    return std::unexpected(fmt::format(
        "cannot sort the messages in a temporary file ({}); set TMPDIR to a folder with more free space",
        error.what()));
  }
}

Result<bool> MessageSpool::add(const Message& message) {
  return with_database<bool>([&](Database& database) {
    database.insert.reset();
    SQLite::bind(database.insert, message.conversation.value(), message.key, message.author.value(),
                 message.sequence, message.sent_at_unix_us, message.edited_at_unix_us, message.thread_key,
                 message.text, int{message.is_also_in_conversation}, int{message.is_pinned},
                 encode_collection(message.reactions), encode_collection(message.files),
                 encode_collection(message.extras), message.corrected_text);
    std::int64_t& last_unix_us = last_activity_unix_us_[message.conversation];
    last_unix_us = std::max(last_unix_us, message.sent_at_unix_us);
    return database.insert.exec() == 1;
  });
}

Result<Message> MessageSpool::get(ConversationId conversation, const std::string& key) {
  return with_database<Message>([&](Database& database) {
    database.find.reset();
    SQLite::bind(database.find, conversation.value(), key);
    database.find.executeStep();
    return message_in(database.find);
  });
}

Status MessageSpool::update_pin_and_reactions(const Message& message) {
  return with_database<void>([&](Database& database) {
    database.update.reset();
    SQLite::bind(database.update, int{message.is_pinned}, encode_collection(message.reactions),
                 message.conversation.value(), message.key);
    database.update.exec();
    return Status();
  });
}

Result<bool> MessageSpool::has_thread_start(const Message& reply) {
  return with_database<bool>([&](Database& database) {
    database.find_thread_start.reset();
    SQLite::bind(database.find_thread_start, reply.conversation.value(), reply.thread_key, reply.sequence,
                 reply.sent_at_unix_us);
    return database.find_thread_start.executeStep();
  });
}

Result<bool> MessageSpool::has_quoted_message(const Message& message) {
  return with_database<bool>([&](Database& database) {
    database.find.reset();
    SQLite::bind(database.find, message.conversation.value(), message.extras.quoted_key);
    return database.find.executeStep() && message_in(database.find).sequence < message.sequence;
  });
}

Result<std::uint64_t> MessageSpool::count_sent_before(ConversationId conversation, std::int64_t unix_us) {
  return with_database<std::uint64_t>([&](Database& database) {
    SQLite::Statement count(database.connection,
                            "SELECT count(*) FROM message WHERE conversation = ? AND sent_at_unix_us < ?");
    SQLite::bind(count, conversation.value(), unix_us);
    count.executeStep();
    return static_cast<std::uint64_t>(count.getColumn(0).getInt64());
  });
}

Status MessageSpool::for_each(const MessageVisitor& visit) {
  return with_database<void>([&](Database& database) {
    SQLite::Statement insert(database.connection, "INSERT OR REPLACE INTO last_activity VALUES (?, ?)");
    for (const auto& [conversation, unix_us] : last_activity_unix_us_) {
      insert.reset();
      SQLite::bind(insert, conversation.value(), unix_us);
      insert.exec();
    }
    // NOT INDEXED makes SQLite read the table sequentially and merge-sort it, instead of reading rows at
    // random.
    SQLite::Statement rows(
        database.connection,
        "SELECT * FROM message NOT INDEXED "
        "ORDER BY (SELECT unix_us FROM last_activity WHERE conversation = message.conversation), "
        "conversation, sequence, sent_at_unix_us, thread_key != '', rowid");
    Status visited;
    while (visited && rows.executeStep()) {
      visited = visit(message_in(rows));
    }
    return visited;
  });
}

}  // namespace parley::importer
