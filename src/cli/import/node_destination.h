// NodeDestination sends an import to the node on this machine, through the admin socket. It retries each call
// during an election or a restart of that node, which is safe because every import command can be repeated.
// Not thread-safe.
#pragma once

#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "client/admin_client.h"
#include "importer/destination/destination.h"
#include "importer/history/expiry.h"

namespace parley::cli {

class NodeDestination final : public importer::Destination {
 public:
  template <class Value>
  using Result = importer::Result<Value>;

  struct Options {
    std::string data_folder;
    std::chrono::milliseconds retry_period{};  // How long a call is retried.
    std::function<void()> on_retry;            // Must be thread-safe.
  };

  NodeDestination(client::AdminClient admin, Options options);

  [[nodiscard]] Result<std::vector<importer::ExistingAccount>> accounts() override;
  [[nodiscard]] Result<std::vector<chat::ImportedItem>> look_up(
      const chat::ImportScope& scope, const std::vector<std::string>& keys) override;
  [[nodiscard]] Result<std::optional<chat::ImportTarget>> find_target(
      const chat::ConversationSelector& selector) override;
  [[nodiscard]] ProposalResults propose(std::span<const chat::Command> commands) override;
  [[nodiscard]] std::future<ProposalResults> start_proposal(std::span<const chat::Command> commands) override;
  [[nodiscard]] importer::Status write_chunk(chat::FileId file, std::uint64_t offset_bytes,
                                             std::string_view bytes) override;

  [[nodiscard]] Result<std::vector<chat::ConversationId>> locked_conversations();
  [[nodiscard]] Result<std::string> cluster_id();
  [[nodiscard]] Result<bool> is_registration_open();
  [[nodiscard]] Result<importer::RetentionPeriods> retention_periods();

 private:
  [[nodiscard]] std::shared_ptr<client::AdminClient> current_connection();
  // Makes one call, and retries it after temporary errors until Options::retry_period has passed. If the node
  // lacks the method, returns `if_unimplemented` when it is given, and otherwise an error.
  template <class Response>
  Result<Response> call(const google::protobuf::Message& request,
                        std::optional<Response> if_unimplemented = std::nullopt);
  [[nodiscard]] ProposalResults send_proposal(const Result<v1::RunImportCommandsRequest>& request);

  // Guards `admin_`, the connection to the admin socket. Several threads use `admin_`, because
  // start_proposal() makes each call on a separate thread. Any of these threads may replace `admin_` with a
  // new connection before a retry.
  std::mutex admin_mutex_;
  std::shared_ptr<client::AdminClient> admin_;
  Options options_;
};

}  // namespace parley::cli
