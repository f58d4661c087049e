# Alert rules for Prometheus. They assume that the job "parley" scrapes the nodes of one cluster.
groups:
  - name: parley
    rules:
      - alert: ParleyNodeDown
        expr: up{job="parley"} == 0
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} is not responding. Start the node, or replace it."}
      - alert: ParleyTakesNoWrites
        expr: (max(parley_writable) or vector(0)) == 0
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "The cluster is not accepting writes. Start a majority of the nodes, or free up space on their disks."}
      - alert: ParleyNodeInTrouble
        expr: parley_trouble == 1 or parley_writable == 0
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} reports a problem or is not accepting writes. Run parley cluster doctor for details."}
      - alert: ParleyDataDiffer
        expr: parley_differing_nodes > 0
        for: 10m
        labels: {severity: critical}
        annotations: {summary: "The nodes' data has diverged. Run parley cluster verify."}
      - alert: ParleyLacksFiles
        expr: parley_lacking_chunks > 0
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} is missing files. Unless it is still fetching them, free up space on its disk, or start the nodes that have them."}
      - alert: ParleyFileDiskIsFull
        expr: parley_file_disk_full == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} has no free space for more files. Free space on the disk of its blobs folder."}
      - alert: ParleyDiskFills
        expr: parley_disk_full == 1 or parley_disk_free_bytes < 2^30
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} has less than 1 GiB of free disk space, or too little to accept writes. Free some space, or enlarge the disk."}
      - alert: ParleyDiskIsSlow
        expr: rate(parley_log_write_seconds_total[5m]) / rate(parley_log_writes_total[5m]) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} takes more than 50 ms on average to write and sync its log. Check its disk."}
      - alert: ParleyElectsOften
        expr: max(changes(parley_term[15m])) > 5
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The leader keeps changing. Check the nodes' disks, load and network."}
      - alert: ParleyLoopStalls
        expr: parley_loop_longest_stall_seconds > 0.1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Consensus on {{ $labels.instance }} keeps stalling for over 0.1 s, which risks elections. Check whether the machine is short of CPU or is swapping."}
      - alert: ParleyClockIsWrong
        expr: abs(parley_clock_seconds - timestamp(parley_clock_seconds)) > 15
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "The clock of {{ $labels.instance }} is off by more than 15 s. Enable NTP."}
      - alert: ParleyCertificateExpires
        expr: parley_certificate_expiry_timestamp_seconds - time() < 14 * 86400 unless parley_acme_enabled == 1
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "The certificate of {{ $labels.instance }} expires within 14 days. Renew it."}
      - alert: ParleyCertificateRefused
        expr: parley_certificate_refused == 1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} cannot use its new certificate, and may fail to restart. See its log for the reason."}
      - alert: ParleyTwoClusters
        expr: count(count by (id) (parley_cluster_info{id!=""})) > 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The nodes belong to different clusters. Run parley cluster doctor for details."}
      # Every node reports the cluster's last backup. A node that is cut off reports an outdated one, so the rule uses
      # the newest backup that any node reports. A restored cluster makes no backups and orders no certificates until
      # the restore is confirmed.
      - alert: ParleyBackupIsOld
        expr: >
          min(time() - parley_backup_last_success_timestamp_seconds and parley_backup_interval_seconds > 0
              unless parley_restore_unconfirmed == 1)
          > 2 * max(parley_backup_interval_seconds) + 600
        for: 1h
        labels: {severity: critical}
        annotations: {summary: "There is no good backup yet, or two scheduled backups were missed. Run parley cluster doctor for the reason."}
      - alert: ParleyBackupFails
        expr: min(parley_backup_last_attempt_failed and parley_backup_interval_seconds > 0 unless parley_restore_unconfirmed == 1) == 1
        for: 30m
        labels: {severity: warning}
        annotations: {summary: "Backups are failing. Run parley cluster doctor for the reason."}
      - alert: ParleyFileStoreFails
        expr: parley_file_store_failing == 1
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} cannot use the file store, so uploads and downloads fail. Run parley cluster doctor for the reason."}
      - alert: ParleyAcmeFails
        expr: >
          count((parley_acme_last_attempt_failed == 1 or parley_acme_certificate_expiry_timestamp_seconds == 0)
                and parley_acme_enabled == 1 unless parley_restore_unconfirmed == 1) > 0
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "The cluster cannot obtain or renew its public certificate. Run parley cluster doctor for the reason."}
      # Certificates from ACME last from days to months, so the threshold is a fraction of the lifetime.
      - alert: ParleyAcmeCertificateExpires
        expr: >
          (parley_acme_certificate_expiry_timestamp_seconds > 0) - time()
          < (parley_acme_certificate_expiry_timestamp_seconds - parley_acme_certificate_issue_timestamp_seconds) / 10
        for: 10m
        labels: {severity: critical}
        annotations: {summary: "The public certificate of {{ $labels.instance }} has less than a tenth of its lifetime left. Run parley cluster doctor for the reason."}
      - alert: ParleyRestoreIsUnconfirmed
        expr: count(parley_restore_unconfirmed == 1 and (parley_acme_enabled == 1 or parley_backup_interval_seconds > 0)) > 0
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "This restored cluster makes no backups and orders no certificates. Unless it is a rehearsal, run parley cluster confirm-restore."}
      - alert: ParleyCaRotationIsStuck
        expr: max(parley_ca_rotation_in_progress) == 1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "The rotation of the cluster's CA has not finished. Run parley cluster doctor to see which node it waits for."}
      # Only the leader sends pushes and calls hooks. The other nodes report a waiting time of 0, so the first rule takes
      # the maximum. A former leader keeps its count of dropped deliveries, so the second rule sums over all nodes.
      - alert: ParleyDeliveriesAreLate
        expr: max(parley_delivery_oldest_queued_seconds) > 900
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A push or a call to a hook has been waiting for over 15 minutes. Run parley cluster doctor to see which receiver is failing."}
      - alert: ParleyDeliveriesAreDropped
        expr: sum by (kind) (increase(parley_delivery_expired_total[1h])) > 0
        labels: {severity: warning}
        annotations: {summary: "A {{ $labels.kind }} delivery was dropped after 24 hours of waiting. Run parley cluster doctor for the reason."}
