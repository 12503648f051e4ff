# `promtool test rules alerts_test.yml` checks that alerts fire when they should, and not before. The `monitoring` test
# runs this command if promtool is installed.
rule_files:
  - alerts.yml

evaluation_interval: 10s

tests:
  - name: A node goes down, and a validator misses half of its votes
    interval: 10s
    input_series:
      - series: up{job="dgt", instance="a"}
        values: "1x30 0x60"
      - series: dgt_link_up{instance="b", validator="c1-1", name="alpha"}
        values: "1x30 0x60"
      - series: dgt_views_ended_total{instance="b", outcome="notarized"}
        values: "0+10x300"
      - series: dgt_views_ended_total{instance="b", outcome="nullified"}
        values: "0+0x300"
      - series: dgt_votes_missed_total{instance="b", validator="c1-1"}
        values: "0+5x300"
      - series: dgt_votes_missed_total{instance="b", validator="c1-2"}
        values: "0+0.5x300"
    alert_rule_test:
      - eval_time: 5m
        alertname: DgtNodeDown
        exp_alerts: []
      - eval_time: 6m30s
        alertname: DgtNodeDown
        exp_alerts:
          - exp_labels: {severity: page, job: dgt, instance: a}
            exp_annotations:
              summary: "a is not responding"
              description: "The node has exited, or its REST port is unreachable. Read its log, then restart it. If that fails, run `dgt doctor`. If the node was removed on purpose, see Retiring a node in docs/operate/monitoring.md."
      - eval_time: 9m
        alertname: DgtLinkDown
        exp_alerts: []
      - eval_time: 11m
        alertname: DgtLinkDown
        exp_alerts:
          - exp_labels: {severity: ticket, instance: b, validator: c1-1, name: alpha}
            exp_annotations:
              summary: "b has no link to alpha"
              description: "`dgt peer list` shows the reason."
      - eval_time: 30m
        alertname: DgtVotesMissed
        exp_alerts:
          - exp_labels: {severity: ticket, instance: b, validator: c1-1}
            exp_annotations:
              summary: "c1-1 misses 50% of the views, as seen by b"
              description: "The validator is down, slow or poorly connected. Contact the member that runs it."
      - eval_time: 30m
        alertname: DgtViewsNullified
        exp_alerts: []

  - name: Batches wait, with and without blocks
    interval: 10s
    input_series:
      - series: dgt_obstacle{instance="stuck", kind="stalled"}
        values: "0x18 1x54"
      - series: dgt_obstacle{instance="busy", kind="stalled"}
        values: "0x72"
      - series: dgt_obstacle{instance="busy", kind="pool_full"}
        values: "1x72"
    alert_rule_test:
      - eval_time: 3m
        alertname: DgtNothingDecided
        exp_alerts: []
      - eval_time: 6m
        alertname: DgtNothingDecided
        exp_alerts:
          - exp_labels: {severity: page, instance: stuck, kind: stalled}
            exp_annotations:
              summary: "stuck is connected to a quorum, but no blocks are being committed"
              description: "Run `dgt status` on all nodes; compare heights, views and who can vote. Then read the logs."
      - eval_time: 6m
        alertname: DgtPoolFull
        exp_alerts:
          - exp_labels: {severity: ticket, instance: busy, kind: pool_full}
            exp_annotations:
              summary: "The pool of busy has no room for some or all clients"
              description: "Clients get HTTP 429. Batches arrive faster than they are committed, or too many wait for a dependency."

  - name: How many more validators may fail
    interval: 10s
    input_series:
      # `last` needs 3 of its 4 validators for a quorum, and 3 vote. `fine` needs 6 of 8, and 7
      # vote. `lone` has a single validator, and `three` needs all 3 of its validators.
      - series: dgt_validators{instance="last"}
        values: "4x60"
      - series: dgt_quorum{instance="last"}
        values: "3x60"
      - series: dgt_validators_voting{instance="last"}
        values: "3x60"
      - series: dgt_validators{instance="fine"}
        values: "8x60"
      - series: dgt_quorum{instance="fine"}
        values: "6x60"
      - series: dgt_validators_voting{instance="fine"}
        values: "7x60"
      - series: dgt_validators_may_fail{instance="fine"}
        values: "1x60"
      # `split` has the numbers of `fine`, but one of its clusters can spare no more.
      - series: dgt_validators{instance="split"}
        values: "8x60"
      - series: dgt_validators_voting{instance="split"}
        values: "7x60"
      - series: dgt_validators_may_fail{instance="split"}
        values: "0x60"
      - series: dgt_peer_votes{instance="last", validator="c1-4"}
        values: "0x60"
      - series: dgt_validators{instance="lone"}
        values: "1x60"
      - series: dgt_quorum{instance="lone"}
        values: "1x60"
      - series: dgt_validators_voting{instance="lone"}
        values: "1x60"
      - series: dgt_validators{instance="three"}
        values: "3x60"
      - series: dgt_quorum{instance="three"}
        values: "3x60"
      - series: dgt_validators_voting{instance="three"}
        values: "3x60"
    alert_rule_test:
      - eval_time: 6m
        alertname: DgtLastSpareValidator
        exp_alerts:
          - exp_labels: {severity: page, instance: last}
            exp_annotations:
              summary: "last: the network will halt if one more validator fails"
              description: "`dgt peer list` names the validators that are down or cannot vote."
          - exp_labels: {severity: page, instance: split}
            exp_annotations:
              summary: "split: the network will halt if one more validator fails"
              description: "`dgt peer list` names the validators that are down or cannot vote."
      - eval_time: 6m
        alertname: DgtPeerDoesNotVote
        exp_alerts:
          - exp_labels: {severity: ticket, instance: last, validator: c1-4}
            exp_annotations:
              summary: "c1-4 runs but cannot vote, as seen by last"
              description: "`dgt peer list` shows the reason. Contact the member that runs it."

  - name: Disks, maps and clocks
    interval: 1m
    input_series:
      # The disk of `a` has 40 GB free and loses 1 GB an hour, so it will be full in less than two days.
      - series: dgt_disk_free_bytes{instance="a"}
        values: "42949672960-17895697x300"
      # The disk of `new` fills at the same rate, but has only one hour of samples.
      - series: dgt_disk_free_bytes{instance="new"}
        values: "_x240 42949672960-17895697x60"
      - series: dgt_store_bytes{instance="a", file="block-01.lmdb"}
        values: "95x300"
      - series: dgt_store_map_bytes{instance="a", file="block-01.lmdb"}
        values: "100x300"
      - series: dgt_peer_clock_offset_seconds{instance="a", validator="c1-2"}
        values: "-0.7x300"
      - series: dgt_peer_clock_offset_seconds{instance="a", validator="c1-3"}
        values: "0.3x300"
    alert_rule_test:
      - eval_time: 2h
        alertname: DgtDiskFillsUp
        exp_alerts: []
      - eval_time: 4h50m
        alertname: DgtDiskFillsUp
        exp_alerts:
          - exp_labels: {severity: page, instance: a}
            exp_annotations:
              summary: "The disk of a will be full within three days"
              description: "Free some disk space, or the node will have to stop voting."
      - eval_time: 10m
        alertname: DgtMapNearlyFull
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a, file: block-01.lmdb}
            exp_annotations:
              summary: "block-01.lmdb on a uses 95% of its map"
              description: "Restart the node with a larger --map-gib (setting store.map_gib); nothing is lost."
      - eval_time: 10m
        alertname: DgtClockOff
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a, validator: c1-2}
            exp_annotations:
              summary: "The clocks of a and c1-2 differ by 700ms"
              description: "Proposals from a node with a wrong clock get no votes from peers. Check NTP on both machines."

  - name: Only a lasting saturation is reported
    interval: 1m
    input_series:
      # Its queue runs empty now and then.
      - series: dgt_link_wait_seconds{instance="a", validator="c1-2", name="beta"}
        values: "3x5 0 3x5 0 3x5"
      # An import of eight minutes.
      - series: dgt_link_wait_seconds{instance="a", validator="c1-3", name="gamma"}
        values: "20x7 0x12"
      - series: dgt_link_wait_seconds{instance="a", validator="c1-4", name="delta"}
        values: "0.9x20"
    alert_rule_test:
      - eval_time: 9m
        alertname: DgtLinkSaturated
        exp_alerts: []
      - eval_time: 13m
        alertname: DgtLinkSaturated
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a, validator: c1-2, name: beta}
            exp_annotations:
              summary: "The link from a to beta is saturated: frames wait 3s"
              description: "The link is too slow for the load, or the peer is too busy; see Saturated links in docs/operate/troubleshooting.md."

  - name: Certificates
    interval: 1m
    input_series:
      # The test's clock starts at 0. This certificate expires after 14 days and one hour.
      - series: dgt_tls_expiry_timestamp_seconds{instance="a", port="api"}
        values: "1213200x120"
      # The files of `admin` do not match only while they are replaced.
      - series: dgt_tls_reload_failed{instance="a", port="admin"}
        values: "0x118 1 1"
      - series: dgt_tls_reload_failed{instance="a", port="api"}
        values: "1x120"
    alert_rule_test:
      - eval_time: 50m
        alertname: DgtTlsExpires
        exp_alerts: []
      - eval_time: 2h
        alertname: DgtTlsExpires
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a, port: api}
            exp_annotations:
              summary: "The api certificate of a expires within 14 days, or has expired"
              description: "Replace the certificate and its key. The node loads them without a restart."
      - eval_time: 2h
        alertname: DgtTlsReloadFailed
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a, port: api}
            exp_annotations:
              summary: "a cannot use the files of its api certificate"
              description: "The node serves the earlier certificate until it stops. Run `dgt doctor` or read the log for the cause."

  - name: One node cannot reach its identity provider, and another has failed for a few minutes
    interval: 1m
    input_series:
      - series: dgt_jwt_keys_reload_failed{instance="a"}
        values: "1x30"
      - series: dgt_jwt_keys_reload_failed{instance="b"}
        values: "0x25 1x4"
    alert_rule_test:
      - eval_time: 30m
        alertname: DgtJwtKeysReloadFailed
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations:
              summary: "a cannot load the keys of an identity provider"
              description: "The node keeps the earlier keys, even withdrawn ones, for api.jwt.keys_max_age_hours, and then refuses that provider's JWTs. The log and `dgt doctor` name the provider and the cause."

  - name: A port is full of working connections, and another of idle ones
    interval: 1m
    input_series:
      - series: dgt_port_connection_limit{instance="a", port="api"}
        values: "512x10"
      - series: dgt_port_connections{instance="a", port="api"}
        values: "512x10"
      - series: dgt_port_idle_connections{instance="a", port="api"}
        values: "3x10"
      - series: dgt_port_connection_limit{instance="b", port="api"}
        values: "512x10"
      - series: dgt_port_connections{instance="b", port="api"}
        values: "512x10"
      - series: dgt_port_idle_connections{instance="b", port="api"}
        values: "500x10"
    alert_rule_test:
      - eval_time: 4m
        alertname: DgtPortBusy
        exp_alerts: []
      - eval_time: 6m
        alertname: DgtPortBusy
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a, port: api}
            exp_annotations:
              summary: "Most connections to the api port of a are in use"
              description: "Further clients will wait for a connection slot; see A full port in docs/operate/troubleshooting.md."

  - name: Processors
    interval: 1m
    input_series:
      # The processor of `jar` stops for good. That of `box` is only restarted.
      - series: dgt_processor_unserved_versions{instance="a", family="jar"}
        values: "0x4 1x10"
      - series: dgt_processor_unserved_versions{instance="a", family="box"}
        values: "0x6 1 1 0x6"
      - series: dgt_processor_failure_timestamp_seconds{instance="a", family="jar"}
        values: "0x4 300x10"
      - series: dgt_processor_failure_timestamp_seconds{instance="a", family="box"}
        values: "0x4 300+60x10"
    alert_rule_test:
      - eval_time: 6m
        alertname: DgtProcessorMissing
        exp_alerts: []
      - eval_time: 8m
        alertname: DgtProcessorMissing
        exp_alerts:
          - exp_labels: {severity: page, instance: a, family: jar}
            exp_annotations:
              summary: "a has no responding processor for jar"
              description: "The family's batches wait if fewer than a quorum of validators have a processor. Run `dgt doctor` for the cause."
      - eval_time: 10m
        alertname: DgtProcessorFails
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a, family: box}
            exp_annotations:
              summary: "The processor of box keeps failing at a"
              description: "`dgt processor list` shows the last failure; see Processors in docs/operate/troubleshooting.md."

  - name: Private writes stop, values are lost and users expire
    interval: 1m
    input_series:
      - series: dgt_private_trouble{instance="a"}
        values: "0x9 1x30"
      # The values of `busy` are only on their way.
      - series: dgt_private_rows_lost{instance="busy"}
        values: "3x5 0 3x9 0 3x9 0 3x9 0 3x9"
      - series: dgt_private_rows_lost{instance="lost"}
        values: "7x60"
      - series: dgt_users_expiring{instance="a", member="02aa"}
        values: "40x60"
      - series: dgt_users_expiring{instance="b", member="02aa"}
        values: "40x60"
      - series: dgt_users_expiring{instance="a", member="03bb"}
        values: "0x60"
    alert_rule_test:
      - eval_time: 13m
        alertname: DgtPrivateWritesStopped
        exp_alerts:
          - exp_labels: {severity: page, instance: a}
            exp_annotations:
              summary: "a cannot accept, exchange or purge some private values"
              description: "`dgt status` shows the reason. The node accepts no private values below 1 GiB of free disk, and withholds a member's values until that member's new admin key is accepted."
      - eval_time: 40m
        alertname: DgtPrivateValuesMissing
        exp_alerts:
          - exp_labels: {severity: page, instance: lost}
            exp_annotations:
              summary: "lost is missing the private values of 7 rows"
              description: "Keep the older backups, because new ones do not contain these values. `dgt private usage --containers` names the containers and members. See When values are missing in docs/build/private.md."
      - eval_time: 30m
        alertname: DgtUsersExpire
        exp_alerts:
          - exp_labels: {severity: ticket, member: 02aa}
            exp_annotations:
              summary: "40 users of the member 02aa expire within 14 days"
              description: "That member can list the users with `dgt member users`, and renew them with `dgt member change --expires`."
