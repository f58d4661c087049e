#include "chat/tables/schema.h"

#include <SQLiteCpp/Transaction.h>
#include <sqlite3.h>

#include <array>
#include <string>

namespace parley::chat {
namespace {

constexpr int kApplicationId = 0x50524c59;  // "PRLY"

// The tables of state format 1. Table `state` has a single row, which each commit updates
// (chat/tables/state_row.h).
constexpr const char* kFormat1Tables = R"sql(
CREATE TABLE state (
  id INTEGER PRIMARY KEY CHECK (id = 0),
  applied INTEGER NOT NULL,
  cluster_time_ms INTEGER NOT NULL,
  wall_unix_ms INTEGER NOT NULL,
  cluster_id BLOB NOT NULL,
  seed BLOB NOT NULL,
  forgotten_request BLOB NOT NULL,
  results INTEGER NOT NULL,
  events INTEGER NOT NULL,
  events_bytes INTEGER NOT NULL,
  last_dropped_event INTEGER NOT NULL
) STRICT;

CREATE TABLE account (
  id INTEGER PRIMARY KEY,
  name TEXT NOT NULL,
  alive INTEGER NOT NULL,
  created_at_unix_ms INTEGER NOT NULL,
  password_version INTEGER NOT NULL,
  password_hash TEXT NOT NULL
) STRICT;
CREATE UNIQUE INDEX account_by_name ON account (name) WHERE alive = 1;

CREATE TABLE session (
  position INTEGER PRIMARY KEY,
  hash BLOB NOT NULL,
  account INTEGER NOT NULL,
  created_ms INTEGER NOT NULL,
  expires_ms INTEGER NOT NULL
) STRICT;
CREATE UNIQUE INDEX session_by_hash ON session (hash);
CREATE INDEX session_by_account ON session (account);

CREATE TABLE conversation (
  id INTEGER PRIMARY KEY,
  low INTEGER NOT NULL,
  high INTEGER NOT NULL
) STRICT;

CREATE TABLE member (
  account INTEGER NOT NULL,
  peer INTEGER NOT NULL,
  conversation INTEGER NOT NULL,
  PRIMARY KEY (account, peer, conversation)
) STRICT, WITHOUT ROWID;

CREATE TABLE message (
  id INTEGER PRIMARY KEY,
  conversation INTEGER NOT NULL,
  lane INTEGER NOT NULL,
  sender INTEGER NOT NULL,
  sent_at_unix_ms INTEGER NOT NULL,
  request_id BLOB NOT NULL,
  body TEXT NOT NULL
) STRICT;
CREATE INDEX message_by_lane ON message (conversation, lane);

CREATE TABLE result (
  request_id BLOB NOT NULL,
  owner INTEGER NOT NULL,
  position INTEGER NOT NULL,
  cluster_time_ms INTEGER NOT NULL,
  digest INTEGER NOT NULL,
  verdict INTEGER NOT NULL,
  session BLOB NOT NULL,
  details BLOB NOT NULL,
  PRIMARY KEY (request_id, owner)
) STRICT, WITHOUT ROWID;

CREATE TABLE event (
  position INTEGER PRIMARY KEY,
  author INTEGER NOT NULL,
  request_id BLOB NOT NULL,
  details BLOB NOT NULL
) STRICT;

CREATE TABLE deletion (
  account INTEGER PRIMARY KEY,
  told_all INTEGER NOT NULL,
  after_peer INTEGER NOT NULL
) STRICT;

CREATE TABLE node (
  id INTEGER PRIMARY KEY,
  incarnation INTEGER NOT NULL,
  peer_address TEXT NOT NULL,
  client_address TEXT NOT NULL,
  http_address TEXT NOT NULL
) STRICT;

INSERT INTO state VALUES (0, 0, 0, 0, x'', x'', zeroblob(16), 0, 0, 0, 0);
)sql";

// The columns for the state hash were added without a new state format, so that an older release can still
// use the file. Such a release updates `applied` but not these columns. A `hash_position` that differs from
// `applied` therefore means that the stored hash is out of date (chat/integrity/state_hasher.h).
constexpr const char* kHashColumns = R"sql(
ALTER TABLE state ADD COLUMN hash_version INTEGER NOT NULL DEFAULT 0;
ALTER TABLE state ADD COLUMN hash INTEGER NOT NULL DEFAULT 0;
ALTER TABLE state ADD COLUMN hash_position INTEGER NOT NULL DEFAULT 0;
)sql";

