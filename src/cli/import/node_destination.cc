#include "cli/import/node_destination.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "base/limits.h"

namespace parley::cli {
namespace {

bool may_succeed_later(const base::Error& error) {
  return error.code == base::Code::unavailable || error.code == base::Code::deadline_exceeded ||
         error.retry_after_ms != 0 ||
         (error.outcome == base::Outcome::unknown && error.code != base::Code::resource_exhausted);
}

importer::Result<v1::RunImportCommandsRequest> encode_proposal(std::span<const chat::Command> commands) {
  v1::RunImportCommandsRequest request;
  for (const chat::Command& command : commands) {
    if (const auto valid = chat::check_well_formed(command); !valid) {
      return std::unexpected(valid.error());
    }
    request.add_commands(chat::encode(command));
  }
  return request;
}

}  // namespace

NodeDestination::NodeDestination(client::AdminClient admin, Options options)
    : admin_(std::make_shared<client::AdminClient>(std::move(admin))), options_(std::move(options)) {}

std::shared_ptr<client::AdminClient> NodeDestination::current_connection() {
  const std::scoped_lock lock(admin_mutex_);
  return admin_;
}

template <class Response>
importer::Result<Response> NodeDestination::call(const google::protobuf::Message& request,
                                                 std::optional<Response> if_unimplemented) {
  constexpr std::chrono::milliseconds kPause{100};
  const auto deadline = std::chrono::steady_clock::now() + options_.retry_period;
  while (true) {
    auto response = current_connection()->read<Response>(
        request, {.timeout = std::min(options_.retry_period, client::AdminCallOptions().timeout)});
    if (response) {
      return *std::move(response);
    }
    if (response.error().code == base::Code::unimplemented) {
      if (if_unimplemented) {
        return *std::move(if_unimplemented);
      }
      return std::unexpected("the node runs a release that cannot import; upgrade all nodes first");
    }
    if (!may_succeed_later(response.error())) {
      return std::unexpected(response.error().message);
    }
    // A connection to the admin socket does not survive a restart of the node, so open a new one.
    std::this_thread::sleep_for(kPause);
    auto reconnected = client::AdminClient::connect(options_.data_folder);
    if (std::chrono::steady_clock::now() >= deadline) {
      return std::unexpected(reconnected ? response.error().message : "the node on this machine has stopped");
    }
    if (reconnected) {
      const std::scoped_lock lock(admin_mutex_);
      admin_ = std::make_shared<client::AdminClient>(*std::move(reconnected));
    }
    options_.on_retry();
  }
}

importer::Result<std::vector<importer::ExistingAccount>> NodeDestination::accounts() {
  std::vector<importer::ExistingAccount> found;
  v1::ListPeopleRequest request;
  request.set_page_size(base::kMaxPageSize);
  for (bool has_more = true; has_more; has_more = !request.page_token().empty()) {
    const auto page = call<v1::ListPeopleResponse>(request);
    if (!page) {
      return std::unexpected(page.error());
    }
    for (const v1::Person& person : page->people()) {
      found.push_back({chat::AccountId(person.account().id()), person.account().name(),
                       person.standing() == v1::STANDING_ADMIN});
    }
    request.set_page_token(page->next_page_token());
  }
  return found;
}

importer::Result<std::vector<chat::ImportedItem>> NodeDestination::look_up(
    const chat::ImportScope& scope, const std::vector<std::string>& keys) {
  std::vector<chat::ImportedItem> items;
  for (std::size_t first = 0; first < keys.size(); first += base::kMaxIdsPerRequest) {
    v1::LookUpImportKeysRequest request;
    request.set_kind(static_cast<v1::ImportKeyKind>(scope.kind));
    request.set_conversation_id(scope.conversation.value());
    for (const std::string& key :
         std::span(keys).subspan(first, std::min(keys.size() - first, base::kMaxIdsPerRequest))) {
      request.add_keys(key);
    }
    const auto response = call<v1::LookUpImportKeysResponse>(request);
    if (!response) {
      return std::unexpected(response.error());
    }
    for (const v1::ImportedItem& item : response->items()) {
      items.push_back({item.id(), item.fingerprint(), item.account_name(),
                       chat::ConversationId(item.conversation_id()), item.erased()});
    }
  }
  return items;
}

importer::Result<std::optional<chat::ImportTarget>> NodeDestination::find_target(
    const chat::ConversationSelector& selector) {
  v1::GetImportTargetRequest request;
  request.set_conversation_id(selector.id.value());
  request.set_room_key(selector.room_key);
  for (const chat::AccountId account : selector.accounts) {
    request.add_account_ids(account.value());
  }
  const auto response = call<v1::GetImportTargetResponse>(request);
  if (!response) {
    return std::unexpected(response.error());
  }
  if (response->conversation_id() == 0) {
    return std::nullopt;
  }
  return chat::ImportTarget{.id = chat::ConversationId(response->conversation_id()),
                            .is_public = response->is_public(),
                            .hides_past = response->hides_past(),
                            .is_closed_to_imports = response->is_in_use(),
                            .newest_message_unix_ms = response->newest_message_unix_ms(),
                            .lock_version = chat::Position(response->lock_version()),
                            .is_locked = response->is_locked()};
}

NodeDestination::ProposalResults NodeDestination::propose(std::span<const chat::Command> commands) {
  return send_proposal(encode_proposal(commands));
}

std::future<NodeDestination::ProposalResults> NodeDestination::start_proposal(
    std::span<const chat::Command> commands) {
  return std::async(std::launch::async, &NodeDestination::send_proposal, this, encode_proposal(commands));
}

NodeDestination::ProposalResults NodeDestination::send_proposal(
    const Result<v1::RunImportCommandsRequest>& request) {
  if (!request) {
    return std::unexpected(request.error());
  }
  const auto response = call<v1::RunImportCommandsResponse>(*request);
  if (!response) {
    return std::unexpected(response.error());
  }
  std::vector<chat::CommandResult> results;
  results.reserve(static_cast<std::size_t>(response->results_size()));
  for (const v1::ImportCommandResult& result : response->results()) {
    if (result.verdict() > std::to_underlying(chat::kNewestVerdict)) {
      return std::unexpected(
          "the node refused a command for a reason that this program does not know; use the same release as "
          "the node");
    }
    results.push_back({.verdict = static_cast<chat::Verdict>(result.verdict()),
                       .position = chat::Position(result.position()),
                       .account = chat::AccountId(result.account_id()),
                       .room = chat::RoomId(result.conversation_id()),
                       .has_more = result.has_more()});
  }
  return results;
}

importer::Status NodeDestination::write_chunk(chat::FileId file, std::uint64_t offset_bytes,
                                              std::string_view bytes) {
  v1::WriteImportedFileRequest request;
  request.set_file_id(file.value());
  request.set_offset_bytes(offset_bytes);
  request.set_data(std::string(bytes));
  const auto response = call<v1::WriteImportedFileResponse>(request);
  return response ? importer::Status() : std::unexpected(response.error());
}

importer::Result<std::vector<chat::ConversationId>> NodeDestination::locked_conversations() {
  const auto response = call<v1::ListImportLocksResponse>(v1::ListImportLocksRequest());
  if (!response) {
    return std::unexpected(response.error());
  }
  return std::vector<chat::ConversationId>(response->conversation_ids().begin(),
                                           response->conversation_ids().end());
}

importer::Result<std::string> NodeDestination::cluster_id() {
  const auto response = call<v1::GetStatusResponse>(v1::GetStatusRequest());
  if (!response) {
    return std::unexpected(response.error());
  }
  return response->cluster_id();
}

importer::Result<bool> NodeDestination::is_registration_open() {
  const auto response = call<v1::GetRegistrationResponse>(v1::GetRegistrationRequest());
  if (!response) {
    return std::unexpected(response.error());
  }
  return response->registration() == v1::REGISTRATION_OPEN;
}

importer::Result<importer::RetentionPeriods> NodeDestination::retention_periods() {
  importer::RetentionPeriods periods;
  v1::GetRetentionRequest request;
  for (bool has_more = true; has_more; has_more = !request.page_token().empty()) {
    // Parley 0.6 lacks GetRetention, and keeps all messages forever. For such a node, call() returns the
    // empty response that is passed here. An empty response also means that all messages are kept.
    const auto page = call<v1::GetRetentionResponse>(request, v1::GetRetentionResponse());
    if (!page) {
      return std::unexpected(page.error());
    }
    if (page->days() != 0) {
      periods.chat = std::chrono::days(page->days());
    }
    for (const v1::RoomRetention& room : page->rooms()) {
      if (room.days() != 0) {
        periods.by_room_name.emplace(room.room(), room.days());
      }
    }
    request.set_page_token(page->next_page_token());
  }
  return periods;
}

}  // namespace parley::cli
