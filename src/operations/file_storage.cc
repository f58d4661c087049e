#include "operations/file_storage.h"

#include <chrono>
#include <utility>

#include "health/task_diagnosis.h"
#include "node/files/blob_router.h"
#include "operations/call_workers.h"
#include "operations/cluster/restore_guard.h"
#include "operations/file_store/chunk_cache.h"
#include "operations/file_store/chunk_transfers.h"
#include "operations/file_store/file_mover.h"
#include "operations/file_store/file_store_findings.h"
#include "operations/file_store/store_check.h"
#include "service/common_errors.h"

namespace parley::operations {
namespace {

// The time limit for secure(). That method makes sure that chunks are in the file store before this node
// deletes the local copies. The limit is short because the scrubber waits for secure(), and the removal or
// replacement of a member waits for the scrubber (rule 23).
constexpr std::chrono::seconds kSecureTimeout{10};
constexpr std::chrono::seconds kStoreCheckTimeout{8};

base::Error store_not_configured() {
  return store_unavailable(
      "This node is not set up to use the server that stores files. Try another node, and tell the "
      "operator.");
}

// Picks the error for a chunk that neither the file store nor the nodes returned. The result is DATA_LOSS
// only if both errors are.
base::Error combined_error(base::Error of_store, base::Error of_nodes) {
  return of_store.code == base::Code::data_loss ? std::move(of_nodes) : std::move(of_store);
}

health::Finding unknown_place_finding(const std::string& reason) {
  return {health::kFileStoreSubject, health::Health::warning,
          "this node cannot tell where files are kept: " + reason, "ask another node"};
}

}  // namespace

// The parts that exist only if the settings name a file store. Each kind of work has its own threads, so that
// a slow store delays neither reads from the cache nor access to the blobs on the nodes' disks.
struct FileStorage::Configured {
  Configured(const FileStoreSettings& settings, const std::string& data_folder,
             const outbound::ClientOptions& outgoing, FileCluster& cluster, std::stop_token stop)
      : place(settings.place),
        sender(outgoing),
        connection(settings.s3, sender, std::move(stop)),
        cache(data_folder, settings.cache_bytes),
        mover(cluster, connection.opener()),
        check(cluster) {}