// The tables of state format 2. docs/glossary.md explains the names `seat`, `guess`, `home` and `standing`.
constexpr const char* kFormat2Tables = R"sql(
CREATE TABLE setting (id INTEGER PRIMARY KEY, value INTEGER NOT NULL) STRICT;

CREATE TABLE standing (account INTEGER PRIMARY KEY, standing INTEGER NOT NULL) STRICT;
INSERT INTO standing SELECT id, 2 FROM account WHERE alive = 1 ORDER BY id LIMIT 1;  -- the first admin

CREATE TABLE link (
  id INTEGER PRIMARY KEY,
  resets INTEGER NOT NULL,
  creator INTEGER NOT NULL,
  expires_ms INTEGER NOT NULL,
  expires_at_unix_ms INTEGER NOT NULL,
  uses_left INTEGER NOT NULL,
  hash BLOB NOT NULL
) STRICT;

CREATE TABLE device (
  session BLOB PRIMARY KEY,
  at_unix_ms INTEGER NOT NULL,
  address TEXT NOT NULL,
  name TEXT NOT NULL
) STRICT, WITHOUT ROWID;

CREATE TABLE audit (
  position INTEGER PRIMARY KEY,
  shelf INTEGER NOT NULL,
  serial INTEGER NOT NULL,
  at_unix_ms INTEGER NOT NULL,
  action INTEGER NOT NULL,
  actor INTEGER NOT NULL,
  subject INTEGER NOT NULL,
  link INTEGER NOT NULL,
  address TEXT NOT NULL,
  device TEXT NOT NULL
) STRICT;
CREATE INDEX audit_by_shelf ON audit (shelf);

CREATE TABLE home (
  account INTEGER NOT NULL,
  position INTEGER NOT NULL,
  network TEXT NOT NULL,
  PRIMARY KEY (account, position)
) STRICT, WITHOUT ROWID;

CREATE TABLE guess (
  position INTEGER PRIMARY KEY,
  expires_ms INTEGER NOT NULL,
  name INTEGER NOT NULL,
  network TEXT NOT NULL
) STRICT;
CREATE INDEX guess_by_name ON guess (name);
CREATE INDEX guess_by_network ON guess (network);

CREATE TABLE room (
  id INTEGER PRIMARY KEY,
  name TEXT NOT NULL,
  topic TEXT NOT NULL,
  by_invitation INTEGER NOT NULL,
  hides_past INTEGER NOT NULL,
  archived INTEGER NOT NULL,
  members INTEGER NOT NULL,
  key TEXT NOT NULL
) STRICT;
CREATE INDEX room_by_key ON room (key);

CREATE TABLE seat (
  room INTEGER NOT NULL,
  account INTEGER NOT NULL,
  since INTEGER NOT NULL,
  reads_after INTEGER NOT NULL,
  read_up_to INTEGER NOT NULL,
  owner INTEGER NOT NULL,
  muted INTEGER NOT NULL,
  PRIMARY KEY (room, account)
) STRICT, WITHOUT ROWID;
CREATE INDEX seat_by_account ON seat (account);
CREATE INDEX seat_by_rank ON seat (room, owner DESC, since);

CREATE TABLE mention (
  room INTEGER NOT NULL,
  account INTEGER NOT NULL,
  message INTEGER NOT NULL,
  sender INTEGER NOT NULL,
  PRIMARY KEY (room, account, message)
) STRICT, WITHOUT ROWID;

CREATE TABLE detail (
  message INTEGER PRIMARY KEY,
  version INTEGER NOT NULL,
  reply_to INTEGER NOT NULL,
  edited_at_unix_ms INTEGER NOT NULL,
  retracted INTEGER NOT NULL,
  pinned_in INTEGER NOT NULL,
  mentioned BLOB NOT NULL
) STRICT;
CREATE INDEX detail_by_pin ON detail (pinned_in) WHERE pinned_in != 0;

