// The steps that make exposed keys useless (see state.h). With an ACME account's key, a lost machine could
// order further certificates for the domain. With a certificate's key, that machine could pose as the chat.
#pragma once

#include "operations/public_certificate/step_context.h"

namespace parley::operations::public_certificate {

// Stops using the current ACME account, and marks it for deactivation at the ACME server.
void retire_account(StepContext& context);
// Call this before replacing the current certificate. If the current ACME server issued that certificate, the
// function saves the certificate and its key in State::former. A key from before a CA rotation counts as
// exposed, and the saved copy then allows the cluster to revoke the certificate.
void remember_former_certificate(StepContext& context);
// Deactivates one exposed account, or revokes one exposed certificate that has been replaced.
void distrust_former_keys(StepContext& context);

}  // namespace parley::operations::public_certificate
