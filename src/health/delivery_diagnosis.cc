#include "health/delivery_diagnosis.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "base/text/count_with_noun.h"

namespace parley::health {
namespace {

constexpr std::size_t kMaxReportedHooks = 5;
// A dropped delivery is reported for this long.
constexpr std::int64_t kDropWarning_s = 24LL * 3600;

std::string with_cause(const std::string& description, const std::string& cause) {
  return cause.empty() ? description : description + ": " + cause;
}

// Returns the subject for a finding that concerns both pushes and hooks.
std::string shared_delivery_subject(const DeliveryState& state) {
  const bool is_about_hooks = !state.failing_hooks.empty() || (state.hooks > 0 && state.subscriptions == 0);
  return std::string(is_about_hooks ? kWebhooksSubject : kPushSubject);
}

// Returns a remark if the VAPID key and the root key are stored unencrypted, as they are in a cluster without
// TLS. Running without TLS is the operator's choice and not a fault, so the caller appends the remark to an
// `ok` finding instead of reporting a warning.
std::string remark_about_keys(const DeliveryState& state) {
  return state.keys == DeliveryState::Keys::unsealed
             ? "; the signing keys are not encrypted in the data folders, because the cluster accepts "
               "connections without TLS"
             : "";
}

void add_push_findings(const DeliveryState& state, std::vector<Finding>& findings) {
  const std::string subject(kPushSubject);
  const std::string devices = base::count_with_noun(state.subscriptions, "device");
  if (state.failing_subscriptions > 0) {
    findings.push_back(
        {subject, Health::warning,
         with_cause(fmt::format("pushes to {} of {} are failing", state.failing_subscriptions, devices),
                    state.push_problem),
         "see the errors with parley admin push --failures, and check that every node can reach the "
         "internet; "
         "the leader tries again for 24 hours",
         "parley admin push --failures"});
  } else {
    findings.push_back({subject, Health::ok,
                        fmt::format("{} {} subscribed{}", devices, state.subscriptions == 1 ? "is" : "are",
                                    remark_about_keys(state))});
  }
  if (state.has_placeholder_contact && state.subscriptions > 0) {
    findings.push_back({subject, Health::warning,
                        "pushes carry a placeholder as the sender's contact address, so a push service may "
                        "reject them",
                        "set push-contact to your e-mail address on every node, and restart the nodes"});
  }
}

void add_hook_findings(const DeliveryState& state, std::vector<Finding>& findings) {
  const std::string subject(kWebhooksSubject);
  if (state.failing_hooks.empty()) {
    findings.push_back(
        {subject, Health::ok,
         fmt::format("the chat has {}, and no call is failing{}",
                     base::count_with_noun(state.hooks, "outgoing hook"), remark_about_keys(state))});
    return;
  }
  const std::size_t reported = std::min(state.failing_hooks.size(), kMaxReportedHooks);
  for (const DeliveryState::FailingHook& hook : std::span(state.failing_hooks).first(reported)) {
    const std::string command = fmt::format("parley admin hook deliveries {}", hook.id);
    findings.push_back(
        {subject, Health::warning,
         with_cause(fmt::format("calls of hook {} are failing", hook.id), hook.problem),
         fmt::format("see the errors with {}, and repair the receiver; the leader tries again for 24 hours, "
                     "but discards the waiting calls if you disable the hook",
                     command),
         command});
  }
  if (const std::size_t more = state.failing_hooks.size() - reported; more > 0) {
    findings.push_back({subject, Health::warning,
                        fmt::format("calls of {} are failing too", base::count_with_noun(more, "more hook")),
                        "check that every node can reach the hooks' URLs", "parley admin hook list"});
  }
}

}  // namespace

std::vector<Finding> diagnose_delivery(const DeliveryState& state, std::int64_t now_unix_s) {
  if (state.keys == DeliveryState::Keys::absent && state.subscriptions == 0 && state.hooks == 0) {
    return {};
  }
  // In the next two cases nothing is sent, so report the cause instead of its effects.
  if (state.keys == DeliveryState::Keys::unreadable) {
    return {
        {shared_delivery_subject(state), Health::wrong,
         "this cluster cannot decrypt its keys for push and webhooks, so it sends no pushes and calls no "
         "hooks",
         "put back the TLS folder or the backup key that was in use when the restored backup was made, and "
         "restart the nodes; if both are lost, run parley cluster confirm-restore to create new keys; after "
         "that, the secrets of outgoing hooks, authenticator apps and single sign-on must be set up again"}};
  }
  if (state.is_rehearsal) {
    return {
        {shared_delivery_subject(state), Health::warning,
         "this cluster was restored or recovered and counts as a rehearsal, so it sends no pushes, calls no "
         "hooks and refuses single sign-on",
         "if it replaces the original cluster, run parley cluster confirm-restore",
         "parley cluster confirm-restore"}};
  }
  std::vector<Finding> findings;
  if (state.subscriptions > 0 || state.hooks == 0) {
    add_push_findings(state, findings);
  }
  if (state.hooks > 0) {
    add_hook_findings(state, findings);
  }
  if (state.last_expired_unix_s != 0 && now_unix_s - state.last_expired_unix_s < kDropWarning_s) {
    findings.push_back(
        {shared_delivery_subject(state), Health::warning,
         fmt::format(
             "within the last day, a push or a hook's call was dropped after 24 hours of waiting; in total, "
             "receivers have missed {}",
             base::count_with_noun(state.expired, "message")),
         "repair or remove the receivers that are failing; this warning ends a day after the last drop"});
  }
  return findings;
}

}  // namespace parley::health
