// The cluster's health as an admin sees it. Ages and remaining times are measured on the server's clock, so a
// wrong clock in the browser does not affect them.

export type Severity = 'error' | 'warning' | 'ok';

export interface Finding {
  readonly subject: string;
  readonly severity: Severity;
  readonly description: string;
  readonly remedy: string; // Empty if nothing needs to be done.
  readonly command: string; // A shell command for the remedy, to be run on a node's machine. Empty if there is none.
}

export interface NodeHealth {
  readonly id: number;
  readonly hasResponded: boolean;
  readonly version: string;
  readonly freeBytes: number;
  readonly totalBytes: number; // 0 if the node does not report the size of its disk.
  readonly certificateLeft_s: number | undefined; // Undefined if the node has not responded or uses no TLS.
}

export interface BackupHealth {
  readonly location: string; // Where the node that answered is configured to store backups.
  readonly lastLocation: string | undefined; // Where the last good backup is, if the cluster has recorded it.
  readonly isEncrypted: boolean;
  readonly isRunning: boolean;
  readonly age_s: number | undefined; // The age of the last good backup, if there is one.
  readonly nextIn_s: number | undefined;
}

// The certificate that the cluster obtains through ACME. `age_s` and `left_s` are undefined until the cluster
// has a certificate.
export interface CertificateHealth {
  readonly domain: string;
  readonly age_s: number | undefined;
  readonly left_s: number | undefined;
}

export interface ClusterHealth {
  readonly findings: readonly Finding[];
  readonly nodes: readonly NodeHealth[];
  readonly backups: BackupHealth | undefined; // Undefined if no backups are scheduled.
  readonly certificate: CertificateHealth | undefined; // Undefined if the cluster does not use ACME.
  readonly isRehearsal: boolean; // The cluster was restored or recovered, and that is not confirmed yet.
}
