// FileStorage connects a node with the file store (docs/operate/file-store.md). It owns the parts in
// file_store/ and their threads. When the node reads or writes a blob, FileStorage decides whether to use the
// store, the nodes' disks, or both. On a node without a file store in its settings, it uses only the nodes'
// disks, but still rereads the file storage record and answers the other members' requests for a
// MemberReport.
//
// Thread-safe, except that start() and stop() must be called on the same thread. The replica must stop before
// this object is destroyed.
#pragma once

#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "health/finding.h"
#include "node/files/external_store.h"
#include "operations/cluster/task_thread.h"
#include "operations/file_store/file_store_settings.h"
#include "operations/file_store/node_file_cluster.h"
#include "operations/file_store/store_monitor.h"
#include "outbound/client.h"
#include "service/operations_api.h"

namespace parley::node {
class BlobRouter;
}

namespace parley::operations {

class FileStorage final : private node::ExternalStore {
 public:
  FileStorage(node::BlobRouter& router, NodeClusterAccess& cluster,
              const std::optional<FileStoreSettings>& settings, const std::string& data_folder,
              const outbound::ClientOptions& outgoing);
  ~FileStorage() override;
  FileStorage(const FileStorage&) = delete;
  FileStorage& operator=(const FileStorage&) = delete;

  void start();
  // Ends the running requests to the store, without waiting. Call it before stopping the ClusterAccess.
  void request_stop();
  // Waits for the threads. Call it after stopping the ClusterAccess.
  void stop();

  // Returns no findings unless a file store is in use, is inherited from another cluster, or is named in a
  // member's settings. Blocks, and waits up to 2 seconds for the other members' reports.
  [[nodiscard]] std::vector<health::Finding> findings();
  [[nodiscard]] service::OperationsMetrics::FileStore metrics() const;

 private:
  struct Configured;

  // The following methods implement node::ExternalStore.
  void put(blobs::Blob blob, node::Deadline deadline, blobs::PutDone done) override;
  void get(const base::BlobHash& hash, node::Deadline deadline, blobs::GetDone done) override;
  void survey(base::Position verify_position, node::Deadline deadline, blobs::SurveyDone done) override;
  void secure(node::FileStorageView view, std::vector<base::ReferencedBlob> chunks,
              node::SecureDone done) override;

  // Reads the chunk from the cache, or else from the store.
  void get_from_store(const base::BlobHash& hash, node::Deadline deadline, blobs::GetDone done);
  void download(const base::BlobHash& hash, node::Deadline deadline, blobs::GetDone done);
  // Looks for chunks that neither the file store nor a node has, and adds the result to this node's entry in
  // `reports`. See StoreCheck::advance() for `position` and `pause_at`.
  void check_store(base::Position position, node::Deadline pause_at, blobs::ScrubReports reports,
                   blobs::SurveyDone done);
  // If `error` is a timeout or says that the store is unavailable, schedules a check of the store and returns
  // an error that a client may see. Returns any other error unchanged.
  [[nodiscard]] base::Error to_client_error(base::Error error);
  [[nodiscard]] std::string answer_member(const std::string& request);

  node::BlobRouter& router_;
  NodeClusterAccess& access_;
  std::stop_source stop_;
  NodeFileCluster cluster_;
  const std::unique_ptr<Configured> configured_;  // Null if the settings name no file store.
  StoreMonitor monitor_;
  std::vector<std::unique_ptr<TaskThread>> threads_;
};

}  // namespace parley::operations
