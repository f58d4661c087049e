// SimulatedFiles is a model of a cluster and its file store, in which the real algorithms run. The state and
// the store are maps, and the nodes' disks are one set of blobs. An Interleaver (interleaver.h) runs several
// functions as if they were concurrent. Most calls to the simulated cluster or store let those other
// functions run, both before and after the call takes effect. While faults are on, such a call may fail at
// either point, and a failed request to the store may still take effect much later.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "blobs/store.h"
#include "operations/cluster/cluster_access.h"
#include "operations/file_store/chunk_store.h"
#include "operations/file_store/file_cluster.h"
#include "tests/operations/file_store/interleaver.h"

namespace parley::operations {

class SimulatedFiles final : public FileCluster, public backup_repository::ObjectStore {
 public:
  // A file with a single chunk.
  struct File {
    blobs::Blob blob;
    bool is_stored = false;
  };

  using Objects = std::map<std::string, std::string>;

  explicit SimulatedFiles(std::uint64_t seed) : schedule(seed) {}
  // Makes a plain copy of the nodes of `original`. The copy uses the same store as `original`.
  SimulatedFiles(std::uint64_t seed, const SimulatedFiles& original)
      : schedule(seed),
        clock_s(original.clock_s),
        files(original.files),
        disk(original.disk),
        shared_objects(original.shared_objects),
        position_(original.position_),
        record_(original.record_),
        record_version_(original.record_version_),
        claims_(original.claims_) {}

  [[nodiscard]] node::FileStorageRecord record() const { return record_; }
  // Does what `parleyd --recover-alone` does: gives the state a new cluster id, and marks the new cluster as
  // a rehearsal.
  void become_new_cluster() {
    ++cluster_id_.bytes.front();
    record_ = node::decode_file_storage(node::encode_file_storage(record_), cluster_id_);
    is_rehearsal = true;
  }
  [[nodiscard]] OpenStore opener() {
    return [this](const node::FileStorageRecord& current) -> base::Result<ChunkStore> {
      return ChunkStore(std::shared_ptr<ObjectStore>(std::shared_ptr<void>(), this), current, {});
    };
  }
  [[nodiscard]] base::Position position() const { return position_; }
  // Appends an entry to the log, and returns its position.
  base::Position append() { return position_ = position_.next(); }

  // Lets the Interleaver's other functions run. Then sets `has_lost_file` if the chunk of a stored file is in
  // none of the places where downloads look for it.
  void pause() {
    schedule.pause();
    if (!late_requests_.empty() && schedule.one_in(60)) {
      deliver_late_request();
    }
    const bool may_be_in_store = node::relies_on_store(record_.phase) || !record_.inherited_folders.empty();
    for (const auto& [id, file] : files) {
      if (file.is_stored && !disk.contains(file.blob.hash) && !(may_be_in_store && has_object(file.blob))) {
        has_lost_file = true;
      }
    }
  }
  void end_faults() {
    has_faults = false;
    while (!late_requests_.empty()) {
      deliver_late_request();
    }
  }

