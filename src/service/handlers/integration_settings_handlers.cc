// The handlers of GetIntegrationSettings, SetPushEnabled and SetRateLimits.
#include <string>
#include <utility>

#include "chat/model/integration_types.h"
#include "service/auth/authorized_reads.h"
#include "service/auth/authorized_writes.h"
#include "service/handlers.h"
#include "service/handlers/integration_calls.h"

namespace parley::service {
namespace {

base::Result<chat::RateLimit> check_rate_limit(const std::string& field, const v1::RateLimit& limit) {
  if (auto error = first_error(
          check_field(limit.per_minute() <= chat::kMaxRateLimit, field + ".per_minute", "at most 1000000"),
          check_field(limit.burst() <= chat::kMaxRateLimit, field + ".burst", "at most 1000000"))) {
    return std::unexpected(*std::move(error));
  }
  const bool has_own_burst = limit.per_minute() != 0 && limit.burst() != 0;
  return chat::RateLimit{limit.per_minute(), has_own_burst ? limit.burst() : limit.per_minute()};
}

void fill_rate_limit(const chat::RateLimit& limit, v1::RateLimit& out) {
  out.set_per_minute(limit.per_minute);
  out.set_burst(limit.burst);
}

}  // namespace

void get_integration_settings(
    const CallPtr<v1::GetIntegrationSettingsRequest, v1::GetIntegrationSettingsResponse>& call) {
  read_as_admin(call, [call](chat::Reader& reader, const node::AsOf& as_of) {
    if (const auto settings = reader.integration_settings(); !fail_if_error(*call, settings)) {
      call->response().set_push_enabled(settings->is_push_enabled);
      fill_rate_limit(settings->bots, *call->response().mutable_bots());
      fill_rate_limit(settings->people, *call->response().mutable_people());
      call->succeed(as_of);
    }
  });
}

void set_push_enabled(const CallPtr<v1::SetPushEnabledRequest, v1::SetPushEnabledResponse>& call) {
  write_admin_command(call, chat::SetPushEnabled{.enabled = call->request().enabled()});
}

void set_rate_limits(const CallPtr<v1::SetRateLimitsRequest, v1::SetRateLimitsResponse>& call) {
  const auto& request = call->request();
  const auto bots = check_rate_limit("bots", request.bots());
  const auto people = check_rate_limit("people", request.people());
  if (!fail_if_error(*call, bots, people)) {
    write_admin_command(call, chat::SetRateLimits{.bots = optional_if(request.has_bots(), *bots),
                                                  .people = optional_if(request.has_people(), *people)});
  }
}

}  // namespace parley::service
