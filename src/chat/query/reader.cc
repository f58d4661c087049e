#include "chat/query/reader.h"

#include <sqlite3.h>

#include <algorithm>
#include <utility>

#include "chat/query/reader_state.h"
#include "chat/tables/schema.h"
#include "chat/tables/state_row.h"

namespace parley::chat {

Reader::State::State(std::unique_ptr<SQLite::Database> opened, const FormatLimits& format_limits,
                     std::shared_ptr<const ChangeJournal> change_journal)
    : db(std::move(opened)),
      limits(format_limits),
      store(*db, kCacheRows),
      journal(std::move(change_journal)) {
  if (journal) {
    store.messages.enable_lane_cache();
  }
}

void Reader::State::load_snapshot() {
  const std::optional<Position> previous = std::exchange(cached_at, std::nullopt);
  const StateFormat previous_format = store.format;
  const base::ClusterId previous_cluster = store.state_row.cluster_id;
  store.reload_except_lasting_caches();
  const bool may_keep_caches = journal && previous && store.format == previous_format &&
                               store.state_row.cluster_id == previous_cluster;
  const auto commits = may_keep_caches ? journal->between(*previous, store.state_row.applied) : std::nullopt;
  if (commits && std::ranges::none_of(*commits, &CommitChanges::invalidates_everything)) {
    for (const auto& commit : *commits) {
      apply_to_caches(*commit);
    }
  } else {
    clear_caches();
  }
  cached_at = store.state_row.applied;
}

void Reader::State::apply_to_caches(const CommitChanges& commit) {
  if (commit.has_changed_accounts) {
    store.accounts.clear_cache();
  }
  if (commit.has_changed_sessions) {
    store.sessions.clear_cache();
  }
  if (commit.has_changed_conversations) {
    store.conversations.clear_cache();
  }
  for (const LaneChange& change : commit.lanes) {
    store.messages.lane_cache()->apply(change);
  }
  for (const MessageId id : commit.messages) {
    encoded_messages.invalidate(id);
  }
}

void Reader::State::clear_caches() {
  store.clear_lasting_caches();
  encoded_messages.clear();
}

Reader::Reader(std::unique_ptr<State> state) : state_(std::move(state)) {}
Reader::~Reader() { end(); }

StateResult<std::unique_ptr<Reader>> Reader::open(const StateOptions& options) {
  return open_for_test(options, FormatLimits{});
}

StateResult<std::unique_ptr<Reader>> Reader::open_for_test(const StateOptions& options,
                                                           const FormatLimits& limits) {
  try {
    auto db = open_for_reading(options);
    require_schema(*db);
    require_not_diverged(*db);
    return std::unique_ptr<Reader>(
        new Reader(std::make_unique<State>(std::move(db), limits, options.journal)));
  } catch (const SQLite::Exception& exception) {
    return std::unexpected(to_failure(exception).error);
  } catch (const StateException& exception) {
    return std::unexpected(exception.error);
  }
}

bool Reader::State::has_snapshot() const { return sqlite3_get_autocommit(db->getHandle()) == 0; }

StateResult<void> Reader::begin() {
  base::ensure(!state_->has_begun, "a reader can have only one read snapshot open at a time");
  StateError error;
  try {
    StatementRun(state_->begin_transaction).execute();
    state_->has_begun = true;
    // SQLite takes a read snapshot at the transaction's first read, and not at BEGIN. load_snapshot() makes
    // that first read.
    state_->load_snapshot();
    return {};
  } catch (const SQLite::Exception& exception) {
    error = to_failure(exception).error;
  } catch (const StateException& exception) {
    error = exception.error;
  }
  end();
  return std::unexpected(std::move(error));
}

void Reader::end() {
  if (!state_->has_begun) {
    return;
  }
  state_->has_begun = false;
  // An error from ROLLBACK can be ignored. A read transaction has no changes to lose, and the transaction
  // ends even if ROLLBACK fails.
  (void)state_->db->tryExec("ROLLBACK");
}

bool Reader::has_snapshot() const { return state_->has_snapshot(); }
Position Reader::applied() const { return state_->store.state_row.applied; }
StateFormat Reader::format() const { return state_->store.format; }
base::ClusterId Reader::cluster_id() const { return state_->store.state_row.cluster_id; }

std::optional<TokenKey> Reader::token_key() const {
  const StateRow& row = state_->store.state_row;
  return row.cluster_id.is_none() ? std::nullopt : std::optional(derive_token_key(row.seed));
}

base::Result<std::optional<SessionInfo>> Reader::session(const SessionHash& hash) {
  using Answer = base::Result<std::optional<SessionInfo>>;
  return state_->query([&]() -> Answer {
    Store& store = state_->store;
    const auto session = store.sessions.find(hash);
    if (const AccountId bot = session ? AccountId() : store.bot_with_token(hash); !bot.is_none()) {
      return SessionInfo{.account = bot, .account_name = store.name_of(bot), .format = store.format};
    }
    if (!session || session->expires_ms <= store.state_row.timestamp.cluster_time_ms) {
      return std::nullopt;
    }
    const auto account = store.accounts.find(session->account);
    if (!account || !account->alive) {
      return std::nullopt;
    }
    return SessionInfo{.account = account->id,
                       .account_name = account->name,
                       .is_renewable = session->is_renewable(store.state_row.timestamp.cluster_time_ms),
                       .was_renewed = session->was_renewed(),
                       .format = store.format};
  });
}

namespace {

Account to_account(const AccountRow& row) {
  return {.id = row.id, .name = row.name, .created_at_unix_ms = row.created_at_unix_ms};
}

std::optional<Credentials> credentials_of(Store& store, const std::optional<AccountRow>& row) {
  if (!row || !row->alive || row->password_version.is_none()) {
    return std::nullopt;
  }
  return Credentials{.account = to_account(*row),
                     .password_hash = store.accounts.password_hash(row->id),
                     .version = row->password_version};
}

}  // namespace

base::Result<std::optional<Credentials>> Reader::credentials(std::string_view name) {
  using Answer = base::Result<std::optional<Credentials>>;
  return state_->query([&]() -> Answer {
    return credentials_of(state_->store, state_->store.accounts.find_alive(std::string(name)));
  });
}

base::Result<std::optional<Credentials>> Reader::credentials(AccountId account) {
  using Answer = base::Result<std::optional<Credentials>>;
  return state_->query(
      [&]() -> Answer { return credentials_of(state_->store, state_->store.accounts.find(account)); });
}

base::Result<Account> Reader::account(std::string_view name) {
  return state_->query([&]() -> base::Result<Account> {
    const auto row = state_->store.accounts.find_alive(std::string(name));
    if (!row) {
      return std::unexpected(account_not_found());
    }
    return to_account(*row);
  });
}

base::Result<std::vector<NodeAddresses>> Reader::nodes() {
  return state_->query([&]() -> base::Result<std::vector<NodeAddresses>> {
    std::vector<NodeAddresses> nodes;
    for (AnnounceNode& node : state_->store.nodes.all()) {
      nodes.push_back({.node = node.node,
                       .incarnation = node.incarnation,
                       .peer_address = std::move(node.peer_address),
                       .client_address = std::move(node.client_address),
                       .http_address = std::move(node.http_address)});
    }
    return nodes;
  });
}

base::Result<std::optional<ClusterRecord>> Reader::record(const std::string& name) {
  using Answer = base::Result<std::optional<ClusterRecord>>;
  return state_->query([&]() -> Answer { return state_->store.records.find(name); });
}

base::Result<std::vector<ClusterRecord>> Reader::records(const std::string& prefix) {
  using Answer = base::Result<std::vector<ClusterRecord>>;
  return state_->query([&]() -> Answer { return state_->store.records.with_prefix(prefix); });
}

base::Result<std::optional<CommandResult>> Reader::stored_result(const Command& command) {
  using Answer = base::Result<std::optional<CommandResult>>;
  return state_->query([&]() -> Answer {
    Store& store = state_->store;
    const RequestKey* key = request_key(command);
    if (key == nullptr) {
      return std::nullopt;
    }
    const auto stored =
        store.results.find_by_owner_or_session(key->id, result_owner_of(command), session_prefix_of(command));
    if (!stored) {
      return std::nullopt;
    }
    CommandResult result;
    if (stored->digest == key->content_digest) {
      result = rebuild_result(command, *stored, store.accounts);
    } else {
      result.verdict = Verdict::request_id_reused;
      result.position = stored->position;
    }
    result.server_time_unix_ms = server_time_unix_ms(store.state_row);
    return result;
  });
}

}  // namespace parley::chat