CREATE TABLE earlier_text (
  position INTEGER PRIMARY KEY,
  message INTEGER NOT NULL,
  written_at_unix_ms INTEGER NOT NULL,
  body TEXT NOT NULL
) STRICT;
CREATE INDEX earlier_text_by_message ON earlier_text (message);

CREATE TABLE reaction (
  message INTEGER NOT NULL,
  position INTEGER NOT NULL,
  account INTEGER NOT NULL,
  emoji TEXT NOT NULL,
  PRIMARY KEY (message, position)
) STRICT, WITHOUT ROWID;

CREATE TABLE profile (
  account INTEGER PRIMARY KEY,
  display_name TEXT NOT NULL,
  key TEXT NOT NULL,
  about TEXT NOT NULL
) STRICT;
)sql";

constexpr const char* kFormat3Tables = R"sql(
CREATE TABLE file (
  id INTEGER PRIMARY KEY,
  name TEXT NOT NULL,
  media_type TEXT NOT NULL,
  size_bytes INTEGER NOT NULL,
  width INTEGER NOT NULL,
  height INTEGER NOT NULL,
  preview_bytes INTEGER NOT NULL,
  owner INTEGER NOT NULL,
  unstored_bytes INTEGER NOT NULL,
  uses INTEGER NOT NULL,
  expires_ms INTEGER NOT NULL
) STRICT;
CREATE INDEX file_by_owner ON file (owner);
CREATE INDEX file_by_expiry ON file (expires_ms) WHERE uses = 0;

CREATE TABLE chunk (
  file INTEGER NOT NULL,
  number INTEGER NOT NULL,
  hash BLOB NOT NULL,
  size_bytes INTEGER NOT NULL,
  stored INTEGER NOT NULL,
  PRIMARY KEY (file, number)
) STRICT, WITHOUT ROWID;
CREATE INDEX chunk_by_hash ON chunk (hash, size_bytes, stored);

CREATE TABLE file_use (
  holder INTEGER NOT NULL,
  place INTEGER NOT NULL,
  file INTEGER NOT NULL,
  conversation INTEGER NOT NULL,
  PRIMARY KEY (holder, place)
) STRICT, WITHOUT ROWID;
CREATE INDEX file_use_by_file ON file_use (file);
CREATE INDEX file_use_by_conversation ON file_use (conversation) WHERE place = 0;

CREATE TABLE space (account INTEGER PRIMARY KEY, used_bytes INTEGER NOT NULL) STRICT;
)sql";

constexpr const char* kFormat4Tables = R"sql(
CREATE TABLE task (
  kind INTEGER NOT NULL,
  subject INTEGER NOT NULL,
  cursor INTEGER NOT NULL,
  actor INTEGER NOT NULL,
  PRIMARY KEY (kind, subject)
) STRICT, WITHOUT ROWID;
-- TaskKind::review_accounts, for the rooms and files of accounts that were disabled or deleted earlier.
INSERT INTO task SELECT 5, 0, 0, 0 WHERE EXISTS (SELECT 1 FROM room) OR EXISTS (SELECT 1 FROM file);

CREATE TABLE addition (
  account INTEGER NOT NULL,
  room INTEGER NOT NULL,
  added_by INTEGER NOT NULL,
  PRIMARY KEY (account, room)
) STRICT, WITHOUT ROWID;
CREATE INDEX addition_by_adder ON addition (account, added_by);

CREATE INDEX standing_by_value ON standing (standing);
)sql";

constexpr const char* kFormat5Tables = R"sql(
CREATE TABLE activity (
  account INTEGER NOT NULL,
  position INTEGER NOT NULL,
  is_thread INTEGER NOT NULL,
  message INTEGER NOT NULL,
  kind INTEGER NOT NULL,
  room INTEGER NOT NULL,
  joined_at INTEGER NOT NULL,
  unread INTEGER NOT NULL,
  PRIMARY KEY (account, position, is_thread)
) STRICT, WITHOUT ROWID;
CREATE INDEX activity_by_message ON activity (message, is_thread, account);
CREATE INDEX activity_by_room ON activity (account, room, joined_at, unread);
CREATE INDEX activity_by_unread ON activity (account, unread);

