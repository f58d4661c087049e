// Applies the commands for push subscriptions. One of them, EndReceiver, can also disable a hook.
#include "chat/apply/command_executor.h"

namespace parley::chat {

CommandResult CommandExecutor::apply(const SubscribePush& command) {
  if (!store_.integration_settings.get().is_push_enabled) {
    return refuse(Verdict::push_disabled);
  }
  const Principal& caller = command.principal;
  const auto own = store_.subscriptions.of_session(caller.session);
  // The web app subscribes again whenever it starts, so this is the usual case.
  if (own && own->target == command.target) {
    return done(caller.account);
  }
  // An updated subscription keeps its id, so that the pushes that are waiting for it are still delivered.
  const SubscriptionId id = own ? own->id : SubscriptionId(position_.value());
  const SubscriptionId same_endpoint = store_.subscriptions.with_endpoint(command.target.endpoint);
  if (!own && same_endpoint.is_none() && store_.subscriptions.count() >= limits_.max_subscriptions) {
    return refuse(Verdict::too_many_subscriptions);
  }
  // If another session has the same endpoint, that session was opened earlier in the same browser. The
  // browser must stop receiving that session's pushes, which may be for another person.
  if (!same_endpoint.is_none() && same_endpoint != id) {
    erase_subscription(same_endpoint);
  }
  store_.subscriptions.put({id, position_, caller.account, caller.session, command.target});
  store_.integration_settings.set_receivers_version(position_);
  return done(caller.account);
}

CommandResult CommandExecutor::apply(const UnsubscribePush& command) {
  erase_subscription_of(command.principal.session);
  return done(command.principal.account);
}

CommandResult CommandExecutor::apply(const EndReceiver& command) {
  if (const auto subscription = store_.subscriptions.find(command.receiver);
      subscription && subscription->version == command.version) {
    erase_subscription(subscription->id);
  } else if (auto hook = store_.hooks.find(command.receiver); hook && hook->version == command.version &&
                                                              hook->kind != HookKind::incoming &&
                                                              hook->is_enabled) {
    hook->is_enabled = false;
    put_hook(*hook);
    append_bot_audit_entry(AuditAction::hook_gone, {}, hook->bot, hook->id.value());
  }
  return done({});
}

CommandResult CommandExecutor::apply(const SetPushEnabled& command) {
  if (!may_administer(command.principal)) {
    return refuse(Verdict::not_admin);
  }
  if (store_.integration_settings.get().is_push_enabled != command.enabled) {
    store_.integration_settings.set_push_enabled(command.enabled);
    append_audit_entry(command.enabled ? AuditAction::enabled_push : AuditAction::disabled_push,
                       actor_of(command), {});
  }
  return done(actor_of(command));
}

std::size_t CommandExecutor::erase_subscription_of(const SessionHash& session) {
  const auto subscription = store_.subscriptions.of_session(session);
  if (!subscription) {
    return 0;
  }
  erase_subscription(subscription->id);
  return 1;
}

void CommandExecutor::erase_subscription(SubscriptionId id) {
  store_.subscriptions.erase(id);
  store_.integration_settings.set_receivers_version(position_);
}

}  // namespace parley::chat
