// The handlers that manage and list hooks: CreateHook, UpdateHook, RotateHookSecret, DeleteHook, ListHooks,
// ListDeliveries and ListSlashCommands.
#include <sodium.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "base/text/trim_and_split.h"
#include "chat/model/account_names.h"
#include "chat/model/integration_types.h"
#include "chat/model/text_normalization.h"
#include "service/auth/authorized_reads.h"
#include "service/auth/authorized_writes.h"
#include "service/auth/random_values.h"
#include "service/auth/state_format_gate.h"
#include "service/handlers.h"
#include "service/handlers/integration_calls.h"

namespace parley::service {
namespace {

base::Result<void> check_hook_url_size(std::string_view url) {
  return check_field(url.size() <= chat::kMaxUrlBytes, "url", "at most 2048 bytes");
}

// Validates the request, except that it does not apply the address rules to the URL: check_outgoing_url()
// does that later. Returns the CreateHook command, to which the caller must still add the hook's secret.
base::Result<chat::CreateHook> check_new_hook(const v1::CreateHookRequest& request) {
  const int kind = request.kind();
  const bool is_incoming = kind == v1::HOOK_KIND_INCOMING;
  const std::string_view typed_command = base::trimmed(request.command());
  const std::string command = chat::fold_name(typed_command.substr(typed_command.starts_with('/') ? 1 : 0));
  const std::string url(base::trimmed(request.url()));
  const auto description = chat::check_line(request.description(), "description", base::kMaxLineChars);
  if (auto error = first_error(
          check_field(kind != 0 && v1::HookKind_IsValid(kind), "kind",
                      "HOOK_KIND_INCOMING, _OUTGOING or _COMMAND"),
          check_required_id("bot_id", request.bot_id()), check_id("room_id", request.room_id()),
          check_field(!is_incoming || request.room_id() != 0, "room_id", "set for an incoming hook"),
          kind == v1::HOOK_KIND_COMMAND
              ? check_field(chat::is_valid_command_name(command), "command",
                            "1 to 32 of a-z 0-9 _ -, beginning with a letter")
              : check_field(typed_command.empty(), "command", "empty unless the hook is a slash command"),
          description,
          check_field(url.empty() == is_incoming, "url",
                      is_incoming ? "empty for an incoming hook" : "set unless the hook is an incoming hook"),
          check_hook_url_size(url),
          check_field(!request.mentions_only() || kind == v1::HOOK_KIND_OUTGOING, "mentions_only",
                      "false unless the hook is an outgoing hook"))) {
    return std::unexpected(*std::move(error));
  }
  return chat::CreateHook{.kind = static_cast<chat::HookKind>(kind),
                          .bot = chat::AccountId(request.bot_id()),
                          .room = chat::RoomId(request.room_id()),
                          .command = command,
                          .description = *description,
                          .url = url,
                          .mentions_only = request.mentions_only()};
}

// Returns the kind of the hook `id`. Fails with HOOK_NOT_FOUND if there is no such hook.
base::Result<chat::HookKind> find_hook_kind(chat::Reader& reader, chat::HookId id) {
  const auto hooks = reader.hooks(chat::AccountId());
  if (!hooks) {
    return std::unexpected(hooks.error());
  }
  const auto found = std::ranges::find(*hooks, id, [](const chat::HookView& view) { return view.hook.id; });
  if (found == hooks->end()) {
    return std::unexpected(chat::error_of(chat::Verdict::no_such_hook));
  }
  return found->hook.kind;
}

// Proposes `command` with a new secret, and returns that secret to the caller. The log never contains the
// secret itself. For an incoming hook, the secret is a token, and the log contains the token's hash. For the
// other kinds, the log contains a random salt, and the nodes derive the signing secret from that salt and the
// root key.
void write_with_new_hook_secret(const auto& call, chat::HookKind kind, auto command) {
  auto write = [call, command = std::move(command)](const chat::LinkHash& stored,
                                                    const std::string& secret) mutable {
    command.secret = stored;
    write_admin_command(call, {}, std::move(command), [call, secret](const chat::CommandResult& result) {
      call->response().set_secret(secret);
      call->response().set_position(result.position.value());
      call->succeed();
    });
  };
  if (kind == chat::HookKind::incoming) {
    const std::string token = new_secret_code();
    write(chat::hash_link_code(token), token);
    return;
  }
  const auto integrations = integrations_of(*call);
  if (fail_if_error(*call, integrations)) {
    return;
  }
  chat::LinkHash salt;
  randombytes_buf(salt.bytes.data(), salt.bytes.size());
  // Derive the signing secret first, and only then write the hook. In the opposite order, a failure to derive
  // the secret would leave a hook whose secret nobody knows.
  auto on_secret = [call, salt, write = std::move(write)](const base::Result<std::string>& secret) mutable {
    if (!fail_if_error(*call, secret)) {
      write(salt, *secret);
    }
  };
  (*integrations)->get_signing_secret(salt, call->deadline(), std::move(on_secret));
}

void fill_hook(const chat::HookView& view, v1::Hook& out) {
  const chat::Hook& hook = view.hook;
  out.set_id(hook.id.value());
  out.set_kind(static_cast<v1::HookKind>(hook.kind));
  out.set_bot_id(hook.bot.value());
  out.set_bot(view.bot_name);
  if (!hook.room.is_none()) {
    out.mutable_room()->set_id(hook.room.value());
    out.mutable_room()->set_name(view.room_name);
  }
  out.set_command(hook.command);
  out.set_description(hook.description);
  out.set_url(hook.url);
  out.set_mentions_only(hook.mentions_only);
  out.set_enabled(hook.is_enabled);
}

}  // namespace

void create_hook(const CallPtr<v1::CreateHookRequest, v1::CreateHookResponse>& call) {
  const auto command = check_new_hook(call->request());
  if (fail_if_error(*call, command)) {
    return;
  }
  // Check that the caller is an admin here, although the state machine checks it again. Deriving the hook's
  // signing secret creates the cluster's root key on first use, and only an admin should be able to cause
  // that.
  read_as_admin(call, [call, hook = *command](chat::Reader&, const node::AsOf&) {
    if (!fail_if_error(
            *call, check_format(*call, kIntegrationsFormat),
            hook.url.empty() ? base::Result<void>() : check_outgoing_url(*call, "url", hook.url))) {
      write_with_new_hook_secret(call, hook.kind, hook);
    }
  });
}

void update_hook(const CallPtr<v1::UpdateHookRequest, v1::UpdateHookResponse>& call) {
  const auto& request = call->request();
  const auto description = chat::check_line(request.description(), "description", base::kMaxLineChars);
  const std::string url(base::trimmed(request.url()));
  if (fail_if_error(*call, check_required_id("hook_id", request.hook_id()), description,
                    check_hook_url_size(url))) {
    return;
  }
  chat::UpdateHook command{.hook = chat::HookId(request.hook_id()),
                           .description = optional_if(request.has_description(), *description),
                           .url = optional_if(request.has_url(), url),
                           .enabled = optional_if(request.has_enabled(), request.enabled())};
  if (!command.url) {
    write_admin_command(call, std::move(command));
    return;
  }
  read_as_admin(call, [call, command = std::move(command)](chat::Reader& reader, const node::AsOf&) mutable {
    // If the hook does not exist, propose the command anyway and let the state machine decide. This call
    // could be the retry of a write that succeeded before the hook was deleted, and must then get that
    // write's result.
    if (find_hook_kind(reader, command.hook) == chat::HookKind::incoming) {
      command.url.reset();
    } else if (fail_if_error(*call, check_field(!command.url->empty(), "url", "absent or not empty"),
                             check_outgoing_url(*call, "url", *command.url))) {
      return;
    }
    write_admin_command(call, std::move(command));
  });
}

void rotate_hook_secret(const CallPtr<v1::RotateHookSecretRequest, v1::RotateHookSecretResponse>& call) {
  if (fail_if_error(*call, check_required_id("hook_id", call->request().hook_id()))) {
    return;
  }
  read_as_admin(call, [call](chat::Reader& reader, const node::AsOf&) {
    const chat::HookId hook(call->request().hook_id());
    if (const auto kind = find_hook_kind(reader, hook); !fail_if_error(*call, kind)) {
      write_with_new_hook_secret(call, *kind, chat::UpdateHook{.hook = hook});
    }
  });
}

void delete_hook(const CallPtr<v1::DeleteHookRequest, v1::DeleteHookResponse>& call) {
  if (!fail_if_error(*call, check_required_id("hook_id", call->request().hook_id()))) {
    write_admin_command(call, chat::DeleteHook{.hook = chat::HookId(call->request().hook_id())});
  }
}

void list_hooks(const CallPtr<v1::ListHooksRequest, v1::ListHooksResponse>& call) {
  read_as_admin_viewer(call, [call](chat::Reader& reader, chat::AccountId viewer, const node::AsOf& as_of) {
    if (const auto hooks = reader.hooks(viewer); !fail_if_error(*call, hooks)) {
      for (const chat::HookView& view : *hooks) {
        fill_hook(view, *call->response().add_hooks());
      }
      call->succeed(as_of);
    }
  });
}

void list_deliveries(const CallPtr<v1::ListDeliveriesRequest, v1::ListDeliveriesResponse>& call) {
  if (fail_if_error(*call, check_id("hook_id", call->request().hook_id()))) {
    return;
  }
  read_as_admin(call, [call](chat::Reader& reader, const node::AsOf&) {
    const chat::HookId hook(call->request().hook_id());
    const auto integrations = integrations_of(*call);
    if ((!hook.is_none() && fail_if_error(*call, find_hook_kind(reader, hook))) ||
        fail_if_error(*call, integrations)) {
      return;
    }
    auto on_list = [call](base::Result<v1::ListDeliveriesResponse> list) {
      if (!fail_if_error(*call, list)) {
        call->response() = *std::move(list);
        call->succeed();
      }
    };
    (*integrations)->list_deliveries(hook, call->deadline(), std::move(on_list));
  });
}

void list_slash_commands(const CallPtr<v1::ListSlashCommandsRequest, v1::ListSlashCommandsResponse>& call) {
  if (fail_if_error(*call, check_id("conversation_id", call->request().conversation_id()))) {
    return;
  }
  read_as_session(call, false,
                  [call](chat::Reader& reader, const chat::SessionInfo& caller, const node::AsOf& as_of) {
                    const chat::ConversationId conversation(call->request().conversation_id());
                    const auto commands = reader.slash_commands(caller.account, conversation);
                    if (fail_if_error(*call, commands)) {
                      return;
                    }
                    for (const chat::HookView& view : *commands) {
                      v1::SlashCommand& out = *call->response().add_commands();
                      out.set_name(view.hook.command);
                      out.set_description(view.hook.description);
                      out.set_bot(view.bot_name);
                    }
                    call->succeed(as_of);
                  });
}

}  // namespace parley::service