CREATE TABLE activity_count (
  account INTEGER PRIMARY KEY,
  total INTEGER NOT NULL,
  unread INTEGER NOT NULL
) STRICT;

CREATE TABLE deferred_change (
  room INTEGER NOT NULL,
  position INTEGER NOT NULL,
  audience INTEGER NOT NULL,
  message INTEGER NOT NULL,
  cursor INTEGER NOT NULL,
  old_quoted INTEGER NOT NULL,
  new_quoted INTEGER NOT NULL,
  old_mentions BLOB NOT NULL,
  new_mentions BLOB NOT NULL,
  PRIMARY KEY (room, position, audience)
) STRICT, WITHOUT ROWID;
CREATE INDEX deferred_change_by_message ON deferred_change (message);

CREATE TABLE item_pace (
  id INTEGER PRIMARY KEY,
  second INTEGER NOT NULL,
  spent INTEGER NOT NULL,
  last_room INTEGER NOT NULL
) STRICT;

CREATE TABLE departure (
  account INTEGER NOT NULL,
  room INTEGER NOT NULL,
  position INTEGER NOT NULL,
  PRIMARY KEY (account, room)
) STRICT, WITHOUT ROWID;

CREATE TABLE thread (
  id INTEGER PRIMARY KEY,
  replies INTEGER NOT NULL,
  last_reply INTEGER NOT NULL,
  last_sender INTEGER NOT NULL,
  followers INTEGER NOT NULL,
  participants BLOB NOT NULL
) STRICT;

CREATE TABLE thread_reply (
  message INTEGER PRIMARY KEY,
  thread INTEGER NOT NULL,
  sender INTEGER NOT NULL,
  number INTEGER NOT NULL,
  starts_run INTEGER NOT NULL
) STRICT;
CREATE INDEX thread_reply_by_thread ON thread_reply (thread);
CREATE INDEX thread_reply_runs ON thread_reply (thread) WHERE starts_run = 1;

CREATE TABLE follower (
  thread INTEGER NOT NULL,
  account INTEGER NOT NULL,
  room INTEGER NOT NULL,
  joined_at INTEGER NOT NULL,
  following INTEGER NOT NULL,
  unread INTEGER NOT NULL,
  read_up_to INTEGER NOT NULL,
  PRIMARY KEY (thread, account)
) STRICT, WITHOUT ROWID;
CREATE INDEX follower_by_unread ON follower (thread, following, unread);
CREATE INDEX follower_by_room ON follower (account, room, joined_at);

CREATE TABLE thread_mention (
  room INTEGER NOT NULL,
  account INTEGER NOT NULL,
  message INTEGER NOT NULL,
  sender INTEGER NOT NULL,
  PRIMARY KEY (room, account, message)
) STRICT, WITHOUT ROWID;

CREATE TABLE saved (
  account INTEGER NOT NULL,
  message INTEGER NOT NULL,
  position INTEGER NOT NULL,
  PRIMARY KEY (account, message)
) STRICT, WITHOUT ROWID;
CREATE INDEX saved_by_position ON saved (account, position);

CREATE TABLE preference (
  account INTEGER NOT NULL,
  conversation INTEGER NOT NULL,
  level INTEGER NOT NULL,
  favorite INTEGER NOT NULL,
  PRIMARY KEY (account, conversation)
) STRICT, WITHOUT ROWID;

CREATE TABLE quiet_hours (
  account INTEGER PRIMARY KEY,
  start_minute INTEGER NOT NULL,
  end_minute INTEGER NOT NULL,
  time_zone TEXT NOT NULL
) STRICT;

CREATE TABLE default_room (room INTEGER PRIMARY KEY) STRICT;

