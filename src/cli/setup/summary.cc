#include "cli/setup/summary.h"

#include <fmt/format.h>

#include <array>
#include <sstream>

#include "base/text/terminal_escaping.h"
#include "cli/terminal/output.h"

namespace parley::cli::setup {
namespace {

constexpr std::size_t kLabelColumns = 13;

void add_paragraph(std::vector<std::string>& lines, std::string_view label, const std::string& text,
                   std::size_t columns) {
  lines.push_back(fmt::format("{:<{}}", label, kLabelColumns - 1));
  std::istringstream words(base::escape_line(text));
  for (std::string word; words >> word;) {
    if (lines.back().size() >= kLabelColumns && lines.back().size() + 1 + word.size() > columns) {
      lines.emplace_back(kLabelColumns - 1, ' ');
    }
    lines.back() += " " + word;
  }
}

bool is_own_node_voter(const NodeState& node) {
  const MemberState* const self = node.find(node.id);
  return self != nullptr && self->is_voter;
}

std::string describe_membership(const NodeState& node) {
  if (node.members.size() == 1) {
    return "This is the only node. To survive the loss of a machine, add two more with `parley cluster "
           "invite`.";
  }
  if (node.members.size() == 2) {
    return fmt::format(
        "This is node {}, in a cluster of 2 nodes. The second node has a full copy of the chat, but stays a "
        "learner (it does not vote) until a third joins, because two voters tolerate no failure. "
        "Add a third with `parley cluster invite`.",
        node.id.value());
  }
  return fmt::format("This is node {}, {} of a cluster of {} nodes.", node.id.value(),
                     is_own_node_voter(node) ? "a full member" : "a learner", node.members.size());
}

std::string describe_certificate(const Summary& summary) {
  const PublicCertificateState& ordered = summary.public_certificate;
  switch (summary.certificate_source) {
    case CertificateSource::none:
      return "None, because the node does not use TLS.";
    case CertificateSource::file:
      return "From your own certificate file, which you must renew on each machine.";
    case CertificateSource::private_ca:
      return fmt::format(
          "From the cluster's private CA{}. Browsers show a warning until you install {} on the "
          "device as a trusted CA.",
          summary.why_private_ca.empty() ? "" : ", because " + summary.why_private_ca, summary.ca_file);
    case CertificateSource::acme:
      break;
  }
  if (ordered.is_issued && summary.uses_acme_staging) {
    return "Issued by Let's Encrypt's staging server, so browsers show a warning. For a trusted certificate, "
           "run `parley setup --acme letsencrypt` on every machine.";
  }
  if (ordered.is_issued) {
    return "Issued through ACME. It is renewed automatically.";
  }
  if (summary.is_rehearsal) {
    return "From the cluster's private CA, because a rehearsal orders no certificate.";
  }
  // An error from the node already says what to do, so general advice is given only if there is no error.
  const std::string cause =
      ordered.last_error.empty()
          ? "The domain must lead to this machine, and port 443 must be open to the internet."
          : ordered.last_error + (ordered.last_error.ends_with('.') ? "" : ".");
  const bool knows_retry = !ordered.last_error.empty() && !ordered.next_attempt.empty();
  return fmt::format(
      "Not issued yet. {} The chat works meanwhile, but browsers show a warning. Parley tries again "
      "by itself{}, and `parley cluster doctor` shows the result.",
      cause, knows_retry ? " at " + ordered.next_attempt : "");
}

std::string describe_backup_location(const Summary& summary) {
  if (summary.is_backup_folder_unreachable) {
    return fmt::format(
        "They will fail, because the node's user may not enter one of the parent folders of {}. Change that "
        "folder's permissions, or choose another location with `parley setup --backup-to LOCATION`.",
        summary.backup_location);
  }
  std::string text =
      fmt::format("Automatic and {}, to {}.", summary.backup_key_file.empty() ? "not encrypted" : "encrypted",
                  summary.backup_location);
  if (summary.is_backup_location_default) {
    text +=
        " They stay on this machine, and are lost if its disk fails. Keep a copy on another machine, or "
        "choose another location with `parley setup --backup-to LOCATION`.";
  } else if (!summary.backup_location.contains("://")) {
    text += " Keep a copy on another machine.";
  } else if (!summary.is_rehearsal) {
    text +=
        " This command has not tested whether the node can write to that bucket. Check that with `parley "
        "cluster backups now`.";
  }
  return text;
}

std::string describe_backups(const Summary& summary) {
  if (summary.backup_location.empty()) {
    return "Off. Turn them on with `parley setup --backup-to LOCATION`.";
  }
  std::string text = describe_backup_location(summary);
  if (summary.has_new_backup_key) {
    text += fmt::format(" Copy the key {} to a safe place now, because no backup can be restored without it.",
                        summary.backup_key_file);
  }
  return text;
}

std::string describe_background_process(const Summary& summary) {
  return fmt::format(
      "Without systemd, nothing starts the node at boot or after a crash. Run `parley setup` again to start "
      "it. To stop it, {}.",
      summary.node_process > 0 ? fmt::format("run `kill {}`", summary.node_process)
                               : "send SIGTERM to the process parleyd");
}

}  // namespace

std::vector<std::string> format_summary(const Summary& summary, std::size_t columns) {
  std::vector<std::string> lines = {fmt::format("Parley is running at {}{}", summary.url,
                                                summary.has_changed ? "" : " (the settings are unchanged)"),
                                    ""};
  add_paragraph(lines, "Cluster:", describe_membership(summary.node), columns);
  add_paragraph(lines, "Certificate:", describe_certificate(summary), columns);
  add_paragraph(lines, "Backups:", describe_backups(summary), columns);
  if (summary.is_rehearsal) {
    add_paragraph(lines, "Rehearsal:",
                  "This restored chat sends no pushes or webhook calls, and neither writes nor deletes "
                  "backups. If it is to replace the original, run `parley cluster confirm-restore`.",
                  columns);
  }
  if (!summary.starts_at_boot) {
    add_paragraph(lines, "Service:", describe_background_process(summary), columns);
  }
  return lines;
}

std::string summary_json(const Summary& summary) {
  constexpr std::array kSources = {"none", "private-ca", "file", "acme"};
  const bool is_waiting =
      summary.certificate_source == CertificateSource::acme && !summary.public_certificate.is_issued;
  return fmt::format(
      R"({{"url":{},"nodeId":{},"members":{},"voter":{},"changed":{},"rehearsal":{},"adminLink":{},)"
      R"("certificate":{{"source":"{}","pending":{},"problem":{},"authority":{}}},)"
      R"("backups":{{"location":{},"keyFile":{}}}}})",
      json_string(summary.url), summary.node.id.value(), summary.node.members.size(),
      is_own_node_voter(summary.node), summary.has_changed, summary.is_rehearsal,
      json_string(summary.admin_link), kSources.at(static_cast<std::size_t>(summary.certificate_source)),
      is_waiting, json_string(summary.public_certificate.last_error), json_string(summary.ca_file),
      json_string(summary.backup_location), json_string(summary.backup_key_file));
}

}  // namespace parley::cli::setup
