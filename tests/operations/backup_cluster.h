// BackupCluster runs the backup tasks of a three-node FakeCluster, in simulated time.
#pragma once

#include <gmock/gmock.h>
#include <spdlog/spdlog.h>

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "backup_repository/verifier.h"
#include "operations/backups/backup_task.h"
#include "tests/backup_repository/fake_source.h"
#include "tests/operations/fake_cluster.h"

namespace parley::operations {

class BackupCluster {
 public:
  BackupCluster(outbound::Sender& sender, BackupSettings common)
      : settings(std::move(common)), sender_(sender) {
    spdlog::set_level(spdlog::level::off);
  }

  // Starts or restarts a node's task with the current `settings`.
  void start(std::uint32_t id, std::chrono::milliseconds renewal_interval = std::chrono::hours(1)) {
    const auto open_source = [this, id](const std::stop_token& stop) -> backup::SourceResult {
      attempts.emplace_back(id, cluster.now_unix_s() - FakeCluster::kStartTime_s);
      if (const std::string error = on_attempt ? on_attempt(id, stop) : ""; !error.empty()) {
        return std::unexpected(backup::SourceError{error});
      }
      return std::make_unique<backup_repository::FakeSource>(chat, cluster.node(id).status().cluster_id,
                                                             attempts.size());
    };
    tasks[id] =
        std::make_unique<BackupTask>(settings, cluster.node(id), sender_, open_source, renewal_interval);
  }
  void start_all() {
    for (const std::uint32_t id : {1U, 2U, 3U}) {
      start(id);
    }
  }

  // Advances the simulated time by `duration`, in increments of `step`. Before each increment, runs every
  // node's backup task once.
  void run_for(std::chrono::seconds duration, std::chrono::seconds step = std::chrono::seconds(1)) {
    for (; duration.count() > 0; duration -= step) {
      for (const auto& [id, task] : tasks) {
        std::ignore = task->run_once({});
      }
      cluster.advance(step);
    }
  }

  [[nodiscard]] BackupStatus status(std::uint32_t id = 1) { return tasks.at(id)->status().value(); }
  [[nodiscard]] backup_repository::RepositoryAccess access() const {
    return backup_repository::prepare_access(settings.repository, sender_).value();
  }
  [[nodiscard]] backup_repository::Repository repository() const {
    return backup_repository::Repository::open(access(), {}).value();
  }
  // Returns the names of the backups in the repository, newest first, each cut to `characters` characters. A
  // name begins with the backup's time, so the default leaves only the date, such as "2027-01-22".
  [[nodiscard]] std::vector<std::string> kept(std::size_t characters = 10) const {
    std::vector<std::string> names = repository().backup_names().value();
    for (std::string& name : names) {
      name.resize(characters);
    }
    return names;
  }

  // Checks that every backup is intact, and that the repository holds no other data.
  void expect_intact_without_garbage() const {
    const auto opened = repository();
    const auto verification =
        backup_repository::verify_backups(opened, opened.backup_names().value()).value();
    EXPECT_THAT(verification.damaged_backups, ::testing::IsEmpty());
    std::uint64_t stored = 0;
    const auto count = [&stored](const backup_repository::ListedObject&) {
      ++stored;
      return backup_repository::Result<void>();
    };
    EXPECT_TRUE(opened.store().list("data/", count, {}));
    EXPECT_EQ(stored, verification.checked_objects);
  }

  // Simulates a week with a backup every six hours, during which the chat changes and each node is down for a
  // day. Checks that the right backups remain, and that each restores the chat as it was at its time.
  void expect_right_backups_after_a_week() {
    using std::chrono_literals::operator""min;
    settings.interval = std::chrono::hours(6);
    settings.keep = {.recent = 3, .daily = 4, .weekly = 2, .monthly = 1};
    start_all();
    std::map<std::string, backup_repository::FakeChat> expected;
    for (int period = 0; period < 28; ++period) {
      if (const auto day = static_cast<std::uint32_t>(period / 4); period % 4 == 0 && day > 0) {
        const std::uint32_t id = (day + 1) / 2;
        day % 2 == 1 ? cluster.kill(id) : cluster.revive(id);
        cluster.set_leader((id % 3) + 1);
      }
      chat = {"state " + std::to_string(period), backup_repository::numbered_blobs(period, 5)};
      run_for(360min, 10min);
      expected[repository().backup_names()->front()] = chat;
    }
    EXPECT_EQ(attempts.size(), 28U);
    // The simulation begins on Friday the 15th at 08:00, and ends on Friday the 22nd. The weekly rule keeps
    // the last backup of Sunday the 17th, because the first of the two calendar weeks ends on that day.
    EXPECT_THAT(kept(13), ::testing::ElementsAre("2027-01-22-02", "2027-01-21-20", "2027-01-21-14",
                                                 "2027-01-20-20", "2027-01-19-20", "2027-01-17-20"));
    const std::vector<std::string> names = repository().backup_names().value();
    for (const std::string& name : names) {
      EXPECT_TRUE(backup_repository::restore_fake_chat(access(), name) == expected[name]) << name;
    }
    expect_intact_without_garbage();
  }

  FakeCluster cluster;
  BackupSettings settings;
  backup_repository::FakeChat chat;
  std::map<std::uint32_t, std::unique_ptr<BackupTask>> tasks;
  // One entry for each backup attempt: the id of the node that made it, and its time in seconds since the
  // start of the simulation.
  std::vector<std::pair<std::uint32_t, std::int64_t>> attempts;
  // Runs when a node copies its state. A nonempty result makes the attempt fail with that error.
  std::function<std::string(std::uint32_t id, const std::stop_token&)> on_attempt;

 private:
  outbound::Sender& sender_;
};

}  // namespace parley::operations
