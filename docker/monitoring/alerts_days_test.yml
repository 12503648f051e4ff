# Like alerts_test.yml, for alerts that take days. They are evaluated seldom, so that the test takes seconds.
rule_files:
  - alerts.yml

evaluation_interval: 10m

tests:
  - name: A backup was made with a clock in the future
    interval: 1m
    input_series:
      - series: dgt_backup_timestamp_seconds{instance="ahead"}
        values: "867600x70"
    alert_rule_test:
      - eval_time: 1h
        alertname: DgtBackupOld
        exp_alerts:
          - exp_labels: {severity: ticket, instance: ahead}
            exp_annotations:
              summary: "The last backup of ahead is 10d 0h 0m 0s old"
              description: "Find out why `dgt backup create` no longer runs or succeeds. The node logs failed backups. If the backup's time is in the future, correct the clock and make a new backup."

  - name: Backups stop, and a disk shrinks slowly
    interval: 1m
    input_series:
      - series: dgt_backup_timestamp_seconds{instance="stopped"}
        values: "60x2300"
      - series: dgt_backup_timestamp_seconds{instance="nightly"}
        values: "60x1440 86460x860"
      # One scrape of this node fails.
      - series: dgt_backup_timestamp_seconds{instance="never"}
        values: "0x1199 stale 0x1100"
      # Each has 40 GB free. `a` loses 2 GB a day, and `b` half a GB.
      - series: dgt_disk_free_bytes{instance="a"}
        values: "42949672960-1491308x4600"
      - series: dgt_disk_free_bytes{instance="b"}
        values: "42949672960-372827x4600"
      # These have 100 GB free. One keeps a set of 10 GB, and one streams a set of 20 GB within an hour.
      - series: dgt_disk_free_bytes{instance="kept"}
        values: "100e9x2940 90e9x1660"
      - series: dgt_disk_free_bytes{instance="streamed"}
        values: "100e9x2940 80e9x60 100e9x1600"
      - series: up{job="dgt", instance="pod"}
        values: "1x60 stale"
    alert_rule_test:
      - eval_time: 35h
        alertname: DgtBackupOld
        exp_alerts: []
      - eval_time: 37h
        alertname: DgtBackupOld
        exp_alerts:
          - exp_labels: {severity: ticket, instance: stopped}
            exp_annotations:
              summary: "The last backup of stopped is 1d 12h 59m 0s old"
              description: "Find out why `dgt backup create` no longer runs or succeeds. The node logs failed backups. If the backup's time is in the future, correct the clock and make a new backup."
      - eval_time: 37h
        alertname: DgtNoBackup
        exp_alerts:
          - exp_labels: {severity: ticket, instance: never}
            exp_annotations:
              summary: "never has never made a backup"
              description: "See docs/operate/backup.md. Silence this alert for a node that is backed up in another way."
      - eval_time: 90m
        alertname: DgtNodeDown
        exp_alerts:
          - exp_labels: {severity: page, job: dgt, instance: pod}
            exp_annotations:
              summary: "pod is not responding"
              description: "The node has exited, or its REST port is unreachable. Read its log, then restart it. If that fails, run `dgt doctor`. If the node was removed on purpose, see Retiring a node in docs/operate/monitoring.md."
      - {eval_time: 50h, alertname: DgtDiskFillsUp, exp_alerts: []}
      - {eval_time: 52h, alertname: DgtDiskFillsUp, exp_alerts: []}
      - eval_time: 76h
        alertname: DgtDiskShrinks
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: "The disk of a will be full within 30 days"
              description: "Enlarge the disk; see docs/operate/sizing.md. Members with disks of the same size run out of space at the same time."

  - name: A pod that returns with another address does not keep paging
    interval: 5m
    input_series:
      - {series: 'up{job="dgt", namespace="n", pod="a1-0", instance="10.0.0.1:8108"}', values: "1x3 stale"}
      - {series: 'up{job="dgt", namespace="n", pod="a1-0", instance="10.0.0.2:8108"}', values: "_x12 1x12"}
    promql_expr_test:
      - expr: count(ALERTS{alertname="DgtNodeDown", alertstate="firing"})
        eval_time: 50m
        exp_samples: [{labels: "{}", value: 1}]
      - expr: count(ALERTS{alertname="DgtNodeDown"})
        eval_time: 90m
        exp_samples: []

  - name: A node that is gone pages until it returns or is retired
    interval: 5m
    input_series:
      - {series: 'up{job="dgt", namespace="n", instance="gone", team="ledger"}', values: "1x12 stale"}
      - {series: 'up{job="dgt", namespace="n", instance="back"}', values: "1x12 stale _x346 1x320"}
      # These are retired for a quarter of an hour, after 30 hours.
      - {series: 'up{job="dgt", namespace="n", instance="uninstalled"}', values: "1x12 stale"}
      - {series: 'dgt:node_retired{namespace="n", instance="uninstalled"}', values: "_x360 1x2 stale"}
      - {series: 'up{job="dgt", instance="unlisted"}', values: "1x12 0x346 stale"}
      - {series: 'up{job="dgt", instance="unlisted", retired="true"}', values: "_x360 0x2 stale"}
    promql_expr_test:
      - expr: count(ALERTS{alertname="DgtNodeDown", alertstate="firing"})
        eval_time: 29h
        exp_samples: [{labels: "{}", value: 4}]
      - expr: max without (alertname, alertstate) (max_over_time(ALERTS[25h]))
        eval_time: 56h
        exp_samples:
          - {labels: '{job="dgt", namespace="n", instance="gone", team="ledger", severity="page"}', value: 1}
      - expr: count(ALERTS{alertname="DgtNodeDown", alertstate="firing"})
        eval_time: 56h
        exp_samples: [{labels: "{}", value: 1}]