  bool is_leader() override { return true; }
  [[nodiscard]] std::int64_t elapsed_s() const {
    return clock_s.value_or(static_cast<std::int64_t>(schedule.time()) * 100);
  }
  std::int64_t now_unix_s() override { return elapsed_s() + wall_clock_offset_s; }
  std::chrono::steady_clock::time_point steady_now() override {
    return std::chrono::steady_clock::time_point(std::chrono::seconds(elapsed_s()));
  }
  std::uint64_t random_number() override { return schedule.pick(SIZE_MAX); }
  bool may_act() override { return !is_rehearsal; }
  base::Result<node::FileStorageView> read_view(node::ReadMode /*mode*/) override {
    return call<node::FileStorageView>([this] { return view(); });
  }
  base::Result<node::ChunkRange> read_range(unsigned first_bucket) override {
    return call<node::ChunkRange>([&] {
      const unsigned end = first_bucket < 128 && schedule.one_in(2) ? 128 : base::kBucketCount;
      node::ChunkRange range{view(), first_bucket, {.next_bucket = end}};
      std::map<base::BlobHash, bool> chunks;
      for (const auto& [id, file] : files) {
        chunks[file.blob.hash] |= file.is_stored;
      }
      for (const auto& [hash, is_stored] : chunks) {
        if (hash.bytes.front() >= first_bucket && hash.bytes.front() < end) {
          range.referenced.blobs.push_back({hash, kChunkBytes, is_stored});
        }
      }
      return range;
    });
  }
  chat::FileId file_with_chunk(const base::BlobHash& hash) override {
    const auto file = std::ranges::find(files, hash, [](const auto& each) { return each.second.blob.hash; });
    return file == files.end() ? chat::FileId() : chat::FileId(file->first.value());
  }
  base::Result<void> write(const node::FileStorageView& changed) override {
    return call<void>([&]() -> base::Result<void> {
      if (changed.version != record_version_) {
        return std::unexpected(base::refused(base::Code::aborted, std::string(kRecordChanged), "changed"));
      }
      ++writes_by_phase[changed.record.phase];
      record_ = node::decode_file_storage(node::encode_file_storage(changed.record), cluster_id_);
      EXPECT_TRUE(record_ == changed.record);
      record_version_ = append();
      return {};
    });
  }
  base::Result<ClaimsRecord> read_claims() override {
    return call<ClaimsRecord>([this] { return claims_; });
  }
  base::Result<base::Position> write_claims(const ClaimsRecord& changed) override {
    return call<base::Position>([&]() -> base::Result<base::Position> {
      if (changed.version != claims_.version) {
        return std::unexpected(base::refused(base::Code::aborted, std::string(kRecordChanged), "changed"));
      }
      claims_ = {decode_claims(encode_claims(changed.claims)), append()};
      return claims_.version;
    });
  }
  MemberReports ask_members(const std::string& /*request*/) override {
    // Safety must not depend on the count of surplus blobs. To test this, the model often reports a false
    // count of zero while faults are on.
    const auto report = [this] {
      return MemberReport{.place = place,
                          .surplus_blobs = has_faults && schedule.one_in(2) ? 0 : disk.size(),
                          .is_making_backup = is_making_backup};
    };
    MemberReports reports = other_members;
    reports[base::NodeId(1)] = call<MemberReport>(report);
    return reports;
  }
  base::Result<void> put_on_nodes(const blobs::Blob& blob) override {
    return call<void>([&] {
      disk[blob.hash] = blob.data;
      recently_put.insert(blob.hash);
      return base::Result<void>();
    });
  }
  base::Result<base::Payload> get_from_nodes(const base::BlobHash& hash) override {
    return call<base::Payload>([&]() -> base::Result<base::Payload> {
      if (!disk.contains(hash)) {
        return std::unexpected(base::refused(base::Code::data_loss, "FILE_LOST", "lost"));
      }
      return disk[hash];
    });
  }
  base::Result<blobs::ScrubReports> survey_nodes() override {
    return call<blobs::ScrubReports>([this] {
      blobs::ScrubReport report{.is_finished = true};
      for (const auto& [id, file] : files) {
        if (file.is_stored && !disk.contains(file.blob.hash)) {
          ++report.missing;
          report.not_found.push_back(file.blob.hash);
        }
      }
      return blobs::ScrubReports{{base::NodeId(1), report}};
    });
  }
  base::Result<void> run_jobs(std::size_t count, const Job& job) override {
    base::Result<void> done;
    for (std::size_t index = 0; done && index < count; ++index) {
      done = job(index);
    }
    return done;
  }

  [[nodiscard]] std::string location() const override { return "s3://simulated"; }
  backup_repository::Result<void> put(const std::string& name, std::string_view bytes,
                                      const std::stop_token& /*stop*/) override {
    if (is_store_full) {
      return backup_repository::fail("the store is full");
    }
    return change_object(name, std::string(bytes));
  }
  backup_repository::Result<void> remove(const std::string& name, const std::stop_token& /*stop*/) override {
    return change_object(name, std::nullopt);
  }
  backup_repository::Result<std::string> get(const std::string& name,
                                             const std::stop_token& /*stop*/) override {
    const auto found = call<std::optional<std::string>>(
        [&] { return objects.contains(name) ? std::optional(objects[name]) : std::nullopt; });
    if (found && *found) {
      return **found;
    }
    using backup_repository::ErrorKind;
    return backup_repository::fail(found ? ErrorKind::missing : ErrorKind::failed, "cannot get " + name);
  }
  backup_repository::Result<void> list(const std::string& prefix,
                                       const backup_repository::ObjectVisitor& visit,
                                       const std::stop_token& /*stop*/) override {
    const auto matching = [&] {
      std::vector<backup_repository::ListedObject> found;
      for (auto at = objects.lower_bound(prefix); at != objects.end() && at->first.starts_with(prefix);
           ++at) {
        found.push_back({at->first, at->second.size()});
      }
      return found;
    };
    // If the folder is empty, return without going through call(), which would pause(). Most of the 256
    // folders of chunks are empty, so the test would otherwise spend most of its pauses on listing them.
    if (prefix.ends_with('/') && matching().empty()) {
      return {};
    }
    const auto listed = call<std::vector<backup_repository::ListedObject>>(matching);
    if (!listed) {
      return backup_repository::fail("cannot list " + prefix);
    }
    for (const backup_repository::ListedObject& object : *listed) {
      EXPECT_TRUE(visit(object));
    }
    return {};
  }

