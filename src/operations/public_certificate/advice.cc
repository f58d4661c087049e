#include "operations/public_certificate/advice.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

namespace parley::operations::public_certificate {
namespace {

std::string_view remedy_for_request(const acme::Error& error) {
  if (error.failure == outbound::FailureKind::untrusted) {
    return "Check this machine's clock and its package ca-certificates. For a private ACME server, set "
           "`acme-ca` to the file with its CA.";
  }
  if (error.failure) {
    return "Check that the ACME server is up and that this machine may connect to it, and check the settings "
           "`acme` and `outgoing-proxy`.";
  }
  const std::string& type = error.problem_type;
  if (type == "rateLimited" || error.http_status == 429) {
    return "The cluster waits until the server's rate limit allows another attempt.";
  }
  if (type == "invalidContact" || type == "unsupportedContact") {
    return "Correct or remove the setting `acme-email`.";
  }
  if (type == "rejectedIdentifier" || type == "unsupportedIdentifier") {
    return "Set `advertise-http` to a public domain that you control, or remove the setting `acme`.";
  }
  if (type == "caa") {
    return "Allow this certificate authority in the domain's CAA records in DNS.";
  }
  if (type == "externalAccountRequired") {
    return "Parley cannot use a server that requires external account binding (EAB), so set `acme` to "
           "another server.";
  }
  if (error.http_status >= 500) {
    return "The ACME server has a problem of its own, so the cluster retries.";
  }
  return "If the error persists, check the setting `acme`.";
}

std::string remedy_for_validation(const std::string& domain, const acme::Challenge& challenge) {
  const std::string type = challenge.problem ? challenge.problem->type : "";
  if (type == "caa") {
    return std::string(remedy_for_request({.problem_type = type}));
  }
  if (type == "dns") {
    return fmt::format("Create public DNS records (A or AAAA) for {} with the nodes' addresses.", domain);
  }
  return fmt::format(
      "Check that every DNS record (A and AAAA) of {} has the address of a running node, and that port {} "
      "there is open to the internet and reaches Parley directly.",
      domain, challenge.type == acme::kHttpChallenge ? 80 : 443);
}

}  // namespace

std::string explain_failed_request(std::string_view action, const acme::Error& error) {
  return fmt::format("Could not {}: {}. {}", action, error.message, remedy_for_request(error));
}

std::string explain_failed_validation(const std::string& domain, const acme::Challenge& challenge,
                                      const NodeSurvey& survey) {
  std::string text = fmt::format("The ACME server could not validate {} ({}): {}. {}", domain, challenge.type,
                                 challenge.problem ? challenge.problem->detail : "it gave no reason",
                                 remedy_for_validation(domain, challenge));
  for (const base::NodeId node : survey.silent) {
    text += fmt::format(" Node {} does not respond: start it, or remove its address from DNS.", node.value());
  }
  for (const base::NodeId node : survey.not_configured) {
    text += fmt::format(" Node {} does not have the setting `acme` for this domain, so it cannot answer.",
                        node.value());
  }
  return text;
}

std::string format_utc(std::int64_t unix_s) {
  return fmt::format("{:%Y-%m-%d %H:%M:%S} UTC", fmt::gmtime(static_cast<std::time_t>(unix_s)));
}

}  // namespace parley::operations::public_certificate
