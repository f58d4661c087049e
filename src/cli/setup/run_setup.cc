#include "cli/setup/run_setup.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/setup/backup_key_check.h"
#include "cli/setup/inspection.h"
#include "cli/setup/installation.h"
#include "cli/setup/post_start_steps.h"

namespace parley::cli::setup {
namespace {

base::Result<Plan> make_checked_plan(const Request& request, const Machine& machine) {
  auto plan = make_plan(request, machine);
  for (const auto check : {check_backup_key, check_ports}) {
    if (const auto checked = plan ? check(request, machine, *plan) : base::Result<void>(); !checked) {
      return std::unexpected(checked.error());
    }
  }
  return plan;
}

void announce_acme_terms(const Request& request, const Plan& plan, const Reporter& reporter) {
  const std::string acme = value_of(plan.settings, "acme");
  if (request.join || acme.empty() || !plan.changes.contains("acme")) {
    return;
  }
  reporter.begin_step(
      acme.starts_with("letsencrypt")
          ? "Using Let's Encrypt, which means accepting its terms at https://letsencrypt.org/repository/ "
            "(--no-acme avoids that)"
          : fmt::format("Using the ACME server {}, which means accepting its terms (--no-acme avoids that)",
                        acme));
}

std::unexpected<base::Error> before_any_change(base::Error error) {
  error.message += ".\nNothing was changed.";
  return std::unexpected(std::move(error));
}

}  // namespace

base::Result<Summary> run_setup(Request request, Machine machine, const Reporter& reporter) {
  inspect_network(request, machine);
  // For a join, the plan is made twice: before contacting the inviter, and again afterwards. Contacting the
  // inviter uses up the join token, which then works for no other machine. The first plan finds problems on
  // this machine while the token is still unused.
  auto plan = make_checked_plan(request, machine);
  std::optional<tls::CertificateAuthority> cluster_ca;
  if (plan && plan->data_step == DataStep::join) {
    reporter.begin_step("Contacting the cluster at " + base::to_string(request.join->inviter));
    auto received = contact_inviter(request, machine);
    if (!received) {
      return before_any_change(received.error());
    }
    cluster_ca = *std::move(received);
    plan = make_checked_plan(request, machine);
  }
  if (!plan) {
    return before_any_change(plan.error());
  }
  std::ranges::for_each(plan->warnings, reporter.warn);
  if (plan->data_step == DataStep::join) {
    std::ranges::for_each(check_members_reachable(*plan), reporter.warn);
  }
  if (request.restore && plan->data_step != DataStep::restore) {
    reporter.warn({"ALREADY_RESTORED", fmt::format("this chat was restored from {} before, and is kept; add "
                                                   "--start-over to restore it again",
                                                   request.restore->location)});
  }
  announce_acme_terms(request, *plan, reporter);
  if (const auto installed = install(request, machine, *plan, cluster_ca, reporter); !installed) {
    return std::unexpected(installed.error());
  }
  return complete_setup(request, machine, *plan, reporter);
}

}  // namespace parley::cli::setup