  static constexpr std::uint32_t kChunkBytes = 7;  // The size of every chunk.

  Interleaver schedule;
  std::optional<std::int64_t> clock_s;  // If empty, each pause takes 100 seconds.
  std::int64_t wall_clock_offset_s = 0;
  bool has_faults = false;
  bool is_store_full = false;
  bool is_rehearsal = false;
  bool is_making_backup = false;
  FilePlace place = FilePlace::store;  // Where node 1's settings say that files belong.
  MemberReports other_members;
  std::map<base::Position, File> files;
  std::map<base::BlobHash, base::Payload> disk;
  std::set<base::BlobHash> recently_put;  // The scrubber clears this before it reads the state (rule 21).
  std::shared_ptr<Objects> shared_objects = std::make_shared<Objects>();
  Objects& objects = *shared_objects;
  bool has_lost_file = false;
  std::map<node::FilePhase, std::uint64_t> writes_by_phase;
  std::uint64_t late_deletes = 0;

 private:
  [[nodiscard]] node::FileStorageView view() const { return {record(), record_version_, position_}; }
  [[nodiscard]] bool fails() { return has_faults && schedule.one_in(40); }
  [[nodiscard]] bool has_object(const blobs::Blob& blob) const {
    return std::ranges::any_of(objects,
                               [&](const auto& object) { return object.second == blob.data.view(); });
  }

  template <class T>
  base::Result<T> call(const auto& effect) {
    const auto failure = std::unexpected(base::outcome_unknown(base::Code::unavailable, "FAULT", "a fault"));
    pause();
    if (fails()) {
      return failure;
    }
    base::Result<T> result = effect();
    pause();
    return fails() ? base::Result<T>(failure) : result;
  }

  // Writes the object, or deletes it if there are no bytes.
  void apply(const std::string& name, const std::optional<std::string>& bytes) {
    if (bytes) {
      objects[name] = *bytes;
    } else {
      objects.erase(name);
    }
  }
  backup_repository::Result<void> change_object(const std::string& name,
                                                const std::optional<std::string>& bytes) {
    // Simulate a request that times out, but still reaches the store later. The real S3 client retries after
    // a timeout, so this function may also succeed while the delayed request is still on its way.
    if (has_faults && schedule.one_in(bytes ? 20 : 2)) {
      late_requests_.emplace_back(name, bytes);
      if (schedule.one_in(2)) {
        return backup_repository::fail("timed out");
      }
    }
    const auto done = call<void>([&] {
      apply(name, bytes);
      return base::Result<void>();
    });
    return done ? backup_repository::Result<void>() : backup_repository::fail("cannot change " + name);
  }
  void deliver_late_request() {
    std::swap(late_requests_[schedule.pick(late_requests_.size())], late_requests_.back());
    const auto& [name, bytes] = late_requests_.back();
    late_deletes += bytes || name.contains(kClaimsFolder) ? 0U : 1U;
    apply(name, bytes);
    late_requests_.pop_back();
  }

  base::Position position_{1};
  base::ClusterId cluster_id_{.bytes = {1}};
  node::FileStorageRecord record_ = node::decode_file_storage("", cluster_id_);
  base::Position record_version_;
  ClaimsRecord claims_;
  std::vector<std::pair<std::string, std::optional<std::string>>> late_requests_;
};

}  // namespace parley::operations