  const FilePlace place;
  outbound::Client sender;
  StoreConnection connection;
  ChunkCache cache;
  FileMover mover;
  StoreCheck check;  // Used only by the one thread of `checks`.
  CallWorkers uploads{"store-put", 8, 128};
  CallWorkers downloads{"store-get", 8, 512};
  CallWorkers cache_reads{"store-cache", 2, 512};
  CallWorkers securing{"store-secure", 1, 1};
  CallWorkers checks{"store-check", 1, 8};
};

FileStorage::FileStorage(node::BlobRouter& router, NodeClusterAccess& cluster,
                         const std::optional<FileStoreSettings>& settings, const std::string& data_folder,
                         const outbound::ClientOptions& outgoing)
    : router_(router),
      access_(cluster),
      cluster_(cluster, router.local(), stop_.get_token()),
      configured_(settings ? std::make_unique<Configured>(*settings, data_folder, outgoing, cluster_,
                                                          stop_.get_token())
                           : nullptr),
      monitor_(cluster_, configured_ ? &configured_->connection : nullptr,
               [&router] { router.on_record_changed(); }) {
  cluster.set_handler(std::string(kFileStoreTopic),
                      [this](base::NodeId, const std::string& request) { return answer_member(request); });
  router.attach(*this);
}

FileStorage::~FileStorage() { stop(); }

void FileStorage::start() {
  threads_.push_back(std::make_unique<TaskThread>("store-monitor", monitor_));
  if (configured_) {
    threads_.push_back(std::make_unique<TaskThread>("file-mover", configured_->mover));
    threads_.push_back(std::make_unique<TaskThread>("cache-purge", configured_->cache));
  }
}

void FileStorage::request_stop() {
  for (const auto& thread : threads_) {
    thread->request_stop();
  }
  stop_.request_stop();
}

void FileStorage::stop() {
  request_stop();
  threads_.clear();
  if (configured_) {
    for (CallWorkers* workers : {&configured_->uploads, &configured_->cache_reads, &configured_->downloads,
                                 &configured_->securing, &configured_->checks}) {
      workers->stop();
    }
  }
}

// `monitor_` may return an outdated phase of the move, which does no harm here. Storing a chunk on the nodes
// is safe in every phase, because a node deletes its copy only after it has seen the chunk in the store.
// Before a chunk goes to the store, upload_to_store() reads the current phase.
void FileStorage::put(blobs::Blob blob, node::Deadline deadline, blobs::PutDone done) {
  if (const auto phase = monitor_.phase(); !configured_ || (phase && !node::uploads_to_store(*phase))) {
    router_.local().put(std::move(blob), deadline, std::move(done));
    return;
  }
  configured_->uploads.submit(deadline, [this, blob = std::move(blob), deadline, done = std::move(done)](
                                            const std::optional<base::Error>& refusal) mutable {
    if (refusal) {
      done(std::unexpected(to_client_error(*refusal)));
      return;
    }
    StoreConnection& connection = configured_->connection;
    const auto needs_nodes = upload_to_store(cluster_, connection.opener(deadline), blob);
    // A client chooses its own deadline, and may allow too little time. A missed deadline therefore does not
    // show that the store has a problem.
    const bool had_time_left = std::chrono::steady_clock::now() + std::chrono::seconds(2) < deadline;
    if (needs_nodes || (needs_nodes.error().reason == kStoreUnavailable && had_time_left)) {
      connection.set_upload_problem(needs_nodes ? "" : needs_nodes.error().message);
    }
    if (!needs_nodes) {
      done(std::unexpected(to_client_error(needs_nodes.error())));
    } else if (*needs_nodes) {
      router_.local().put(std::move(blob), deadline, std::move(done));
    } else {
      configured_->cache.put(blob);
      done({});
    }
  });
}

void FileStorage::get(const base::BlobHash& hash, node::Deadline deadline, blobs::GetDone done) {
  const auto phase = monitor_.phase();
  const bool is_in_store = phase && node::relies_on_store(*phase);
  if (!configured_ && !is_in_store) {
    router_.local().get(hash, deadline, std::move(done));
  } else if (configured_ && is_in_store) {
    auto on_store_result = [this, hash, deadline, phase,
                            done = std::move(done)](base::Result<base::Payload> stored) mutable {
      if (stored || (phase == node::FilePhase::in_store && stored.error().code != base::Code::data_loss)) {
        done(std::move(stored));
        return;
      }
      auto on_local_result = [error = stored.error(),
                              respond = std::move(done)](const base::Result<base::Payload>& local) mutable {
        respond(local ? local : std::unexpected(combined_error(error, local.error())));
      };
      router_.local().get(hash, deadline, std::move(on_local_result));
    };
    get_from_store(hash, deadline, std::move(on_store_result));
  } else {
    auto on_local_result = [this, hash, deadline,
                            done = std::move(done)](base::Result<base::Payload> local) mutable {
      if (local || local.error().code == base::Code::resource_exhausted) {
        done(std::move(local));
        return;
      }
      auto on_store_result = [error = local.error(),
                              respond = std::move(done)](const base::Result<base::Payload>& stored) mutable {
        respond(stored ? stored : std::unexpected(combined_error(stored.error(), error)));
      };
      get_from_store(hash, deadline, std::move(on_store_result));
    };
    router_.local().get(hash, deadline, std::move(on_local_result));
  }
}

void FileStorage::get_from_store(const base::BlobHash& hash, node::Deadline deadline, blobs::GetDone done) {
  if (!configured_) {
    done(std::unexpected(store_not_configured()));
    return;
  }
  if (!configured_->cache.contains(hash)) {
    download(hash, deadline, std::move(done));
    return;
  }
  configured_->cache_reads.submit(deadline, [this, hash, deadline, done = std::move(done)](
                                                const std::optional<base::Error>& refusal) mutable {
    if (refusal) {
      done(std::unexpected(*refusal));
    } else if (base::Payload data = configured_->cache.get(hash); !data.empty()) {
      done(std::move(data));
    } else {
      download(hash, deadline, std::move(done));
    }
  });
}

void FileStorage::download(const base::BlobHash& hash, node::Deadline deadline, blobs::GetDone done) {
  // A download must start within half of the time that is left until `deadline`. If it is still queued then,
  // it fails as overloaded, an error that callers can handle. A download that started later could time out,
  // and a long queue would then look like a failure of the store.
  const node::Deadline now = std::chrono::steady_clock::now();
  const node::Deadline start_by = now + (deadline - now) / 2;
  configured_->downloads.submit(start_by, [this, hash, deadline, done = std::move(done)](
                                              const std::optional<base::Error>& refusal) mutable {
    if (refusal && refusal->code == base::Code::deadline_exceeded) {
      done(std::unexpected(service::overloaded()));
      return;
    }
    const auto view = refusal ? std::unexpected(*refusal) : cluster_.read_view(node::ReadMode::stale);
    if (view && view->version.is_none()) {
      done(std::unexpected(chunk_not_in_store()));  // The cluster has never used the store.
      return;
    }
    const auto store =
        view ? configured_->connection.opener(deadline)(view->record) : std::unexpected(view.error());
    const auto data = store ? store->get(hash) : std::unexpected(store.error());
    if (data) {
      configured_->cache.put({hash, *data});
    }
    done(data ? data : std::unexpected(to_client_error(data.error())));
  });
}

void FileStorage::survey(base::Position verify_position, node::Deadline deadline, blobs::SurveyDone done) {
  const auto phase = monitor_.phase();
  if (verify_position.is_none() || !phase || !node::relies_on_store(*phase)) {
    router_.local().survey(verify_position, deadline, std::move(done));
    return;
  }
  auto on_reports = [this, verify_position, deadline,
                     done = std::move(done)](base::Result<blobs::ScrubReports> reports) mutable {
    if (reports && configured_) {
      check_store(verify_position, deadline, *std::move(reports), std::move(done));
    } else {
      done(std::unexpected(reports ? store_not_configured() : reports.error()));
    }
  };
  router_.local().survey(verify_position, deadline, std::move(on_reports));
}

void FileStorage::check_store(base::Position position, node::Deadline pause_at, blobs::ScrubReports reports,
                              blobs::SurveyDone done) {
  const node::Deadline deadline = pause_at + kStoreCheckTimeout;
  configured_->checks.submit(deadline, [=, this, reports = std::move(reports), done = std::move(done)](
                                           const std::optional<base::Error>& refusal) mutable {
    const auto checked =
        refusal ? std::unexpected(*refusal)
                : configured_->check.advance(configured_->connection.opener(deadline), position, pause_at);
    if (!checked) {
      base::Error error = to_client_error(checked.error());
      if (error.reason == kStoreUnavailable) {
        error.message =
            "The files cannot be verified, because the file store is not available. Run "
            "`parley cluster file-store` to see the cause.";
      }
      done(std::unexpected(std::move(error)));
      return;
    }
    if (std::optional<blobs::ScrubReport>& own = reports[access_.status().self]) {
      own->is_finished = own->is_finished && checked->is_finished;
      own->blobs = checked->blobs;
      if (checked->missing > own->missing) {
        own->missing = checked->missing;
        own->not_found = checked->not_found;
      }
    }
    done(std::move(reports));
  });
}

void FileStorage::secure(node::FileStorageView view, std::vector<base::ReferencedBlob> chunks,
                         node::SecureDone done) {
  if (!configured_) {
    done({});
    return;
  }
  const node::Deadline deadline = std::chrono::steady_clock::now() + kSecureTimeout;
  configured_->securing.submit(
      deadline, [this, deadline, view = std::move(view), chunks = std::move(chunks),
                 done = std::move(done)](const std::optional<base::Error>& refusal) mutable {
        done(refusal ? std::vector<base::BlobHash>()
                     : secure_chunks(cluster_, configured_->connection.opener(deadline), view, chunks));
      });
}

base::Error FileStorage::to_client_error(base::Error error) {
  if (error.reason != kStoreUnavailable && error.code != base::Code::deadline_exceeded) {
    return error;
  }
  configured_->connection.suspect();
  return store_unavailable(
      "The server that stores files is not available. You can still send messages. Try the file again "
      "later.");
}

std::string FileStorage::answer_member(const std::string& request) {
  MemberReport report{.surplus_blobs = router_.surplus_blobs(),
                      .is_making_backup = router_.is_deletion_paused()};
  if (configured_) {
    report.place = configured_->place;
    report.store_problem = configured_->connection.problem();
    report.move_problem = configured_->mover.problem();
    report.blockers = configured_->mover.blockers();
  }
  if (!request.empty()) {
    const auto view =
        configured_ ? cluster_.read_view(node::ReadMode::stale) : std::unexpected(store_not_configured());
    const auto tested =
        view ? configured_->connection.test_access(view->record, request) : std::unexpected(view.error());
    report.store_problem = tested ? "" : tested.error().message;
  }
  return encode_member_report(report);
}

std::vector<health::Finding> FileStorage::findings() {
  const bool has_caught_up = access_.status().as_of.age_ms.has_value();
  const auto view = cluster_.read_view(node::ReadMode::stale);
  if (!view) {
    if (!configured_) {
      return {};
    }
    return {unknown_place_finding(view.error().message)};
  }
  const bool is_store_unused = !configured_ && view->record.phase == node::FilePhase::on_nodes;
  if (is_store_unused && !view->record.inherited_folders.empty()) {
    if (access_.status().missing_blobs == 0) {
      return {};
    }
    return {{health::kFileStoreSubject, health::Health::wrong,
             "this node lacks files that may exist only in the original cluster's file store",
             "give all nodes the file-store and s3-* settings of the original cluster"}};
  }
  // Ask the other members for their reports, even if this node has no file-store setting. Another member's
  // settings may request a move to the store. That move cannot begin until this node has the setting too, and
  // this node's findings must show that to the operator.
  const MemberReports reports = cluster_.ask_members({});
  const auto requests_store = [](const auto& member) {
    return member.second && member.second->place == FilePlace::store;
  };
  if (is_store_unused && std::ranges::none_of(reports, requests_store)) {
    return {};
  }
  auto findings =
      diagnose_file_store(view->record, reports, RestoreGuard(access_).is_rehearsal().value_or(false));
  // Operators wait for this finding to be "ok" before they delete objects from the store. A node that is
  // still replaying the log may see an outdated file storage record, so it must not report "ok".
  if (!has_caught_up && findings.front().health == health::Health::ok) {
    findings.front() = unknown_place_finding("it has not caught up with the cluster since it started");
  }
  return findings;
}

service::OperationsMetrics::FileStore FileStorage::metrics() const {
  const node::FileStorageRecord record = monitor_.record().value_or(node::FileStorageRecord());
  const bool is_needed = record.phase != node::FilePhase::on_nodes;
  return {.is_relied_on = node::relies_on_store(record.phase),
          .is_failing = is_needed && (!configured_ || !configured_->connection.problem().empty()),
          .is_moving = is_needed && record.phase != node::FilePhase::in_store,
          .copied_ratio = copied_ratio(record),
          .cache_bytes = configured_ ? configured_->cache.size_bytes() : 0};
}

}  // namespace parley::operations
