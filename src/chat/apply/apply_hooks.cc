// Applies the commands that manage hooks, and posts the messages of hooks.
#include <algorithm>
#include <optional>
#include <vector>

#include "chat/apply/command_executor.h"

namespace parley::chat {
namespace {

// Whether the command may post through the hook. A post to an incoming hook must present the hook's secret.
// Outgoing hooks and slash commands post only the bot's replies. A reply comes from a node, so it need not
// present a secret. A reply is therefore not lost if an admin rotates the hook's signing secret while the
// node is calling the hook's URL.
bool may_post_through(const Hook& hook, const PostHookMessage& command) {
  return hook.kind == HookKind::incoming ? !command.is_reply() && command.secret == hook.secret
                                         : command.is_reply();
}

// Addresses `reply` to the conversation and thread of the message `question`, which the reply also quotes.
// A private reply to a message in a room becomes a direct message to that message's author instead.
void address_hook_reply(Store& store, const MessageRow& question, bool is_private, SendMessage& reply) {
  const MessageLocation& location = question.location;
  const bool is_in_room = is_room_lane(location.lane);
  if (is_in_room && !is_private) {
    reply.room = location.conversation;
  } else {
    reply.recipient = store.name_of(question.sender);
    reply.recipient_id = question.sender;
  }
  if (is_in_room && is_private) {
    return;  // This reply is a direct message, so it cannot quote the room's message or join its thread.
  }
  reply.reply_to = location.id;
  // The first message of a thread in a direct conversation may have been erased. Nothing can be sent to such
  // a thread, so the reply then goes to the conversation itself.
  if (const MessageId thread = store.threads.thread_of(location.id);
      !thread.is_none() && store.messages.location(thread)) {
    reply.thread = location.id;
    reply.also_to_room = !is_thread_only(location.lane);
  }
}

}  // namespace

CommandResult CommandExecutor::apply(const CreateHook& command) {
  if (store_.erasures.is_deleted(command.room)) {
    return refuse(Verdict::no_such_room);
  }
  if (const auto bot = bot_to_administer(command.principal, command.bot); !bot) {
    return refuse(bot.error());
  }
  if (!command.room.is_none() && !store_.rooms.find_membership(command.room, command.bot)) {
    return refuse(Verdict::bot_not_in_room);
  }
  const std::vector<Hook> hooks = store_.hooks.all();
  if (hooks.size() >= kMaxHooks) {
    return refuse(Verdict::too_many_hooks);
  }
  if (command.kind == HookKind::command &&
      std::ranges::find(hooks, command.command, &Hook::command) != hooks.end()) {
    return refuse(Verdict::command_taken);
  }
  put_hook({.id = HookId(position_.value()),
            .kind = command.kind,
            .bot = command.bot,
            .room = command.room,
            .command = command.command,
            .description = command.description,
            .url = command.url,
            .mentions_only = command.mentions_only,
            .secret = command.secret});
  append_bot_audit_entry(AuditAction::created_hook, actor_of(command), command.bot, position_.value());
  return done(actor_of(command));
}

CommandResult CommandExecutor::apply(const UpdateHook& command) {
  const auto before = hook_to_administer(command.principal, command.hook);
  if (!before) {
    return refuse(before.error());
  }
  Hook hook = *before;
  hook.description = command.description.value_or(hook.description);
  if (hook.kind != HookKind::incoming) {
    hook.url = command.url.value_or(hook.url);
  }
  hook.is_enabled = command.enabled.value_or(hook.is_enabled);
  hook.secret = command.secret.value_or(hook.secret);
  if (hook != *before) {
    put_hook(hook);
    append_bot_audit_entry(
        hook.secret == before->secret ? AuditAction::updated_hook : AuditAction::rotated_hook_secret,
        actor_of(command), hook.bot, hook.id.value());
  }
  return done(actor_of(command));
}

CommandResult CommandExecutor::apply(const DeleteHook& command) {
  const auto hook = hook_to_administer(command.principal, command.hook);
  if (!hook) {
    return refuse(hook.error());
  }
  erase_hook(*hook);
  append_bot_audit_entry(AuditAction::deleted_hook, actor_of(command), hook->bot, hook->id.value());
  return done(actor_of(command));
}

std::expected<Hook, Verdict> CommandExecutor::hook_to_administer(const std::optional<Principal>& principal,
                                                                 HookId id) {
  if (!may_administer(principal)) {
    return std::unexpected(Verdict::not_admin);
  }
  const auto hook = store_.hooks.find(id);
  if (!hook) {
    return std::unexpected(Verdict::no_such_hook);
  }
  return *hook;
}

void CommandExecutor::put_hook(Hook hook) {
  hook.version = position_;
  store_.hooks.put(hook);
  if (hook.kind != HookKind::incoming) {
    store_.integration_settings.set_receivers_version(position_);
  }
}

void CommandExecutor::erase_hook(const Hook& hook) {
  store_.hooks.erase(hook.id);
  if (hook.kind == HookKind::incoming) {
    store_.send_budgets.erase(BudgetOwner(hook.id.value()));
  } else {
    store_.integration_settings.set_receivers_version(position_);
  }
}

CommandResult CommandExecutor::apply(const PostHookMessage& command) {
  const auto hook = store_.hooks.find(command.hook);
  if (!hook || !may_post_through(*hook, command)) {
    return refuse(Verdict::no_such_hook);
  }
  // Recognize a repeated post before the remaining checks. The first post succeeded, so the repeat must
  // succeed too, even if the hook has been disabled or has reached its rate limit since.
  //
  // A post is a repeat if its idempotency key is already stored. A repeat must have the same content digest
  // as the first post, unless it is a reply, which carries the response of an outgoing hook's server. The
  // cluster may call that server twice for one message and receive two different texts.
  if (const auto digest =
          command.key == 0 ? std::nullopt : store_.hooks.digest_of_key(hook->id, command.key, now_ms())) {
    return command.is_reply() || *digest == command.request.content_digest
               ? done({})
               : refuse(Verdict::idempotency_key_reused);
  }
  if (!hook->is_enabled || !store_.is_active(hook->bot)) {
    return refuse(Verdict::hook_disabled);
  }
  // Replies need no rate limit, because each one answers a message from a person.
  const RateLimit limit = command.is_reply() ? RateLimit{} : store_.integration_settings.get().bots;
  const auto budget = check_rate_limit(BudgetOwner(hook->id.value()), limit);
  if (!budget) {
    return refuse(budget.error());
  }
  if (const Verdict sent = send_hook_message(*hook, command); sent != Verdict::done) {
    return refuse(sent);
  }
  if (budget->has_value()) {
    store_.send_budgets.put(**budget);
  }
  if (command.key != 0) {
    store_.hooks.insert_key({position_, hook->id, command.key, command.request.content_digest}, now_ms());
  }
  return done({});
}

Verdict CommandExecutor::send_hook_message(const Hook& hook, const PostHookMessage& command) {
  SendMessage send{.request = command.request,
                   .principal = {.account = hook.bot},
                   .body = command.body,
                   .mentions = command.mentions};
  if (!command.is_reply()) {
    send.room = hook.room;
    const Verdict verdict = apply(send).verdict;
    // A bot's send fails with no_such_room whenever the bot is not a member of the room. Report the missing
    // membership instead, because that is the real cause.
    return verdict == Verdict::no_such_room ? Verdict::bot_not_in_room : verdict;
  }
  const auto question = store_.messages.find(command.answers);
  if (!question || !can_see(store_, hook.bot, question->location)) {
    return Verdict::no_such_message;
  }
  address_hook_reply(store_, *question, command.is_private, send);
  return apply(send).verdict;
}

}  // namespace parley::chat
