// The handlers of GetPreferences, SetConversationPreference and SetQuietHours.
#include <algorithm>

#include "service/auth/authorized_reads.h"
#include "service/auth/authorized_writes.h"
#include "service/auth/state_format_gate.h"
#include "service/encoding/api_conversion.h"
#include "service/handlers.h"
#include "service/request_validation.h"

namespace parley::service {
namespace {

base::Result<chat::QuietHours> check_quiet_hours(const v1::QuietHours& hours) {
  const auto check_minute = [](std::uint32_t minute, const std::string& field) {
    return check_field(minute < chat::QuietHours::kMinutesPerDay, field, "0 to 1439");
  };
  if (auto error = first_error(check_minute(hours.start_minute(), "quiet_hours.start_minute"),
                               check_minute(hours.end_minute(), "quiet_hours.end_minute"),
                               check_field(hours.start_minute() != hours.end_minute(),
                                           "quiet_hours.end_minute", "different from start_minute"),
                               check_time_zone("quiet_hours.time_zone", hours.time_zone()))) {
    return std::unexpected(*std::move(error));
  }
  return chat::QuietHours{hours.start_minute(), hours.end_minute(), hours.time_zone()};
}

}  // namespace

void get_preferences(const CallPtr<v1::GetPreferencesRequest, v1::GetPreferencesResponse>& call) {
  read_as_session(call, call->request().stale(),
                  [call](chat::Reader& reader, const chat::SessionInfo& caller, const node::AsOf& as_of) {
                    if (const auto preferences = reader.preferences(caller.account); !fail_if_error(
                            *call, check_format(*call, chat::StateFormat::v5_activity), preferences)) {
                      convert(*preferences, call->response());
                      call->succeed(as_of);
                    }
                  });
}

void set_conversation_preference(
    const CallPtr<v1::SetConversationPreferenceRequest, v1::SetConversationPreferenceResponse>& call) {
  const auto& request = call->request();
  if (fail_if_error(*call, check_id("conversation_id", request.conversation_id()),
                    check_field(v1::NotificationLevel_IsValid(request.level()), "level",
                                "NOTIFICATION_LEVEL_UNSPECIFIED, _ALL, _MENTIONS or _NOTHING"))) {
    return;
  }
  write_session_command(call, chat::SetConversationPreference{
                                  .conversation = chat::ConversationId(request.conversation_id()),
                                  .level = optional_if(request.has_level(),
                                                       static_cast<chat::NotificationLevel>(request.level())),
                                  .favorite = optional_if(request.has_favorite(), request.favorite())});
}

void set_quiet_hours(const CallPtr<v1::SetQuietHoursRequest, v1::SetQuietHoursResponse>& call) {
  if (!call->request().has_quiet_hours()) {
    write_session_command(call, chat::SetQuietHours{});
  } else if (auto hours = check_quiet_hours(call->request().quiet_hours()); !fail_if_error(*call, hours)) {
    write_session_command(call, chat::SetQuietHours{.quiet_hours = *std::move(hours)});
  }
}

}  // namespace parley::service
