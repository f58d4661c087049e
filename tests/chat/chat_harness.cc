#include "tests/chat/chat_harness.h"

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Statement.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <utility>

#include "base/hex.h"
#include "chat/model/change_journal.h"
#include "tests/chat/replay/recorded_log.h"

namespace parley::chat::testing {
namespace {

// If PARLEY_RECORD_LOGS names a folder, appends `entry` to a file there. The file's name consists of the
// running test's name and the name of the harness's temporary folder, because a test can have several
// harnesses.
void record_if_requested(const Entry& entry, const std::filesystem::path& harness_folder) {
  const char* const folder = std::getenv("PARLEY_RECORD_LOGS");
  const auto* const test = ::testing::UnitTest::GetInstance()->current_test_info();
  if (folder == nullptr || test == nullptr) {
    return;
  }
  std::string name = test->name() + ("." + harness_folder.filename().string());
  std::ranges::replace(name, '/', '.');
  std::ofstream file(std::filesystem::path(folder) / name, std::ios::app);
  write_recorded_entry(file, entry);
  EXPECT_TRUE(file.flush()) << "cannot write to the folder " << folder;
}

}  // namespace

std::string dump(const std::string& path, const std::vector<std::string>& excluded_tables) {
  const SQLite::Database db(path, SQLite::OPEN_READONLY);
  std::vector<std::string> tables;
  SQLite::Statement names(db, "SELECT name FROM sqlite_schema WHERE type = 'table' ORDER BY name");
  while (names.executeStep()) {
    tables.push_back(names.getColumn(0).getString());
  }
  std::string text;
  for (const std::string& table : tables) {
    if (std::ranges::find(excluded_tables, table) != excluded_tables.end()) {
      continue;
    }
    text += table + "\n";
    std::vector<std::string> rows;
    SQLite::Statement select(db, "SELECT * FROM " + table);
    while (select.executeStep()) {
      std::string row;
      for (int column = 0; column < select.getColumnCount(); ++column) {
        const auto value = select.getColumn(column);
        row += " " + (value.isBlob() ? base::to_hex(value.getString()) : value.getString());
      }
      rows.push_back(std::move(row));
    }
    std::ranges::sort(rows);
    for (const std::string& row : rows) {
      text += row + "\n";
    }
  }
  return text;
}

ChatHarness::ChatHarness(FormatLimits limits, std::string vfs)
    : options_{.path = folder_.path() + "/state.db",
               .vfs = std::move(vfs),
               .journal = std::make_shared<ChangeJournal>()},
      limits_(limits) {
  open();
  const base::ClusterId cluster{{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16}};
  log_.push_back({});
  results_.push_back({});
  const auto bootstrapped = machine_->apply_bootstrap(Position(1), cluster, std::string(32, 's'));
  EXPECT_TRUE(bootstrapped.has_value());
}

void ChatHarness::open() {
  auto opened = StateMachine::open_for_test(options_, limits_);
  if (!opened) {
    ADD_FAILURE() << opened.error().what;
    std::abort();
  }
  machine_ = *std::move(opened);
}

void ChatHarness::crash_and_reopen() {
  reader_.reset();
  machine_.reset();
  open();
}

void ChatHarness::replay() {
  while (machine_->applied() < position()) {
    const Position next = machine_->applied().next();
    const Entry& entry = log_[next.value() - 1];
    if (next == Position(1)) {
      const base::ClusterId cluster{{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16}};
      ASSERT_TRUE(machine_->apply_bootstrap(next, cluster, std::string(32, 's')).has_value());
    } else if (entry.command.empty()) {
      ASSERT_TRUE(machine_->apply_no_op(next).has_value());
    } else {
      const auto applied = machine_->apply(next, entry.timestamp, entry.command);
      ASSERT_TRUE(applied.has_value()) << applied.error().what;
      EXPECT_EQ(applied->result, results_[next.value() - 1]) << "a replayed entry must give the same result";
    }
  }
}

base::RequestId ChatHarness::request_id_at(std::int64_t unix_ms) {
  std::array<std::uint8_t, 10> random{};
  ++counter_;
  std::memcpy(random.data() + 2, &counter_, sizeof(counter_));
  std::reverse(random.begin() + 2, random.end());
  random[2] &= 0x3f;
  return base::make_request_id(unix_ms, random);
}

RequestKey ChatHarness::new_request_key() { return {.id = request_id_at(timestamp_.wall_unix_ms)}; }

SessionHash ChatHarness::new_session() {
  SessionHash hash;
  ++counter_;
  std::memcpy(hash.bytes.data(), &counter_, sizeof(counter_));
  hash.bytes.back() = 7;
  return hash;
}

StateResult<AppliedCommand> ChatHarness::try_apply(const Command& command) {
  Command filled = command;
  const std::uint64_t digest = content_digest(filled);
  std::visit(
      [digest](auto& c) {
        if constexpr (requires { c.request; }) {
          c.request.content_digest = digest;
        }
      },
      filled);
  log_.push_back({.timestamp = timestamp_, .command = encode(filled)});
  record_if_requested(log_.back(), folder_.path());
  auto applied = machine_->apply(position(), timestamp_, log_.back().command);
  results_.push_back(applied ? applied->result : CommandResult());
  if (applied) {
    events.insert(events.end(), applied->events.begin(), applied->events.end());
  }
  return applied;
}

CommandResult ChatHarness::apply(const Command& command) {
  auto applied = try_apply(command);
  if (!applied) {
    ADD_FAILURE() << applied.error().what;
    std::abort();
  }
  return applied->result;
}

CommandResult ChatHarness::apply_again(std::size_t entry) {
  const std::string bytes = log_[entry - 1].command;
  log_.push_back({.timestamp = timestamp_, .command = bytes});
  record_if_requested(log_.back(), folder_.path());
  auto applied = machine_->apply(position(), timestamp_, bytes);
  if (!applied) {
    ADD_FAILURE() << applied.error().what;
    std::abort();
  }
  events.insert(events.end(), applied->events.begin(), applied->events.end());
  results_.push_back(applied->result);
  return applied->result;
}

User ChatHarness::create_account(const std::string& name) {
  User user{.name = name, .session = new_session()};
  const auto result = apply(CreateAccount{.request = new_request_key(),
                                          .name = name,
                                          .password_hash = "hash of " + name,
                                          .session = user.session});
  EXPECT_EQ(result.verdict, Verdict::done);
  user.id = result.account;
  return user;
}

CommandResult ChatHarness::try_send(const User& from, const std::string& to, const std::string& body) {
  return apply(SendMessage{
      .request = new_request_key(), .principal = from.principal(), .recipient = to, .body = body});
}

MessageId ChatHarness::send(const User& from, const User& to, const std::string& body) {
  const auto result = try_send(from, to.name, body);
  EXPECT_EQ(result.verdict, Verdict::done);
  return result.message.id;
}

CommandResult ChatHarness::mark_read(const User& reader, const std::vector<MessageId>& message_ids) {
  return apply(
      MarkRead{.request = new_request_key(), .principal = reader.principal(), .message_ids = message_ids});
}

CommandResult ChatHarness::delete_messages(const User& user, const std::vector<MessageId>& message_ids) {
  return apply(DeleteMessages{
      .request = new_request_key(), .principal = user.principal(), .message_ids = message_ids});
}

CommandResult ChatHarness::delete_account(const User& user) {
  return apply(DeleteAccount{
      .request = new_request_key(), .principal = user.principal(), .checked_version = user.version});
}

CommandResult ChatHarness::log_in(User& user) {
  user.session = new_session();
  return apply(LogIn{.request = new_request_key(),
                     .account = user.id,
                     .checked_version = user.version,
                     .session = user.session});
}

std::size_t ChatHarness::sweep_all() {
  std::size_t sweeps = 0;
  while (machine_->has_sweep_work()) {
    EXPECT_EQ(apply(Sweep{}).verdict, Verdict::done);
    ++sweeps;
    if (sweeps > 100'000) {
      ADD_FAILURE() << "the sweep does not finish";
      break;
    }
  }
  return sweeps;
}

std::string ChatHarness::dump_state(const std::vector<std::string>& excluded_tables) {
  EXPECT_TRUE(machine_->commit().has_value());
  return dump(path(), excluded_tables);
}

Reader& ChatHarness::read() {
  EXPECT_TRUE(machine_->commit().has_value());
  if (!reader_) {
    // Without the change journal, the reader caches nothing between read snapshots, so it shows what SQLite
    // holds.
    StateOptions uncached = options_;
    uncached.journal = nullptr;
    auto opened = Reader::open_for_test(uncached, limits_);
    if (!opened) {
      ADD_FAILURE() << opened.error().what;
      std::abort();
    }
    reader_ = *std::move(opened);
  }
  reader_->end();
  EXPECT_TRUE(reader_->begin().has_value());
  EXPECT_EQ(reader_->applied(), machine_->applied());
  return *reader_;
}

std::vector<Message> ChatHarness::messages(const User& user, MessageQuery query) {
  query.page.page_size = query.page.page_size == 0 ? 500 : query.page.page_size;
  const auto page = read().messages(user.id, query);
  EXPECT_TRUE(page.has_value()) << page.error().message;
  return page ? page->items : std::vector<Message>();
}

std::vector<MessageId> ChatHarness::message_ids(const User& user, MessageQuery query) {
  std::vector<MessageId> message_ids;
  for (const Message& message : messages(user, std::move(query))) {
    message_ids.push_back(message.id);
  }
  return message_ids;
}

MessageQuery conversation_with(const std::string& peer) { return {.peer = peer}; }

}  // namespace parley::chat::testing
