#include "operations/file_store/node_file_cluster.h"

#include <chrono>
#include <future>
#include <map>
#include <random>
#include <tuple>
#include <vector>

#include "backup_repository/parallel.h"
#include "node/recovery/await_callback.h"
#include "operations/cluster/restore_guard.h"

namespace parley::operations {
namespace {

// Calls `start` with a deadline and a callback, and returns the value that the callback receives.
template <class T>
base::Result<T> await_blob_call(const std::stop_token& stop, const auto& start) {
  constexpr std::chrono::seconds kBlobCallTimeout{10};
  auto result = node::await_callback<base::Result<T>>(
      stop, [&](auto done) { start(std::chrono::steady_clock::now() + kBlobCallTimeout, std::move(done)); });
  if (!result) {
    return std::unexpected(base::refused(base::NodeProblem::shutting_down, "This node is shutting down."));
  }
  return *std::move(result);
}

}  // namespace

std::uint64_t NodeFileCluster::random_number() {
  std::random_device device;
  return std::uniform_int_distribution<std::uint64_t>()(device);
}

bool NodeFileCluster::may_act() { return RestoreGuard(cluster_).may_act(); }

base::Result<node::FileStorageView> NodeFileCluster::read_view(node::ReadMode mode) {
  return cluster_.query_state<node::FileStorageView>(mode, node::read_file_storage);
}

base::Result<node::ChunkRange> NodeFileCluster::read_range(unsigned first_bucket) {
  return cluster_.query_state<node::ChunkRange>(
      node::ReadMode::linearizable,
      [first_bucket](chat::Reader& reader) { return node::read_chunk_range(reader, first_bucket); });
}

chat::FileId NodeFileCluster::file_with_chunk(const base::BlobHash& hash) {
  // Only one file is needed, but files_with_blobs() applies its limit before it drops deleted files. With a
  // limit of 1, the query could return nothing although an existing file contains the chunk.
  constexpr std::size_t kMaxFiles = 16;
  const auto files = cluster_.query_state<std::vector<chat::OwnedFile>>(
      node::ReadMode::stale,
      [hash](chat::Reader& reader) { return reader.files_with_blobs({hash}, kMaxFiles); });
  return files && !files->empty() ? files->front().id : chat::FileId();
}

base::Result<void> NodeFileCluster::write(const node::FileStorageView& view) {
  const auto written = cluster_.write({.name = std::string(node::kFileStorageRecordName),
                                       .value = node::encode_file_storage(view.record),
                                       .version = view.version});
  return written ? base::Result<void>() : std::unexpected(written.error());
}

base::Result<ClaimsRecord> NodeFileCluster::read_claims() {
  const auto record = cluster_.read(kClaimsRecordName, node::ReadMode::linearizable);
  if (!record) {
    return std::unexpected(record.error());
  }
  return ClaimsRecord{.claims = decode_claims(record->value), .version = record->version};
}

base::Result<base::Position> NodeFileCluster::write_claims(const ClaimsRecord& record) {
  return cluster_.write({.name = std::string(kClaimsRecordName),
                         .value = encode_claims(record.claims),
                         .version = record.version});
}

MemberReports NodeFileCluster::ask_members(const std::string& request) {
  // An empty request only asks for the member's status. Any other request makes the member test its access to
  // the file store before it responds, so the timeout is longer.
  const std::chrono::seconds timeout(request.empty() ? 2 : 10);
  std::map<base::NodeId, std::future<base::Result<std::string>>> responses;
  for (const node::MemberStatus& member : cluster_.status().nodes) {
    responses[member.id] = std::async(std::launch::async, [&, id = member.id] {
      return cluster_.ask(id, kFileStoreTopic, request, timeout);
    });
  }
  MemberReports reports;
  for (auto& [id, response] : responses) {
    const auto text = response.get();
    reports[id] =
        text ? base::Result<MemberReport>(decode_member_report(*text)) : std::unexpected(text.error());
  }
  return reports;
}

base::Result<void> NodeFileCluster::put_on_nodes(const blobs::Blob& blob) {
  return await_blob_call<void>(
      stop_, [&](node::Deadline deadline, auto done) { nodes_.put(blob, deadline, std::move(done)); });
}

base::Result<base::Payload> NodeFileCluster::get_from_nodes(const base::BlobHash& hash) {
  return await_blob_call<base::Payload>(
      stop_, [&](node::Deadline deadline, auto done) { nodes_.get(hash, deadline, std::move(done)); });
}

base::Result<blobs::ScrubReports> NodeFileCluster::survey_nodes() {
  return await_blob_call<blobs::ScrubReports>(
      stop_, [&](node::Deadline deadline, auto done) { nodes_.survey({}, deadline, std::move(done)); });
}

base::Result<void> NodeFileCluster::run_jobs(std::size_t count, const Job& job) {
  std::vector<base::Result<void>> results(count);
  std::ignore = backup_repository::for_each_in_parallel(count, [&](std::size_t index) {
    results[index] = job(index);
    return results[index] ? backup_repository::Result<void>() : backup_repository::interrupted();
  });
  for (const base::Result<void>& result : results) {
    if (!result) {
      return result;
    }
  }
  return {};
}

}  // namespace parley::operations
