// The structs that occur as fields of commands, with their field lists.
#pragma once

#include <cstdint>

#include "base/request_id.h"
#include "chat/commands/field_list.h"
#include "chat/model/access_types.h"
#include "chat/model/activity_types.h"
#include "chat/model/integration_types.h"
#include "chat/model/room_types.h"
#include "chat/model/types.h"

namespace parley::chat {

// Identifies a write, so that a retry can be recognized (docs/api.md, Retries). The digest covers the
// request's content without passwords (chat/commands/request_digest.h). Reusing an id with a different digest
// is refused with INVALID_ARGUMENT.
struct RequestKey {
  base::RequestId id;
  std::uint64_t content_digest = 0;

  using Fields = FieldList<Field<1, &RequestKey::id>, Field<2, &RequestKey::content_digest>>;
  bool operator==(const RequestKey&) const = default;
};

// The account and session on whose behalf a command runs. The state machine checks the session again when it
// applies the command (rule 4). For a bot, `session` is the hash of one of the bot's tokens.
struct Principal {
  AccountId account;
  SessionHash session;

  using Fields = FieldList<Field<1, &Principal::account>, Field<2, &Principal::session>>;
  bool operator==(const Principal&) const = default;
};

// Commands also contain these structs from chat/model. The FieldsOf specializations list their fields, with
// the numbers under which they are encoded.
template <>
struct FieldsOf<Origin> {
  using Fields = FieldList<Field<1, &Origin::address>, Field<2, &Origin::network>, Field<3, &Origin::device>,
                           Field<4, &Origin::format>>;
};
template <>
struct FieldsOf<AccountRef> {
  using Fields = FieldList<Field<1, &AccountRef::name>, Field<2, &AccountRef::id>>;
};
template <>
struct FieldsOf<NormalizedName> {
  using Fields = FieldList<Field<1, &NormalizedName::shown>, Field<2, &NormalizedName::key>>;
};
template <>
struct FieldsOf<FileMetadata> {
  using Fields = FieldList<Field<1, &FileMetadata::name>, Field<2, &FileMetadata::media_type>,
                           Field<3, &FileMetadata::size_bytes>, Field<4, &FileMetadata::width>,
                           Field<5, &FileMetadata::height>, Field<6, &FileMetadata::preview_bytes>>;
};
template <>
struct FieldsOf<Mentions> {
  using Fields = FieldList<Field<1, &Mentions::names>, Field<2, &Mentions::all>, Field<3, &Mentions::here>,
                           Field<4, &Mentions::online>>;
};
template <>
struct FieldsOf<QuietHours> {
  using Fields = FieldList<Field<1, &QuietHours::start_minute>, Field<2, &QuietHours::end_minute>,
                           Field<3, &QuietHours::time_zone>>;
};
template <>
struct FieldsOf<RateLimit> {
  using Fields = FieldList<Field<1, &RateLimit::per_minute>, Field<2, &RateLimit::burst>>;
};
template <>
struct FieldsOf<PushTarget> {
  using Fields = FieldList<Field<1, &PushTarget::endpoint>, Field<2, &PushTarget::public_key>,
                           Field<3, &PushTarget::auth_secret>, Field<4, &PushTarget::server_key>,
                           Field<5, &PushTarget::app_url>, Field<6, &PushTarget::time_zone>,
                           Field<7, &PushTarget::hides_text>>;
};

}  // namespace parley::chat