CREATE TABLE room_group (room INTEGER PRIMARY KEY, accounts BLOB NOT NULL) STRICT;
CREATE UNIQUE INDEX room_group_by_accounts ON room_group (accounts);

CREATE TABLE former_name (position INTEGER PRIMARY KEY, room INTEGER NOT NULL, key TEXT NOT NULL) STRICT;
CREATE INDEX former_name_by_room ON former_name (room);
CREATE INDEX former_name_by_key ON former_name (key);

CREATE TABLE join_notice (
  room INTEGER NOT NULL,
  position INTEGER NOT NULL,
  at_unix_ms INTEGER NOT NULL,
  count INTEGER NOT NULL,
  accounts BLOB NOT NULL,
  PRIMARY KEY (room, position)
) STRICT, WITHOUT ROWID;

CREATE TABLE pending_join (
  room INTEGER NOT NULL,
  account INTEGER NOT NULL,
  invited INTEGER NOT NULL,
  PRIMARY KEY (room, account)
) STRICT, WITHOUT ROWID;

CREATE TABLE link_rooms (link INTEGER PRIMARY KEY, rooms BLOB NOT NULL) STRICT;

CREATE TABLE text_setting (id INTEGER PRIMARY KEY, value TEXT NOT NULL) STRICT;

CREATE TABLE caption (message INTEGER PRIMARY KEY) STRICT;

-- TaskKind::import_mentions, up to the newest message that can have a mention.
INSERT INTO task SELECT 12, (SELECT max(message) FROM detail), 0, 0 WHERE EXISTS (SELECT 1 FROM mention);
)sql";

// The table of state format 6, which holds the cluster records. They are never deleted, and their ids count
// up from 1, so the highest id is the number of records.
constexpr const char* kFormat6Tables = R"sql(
CREATE TABLE record (
  id INTEGER PRIMARY KEY,
  name TEXT NOT NULL,
  version INTEGER NOT NULL,
  value BLOB NOT NULL
) STRICT;
CREATE UNIQUE INDEX record_by_name ON record (name);
)sql";

// The tables of state format 7, for bots, hooks, push subscriptions and rate limits. The classes in
// chat/tables/integrations describe their columns.
constexpr const char* kFormat7Tables = R"sql(
CREATE TABLE bot (account INTEGER PRIMARY KEY, starts_conversations INTEGER NOT NULL) STRICT;

CREATE TABLE bot_token (
  id INTEGER PRIMARY KEY,
  bot INTEGER NOT NULL,
  hash BLOB NOT NULL,
  label TEXT NOT NULL,
  issued_at_unix_ms INTEGER NOT NULL
) STRICT;
CREATE UNIQUE INDEX bot_token_by_hash ON bot_token (hash);
CREATE INDEX bot_token_by_bot ON bot_token (bot);

CREATE TABLE hook (
  id INTEGER PRIMARY KEY,
  version INTEGER NOT NULL,
  kind INTEGER NOT NULL,
  bot INTEGER NOT NULL,
  room INTEGER NOT NULL,
  command TEXT NOT NULL,
  description TEXT NOT NULL,
  url TEXT NOT NULL,
  mentions_only INTEGER NOT NULL,
  enabled INTEGER NOT NULL,
  secret BLOB NOT NULL
) STRICT;
CREATE INDEX hook_by_secret ON hook (secret);

CREATE TABLE hook_key (
  position INTEGER PRIMARY KEY,
  hook INTEGER NOT NULL,
  key INTEGER NOT NULL,
  digest INTEGER NOT NULL,
  expires_ms INTEGER NOT NULL
) STRICT;
CREATE INDEX hook_key_by_key ON hook_key (hook, key);

CREATE TABLE subscription (
  id INTEGER PRIMARY KEY,
  version INTEGER NOT NULL,
  account INTEGER NOT NULL,
  session BLOB NOT NULL,
  endpoint TEXT NOT NULL,
  public_key BLOB NOT NULL,
  auth_secret BLOB NOT NULL,
  server_key TEXT NOT NULL,
  app_url TEXT NOT NULL,
  time_zone TEXT NOT NULL,
  hides_text INTEGER NOT NULL
) STRICT;
CREATE UNIQUE INDEX subscription_by_session ON subscription (session);
CREATE UNIQUE INDEX subscription_by_endpoint ON subscription (endpoint);
CREATE INDEX subscription_by_account ON subscription (account);

