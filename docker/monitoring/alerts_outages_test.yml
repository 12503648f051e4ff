# Like alerts_test.yml, for the rule that one cause pages once, and that no page is lost by it.
rule_files:
  - alerts.yml

evaluation_interval: 15s

tests:
  - name: A replica of a halted network does not page, but one of another network does
    interval: 1m
    input_series:
      - {series: 'dgt_node{instance="a", validator="c1-1", network_id="1"}', values: "1x10"}
      - {series: 'dgt_quorum_heard{instance="a"}', values: "1x2 0x7"}
      - {series: 'dgt_ready{instance="a"}', values: "1x2 0x7"}
      - {series: 'dgt_node{instance="copy", validator="replica", network_id="1"}', values: "1x10"}
      - {series: 'dgt_ready{instance="copy"}', values: "1x2 0x7"}
      - {series: 'dgt_node{instance="other", validator="replica", network_id="2"}', values: "1x10"}
      - {series: 'dgt_ready{instance="other"}', values: "1x2 0x7"}
    promql_expr_test:
      - expr: max by (alertname, instance) (max_over_time(ALERTS{severity="page"}[1h]))
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="DgtNoQuorum", instance="a"}', value: 1}
          - {labels: '{alertname="DgtNotReady", instance="other"}', value: 1}

  - name: A node pages after two minutes, also if none of its obstacles lasts long enough for an alert
    interval: 15s
    input_series:
      - {series: 'dgt_ready{instance="a"}', values: "1x7 0x12"}
      - {series: 'dgt_quorum_heard{instance="a"}', values: "1x7 0 1 0 1 0 1 0 1 0 1 0 1 0"}
      - {series: 'dgt_obstacle{instance="a", kind="stalled"}', values: "0x7 0 1 0 1 0 1 0 1 0 1 0 1 0"}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 3m45s, exp_samples: []}
      - expr: max by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: [{labels: '{alertname="DgtNotReady"}', value: 1}]

  - name: A stall and a fault page once each, and a fault is reported once its disk has room again
    interval: 1m
    input_series:
      - {series: 'dgt_obstacle{instance="stalled", kind="stalled"}', values: "0x2 1x9"}
      - {series: 'dgt_ready{instance="stalled"}', values: "1x2 0x9"}
      - {series: 'dgt_fault{instance="broken"}', values: "0x2 1x9"}
      - {series: 'dgt_ready{instance="broken"}', values: "1x2 0x9"}
      - {series: 'dgt_quorum_heard{instance="broken"}', values: "1x2 0x9"}
      - {series: 'dgt_fault{instance="full"}', values: "0x2 1x9"}
      - {series: 'dgt_ready{instance="full"}', values: "1x2 0x9"}
      - {series: 'dgt_private_trouble{instance="full"}', values: "0x2 1x5 0x3"}
      - {series: 'dgt_disk_free_bytes{instance="full"}', values: "9e9x2 30e6x5 9e9x3"}
    promql_expr_test:
      - expr: max by (alertname, instance) (max_over_time(ALERTS{severity="page"}[1h]))
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="DgtNothingDecided", instance="stalled"}', value: 1}
          - {labels: '{alertname="DgtFault", instance="broken"}', value: 1}
          - {labels: '{alertname="DgtDiskFull", instance="full"}', value: 1}
      - expr: max by (alertname) (ALERTS{alertstate="firing", instance="full"})
        eval_time: 10m
        exp_samples: [{labels: '{alertname="DgtFault"}', value: 1}]

  - name: The page for an own node does not hide that another member's validator is down, too
    interval: 1m
    input_series:
      - {series: 'up{job="dgt", instance="b"}', values: "1 0x7"}
      - {series: 'dgt_node{instance="b", name="beta", network_id="1"}', values: "1 stale"}
      - {series: 'dgt_node{instance="a", name="alpha", network_id="1"}', values: "1x8"}
      - {series: 'dgt_link_up{instance="a", name="beta"}', values: "1 0x7"}
      - {series: 'dgt_link_up{instance="a", name="gamma"}', values: "1 0x7"}
      - {series: 'dgt_validators{instance="a"}', values: "7x8"}
      - {series: 'dgt_quorum{instance="a"}', values: "5x8"}
      - {series: 'dgt_validators_voting{instance="a"}', values: "7 5x7"}
    promql_expr_test:
      - expr: max by (alertname, instance) (ALERTS{alertstate="firing", severity="page"})
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="DgtNodeDown", instance="b"}', value: 1}
          - {labels: '{alertname="DgtLastSpareValidator", instance="a"}', value: 1}

  - name: Nodes with the same name in two namespaces do not hide each other
    interval: 1m
    input_series:
      - {series: 'up{job="dgt", namespace="live", instance="a1"}', values: "1 stale"}
      - {series: 'up{job="dgt", namespace="test", instance="a1"}', values: "1x5"}
      - {series: 'dgt_obstacle{job="dgt", namespace="test", instance="a2", kind="disk_reserve"}', values: "1x5"}
      - {series: 'dgt_disk_free_bytes{job="dgt", namespace="live", instance="a2"}', values: "1e8x5"}
    promql_expr_test:
      - expr: max by (alertname, namespace) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="DgtNodeDown", namespace="live"}', value: 1}
          - {labels: '{alertname="DgtDiskFull", namespace="live"}', value: 1}
          - {labels: '{alertname="DgtDiskReserve", namespace="test"}', value: 1}
