// The handlers of ImportService, except for the upload of chunks. The method table allows only the operator
// to call these methods.
#include <atomic>
#include <boost/mp11/algorithm.hpp>
#include <memory>
#include <vector>

#include "service/auth/authorized_reads.h"
#include "service/auth/state_format_gate.h"
#include "service/handlers.h"
#include "service/handlers/media_types.h"
#include "service/request_validation.h"

namespace parley::service {
namespace {

using ImportCall = CallPtr<v1::RunImportCommandsRequest, v1::RunImportCommandsResponse>;

// The commands that a client may submit with RunImportCommands. ImportChunk is not in this list, because it
// can mark a chunk as stored. Only the node that has stored the chunk's bytes may propose that command.
using ImportCommands =
    boost::mp11::mp_list<chat::StartImport, chat::ImportAccount, chat::LockForImport, chat::ImportMessage,
                         chat::ImportMembers, chat::UnlockAfterImport, chat::ImportFile, chat::ImportPicture>;

base::Result<chat::Command> decode_import_command(const std::string& bytes) {
  auto command = chat::decode_command(bytes);
  const auto is_import = []<class T>(const T&) -> bool {
    return boost::mp11::mp_contains<ImportCommands, T>::value;
  };
  if (!command || !std::visit(is_import, *command)) {
    return std::unexpected(
        check_field(false, "commands", command ? "import commands" : "valid, but " + command.error())
            .error());
  }
  if (auto* const file = std::get_if<chat::ImportFile>(&*command)) {
    file->metadata.media_type = media_type_of(file->metadata.media_type, file->metadata.name);
  }
  return *std::move(command);
}

struct ImportResults {
  explicit ImportResults(std::size_t count) : results(count), pending_count(count) {}

  // Each write's callback sets only its own element, so no lock is needed.
  std::vector<base::Result<chat::CommandResult>> results;
  std::atomic<std::size_t> pending_count;
};

void respond_with_import_results(const ImportCall& call, const ImportResults& batch) {
  for (const auto& result : batch.results) {
    if (!result) {
      base::Error error = result.error();
      error.outcome = base::Outcome::unknown;  // Other commands of the call may have taken effect.
      call->fail(std::move(error));
      return;
    }
    v1::ImportCommandResult& out = *call->response().add_results();
    out.set_verdict(static_cast<std::uint32_t>(result->verdict));
    out.set_position(result->position.value());
    out.set_account_id(result->account.value());
    out.set_conversation_id(result->room.value());
    out.set_has_more(result->has_more);
  }
  call->succeed();
}

void propose_import_commands(const ImportCall& call, std::vector<chat::Command> commands) {
  const auto batch = std::make_shared<ImportResults>(commands.size());
  call->mark_proposed();
  for (std::size_t index = 0; index < commands.size(); ++index) {
    auto on_result = [call, batch, index](base::Result<chat::CommandResult> result) {
      batch->results[index] = std::move(result);
      if (--batch->pending_count == 0) {
        call->post([call, batch] { respond_with_import_results(call, *batch); });
      }
    };
    call->node().write(std::move(commands[index]), call->deadline(), std::move(on_result));
  }
}

}  // namespace

void run_import_commands(const ImportCall& call) {
  const auto& encoded = call->request().commands();
  if (fail_if_error(
          *call, check_field(!encoded.empty() && std::cmp_less_equal(encoded.size(), base::kMaxIdsPerRequest),
                             "commands", "1 to 1000 commands"))) {
    return;
  }
  std::vector<chat::Command> commands;
  commands.reserve(static_cast<std::size_t>(encoded.size()));
  for (const std::string& bytes : encoded) {
    auto command = decode_import_command(bytes);
    if (fail_if_error(*call, command)) {
      return;
    }
    commands.push_back(*std::move(command));
  }
  require_format(call, chat::StartImport::kSinceFormat, [call, commands = std::move(commands)]() mutable {
    propose_import_commands(call, std::move(commands));
  });
}

void look_up_import_keys(const CallPtr<v1::LookUpImportKeysRequest, v1::LookUpImportKeysResponse>& call) {
  const auto& request = call->request();
  const bool has_kind =
      request.kind() != v1::IMPORT_KEY_KIND_UNSPECIFIED && v1::ImportKeyKind_IsValid(request.kind());
  if (fail_if_error(*call, check_field(has_kind, "kind", "set"),
                    check_id("conversation_id", request.conversation_id()),
                    check_field(std::cmp_less_equal(request.keys_size(), base::kMaxIdsPerRequest), "keys",
                                "at most 1000 keys"))) {
    return;
  }
  read_unauthenticated(call, false, [call, &request](chat::Reader& reader, const node::AsOf& as_of) {
    const chat::ImportScope scope{static_cast<chat::ImportKeyKind>(request.kind()),
                                  chat::ConversationId(request.conversation_id())};
    const auto items = reader.imported_items(scope, {request.keys().begin(), request.keys().end()});
    if (fail_if_error(*call, items)) {
      return;
    }
    for (const chat::ImportedItem& item : *items) {
      v1::ImportedItem& out = *call->response().add_items();
      out.set_id(item.id);
      out.set_fingerprint(item.fingerprint);
      out.set_account_name(item.account_name);
      out.set_erased(item.is_erased);
      out.set_conversation_id(item.conversation.value());
    }
    call->succeed(as_of);
  });
}

void get_import_target(const CallPtr<v1::GetImportTargetRequest, v1::GetImportTargetResponse>& call) {
  const auto& request = call->request();
  const auto accounts =
      check_id_set<chat::AccountId>("account_ids", request.account_ids(), 0, 1 + chat::kMaxGroupPeers);
  if (fail_if_error(*call, accounts, check_id("conversation_id", request.conversation_id()))) {
    return;
  }
  const chat::ConversationSelector selector{chat::ConversationId(request.conversation_id()),
                                            request.room_key(), *accounts};
  read_unauthenticated(call, false, [call, selector](chat::Reader& reader, const node::AsOf& as_of) {
    const auto found = reader.import_target(selector);
    if (fail_if_error(*call, found)) {
      return;
    }
    const chat::ImportTarget target = found->value_or(chat::ImportTarget());
    auto& response = call->response();
    response.set_conversation_id(target.id.value());
    response.set_is_public(target.is_public);
    response.set_hides_past(target.hides_past);
    response.set_is_in_use(target.is_closed_to_imports);
    response.set_newest_message_unix_ms(target.newest_message_unix_ms);
    response.set_lock_version(target.lock_version.value());
    response.set_is_locked(target.is_locked);
    call->succeed(as_of);
  });
}

void list_import_locks(const CallPtr<v1::ListImportLocksRequest, v1::ListImportLocksResponse>& call) {
  read_unauthenticated(call, false, [call](chat::Reader& reader, const node::AsOf& as_of) {
    if (const auto locked = reader.import_locks(); !fail_if_error(*call, locked)) {
      for (const chat::ConversationId id : *locked) {
        call->response().add_conversation_ids(id.value());
      }
      call->succeed(as_of);
    }
  });
}

}  // namespace parley::service
