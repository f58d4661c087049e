#include "operations/health/api_messages.h"

#include <utf8proc.h>

#include <algorithm>
#include <cmath>

namespace parley::operations {
namespace {

v1::Severity severity_of(health::Health level) {
  switch (level) {
    case health::Health::ok:
      return v1::SEVERITY_OK;
    case health::Health::warning:
      return v1::SEVERITY_WARNING;
    case health::Health::wrong:
      break;
  }
  return v1::SEVERITY_ERROR;
}

}  // namespace

std::string to_valid_utf8(std::string_view text) {
  std::string valid;
  while (!text.empty()) {
    utf8proc_int32_t code_point = 0;
    const auto length = utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(text.data()),
                                         std::ssize(text), &code_point);
    const std::size_t used = length > 0 ? static_cast<std::size_t>(length) : 1;
    valid += length > 0 ? text.substr(0, used) : "\uFFFD";
    text.remove_prefix(used);
  }
  return valid;
}

v1::Finding to_message(const health::Finding& finding) {
  v1::Finding out;
  out.set_subject(finding.subject);
  out.set_severity(severity_of(finding.health));
  out.set_description(to_valid_utf8(finding.description));
  out.set_remedy(to_valid_utf8(finding.remedy));
  out.set_command(to_valid_utf8(finding.command));
  return out;
}

v1::NodeHealth to_message(const health::NodeObservation& node, std::int64_t now_unix_s) {
  v1::NodeHealth out;
  out.set_node_id(node.id);
  if (const auto& report = node.report) {
    out.set_responded(true);
    out.set_version(to_valid_utf8(report->version));
    out.set_disk_free_bytes(static_cast<std::uint64_t>(report->free_bytes.value_or(0)));
    out.set_disk_total_bytes(static_cast<std::uint64_t>(report->total_bytes.value_or(0)));
    if (report->certificate_left_s) {
      out.mutable_certificate_expires_at()->set_seconds(now_unix_s +
                                                        std::llround(*report->certificate_left_s));
    }
  }
  return out;
}

v1::BackupStatus to_message(const BackupStatus& status) {
  v1::BackupStatus out;
  out.set_location(to_valid_utf8(status.location));
  out.set_interval_seconds(status.interval_s);
  out.set_last_good_name(status.last_good_name);
  if (status.last_good_unix_s != 0) {
    out.mutable_last_good_at()->set_seconds(status.last_good_unix_s);
  }
  out.set_last_good_node_id(status.last_good_node.value());
  out.set_last_good_written_bytes(status.last_good_written_bytes);
  if (status.next_unix_s != 0) {
    out.mutable_next_at()->set_seconds(status.next_unix_s);
  }
  out.set_running_node_id(status.running_node.value());
  out.set_last_error(to_valid_utf8(status.last_error));
  out.set_finished_attempts(status.finished_attempts);
  out.set_encrypted(status.is_encrypted);
  out.set_warning(to_valid_utf8(status.warning));
  for (const BackupPlace& place : status.places) {
    v1::BackupPlace& added = *out.add_places();
    added.set_node_id(place.node.value());
    added.set_location(to_valid_utf8(place.location));
    added.set_backups(place.backups);
    added.set_newest_name(place.newest_name);
    added.mutable_newest_at()->set_seconds(place.newest_unix_s);
  }
  return out;
}

v1::PublicCertificateStatus to_message(const PublicCertificateStatus& status) {
  v1::PublicCertificateStatus out;
  out.set_domain(status.domain);
  // Omit the times of a certificate that came from a previously configured ACME server. Otherwise `parley
  // setup`, which waits for an expiry time in the future, would conclude that the current server has issued a
  // certificate.
  if (status.issued_unix_s && !status.is_from_other_server) {
    out.mutable_issued_at()->set_seconds(*status.issued_unix_s);
  }
  if (status.expires_unix_s && !status.is_from_other_server) {
    out.mutable_expires_at()->set_seconds(*status.expires_unix_s);
  }
  if (status.next_attempt_unix_s) {
    out.mutable_next_attempt_at()->set_seconds(*status.next_attempt_unix_s);
  }
  out.set_last_error(to_valid_utf8(status.last_error));
  return out;
}

v1::CaRotation to_message(const RotationStatus& status) {
  v1::CaRotation out;
  out.set_phase(static_cast<v1::CaRotationPhase>(status.phase));
  for (const base::NodeId node : status.waiting_for) {
    out.add_waiting_for_node_ids(node.value());
  }
  out.set_fingerprint(status.fingerprint_hex);
  return out;
}

}  // namespace parley::operations