CREATE TABLE send_budget (
  subject INTEGER PRIMARY KEY,
  credit INTEGER NOT NULL,
  at_ms INTEGER NOT NULL
) STRICT;

-- Finds the members of a room who have chosen NotificationLevel::all, without reading its other members.
CREATE INDEX preference_for_all ON preference (conversation) WHERE level = 1;
)sql";

// The tables of state format 8, which chat/tables/imports/import_table.h describes.
constexpr const char* kFormat8Tables = R"sql(
CREATE TABLE import_key (
  kind INTEGER NOT NULL,
  scope INTEGER NOT NULL,
  key BLOB NOT NULL,
  id INTEGER NOT NULL,
  fingerprint INTEGER NOT NULL,
  PRIMARY KEY (kind, scope, key)
) STRICT, WITHOUT ROWID;

CREATE TABLE import_lock (
  conversation INTEGER PRIMARY KEY,
  version INTEGER NOT NULL,
  locked INTEGER NOT NULL
) STRICT;
CREATE INDEX import_lock_by_version ON import_lock (locked, version);
)sql";

// The tables of state format 9. The headers in chat/tables/logins and chat/tables/erasure describe them.
constexpr const char* kFormat9Tables = R"sql(
CREATE TABLE login_policy (
  id INTEGER PRIMARY KEY,
  requires_second_factor INTEGER NOT NULL,
  max_session_hours INTEGER NOT NULL,
  limited_since_ms INTEGER NOT NULL,
  emergency_admin INTEGER NOT NULL
) STRICT;

CREATE TABLE session_deadline (
  session BLOB NOT NULL,
  at_ms INTEGER NOT NULL,
  is_from_sso INTEGER NOT NULL,
  PRIMARY KEY (session)
) STRICT, WITHOUT ROWID;
CREATE INDEX session_deadline_by_time ON session_deadline (at_ms);
CREATE INDEX session_by_age ON session (created_ms);

CREATE TABLE second_factor (
  id INTEGER PRIMARY KEY,
  account INTEGER NOT NULL,
  created_at_unix_ms INTEGER NOT NULL,
  kind INTEGER NOT NULL,
  label TEXT NOT NULL,
  key BLOB NOT NULL,
  credential_id BLOB NOT NULL,
  web_origin TEXT NOT NULL,
  counter INTEGER NOT NULL
) STRICT;
CREATE INDEX second_factor_by_account ON second_factor (account);

CREATE TABLE recovery_code (
  account INTEGER NOT NULL,
  hash BLOB NOT NULL,
  PRIMARY KEY (account, hash)
) STRICT, WITHOUT ROWID;

CREATE TABLE wrong_code (
  account INTEGER PRIMARY KEY,
  count INTEGER NOT NULL,
  blocked_until_ms INTEGER NOT NULL
) STRICT;

CREATE TABLE login_ticket (
  position INTEGER PRIMARY KEY,
  hash BLOB NOT NULL,
  account INTEGER NOT NULL,
  expires_ms INTEGER NOT NULL,
  approver BLOB NOT NULL
) STRICT;
CREATE UNIQUE INDEX login_ticket_by_hash ON login_ticket (hash);
CREATE INDEX login_ticket_by_account ON login_ticket (account);

CREATE TABLE sso_provider (
  id INTEGER PRIMARY KEY,
  version INTEGER NOT NULL,
  issuer TEXT NOT NULL,
  client_id TEXT NOT NULL,
  sealed_client_secret BLOB NOT NULL,
  label TEXT NOT NULL,
  scopes TEXT NOT NULL,
  admission_rule TEXT NOT NULL,
  admin_rule TEXT NOT NULL,
  skips_invitation INTEGER NOT NULL,
  session_hours INTEGER NOT NULL
) STRICT;

