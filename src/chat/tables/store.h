// Store bundles all tables of the state on one SQLite connection. The StateMachine has a Store for writing,
// and each Reader has its own Store for reading. A Store is used only on its owner's thread. Private to chat.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "chat/model/format_limits.h"
#include "chat/sqlite/sqlite.h"
#include "chat/tables/access_table.h"
#include "chat/tables/account_table.h"
#include "chat/tables/attention/activity_table.h"
#include "chat/tables/attention/deferred_change_table.h"
#include "chat/tables/attention/mention_table.h"
#include "chat/tables/attention/preference_table.h"
#include "chat/tables/attention/thread_table.h"
#include "chat/tables/audit_table.h"
#include "chat/tables/conversation_table.h"
#include "chat/tables/erasure/erasure_table.h"
#include "chat/tables/erasure/retention_table.h"
#include "chat/tables/event_table.h"
#include "chat/tables/file_table.h"
#include "chat/tables/imports/import_table.h"
#include "chat/tables/integrations/bot_table.h"
#include "chat/tables/integrations/delivery_queries.h"
#include "chat/tables/integrations/hook_table.h"
#include "chat/tables/integrations/integration_setting_table.h"
#include "chat/tables/integrations/send_budget_table.h"
#include "chat/tables/integrations/subscription_table.h"
#include "chat/tables/logins/factor_table.h"
#include "chat/tables/logins/login_policy_table.h"
#include "chat/tables/logins/login_rate_limit_table.h"
#include "chat/tables/logins/sso_table.h"
#include "chat/tables/message_detail_table.h"
#include "chat/tables/message_table.h"
#include "chat/tables/node_table.h"
#include "chat/tables/profile_table.h"
#include "chat/tables/record_table.h"
#include "chat/tables/room_join_table.h"
#include "chat/tables/room_table.h"
#include "chat/tables/row_hash.h"
#include "chat/tables/session_table.h"
#include "chat/tables/state_row.h"
#include "chat/tables/stored_result_table.h"
#include "chat/tables/task_table.h"

namespace parley::chat {

struct Store {
  Store(SQLite::Database& db, std::size_t cache_limit)
      : state_row_table(db),
        accounts(db, cache_limit),
        sessions(db, cache_limit),
        conversations(db, cache_limit),
        messages(db, hints),
        results(db, hints),
        events(db),
        nodes(db),
        access(db, format),
        audit(db, format),
        failed_logins(db, format),
        rooms(db, format, cache_limit),
        details(db, format),
        profiles(db, format),
        files(db, format),
        tasks(db, format),
        mentions(db, format),
        activity(db, format),
        deferred_changes(db, format),
        threads(db, format, cache_limit),
        preferences(db, format),
        joins(db, format),
        records(db, format),
        bots(db, format, cache_limit),
        hooks(db, format),
        subscriptions(db, format),
        send_budgets(db, format),
        integration_settings(db, format),
        delivery(db, format),
        imports(db, format),
        login_policy(db, format),
        factors(db, format),
        sso(db, format),
        erasures(db, format),
        retention(db, format) {}

  // Discards all cached rows, and all new rows that are not written to SQLite yet. Then reloads `state_row`,
  // which holds global values such as the applied position. Call this after a rollback.
  void reload() {
    clear_lasting_caches();
    reload_except_lasting_caches();
  }
  // Clears the *lasting* caches: those that a reader keeps from one read snapshot to the next, until the
  // ChangeJournal shows that their rows have changed.
  void clear_lasting_caches() {
    accounts.clear_cache();
    sessions.clear_cache();
    conversations.clear_cache();
    if (LaneCache* const lanes = messages.lane_cache()) {
      lanes->clear();
    }
  }
  void reload_except_lasting_caches() {
    messages.clear_cache();
    results.clear_cache();
    access.clear_cache();
    failed_logins.clear_cache();
    rooms.clear_cache();
    details.clear_cache();
    files.clear_cache();
    tasks.clear_cache();
    deferred_changes.clear_cache();
    threads.clear_cache();
    bots.clear_cache();
    integration_settings.clear_cache();
    imports.clear_cache();
    login_policy.clear_cache();
    erasures.clear_cache();
    retention.clear_cache();
    state_row = state_row_table.load();
    format = state_row_table.load_format();
  }

