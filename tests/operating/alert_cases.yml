# Cases for `promtool test rules`. They cover the alerts whose conditions take hours or days to arise on real nodes.
# The time begins at 0, and each series has one sample every 5 minutes.
rule_files: [../../packaging/monitoring/alerts.yml]
evaluation_interval: 5m
tests:
  - name: features that are off raise no alert
    interval: 5m
    input_series:
      - {series: 'parley_writable{instance="a"}', values: 1x60}
      - {series: 'parley_backup_interval_seconds{instance="a"}', values: 0x60}
      - {series: 'parley_backup_last_success_timestamp_seconds{instance="a"}', values: 0x60}
      - {series: 'parley_acme_enabled{instance="a"}', values: 0x60}
      - {series: 'parley_acme_certificate_issue_timestamp_seconds{instance="a"}', values: 0x60}
      - {series: 'parley_acme_certificate_expiry_timestamp_seconds{instance="a"}', values: 0x60}
      - {series: 'parley_restore_unconfirmed{instance="a"}', values: 1x24 0x36}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 2h, exp_samples: []}
      - {expr: ALERTS, eval_time: 5h, exp_samples: []}

  - name: hourly backups stop after the first hour, while a node that is cut off has seen none
    interval: 5m
    input_series:
      - {series: 'parley_writable{instance="a"}', values: 1x60}
      - {series: 'parley_backup_interval_seconds{instance="a"}', values: 3600x60}
      - {series: 'parley_backup_interval_seconds{instance="b"}', values: 3600x60}
      - {series: 'parley_backup_last_success_timestamp_seconds{instance="a"}', values: 0x11 3600x48}
      - {series: 'parley_backup_last_success_timestamp_seconds{instance="b"}', values: 0x60}
      - {series: 'parley_backup_last_attempt_failed{instance="a"}', values: 0x23 1x36}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 1h, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3h30m
        exp_samples: [{labels: '{alertname="ParleyBackupFails"}', value: 1}]
      - expr: count by (alertname) (ALERTS{alertstate="firing",severity="critical"})
        eval_time: 4h30m
        exp_samples: [{labels: '{alertname="ParleyBackupIsOld"}', value: 1}]

  - name: the file store fails briefly, and later for good
    interval: 1m
    input_series:
      - {series: 'parley_writable{instance="a"}', values: 1x30}
      - {series: 'parley_file_store_failing{instance="a"}', values: 1x2 0x9 1x17}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 6m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{alertname="ParleyFileStoreFails"}', value: 1}]

  - name: a certificate that lasts five hours is not renewed
    interval: 5m
    input_series:
      - {series: 'parley_writable{instance="a"}', values: 1x60}
      - {series: 'parley_acme_enabled{instance="a"}', values: 1x60}
      - {series: 'parley_certificate_expiry_timestamp_seconds{instance="a"}', values: 18000x60}
      - {series: 'parley_acme_certificate_issue_timestamp_seconds{instance="a"}', values: 0x60}
      - {series: 'parley_acme_certificate_expiry_timestamp_seconds{instance="a"}', values: 18000x60}
      - {series: 'parley_acme_last_attempt_failed{instance="a"}', values: 0x39 1x20}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 3h, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 4h55m
        exp_samples:
          - {labels: '{alertname="ParleyAcmeFails"}', value: 1}
          - {labels: '{alertname="ParleyAcmeCertificateExpires"}', value: 1}

  - name: a rehearsal is reported in place of its old backups, and so is a stuck rotation
    interval: 5m
    input_series:
      - {series: 'parley_writable{instance="a"}', values: 1x60}
      - {series: 'parley_restore_unconfirmed{instance="a"}', values: 1x60}
      - {series: 'parley_backup_interval_seconds{instance="a"}', values: 60x60}
      - {series: 'parley_backup_last_success_timestamp_seconds{instance="a"}', values: 0x60}
      - {series: 'parley_ca_rotation_in_progress{instance="a"}', values: 1x60}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 4h
        exp_samples:
          - {labels: '{alertname="ParleyRestoreIsUnconfirmed"}', value: 1}
          - {labels: '{alertname="ParleyCaRotationIsStuck"}', value: 1}

  - name: a receiver fails for two hours across a change of leader, and then one call is dropped
    interval: 5m
    input_series:
      - {series: 'parley_writable{instance="a"}', values: 1x60}
      - {series: 'parley_delivery_oldest_queued_seconds{instance="a"}', values: 0+300x11 0x48}
      - {series: 'parley_delivery_oldest_queued_seconds{instance="b"}', values: 0x11 3600+300x12 0x35}
      - {series: 'parley_delivery_expired_total{instance="b",kind="push"}', values: 0x60}
      - {series: 'parley_delivery_expired_total{instance="b",kind="webhook"}', values: 0x24 1x35}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 15m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{alertname="ParleyDeliveriesAreLate"}', value: 1}]
      - expr: count by (alertname, kind) (ALERTS{alertstate="firing"})
        eval_time: 2h30m
        exp_samples: [{labels: '{alertname="ParleyDeliveriesAreDropped",kind="webhook"}', value: 1}]
      - {expr: ALERTS, eval_time: 4h, exp_samples: []}
