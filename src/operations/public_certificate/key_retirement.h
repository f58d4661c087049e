// The steps that make exposed keys useless (see state.h). With an ACME account's key, a lost machine could
// order further certificates for the domain. With a certificate's key, that machine could pose as the chat.
#pragma once

#include "operations/public_certificate/step_context.h"

namespace parley::operations::public_certificate {

// Stops using the current ACME account, drops its order, and marks the account for deactivation at the ACME
// server.
void retire_account(StepContext& context);
// Call this before replacing the current certificate. If the current ACME server issued that certificate, the
// function saves the certificate and its key in State::former. The key may be exposed already, or a later CA
// rotation may make it an exposed key. In both cases the cluster must revoke the certificate, and needs the
// saved copy to do so.
void remember_former_certificate(StepContext& context);
// Deactivates one ACME account whose key is exposed. If there is no such account, revokes one certificate
// that has been replaced and whose key is exposed.
void distrust_former_keys(StepContext& context);

}  // namespace parley::operations::public_certificate
