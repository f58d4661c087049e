// The commands for Web Push. chat/commands/command.h explains the parts of a command.
#pragma once

#include <cstdint>
#include <optional>

#include "chat/commands/common_fields.h"
#include "chat/commands/field_list.h"
#include "chat/model/access_types.h"
#include "chat/model/integration_types.h"
#include "chat/model/types.h"

namespace parley::chat {

// Creates or updates the push subscription of the principal's session.
struct SubscribePush {
  static constexpr std::uint32_t kNumber = 55;
  static constexpr StateFormat kSinceFormat = StateFormat::v7_integrations;

  RequestKey request;
  Principal principal;
  PushTarget target;

  using Fields = FieldList<Field<1, &SubscribePush::request>, Field<2, &SubscribePush::principal>,
                           Field<3, &SubscribePush::target>>;
  bool operator==(const SubscribePush&) const = default;
};

// Deletes the push subscription of the principal's session, if it has one.
struct UnsubscribePush {
  static constexpr std::uint32_t kNumber = 56;
  static constexpr StateFormat kSinceFormat = StateFormat::v7_integrations;

  RequestKey request;
  Principal principal;

  using Fields = FieldList<Field<1, &UnsubscribePush::request>, Field<2, &UnsubscribePush::principal>>;
  bool operator==(const UnsubscribePush&) const = default;
};

// Deletes a subscription or disables a hook. A node proposes this command when a push service or a hook's
// server has responded that the URL is gone for good, or when a subscription is bound to a replaced VAPID
// key.
struct EndReceiver {
  static constexpr std::uint32_t kNumber = 57;
  static constexpr StateFormat kSinceFormat = StateFormat::v7_integrations;

  RequestKey request;
  ReceiverId receiver;
  // The version that the subscription or hook had when the node sent its HTTP request. If the version has
  // changed since, the response may concern an earlier URL, so the command has no effect.
  Position version;

  using Fields = FieldList<Field<1, &EndReceiver::request>, Field<2, &EndReceiver::receiver>,
                           Field<3, &EndReceiver::version>>;
  bool operator==(const EndReceiver&) const = default;
};

// Turns push on or off for the whole chat. The subscriptions are kept while push is off.
struct SetPushEnabled {
  static constexpr std::uint32_t kNumber = 58;
  static constexpr StateFormat kSinceFormat = StateFormat::v7_integrations;

  RequestKey request;
  std::optional<Principal> principal;  // An admin. Absent if the command comes from the operator.
  Origin origin;
  bool enabled = false;

  using Fields = FieldList<Field<1, &SetPushEnabled::request>, Field<2, &SetPushEnabled::principal>,
                           Field<3, &SetPushEnabled::origin>, Field<4, &SetPushEnabled::enabled>>;
  bool operator==(const SetPushEnabled&) const = default;
};

}  // namespace parley::chat
