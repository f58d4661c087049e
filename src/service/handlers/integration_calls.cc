#include "service/handlers/integration_calls.h"

namespace parley::service {

base::Result<IntegrationsApi*> integrations_of(const CallBase& call) {
  // A call can still be running after the Service has stopped. The IntegrationsApi may have been destroyed by
  // then, so it must not be used.
  if (call.service().stopping) {
    return std::unexpected(shutting_down());
  }
  IntegrationsApi* const integrations = call.service().options.integrations;
  if (integrations == nullptr) {
    return std::unexpected(base::refused(base::Code::unimplemented, "NO_OPERATIONS",
                                         "This node was started without the operations service."));
  }
  return integrations;
}

base::Result<void> check_outgoing_url(const CallBase& call, const std::string& field,
                                      const std::string& url) {
  const auto integrations = integrations_of(call);
  if (!integrations) {
    return std::unexpected(integrations.error());
  }
  const auto checked = (*integrations)->check_url(url);
  if (checked) {
    return {};
  }
  auto error = base::refused(base::Code::invalid_argument, "INVALID_URL",
                             "This address cannot be used: " + checked.error());
  error.field = field;
  error.limit = "an https:// URL with a public or allowed address";
  return std::unexpected(std::move(error));
}

}  // namespace parley::service
