// PublicCertificateTask obtains and renews the cluster's public certificate through ACME. That work is
// divided into steps, such as creating an order. One node, normally the leader (see is_responsible() in
// node_survey.h), performs the step that is due, and saves the result. On every node, the task installs the
// certificate and the answer to the current challenge. See README.md in this folder.
//
// One thread calls run_once(). status() is thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>

#include "acme/client.h"
#include "operations/cluster/cluster_access.h"
#include "operations/cluster/restore_guard.h"
#include "operations/cluster/task.h"
#include "operations/public_certificate/installer.h"
#include "operations/public_certificate/renewal_schedule.h"
#include "operations/public_certificate/settings.h"
#include "operations/secrets/secret_records.h"
#include "outbound/sender.h"

namespace parley::operations {

class PublicCertificateTask final : public Task {
 public:
  // Registers a handler for direct requests with `cluster`. The handler refers to this task, so `cluster`
  // must stop calling it before the task is destroyed.
  PublicCertificateTask(PublicCertificateSettings settings, ClusterAccess& cluster,
                        const SecretRecords& secrets, const RestoreGuard& restore_guard,
                        tls::CertificateManager& certificate_manager, outbound::Sender& sender);

  [[nodiscard]] std::chrono::milliseconds run_once(const std::stop_token& stop) override;
  // Returns the status as of the last run_once().
  [[nodiscard]] PublicCertificateStatus status() const;

 private:
  using State = public_certificate::State;
  using Situation = public_certificate::Situation;

  // Handles a direct request from a NodeSurvey: installs the newest certificate and challenge answer, and
  // returns this node's NodeReport as JSON. Runs on a thread of the ClusterAccess.
  [[nodiscard]] base::Result<std::string> install_and_report();
  // Reads the newest State, and performs its due step. Returns true if the next step can follow at once.
  [[nodiscard]] bool advance(const std::stop_token& stop);
  [[nodiscard]] bool save(const State& state, const public_certificate::VersionedState& before);
  void pause(std::int64_t wait_s);
  [[nodiscard]] bool is_paused() const;
  // Returns the number of seconds for which a step has been due without progress. Any change to the State is
  // progress, and resets the number to 0. Returns 0 if no step is due.
  [[nodiscard]] std::int64_t stalled_s() const;
  // Returns a message that explains why the step that is due cannot be performed, or an empty string if
  // nothing prevents it.
  [[nodiscard]] std::string obstacle(const State& state) const;
  void publish_status(const State& state, const Situation& situation, std::string error);

  const PublicCertificateSettings settings_;
  ClusterAccess& cluster_;
  const SecretRecords& secrets_;
  const RestoreGuard& restore_guard_;
  outbound::Sender& sender_;
  public_certificate::Installer installer_;

  // These fields hold this node's ACME session, the timing of the task's steps, and the task's failures to
  // save an order's progress. The fields are not replicated, because a new leader can continue without them.
  acme::Session session_;
  std::int64_t paused_unix_s_ = 0;
  std::int64_t pause_end_unix_s_ = 0;
  base::Position seen_version_;
  std::optional<std::int64_t> due_since_unix_s_;
  unsigned failed_saves_ = 0;
  std::string save_error_;

  mutable std::mutex status_mutex_;
  PublicCertificateStatus status_;
};

}  // namespace parley::operations