CREATE TABLE sso_identity (
  account INTEGER PRIMARY KEY,
  issuer TEXT NOT NULL,
  subject TEXT NOT NULL
) STRICT;
CREATE UNIQUE INDEX sso_identity_by_subject ON sso_identity (issuer, subject);

CREATE TABLE erased (id INTEGER PRIMARY KEY, with_messages INTEGER NOT NULL) STRICT;
CREATE TABLE erasure_version (id INTEGER PRIMARY KEY, position INTEGER NOT NULL) STRICT;
CREATE TABLE erasure_cursor (
  account INTEGER PRIMARY KEY,
  conversation INTEGER NOT NULL,
  lane INTEGER NOT NULL,
  message INTEGER NOT NULL
) STRICT;
CREATE INDEX saved_by_message ON saved (message);
CREATE INDEX account_deleted ON account (id) WHERE alive = 0;

CREATE TABLE retention (room INTEGER PRIMARY KEY, days INTEGER NOT NULL) STRICT;
CREATE TABLE retention_mark (day INTEGER PRIMARY KEY, position INTEGER NOT NULL) STRICT;
CREATE TABLE retention_clock (
  id INTEGER PRIMARY KEY,
  unix_ms INTEGER NOT NULL,
  at_ms INTEGER NOT NULL,
  next_pass_ms INTEGER NOT NULL
) STRICT;
)sql";

// The SQL that each state format adds to the previous format.
constexpr std::array<const char*, kNewestFormatNumber> kFormatSteps = {
    kFormat1Tables, kFormat2Tables, kFormat3Tables, kFormat4Tables, kFormat5Tables,
    kFormat6Tables, kFormat7Tables, kFormat8Tables, kFormat9Tables};

int query_int(SQLite::Database& db, const char* pragma) { return db.execAndGet(pragma).getInt(); }

void check_format(int format) {
  if (format > kNewestFormatNumber) {
    throw StateException{{.what = "the state file has format " + std::to_string(format) +
                                  ", but this version supports only formats up to " +
                                  std::to_string(kNewestFormatNumber),
                          .is_newer_format = true}};
  }
}

void check_application_id(SQLite::Database& db) {
  if (query_int(db, "PRAGMA application_id") != kApplicationId) {
    throw_damaged("the file is an SQLite database, but not a Parley state file");
  }
}

}  // namespace

bool has_hash_columns(SQLite::Database& db) {
  return sqlite3_table_column_metadata(db.getHandle(), "main", "state", "hash_position", nullptr, nullptr,
                                       nullptr, nullptr, nullptr) == SQLITE_OK;
}

void prepare_schema(SQLite::Database& db) {
  const int format = query_int(db, "PRAGMA user_version");
  check_format(format);
  if (format != 0) {
    check_application_id(db);
    if (!has_hash_columns(db)) {
      SQLite::Transaction transaction(db, SQLite::TransactionBehavior::IMMEDIATE);
      db.exec(kHashColumns);
      transaction.commit();
    }
    return;
  }
  if (query_int(db, "SELECT count(*) FROM sqlite_schema") != 0) {
    throw_damaged("the file has tables but no format version");
  }
  SQLite::Transaction transaction(db, SQLite::TransactionBehavior::IMMEDIATE);
  db.exec(kFormat1Tables);
  db.exec(kHashColumns);
  db.exec("PRAGMA application_id = " + std::to_string(kApplicationId));
  db.exec("PRAGMA user_version = 1");
  transaction.commit();
}

void raise_format(SQLite::Database& db, StateFormat from, StateFormat to) {
  for (auto step = static_cast<std::size_t>(from); step < static_cast<std::size_t>(to); ++step) {
    db.exec(kFormatSteps.at(step));
  }
  db.exec("PRAGMA user_version = " + std::to_string(static_cast<int>(to)));
}

void require_schema(SQLite::Database& db) {
  const int format = query_int(db, "PRAGMA user_version");
  check_format(format);
  if (format == 0) {
    throw StateException{{.what = "the state file is empty"}};
  }
  check_application_id(db);
}

}  // namespace parley::chat
