// Tells from a node's health findings whether the cluster can decrypt its keys for push, webhooks and logins.
#pragma once

#include <algorithm>

#include "health/delivery_diagnosis.h"
#include "parley/v1/api.pb.h"

namespace parley::cli {

// health::diagnose_delivery() reports unreadable keys as an error, and all its other findings are less
// severe.
[[nodiscard]] inline bool reports_unreadable_keys(const v1::GetHealthResponse& response) {
  return std::ranges::any_of(response.findings(), [](const v1::Finding& finding) {
    return finding.severity() == v1::SEVERITY_ERROR &&
           (finding.subject() == health::kPushSubject || finding.subject() == health::kWebhooksSubject);
  });
}

}  // namespace parley::cli
