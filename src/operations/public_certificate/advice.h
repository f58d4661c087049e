// Turns failures into messages for the operator. Each message says what happened and what to do.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "acme/types.h"
#include "operations/public_certificate/node_survey.h"

namespace parley::operations::public_certificate {

// Returns the operator's message for a failed request to the ACME server. `action` completes the sentence
// "Could not …", as in "order a certificate".
[[nodiscard]] std::string explain_failed_request(std::string_view action, const acme::Error& error);
[[nodiscard]] std::string explain_failed_validation(const std::string& domain,
                                                    const acme::Challenge& challenge,
                                                    const NodeSurvey& survey);

// Returns a time such as "2027-01-15 08:00:00 UTC".
[[nodiscard]] std::string format_utc(std::int64_t unix_s);

}  // namespace parley::operations::public_certificate
