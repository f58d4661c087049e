// The steps that make exposed keys useless (see state.h). With an account's key, a lost machine could order
// further certificates for the domain. With a certificate's key, it could pose as the chat.
#pragma once

#include "operations/public_certificate/step_context.h"

namespace parley::operations::public_certificate {

// Stops using the account, and marks it for deactivation.
void retire_account(StepContext& context);
// Keeps the current certificate's key after its replacement, in case a CA rotation exposes it.
void remember_former_certificate(StepContext& context);
// Deactivates one exposed account, or revokes one exposed certificate that has been replaced.
void distrust_former_keys(StepContext& context);

}  // namespace parley::operations::public_certificate
