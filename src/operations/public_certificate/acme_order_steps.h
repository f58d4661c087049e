// The steps that obtain a certificate. They record their progress in the State (see state.h), which
// PublicCertificateTask saves after each step that changes it.
//
// Two rules ensure that a renewal yields only one certificate, even if two nodes act at once:
// - An order is finalized only after its URL and the certificate's key are stored in the State, and the ACME
//   server finalizes an order only once.
// - Once that key is stored, the order is never abandoned just because the server is unreachable or reports
//   an internal error. The server may already have issued the certificate, so a new order could yield a
//   second one.
#pragma once

#include "operations/public_certificate/step_context.h"

namespace parley::operations::public_certificate {

// Forgets everything about the previous ACME server when the settings name a different one. Only the
// certificate is kept, and stays in use until it is replaced.
void switch_server(StepContext& context);
// Creates the account's key, registers the account, updates its e-mail address, or creates the order,
// whichever is next.
void start_order(StepContext& context);
// Asks the server for the order's status, and does what that status calls for.
void advance_order(StepContext& context);
void check_renewal_window(StepContext& context);

}  // namespace parley::operations::public_certificate
