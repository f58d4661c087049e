// Uses a node's health findings to determine whether the cluster can decrypt its keys for push, webhooks and
// logins, and whether ConfirmRestore has replaced those keys.
#pragma once

#include <cstdint>

#include "health/delivery_diagnosis.h"
#include "parley/v1/api.pb.h"

namespace parley::cli {

enum class KeyState : std::uint8_t {
  unknown,       // The call for the findings failed.
  not_reported,  // No finding covers the keys. Either the cluster has no keys, or no leader has responded.
  readable,
  unreadable,
};

// health::diagnose_delivery() reports unreadable keys as an error, and all its other findings are less
// severe.
[[nodiscard]] inline KeyState key_state_of(const v1::GetHealthResponse& response) {
  KeyState state = KeyState::not_reported;
  for (const v1::Finding& finding : response.findings()) {
    if (finding.subject() == health::kPushSubject || finding.subject() == health::kWebhooksSubject) {
      if (finding.severity() == v1::SEVERITY_ERROR) {
        return KeyState::unreadable;
      }
      state = KeyState::readable;
    }
  }
  return state;
}

// What a call of ConfirmRestore did to the keys.
enum class KeyChange : std::uint8_t { none, replaced, still_unreadable, unknown };

// The text of the warning KEYS_NOT_CHECKED, which reports KeyChange::unknown.
inline constexpr const char* kKeysNotCheckedWarning =
    "this command could not check whether the cluster had to replace its keys for push, webhooks and logins; "
    "the node's log has a warning if it did";
// The text of the warning KEYS_UNREADABLE, which reports KeyChange::still_unreadable.
inline constexpr const char* kKeysUnreadableWarning =
    "this cluster still cannot decrypt its keys for push, webhooks and logins. To recover the keys, "
    "follow the advice of parley cluster doctor. To replace them, wait for the end of any CA rotation, and "
    "then run parley cluster confirm-restore on this node.";

// ConfirmRestore replaces unreadable keys, but its response does not say so. This function infers the change
// from the state of the keys before and after the call.
[[nodiscard]] inline KeyChange infer_key_change(KeyState before, KeyState after) {
  if (after == KeyState::unreadable) {
    return KeyChange::still_unreadable;
  }
  if (before == KeyState::unreadable && after == KeyState::readable) {
    return KeyChange::replaced;
  }
  const bool has_no_keys = before == KeyState::not_reported && after == KeyState::not_reported;
  return before == KeyState::readable || has_no_keys ? KeyChange::none : KeyChange::unknown;
}

}  // namespace parley::cli
