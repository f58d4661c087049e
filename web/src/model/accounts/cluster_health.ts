// Converts the response of GetHealth into what the admin's "Health" tab shows.
import * as api from '../../gen/parley/v1/on_demand_pb';
import type { ClusterHealth, Severity } from '../contract/health';

type Timestamp = { readonly seconds: bigint } | undefined;

const secondsBetween = (from: Timestamp, to: Timestamp): number | undefined =>
  from && to && Number(to.seconds - from.seconds);

// A severity from a later release counts as a warning, so that it is not hidden.
function severityOf(severity: api.Severity): Severity {
  if (severity === api.Severity.OK) return 'ok';
  return severity === api.Severity.ERROR ? 'error' : 'warning';
}

export function clusterHealthOf(response: api.GetHealthResponse): ClusterHealth {
  const { checkedAt: now, backups, publicCertificate: certificate } = response;
  return {
    findings: response.findings.map(({ subject, severity, description, remedy, command }) => ({
      subject,
      severity: severityOf(severity),
      description,
      remedy,
      command,
    })),
    nodes: response.nodes.map((node) => ({
      id: node.nodeId,
      hasResponded: node.responded,
      version: node.version,
      freeBytes: Number(node.diskFreeBytes),
      totalBytes: Number(node.diskTotalBytes),
      certificateLeft_s: secondsBetween(now, node.certificateExpiresAt),
    })),
    backups: backups?.location
      ? {
          location: backups.location,
          lastLocation: backups.places.find(({ newestName }) => newestName === backups.lastGoodName)
            ?.location,
          isEncrypted: backups.encrypted,
          isRunning: backups.runningNodeId !== 0,
          age_s: secondsBetween(backups.lastGoodAt, now),
          nextIn_s: secondsBetween(now, backups.nextAt),
        }
      : undefined,
    certificate: certificate && {
      domain: certificate.domain,
      age_s: secondsBetween(certificate.issuedAt, now),
      left_s: secondsBetween(now, certificate.expiresAt),
    },
    isRehearsal: response.restoreUnconfirmed,
  };
}