  // Writes the new rows that are still buffered in memory to SQLite (see chat/tables/insert_buffer.h).
  void flush_pending_rows() {
    messages.flush_pending_rows();
    results.flush_pending_rows();
  }
  // Returns the amount that the buffered rows will add to the state hash.
  [[nodiscard]] std::uint64_t pending_rows_hash() const {
    return messages.pending_rows_hash() + results.pending_rows_hash();
  }

  // Whether the account exists and is not deleted.
  [[nodiscard]] bool is_alive(AccountId id) {
    const auto account = accounts.find(id);
    return account && account->alive;
  }
  // Whether the account is neither deleted nor disabled.
  [[nodiscard]] bool is_active(AccountId id) {
    return is_alive(id) && access.standing(id) != Standing::disabled;
  }
  // Returns true if the account is a bot, even a deleted one. Only a name that ends with kBotSuffix can be a
  // bot's, so for any other name this does not query the table of bots.
  [[nodiscard]] bool is_bot(AccountId id) { return is_bot(id, name_of(id)); }
  // Like is_bot(id), for a caller that has already looked up the account's name.
  [[nodiscard]] bool is_bot(AccountId id, std::string_view name) {
    return name.ends_with(kBotSuffix) && bots.find(id).has_value();
  }
  // Returns the bot that has a token with this hash. Returns none if there is no such token, or if its bot is
  // disabled.
  [[nodiscard]] AccountId bot_with_token(const SessionHash& hash);
  // Counts the accounts that are neither deleted nor bots, but stops counting at `limit`.
  [[nodiscard]] std::size_t count_people(std::size_t limit);

  // Returns the account's name, even if the account was deleted. Returns an empty string if the account never
  // existed.
  [[nodiscard]] std::string name_of(AccountId id);
  // Returns the account that `target` refers to, or nullopt if it does not exist or was deleted.
  [[nodiscard]] std::optional<AccountRow> find(const AccountRef& target);
  // Like find(), but also returns a deleted account if `target` has its id.
  [[nodiscard]] std::optional<AccountRow> find_including_deleted(const AccountRef& target);
  // Returns nullopt if the selected conversation does not exist, or is a deleted room.
  [[nodiscard]] std::optional<ImportTarget> import_target(const ConversationSelector& selector);
  [[nodiscard]] LoginLimitStatus login_limit_status(LoginNameKey name, AccountId account,
                                                    const Origin& from) {
    return failed_logins.limit_status(name, account, from.network, state_row.timestamp);
  }

  StateFormat format = StateFormat::v1;
  RowHashHints hints;
  StateRowTable state_row_table;
  AccountTable accounts;
  SessionTable sessions;
  ConversationTable conversations;
  MessageTable messages;
  StoredResultTable results;
  EventTable events;
  NodeTable nodes;
  AccessTable access;
  AuditTable audit;
  LoginRateLimitTable failed_logins;
  RoomTable rooms;
  MessageDetailTable details;
  ProfileTable profiles;
  FileTable files;
  TaskTable tasks;
  MentionTable mentions;
  ActivityTable activity;
  DeferredChangeTable deferred_changes;
  ThreadTable threads;
  PreferenceTable preferences;
  RoomJoinTable joins;
  RecordTable records;
  BotTable bots;
  HookTable hooks;
  SubscriptionTable subscriptions;
  SendBudgetTable send_budgets;
  IntegrationSettingTable integration_settings;
  DeliveryQueries delivery;
  ImportTable imports;
  LoginPolicyTable login_policy;
  FactorTable factors;
  SsoTable sso;
  ErasureTable erasures;
  RetentionTable retention;
  StateRow state_row;
};

// Every request id contains a time. Returns a time that is acceptable in a new request id: the wall time, or
// one millisecond after the time in the highest forgotten request id, whichever is later.
[[nodiscard]] std::int64_t server_time_unix_ms(const StateRow& row);

// Returns the oldest position after which a watch can resume without missing events.
[[nodiscard]] Position replay_horizon(const StateRow& row, const FormatLimits& limits);

}  // namespace parley::chat
