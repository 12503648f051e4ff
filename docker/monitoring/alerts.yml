# Alerts with `severity: page` need immediate action; those with `severity: ticket` can wait until the morning.
# docs/reference/metrics.md explains the metrics. A test checks that a node exports the metrics and labels used here.
#
# One cause pages once: a general alert waits, and yields if a more specific one fires. It never yields to an alert that
# is only pending, or that this Prometheus cannot raise. The order of the rules matters, since each sees the results of
# those above it.
#
# Under Kubernetes, `namespace` and `instance` identify a node. Elsewhere the first label is absent, and matches itself.
groups:
  - name: dgt
    rules:
      # Nodes that were taken out of service on purpose. The Helm chart records the same series.
      - record: dgt:node_retired
        expr: up{job="dgt", retired="true"}

      # Under Kubernetes, a pod that is gone is no target any more. The alert then keeps itself firing, until the node
      # returns or is retired. The range of a day lets it survive an outage of Prometheus. A pod that returns with
      # another address may have another `instance`, so its name counts too.
      - alert: DgtNodeDown
        expr: up{job="dgt", retired!="true"} == 0 or ((max_over_time(up{job="dgt"}[1d]) or max without (alertname, alertstate, severity) (max_over_time(ALERTS{alertname="DgtNodeDown", alertstate="firing"}[1d]))) unless on (namespace, instance) (up{job="dgt"} or max_over_time(dgt:node_retired[1d])) unless on (namespace, pod) up{job="dgt", pod!=""})
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} is not responding"
          description: "The node has exited, or its REST port is unreachable. Read its log, then restart it. If that fails, run `dgt doctor`. If the node was removed on purpose, see Retiring a node in docs/operate/monitoring.md."

      # A node stops at about 32 MiB of free disk space. DgtDiskFull names that cause.
      - alert: DgtFault
        expr: dgt_fault == 1 unless on (namespace, instance) dgt_disk_free_bytes < 67108864
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has stopped taking part in the network"
          description: "`dgt status` shows the reason under `fault`. For the fix, see Messages in docs/operate/troubleshooting.md."

      # A node with a fault may hear nobody, which says nothing about the other validators.
      - alert: DgtNoQuorum
        expr: dgt_quorum_heard == 0 unless on (namespace, instance) dgt_fault == 1
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} is connected to too few validators for a quorum"
          description: "Writes are refused until enough validators are back. `dgt status` says how many, and `dgt peer list` why each link is down."

      - alert: DgtNothingDecided
        expr: dgt_obstacle{kind="stalled"} == 1
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} is connected to a quorum, but no blocks are being committed"
          description: "Run `dgt status` on all nodes; compare heights, views and who can vote. Then read the logs."

      # Of the pages about a disk, the more urgent one silences the others. The reserve concerns the whole network.
      - alert: DgtDiskReserve
        expr: max by (namespace, job) (dgt_obstacle{kind="disk_reserve"} == 1)
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "The validators' disks are nearly full, so nodes refuse the batches of a member that has used up its share, or all but governance"
          description: "`dgt status` names that member, or the validators that need more space; see docs/operate/budgets.md."

      - alert: DgtDiskFull
        expr: dgt_disk_free_bytes < 268435456 unless on (namespace, instance) dgt_obstacle{kind="disk_reserve"} == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B of free disk space"
          description: "Below 32 MiB the node stops voting. Free some space, and the node resumes by itself."

      # A backup empties a disk as fast as a flood does. So the alert needs either a ledger that grows that fast, or
      # 90 minutes without a pause. An import of a quarter of an hour ends before it fires, and catching up does not count.
      - alert: DgtDiskFillsFast
        expr: dgt_disk_free_bytes + 43200 * deriv(dgt_disk_free_bytes[5m]) < 0 and on (namespace, instance) (43200 * sum by (namespace, instance) (rate(dgt_usage_stored_bytes_total[2m])) > on (namespace, instance) dgt_disk_free_bytes or on (namespace, instance) (dgt_disk_free_bytes + 43200 * max_over_time(deriv(dgt_disk_free_bytes[10m])[90m:10m]) < 0 and dgt_disk_free_bytes offset 90m > 0)) unless on (namespace, instance) (dgt_lag_blocks > 1000 or ALERTS{alertname="DgtDiskFull"} or dgt_obstacle{kind="disk_reserve"} == 1)
        for: 20m
        labels: {severity: page}
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within 12 hours"
          description: "`dgt member usage` shows whether a member's job is the cause; see docs/operate/budgets.md."

      # Members with equal disks run out together, which stops the network. The median slope ignores a single step,
      # such as a backup set.
      - alert: DgtDiskFillsUp
        expr: dgt_disk_free_bytes + 259200 * quantile_over_time(0.5, deriv(dgt_disk_free_bytes[20m])[6h:20m]) < 268435456 and dgt_disk_free_bytes offset 3h > 0 unless on (namespace, instance) (ALERTS{alertname=~"DgtDiskFull|DgtDiskFillsFast", alertstate="firing"} or dgt_obstacle{kind="disk_reserve"} == 1)
        for: 30m
        labels: {severity: page}
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within three days"
          description: "Free some disk space, or the node will have to stop voting."

      - alert: DgtBudgetIgnored
        expr: max by (namespace, member, name) (dgt_budget_overdraft_bytes) > 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "{{ or $labels.name $labels.member }} exceeds its budget by {{ $value | humanize }}B"
          description: "Some node probably ignores budgets; see docs/operate/budgets.md."

      - alert: DgtPrivateWritesStopped
        expr: dgt_private_trouble == 1 unless on (namespace, instance) dgt_disk_free_bytes < 268435456
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} cannot accept, exchange or purge some private values"
          description: "`dgt status` shows the reason. The node accepts no private values below 1 GiB of free disk, and withholds a member's values until that member's new admin key is accepted."

      - alert: DgtPrivateValuesMissing
        expr: min_over_time(dgt_private_rows_lost[15m]) > 0
        for: 15m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} is missing the private values of {{ $value }} rows"
          description: "Keep the older backups, because new ones do not contain these values. `dgt private usage --containers` names the containers and members. See When values are missing in docs/build/private.md."

      - alert: DgtLiar
        expr: dgt_offenders > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has proof that a validator signed two conflicting statements"
          description: "See `offenders` in `dgt status`. The usual cause is a shared vote key; see docs/operate/recovery.md, Faulty validators."

      - alert: DgtProcessorMissing
        expr: dgt_processor_unserved_versions > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has no responding processor for {{ $labels.family }}"
          description: "The family's batches wait if fewer than a quorum of validators have a processor. Run `dgt doctor` for the cause."

      - alert: DgtProcessorOutvoted
        expr: dgt_processor_outvoted == 1
        labels: {severity: page}
        annotations:
          summary: "A quorum has contradicted the processor of {{ $labels.family }} at {{ $labels.instance }}"
          description: "Compare the processor's program and settings with the other members', then restart the processor. The node's log names the transactions."

      # The nodes for which a page already says why they cannot commit a write. A replica falls behind while its network
      # is halted.
      - record: dgt:node_paged
        expr: max by (namespace, instance) (ALERTS{alertname=~"DgtFault|DgtNoQuorum|DgtNothingDecided", alertstate="firing"} or ALERTS{alertname="DgtDiskFull", alertstate="firing"} and on (namespace, instance) dgt_fault == 1 or dgt_node{validator=~"replica"} and on (namespace, network_id) (dgt_node and on (namespace, instance) ALERTS{alertname="DgtNoQuorum", alertstate="firing"}))

      # It fires after two minutes. The first 90 s are in the expression, so it is not pending beside the cause's alert.
      - alert: DgtNotReady
        expr: max_over_time(dgt_ready[90s]) == 0 and dgt_ready and dgt_ready offset 90s == 0 unless on (namespace, instance) max_over_time(dgt:node_paged[90s])
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} is not ready"
          description: "`dgt status` and GET /readyz give the reason; see Obstacles in docs/operate/troubleshooting.md."

      # The nodes that a page reports as unable to vote, with the name by which their peers know them.
      - record: dgt:validator_paged
        expr: max by (namespace, instance, network_id, name) ((max_over_time(dgt_node[1d]) or max_over_time(dgt:validator_paged[1h])) and on (namespace, instance) (dgt:node_paged or ALERTS{alertname=~"DgtNodeDown|DgtNotReady|DgtProcessorOutvoted", alertstate="firing"}))

      # For each node, the validators whose votes it misses.
      - record: dgt:peer_missing
        expr: max by (namespace, instance, name) (dgt_link_up == 0 or dgt_peer_votes == 0) + on (namespace, instance) group_left (network_id) dgt_node

      # It fires after five minutes, of which three are in the expression. It yields if this node has a page, as in a
      # halted network, or if every missing validator has one. Another member's node usually has none here.
      - alert: DgtLastSpareValidator
        expr: max_over_time(dgt_validators_voting[3m]) < dgt_validators and (max_over_time(dgt_validators_voting[3m]) <= dgt_quorum or max_over_time(dgt_validators_may_fail[3m]) == 0) and dgt_validators_voting offset 3m < dgt_validators unless on (namespace, instance) (dgt:validator_paged or (dgt:peer_missing unless on (namespace, instance) (dgt:peer_missing unless on (namespace, network_id, name) dgt:validator_paged)))
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: the network will halt if one more validator fails"
          description: "`dgt peer list` names the validators that are down or cannot vote."

      # A member is heavy if it causes most of the cost, over 10 MB a minute and four times its daily average. So is one
      # that keeps spending the last tenth of its burst. `dgt doctor` has the same thresholds, except for the average.
      - alert: DgtHeavyMember
        expr: max by (namespace, member, name) (increase(dgt_usage_cost_bytes_total[1m]) > 1e7 > on (namespace, instance) group_left sum by (namespace, instance) (increase(dgt_usage_cost_bytes_total[1m])) / 2 > 4 * 60 * rate(dgt_usage_cost_bytes_total[1d]) or increase(dgt_usage_cost_bytes_total[1m]) > 0 and dgt_budget_level_bytes < (dgt_budget_burst_bytes > 0) / 10) unless on (namespace, member) dgt_budget_overdraft_bytes > 0
        for: 15s
        labels: {severity: ticket}
        annotations:
          summary: "{{ or $labels.name $labels.member }} is heavy: its batches cost {{ $value | humanize }}B in the last minute"
          description: "`dgt member usage --by signer` shows the keys. To slow the member down, see docs/operate/budgets.md."

      - alert: DgtProcessorFails
        expr: changes(dgt_processor_failure_timestamp_seconds[15m]) > 2
        labels: {severity: ticket}
        annotations:
          summary: "The processor of {{ $labels.family }} keeps failing at {{ $labels.instance }}"
          description: "`dgt processor list` shows the last failure; see Processors in docs/operate/troubleshooting.md."

      - alert: DgtLags
        expr: dgt_lag_blocks > 100
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} blocks behind the newest final block"
          description: "The node is catching up, or its disk or processor is too slow. `dgt status` shows the rate and the remaining time."

      - alert: DgtDoesNotVote
        expr: dgt_votes == 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is not voting"
          description: "`dgt status` shows the reason; see Who can vote in docs/operate/troubleshooting.md."

      - alert: DgtPeerDoesNotVote
        expr: dgt_peer_votes == 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ or $labels.name $labels.validator }} runs but cannot vote, as seen by {{ $labels.instance }}"
          description: "`dgt peer list` shows the reason. Contact the member that runs it."

      - alert: DgtLinkDown
        expr: dgt_link_up == 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has no link to {{ or $labels.name $labels.validator }}"
          description: "`dgt peer list` shows the reason."

      # The median, so that the alert outlasts the moments in which the queue runs empty.
      - alert: DgtLinkSaturated
        expr: quantile_over_time(0.5, dgt_link_wait_seconds[5m]) >= 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The link from {{ $labels.instance }} to {{ or $labels.name $labels.validator }} is saturated: frames wait {{ $value | humanizeDuration }}"
          description: "The link is too slow for the load, or the peer is too busy; see Saturated links in docs/operate/troubleshooting.md."

      - alert: DgtVotesMissed
        expr: rate(dgt_votes_missed_total[10m]) / on (namespace, instance) group_left sum by (namespace, instance) (rate(dgt_views_ended_total[10m])) > 0.1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ or $labels.name $labels.validator }} misses {{ $value | humanizePercentage }} of the views, as seen by {{ $labels.instance }}"
          description: "The validator is down, slow or poorly connected. Contact the member that runs it."

      - alert: DgtViewsNullified
        expr: sum by (namespace, instance) (rate(dgt_views_ended_total{outcome="nullified"}[10m])) / sum by (namespace, instance) (rate(dgt_views_ended_total[10m])) > 0.2
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the views at {{ $labels.instance }} end without a block"
          description: "Leaders are down, or the network's delays are longer than dgt.consensus.delta0_ms allows."

      - alert: DgtFinalitySlow
        expr: histogram_quantile(0.99, sum by (namespace, instance, le) (rate(dgt_finality_seconds_bucket[5m]))) > 2
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "One block in a hundred takes {{ $value | humanizeDuration }} to become final at {{ $labels.instance }}"
          description: "The dashboard's row \"Stages of a transaction\" shows which stage is slow."

      - alert: DgtPoolNearlyFull
        expr: dgt_pool_batches > 16000 or dgt_pool_bytes > 53687091
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "The pool of {{ $labels.instance }} is nearly full"
          description: "Batches arrive faster than they are committed, or commits have stopped. When the pool is full, clients get HTTP 429."

      - alert: DgtPoolFull
        expr: dgt_obstacle{kind="pool_full"} == 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "The pool of {{ $labels.instance }} has no room for some or all clients"
          description: "Clients get HTTP 429. Batches arrive faster than they are committed, or too many wait for a dependency."

      # Each day's maximum ignores a set that passes through. One that stays shows on only one of the two days.
      - alert: DgtDiskShrinks
        expr: max_over_time(dgt_disk_free_bytes[1d]) - 30 * (max_over_time(dgt_disk_free_bytes[1d] offset 1d) - max_over_time(dgt_disk_free_bytes[1d])) < 268435456 and max_over_time(dgt_disk_free_bytes[1d]) - 30 * (max_over_time(dgt_disk_free_bytes[1d] offset 2d) - max_over_time(dgt_disk_free_bytes[1d] offset 1d)) < 268435456
        for: 2h
        labels: {severity: ticket}
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within 30 days"
          description: "Enlarge the disk; see docs/operate/sizing.md. Members with disks of the same size run out of space at the same time."

      - alert: DgtMapNearlyFull
        expr: dgt_store_bytes / dgt_store_map_bytes > 0.9
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.file }} on {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its map"
          description: "Restart the node with a larger --map-gib (setting store.map_gib); nothing is lost."

      - alert: DgtClockOff
        expr: abs(dgt_peer_clock_offset_seconds) > 0.5
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The clocks of {{ $labels.instance }} and {{ or $labels.name $labels.validator }} differ by {{ $value | humanizeDuration }}"
          description: "Proposals from a node with a wrong clock get no votes from peers. Check NTP on both machines."

      - alert: DgtPrivateValuesUndelivered
        expr: min_over_time(dgt_private_rows{status="missing"}[15m]) > 0 and on (namespace, instance) dgt_private_rows_lost == 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has not received the private values of {{ $value }} rows"
          description: "The node never stored these values, so backups are not affected. `dgt private usage --containers` names the writers."

      - alert: DgtPrivateValuesDeclined
        expr: dgt_private_short_of_room == 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} declines other members' private values, because its disk space is low"
          description: "`dgt private usage` shows each member's share. Free some space, or limit a member with private.accept."

      - alert: DgtPrivateValuesInvalid
        expr: delta(dgt_private_rows{status="invalid"}[1d]) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has received private values that do not fit their columns"
          description: "The client that wrote these rows must write them again. `dgt private status` counts the rows."

      # A backup that was made with a clock in the future would otherwise silence this alert until that time.
      - alert: DgtBackupOld
        expr: abs(time() - (dgt_backup_timestamp_seconds > 0)) > 36 * 3600
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The last backup of {{ $labels.instance }} is {{ $value | humanizeDuration }} old"
          description: "Find out why `dgt backup create` no longer runs or succeeds. The node logs failed backups. If the backup's time is in the future, correct the clock and make a new backup."

      - alert: DgtNoBackup
        expr: dgt_backup_timestamp_seconds == 0 and dgt_backup_timestamp_seconds offset 36h == 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has never made a backup"
          description: "See docs/operate/backup.md. Silence this alert for a node that is backed up in another way."

      - alert: DgtUsersExpire
        expr: max by (namespace, member) (dgt_users_expiring) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} users of the member {{ $labels.member }} expire within 14 days"
          description: "That member can list the users with `dgt member users`, and renew them with `dgt member change --expires`."

      - alert: DgtQueriesLag
        expr: dgt_query_height > 0 and dgt_head_height - dgt_query_height > 1000
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "SQL at {{ $labels.instance }} is behind the ledger"
          description: "Queries wait or fail meanwhile. The log shows the progress of a rebuild, or the cause."

      - alert: DgtBatchesWait
        expr: dgt_pool_oldest_seconds > 60
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "A batch has waited at {{ $labels.instance }} for {{ $value | humanizeDuration }}"
          description: "`dgt status` shows whose batches fill the pool."

      - alert: DgtBatchesDropped
        expr: increase(dgt_processor_dropped_batches_total[15m]) > 0 or increase(dgt_contract_dropped_batches_total[15m]) > 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has dropped batches of {{ $labels.family }}"
          description: "Clients must submit these batches again. The family is too slow for its load, or its processor fails."

      - alert: DgtPortEvicts
        expr: rate(dgt_port_evictions_total[10m]) > 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The {{ $labels.port }} port of {{ $labels.instance }} keeps closing connections to make room"
          description: "See A full port in docs/operate/troubleshooting.md."

      - alert: DgtRelayFallsBack
        expr: rate(dgt_relay_fallbacks_total[10m]) > 0.1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} keeps falling back to direct routing"
          description: "A delegate is slow or faulty, or dgt.consensus.delta0_ms is too low."

      - alert: DgtTlsExpires
        expr: dgt_tls_expiry_timestamp_seconds - time() < 14 * 86400
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The {{ $labels.port }} certificate of {{ $labels.instance }} expires within 14 days, or has expired"
          description: "Replace the certificate and its key. The node loads them without a restart."

      - alert: DgtTlsReloadFailed
        expr: dgt_tls_reload_failed == 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot use the files of its {{ $labels.port }} certificate"
          description: "The node serves the earlier certificate until it stops. Run `dgt doctor` or read the log for the cause."

      - alert: DgtJwtKeysReloadFailed
        expr: dgt_jwt_keys_reload_failed == 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot load the keys of an identity provider"
          description: "The node keeps the earlier keys, even withdrawn ones, for api.jwt.keys_max_age_hours, and then refuses that provider's JWTs. The log and `dgt doctor` name the provider and the cause."

      - alert: DgtServerErrors
        expr: sum by (namespace, instance, route) (rate(dgt_http_requests_total{code=~"5.."}[5m])) > 0.1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} returns server errors for {{ $labels.route }}"
          description: "503 means that the node is not ready. The log explains other errors."

      - alert: DgtPortBusy
        expr: (dgt_port_connections - dgt_port_idle_connections) / dgt_port_connection_limit > 0.8
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Most connections to the {{ $labels.port }} port of {{ $labels.instance }} are in use"
          description: "Further clients will wait for a connection slot; see A full port in docs/operate/troubleshooting.md."

      - alert: DgtFramesDropped
        expr: rate(dgt_network_dropped_frames_total[5m]) > 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} drops frames because another validator is too slow"
          description: "The other validator, or the connection to it, is too slow. Dropped data is requested again."

      - alert: DgtNetworkIdsDiffer
        expr: count(count by (network_id) (dgt_node)) > 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The monitored nodes belong to different networks"
          description: "This is expected only if you monitor several networks. Otherwise some nodes were not rolled back with the others."
