#include "operations/integrations/node_chat_access.h"

#include <sodium.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <utility>

#include "chat/commands/request_digest.h"
#include "chat/model/format_limits.h"

namespace parley::operations {
namespace {

template <class Command>
void write_with_new_id(node::ChatNode& node, Command command, std::int64_t request_unix_ms,
                       node::WriteCallback done) {
  constexpr std::chrono::seconds kWriteTimeout{10};
  std::array<std::uint8_t, 10> random{};
  randombytes_buf(random.data(), random.size());
  command.request.id = base::make_request_id(request_unix_ms, random);
  command.request.content_digest = chat::content_digest(command);
  node.write(std::move(command), std::chrono::steady_clock::now() + kWriteTimeout, std::move(done));
}

// Writes `command` with a new request id, which contains the current time. After a clock has jumped, the
// state machine may refuse the id as too old or too new, and report a time that it would accept. This
// function then retries once, with another id that contains the reported time. Such a refusal does not prove
// that the first write had no effect (rule 6), so use this function only for a command that is safe to apply
// twice.
template <class Command>
void write_repeatable(node::ChatNode& node, const Command& command, node::WriteCallback done) {
  auto on_result = [&node, command,
                    done = std::move(done)](base::Result<chat::CommandResult> result) mutable {
    if (result && (result->verdict == chat::Verdict::request_id_forgotten ||
                   result->verdict == chat::Verdict::request_id_ahead)) {
      write_with_new_id(node, command, result->server_time_unix_ms, std::move(done));
    } else {
      done(std::move(result));
    }
  };
  write_with_new_id(node, command, node.server_time_unix_ms(), std::move(on_result));
}

template <class T>
base::Result<Due> to_due(base::Result<std::optional<T>> found) {
  if (!found) {
    return std::unexpected(std::move(found).error());
  }
  return *found ? Due(std::move(**found)) : Due();
}

base::Result<Due> query_due(chat::Reader& reader, const delivery::Attempt& attempt) {
  if (attempt.receiver.kind == chat::ReceiverKind::push) {
    return to_due(reader.due_push(attempt.receiver.id, attempt.notices));
  }
  return to_due(reader.due_call(attempt.receiver.id, attempt.notices.front().newest.front()));
}

}  // namespace

delivery::Now NodeChatAccess::now() const {
  const auto steady = std::chrono::steady_clock::now().time_since_epoch();
  return {.steady_ms = std::chrono::duration_cast<std::chrono::milliseconds>(steady).count(),
          .unix_ms = node_.server_time_unix_ms()};
}

base::Result<chat::ScanResult> NodeChatAccess::scan(const chat::ScanRequest& request) {
  return cluster_.query_state<chat::ScanResult>(
      node::ReadMode::stale, [request](chat::Reader& reader) { return reader.scan(request); });
}

std::vector<base::Result<Due>> NodeChatAccess::find_due(const std::vector<delivery::Attempt>& attempts) {
  using Results = std::vector<base::Result<Due>>;
  auto found = cluster_.query_state<Results>(node::ReadMode::stale, [attempts](chat::Reader& reader) {
    Results results;
    for (const delivery::Attempt& attempt : attempts) {
      results.push_back(query_due(reader, attempt));
    }
    return results;
  });
  if (!found) {
    const base::Result<Due> failure = std::unexpected(found.error());
    found = Results(attempts.size(), failure);
  }
  return *std::move(found);
}

std::vector<chat::AccountId> NodeChatAccess::online_members(chat::AccountId author,
                                                            chat::ConversationId conversation) {
  using Members = std::vector<chat::AccountId>;
  const auto query = [author, conversation](chat::Reader& reader) {
    return reader.conversation_members(author, conversation);
  };
  Members members = cluster_.query_state<Members>(node::ReadMode::stale, query).value_or(Members());
  std::erase_if(members, [&](chat::AccountId member) { return member == author || !is_online(member); });
  members.resize(std::min(members.size(), chat::kMaxHereMentions));
  return members;
}

void NodeChatAccess::post_reply(const chat::PostHookMessage& command, node::WriteCallback done) {
  write_repeatable(node_, command, std::move(done));
}

void NodeChatAccess::end_receiver(const chat::EndReceiver& command) {
  write_repeatable(node_, command, [](const auto& /*result*/) {});
}

}  // namespace parley::operations
