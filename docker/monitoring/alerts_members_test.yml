# Like alerts_test.yml, for what members cost each other.
rule_files:
  - alerts.yml

evaluation_interval: 15s

tests:
  - name: A flood fills a disk, but an import and a backup do not
    interval: 1m
    input_series:
      # Each has 200 GB free, and loses 16 MB a second from minute 10 on. The flood ends in the reserve.
      - series: dgt_disk_free_bytes{instance="flood"}
        values: "200e9x9 200e9-960e6x208 100e6x60"
      - series: dgt_usage_stored_bytes_total{instance="flood", member="02b", name="beta"}
        values: "0x9 0+960e6x208 199.9e9x60"
      - series: dgt_obstacle{job="dgt", instance="flood", kind="disk_reserve"}
        values: "0x218 1x60"
      - series: dgt_obstacle{job="dgt", instance="peer", kind="disk_reserve"}
        values: "0x218 1x60"
      - series: dgt_disk_free_bytes{instance="import"}
        values: "200e9x9 200e9-960e6x15 185.6e9x250"
      - series: dgt_usage_stored_bytes_total{instance="import", member="02b", name="beta"}
        values: "0x9 0+960e6x15 14.4e9x250"
      - series: dgt_disk_free_bytes{instance="backup"}
        values: "200e9x99 200e9-960e6x80 123.2e9x100"
      # Another program fills this disk.
      - series: dgt_disk_free_bytes{instance="logs"}
        values: "200e9x9 200e9-960e6x150 200e9x120"
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing", instance=~"import|backup"}[5h])
        eval_time: 270m
        exp_samples: []
      - expr: count by (alertname) (max_over_time(ALERTS{alertstate="firing", instance="flood"}[5h]))
        eval_time: 270m
        exp_samples:
          - {labels: '{alertname="DgtDiskFillsFast"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing", instance="logs"})
        eval_time: 135m
        exp_samples:
          - {labels: '{alertname="DgtDiskFillsFast"}', value: 1}
    alert_rule_test:
      - eval_time: 35m
        alertname: DgtDiskFillsFast
        exp_alerts:
          - exp_labels: {severity: page, instance: flood}
            exp_annotations:
              summary: "The disk of flood will be full within 12 hours"
              description: "`dgt member usage` shows whether a member's job is the cause; see docs/operate/budgets.md."
      - {eval_time: 218m, alertname: DgtDiskReserve, exp_alerts: []}
      - {eval_time: 220m, alertname: DgtDiskFillsFast, exp_alerts: []}
      - eval_time: 220m
        alertname: DgtDiskReserve
        exp_alerts:
          - exp_labels: {severity: page, job: dgt}
            exp_annotations:
              summary: "The validators' disks are nearly full, so nodes refuse the batches of a member that has used up its share, or all but governance"
              description: "`dgt status` names that member, or the validators that need more space; see docs/operate/budgets.md."

  - name: A job begins on a network without a budget, and two nodes see it
    interval: 5s
    input_series:
      - series: dgt_usage_cost_bytes_total{instance="a", member="02a", name="alpha"}
        values: "0+500e3x100"
      - series: dgt_usage_cost_bytes_total{instance="a", member="02b", name="beta"}
        values: "0x59 0+2500e3x40"
      - series: dgt_usage_cost_bytes_total{instance="b", member="02b", name="beta"}
        values: "0x59 0+2500e3x40"
      # Two members are equally busy.
      - series: dgt_usage_cost_bytes_total{instance="even", member="02c", name="gamma"}
        values: "0+50e6x100"
      - series: dgt_usage_cost_bytes_total{instance="even", member="02d", name="delta"}
        values: "0+50e6x100"
    alert_rule_test:
      # Alpha is the only busy member of a quiet network.
      - {eval_time: 5m, alertname: DgtHeavyMember, exp_alerts: []}
      - eval_time: 6m
        alertname: DgtHeavyMember
        exp_alerts:
          - exp_labels: {severity: ticket, member: 02b, name: beta}
            exp_annotations:
              summary: "beta is heavy: its batches cost 30MB in the last minute"
              description: "`dgt member usage --by signer` shows the keys. To slow the member down, see docs/operate/budgets.md."

  - name: One member is held to its budget, and the node of another ignores it
    interval: 5s
    input_series:
      - series: dgt_usage_cost_bytes_total{instance="a", member="02b", name="beta"}
        values: "0+50e3x40"
      - series: dgt_budget_burst_bytes{instance="a", member="02b", name="beta"}
        values: "100e6x40"
      - series: dgt_budget_level_bytes{instance="a", member="02b", name="beta"}
        values: "100e6x11 0x28"
      - series: dgt_budget_overdraft_bytes{instance="a", member="02b", name="beta"}
        values: "0x40"
      - series: dgt_usage_cost_bytes_total{instance="a", member="02c", name=""}
        values: "0x11 0+80e6x28"
      - series: dgt_budget_overdraft_bytes{instance="a", member="02c", name=""}
        values: "0x13 500e6x26"
    alert_rule_test:
      - {eval_time: 1m, alertname: DgtBudgetIgnored, exp_alerts: []}
      - eval_time: 2m
        alertname: DgtHeavyMember
        exp_alerts:
          - exp_labels: {severity: ticket, member: 02b, name: beta}
            exp_annotations:
              summary: "beta is heavy: its batches cost 600kB in the last minute"
              description: "`dgt member usage --by signer` shows the keys. To slow the member down, see docs/operate/budgets.md."
      - eval_time: 2m
        alertname: DgtBudgetIgnored
        exp_alerts:
          - exp_labels: {severity: page, member: 02c}
            exp_annotations:
              summary: "02c exceeds its budget by 500MB"
              description: "Some node probably ignores budgets; see docs/operate/budgets.md."

  - name: Private values that a member never delivered page nobody, but lost ones do
    interval: 1m
    input_series:
      - series: dgt_private_rows{instance="waiting", status="missing"}
        values: "3x70"
      - series: dgt_private_rows_lost{instance="waiting"}
        values: "0x70"
      - series: dgt_private_short_of_room{instance="waiting"}
        values: "1x70"
      - series: dgt_private_rows{instance="restored", status="missing"}
        values: "3x70"
      - series: dgt_private_rows_lost{instance="restored"}
        values: "2x70"
    promql_expr_test:
      - expr: count by (alertname, instance, severity) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - {labels: '{alertname="DgtPrivateValuesMissing", instance="restored", severity="page"}', value: 1}
          - {labels: '{alertname="DgtPrivateValuesUndelivered", instance="waiting", severity="ticket"}', value: 1}
          - {labels: '{alertname="DgtPrivateValuesDeclined", instance="waiting", severity="ticket"}', value: 1}
