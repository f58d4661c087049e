// BlobRunner is the simulator's counterpart of node::BlobThread. It runs the production blob code on a node's
// simulated disk and network. It has no file store. Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "blobs/blob_service.h"
#include "node/files/blob_readiness.h"
#include "node/peer/peer_formats.h"
#include "sim/environment/random.h"

namespace parley::sim {

class BlobRunner final : private blobs::Environment {
 public:
  // The interface through which the BlobRunner reaches the rest of its simulated node.
  class Process {
   public:
    virtual ~Process() = default;
    [[nodiscard]] virtual blobs::Time steady_now() const = 0;
    [[nodiscard]] virtual const node::NodeStatus& status() const = 0;
    // Runs `action` after `delay`, unless the process has ended by then. If the process is frozen at that
    // time, `action` runs when the process thaws.
    virtual void schedule(Duration delay, std::move_only_function<void()> action) = 0;
    [[nodiscard]] virtual bool send_now(base::NodeId to, node::PeerMessage message) = 0;
    virtual void read(node::ReadMode mode, Duration timeout, node::ReadCallback done) = 0;
  };

  BlobRunner(Process& process, wal::FileSystem& disk, const std::string& data_folder, std::uint64_t seed);

  // These correspond to the methods of node::BlobThread.
  void put(const blobs::Blob& blob, Duration timeout, blobs::PutDone done);
  void survey(Duration timeout, blobs::SurveyDone done);
  void on_hello(const node::Hello& hello) { formats_.on_hello(hello); }
  void on_message(base::NodeId from, blobs::Message message);
  void on_changed();
  void on_link_changed();
  void on_status(const node::NodeStatus& status, std::optional<std::uint32_t> age_ms);
  void describe(node::NodeStatus& status) const;

 private:
  // The implementation of blobs::Environment.
  [[nodiscard]] blobs::Time now() override { return process_.steady_now(); }
  [[nodiscard]] const blobs::Members& members() override;
  [[nodiscard]] blobs::CorrelationId next_correlation_id() override { return last_ask_ = last_ask_.next(); }
  bool send(base::NodeId to, blobs::Message message) override;
  void read_referenced_blobs(unsigned first_bucket) override;
  void warn(const std::string& /*what*/) override {}

  // Schedules `task`, followed by step(), to run after the caller has returned.
  void post(std::move_only_function<void()> task);
  void step();

  Process& process_;
  node::PeerFormats formats_;
  node::BlobReadiness readiness_;
  blobs::CorrelationId last_ask_;
  // Caches the result of members() until the next task or timer runs.
  std::optional<blobs::Members> members_;
  bool has_files_ = false;
  std::uint64_t missing_blobs_ = 0;
  blobs::Time wakes_at_ = blobs::Time::max();
  blobs::BlobService blob_service_;
};

}  // namespace parley::sim
