# Alerts for nodes of risknet. Prometheus reads this file by rule_files; see prometheus.yml.
#
# severity: critical is for what harms answers or the network now, warning for what will, and
# info for what somebody should know. The annotation log has the words by which the
# node's log and docs/reference/alarms.md have the alarm; a semicolon is between two. Thresholds that depend on a setting of the node are
# read from the node (risknet_setting).
groups:
  - name: risknet-health
    rules:
      - alert: RisknetNodeDown
        expr: up{job="risknet"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}."
          description: "Check the end of the node's log. Some alarms stop a node, and a node with untrusted data does not respond until it is rebuilt. If the node is running, see the error under Status, Targets in Prometheus. A 403 error means that the Prometheus certificate is not allowed to read the metrics."
          log: "two nodes' directories may have been swapped; one of the two histories is forged"
          runbook: docs/reference/alarms.md
      - alert: RisknetNotWatched
        expr: absent(up{job="risknet"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus is not scraping any node, so no other alert can fire."
          description: "Check the Prometheus log for unreadable files. The scrape job must be named risknet."
          runbook: docs/operate/monitor.md
      - alert: RisknetNotReady
        expr: risknet_ready == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not ready. It decides from its last good copy, or its advice is stale.advice or stricter. Run risknet status to see which."
          log: "not ready: "
          runbook: docs/reference/alarms.md
      - alert: RisknetNoLeader
        expr: max by (job, network) (risknet_raft_leader_known) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The network has no leader, so it cannot accept new commands."
          description: "Make sure that a quorum of voters is up. If they are permanently lost, recover the network."
          runbook: docs/operate/majority.md
      - alert: RisknetBehind
        expr: risknet_size < on (job, network) group_left () max by (job, network) (risknet_size offset 1m)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is missing ledger entries that another node had a minute ago."
          description: Check its disk, then its connection to the leader.
          runbook: docs/operate/faults.md#slow-follower
      - alert: RisknetNeverCatchesUp
        expr: increase(risknet_raft_images_received_total[1h]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps receiving snapshots, and never catches up from the Raft log."
          description: Raise raft.trailing_logs on all nodes.
          runbook: docs/operate/faults.md#slow-follower
      - alert: RisknetDiskLow
        expr: risknet_disk_free_bytes < ignoring (name) 2 * risknet_setting{name="disk.reserve"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B free. Below disk.reserve, it stops accepting commands."
          description: "Free up space, or expand the disk."
          runbook: docs/operate/faults.md#full-disk

  - name: risknet-answers
    rules:
      # Of all nodes of the hub, one makes the backups. Members need none: leave out the last line
      # of an expression if you rely on your own.
      - alert: RisknetBackupOld
        expr: >-
          time() - max by (job, network) (risknet_backup_timestamp_seconds > 0) > 2 * 86400
          and on (job, network) max by (job, network) (risknet_hub) == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The network's last backup is {{ $value | humanizeDuration }} old."
          description: Find out why the daily risknet node backup is failing.
          runbook: docs/operate/backup.md
      - alert: RisknetNoBackup
        expr: >-
          max by (job, network) (risknet_backup_timestamp_seconds) == 0
          and on (job, network) max by (job, network) (risknet_hub) == 1
        for: 2d
        labels: {severity: warning}
        annotations:
          summary: "No hub node has ever made a backup. If a majority of the nodes is lost, the blacklist may be lost too."
          description: Set backup.dir, or run risknet node backup once a day.
          runbook: docs/operate/backup.md
      - alert: RisknetDamage
        expr: risknet_damage_total > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot read a listing, and advises deny for checks that need it."
          log: risknet_damage_total
          runbook: docs/reference/alarms.md
      - alert: RisknetStaleAnswers
        expr: increase(risknet_answers_stale_total[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is serving checks from stale data, so its advice is stale.advice or stricter."
          description: Check its connection to the other nodes, and its clock.
          runbook: docs/reference/alarms.md
      - alert: RisknetUnreadableFields
        # A series that has just begun has no increase yet.
        expr: increase(risknet_check_notes_total[15m]) > 0 or (risknet_check_notes_total > 0 unless risknet_check_notes_total offset 15m)
        labels: {severity: warning}
        annotations:
          summary: "A program is sending unreadable {{ $labels.field }} values to {{ $labels.instance }}."
          log: risknet_check_notes_total
          runbook: docs/reference/alarms.md
      - alert: RisknetStopsUnusual
        expr: max by (job, network) (risknet_stops_unusual) == 1
        labels: {severity: critical}
        annotations:
          summary: Far more payments than usual are being stopped.
          description: "Run risknet inbox tail to see why."
          runbook: docs/desk/inbox.md#more-payments-are-stopped-than-usual
      - alert: RisknetRefusesChecks
        expr: sum by (job, instance) (increase(risknet_checks_refused_total[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is receiving more checks than it can process in time."
          description: "Send some checks to another node, or add CPU cores."
          runbook: docs/reference/metrics.md#alerts
      - alert: RisknetRefusesConnections
        # Port scanners cause not_tls and timeout.
        expr: sum by (job, instance, cause) (increase(risknet_connections_refused_total{cause!~"not_tls|timeout"}[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps refusing connections, so some payments may go unchecked."
          description: "Search its log for “refused connections” to find the caller."
          runbook: docs/operate/monitor.md#refused-connections
      - alert: RisknetUnenforced
        expr: risknet_unenforced == 1
        for: 10m
        labels: {severity: info}
        annotations:
          summary: "The institution that runs {{ $labels.instance }} is not live, so the node's decisions must not be enforced."
          description: "If it should be live, either the reporter setting refers to another institution, or the hub has suspended yours."
          runbook: docs/hub/admit.md
      - alert: RisknetRulesOff
        expr: risknet_rules_off > 0
        labels: {severity: info}
        annotations:
          summary: The hub has temporarily turned off a rule.
          log: the hub has turned
          runbook: docs/hub/rules.md#take-it-back
      - alert: RisknetJournalDrops
        expr: increase(risknet_journal_dropped_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} could not record some payments in its journal. It cannot alert you if their subjects are listed later."
          description: Check the disk.
          runbook: docs/operate/faults.md#look-back-alerts-are-missing
      - alert: RisknetJournalBehind
        expr: min_over_time(risknet_journal_behind[10m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is behind on look-back alerts for earlier payments."
          description: Check the disk.
          runbook: docs/operate/faults.md#look-back-alerts-are-missing
      - alert: RisknetJournalShort
        expr: risknet_journal_bytes > ignoring (name) 0.9 * risknet_setting{name="journal.bytes"} and risknet_journal_reach_seconds < ignoring (name) 0.9 * risknet_setting{name="journal.keep"}
        for: 1h
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }} is deleting payments from its journal before journal.keep has elapsed, because their space is used up."
          description: Add disk space, or raise decisions.bytes if you have set it.
          runbook: docs/operate/faults.md#look-back-alerts-are-missing
      - alert: RisknetDecisionsLost
        expr: increase(risknet_decisions_lost_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} could not store some of its decisions, so they cannot be retrieved."
          description: Check the disk.
          runbook: docs/desk/decisions.md
      - alert: RisknetDecisionsShort
        expr: risknet_decisions_expected_seconds < ignoring (name) 0.9 * risknet_setting{name="decisions.keep"}
        for: 1h
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }} can keep non-allow decisions for only {{ $value | humanizeDuration }}, less than decisions.keep."
          description: "If chargebacks can arrive later than that, add disk space, or raise decisions.bytes if you have set it."
          runbook: docs/desk/decisions.md#how-long-answers-are-kept
      - alert: RisknetAllowedDecisionsShort
        expr: risknet_decisions_allowed_expected_seconds < ignoring (name) 0.9 * risknet_setting{name="decisions.keep_allowed"}
        for: 1h
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }} can keep allow decisions for only {{ $value | humanizeDuration }}, less than decisions.keep_allowed."
          description: Add disk space, raise decisions.bytes if you have set it, or lower decisions.keep_allowed to the retention that you need.
          runbook: docs/desk/decisions.md#how-long-answers-are-kept

  # Alarms that a node raises itself. One about a moment stands for an hour.
  - name: risknet-alarms
    rules:
      - alert: RisknetDataInDoubt
        expr: risknet_alarm{alarm="data_in_doubt"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} had old or damaged data, and was rebuilt from the other nodes."
          log: "the data directory cannot be trusted; waiting until a majority of the other voters has as much data as this node had"
          runbook: docs/reference/alarms.md
      - alert: RisknetNewLife
        expr: risknet_alarm{alarm="new_life"} == 1
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }} is rebuilding its data, and does not vote until it has caught up."
          log: "this node is rebuilt from the other nodes; aside-"
          runbook: docs/reference/alarms.md
      - alert: RisknetNoNetwork
        expr: risknet_alarm{alarm="no_network"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has no data yet and is waiting for other nodes."
          log: "this node has no network yet; this node was first started with a program older than the network's protocol"
          runbook: docs/reference/alarms.md
      - alert: RisknetLastWords
        expr: risknet_alarm{alarm="last_words"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A node is not responding. Run risknet cluster status to see its last alarm."
          log: "does not answer, and said last"
          runbook: docs/reference/alarms.md
      - alert: RisknetPeerIgnored
        expr: risknet_alarm{alarm="peer_ignored"} == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} ignored an impossible response from another node."
          log: "an impossible answer of another node is ignored"
          runbook: docs/reference/alarms.md
      - alert: RisknetAhead
        expr: risknet_alarm{alarm="ahead"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has commands that the network lacks, because the network was restored to an older state. Its advice is stale.advice or stricter."
          log: "this node holds more than the network"
          runbook: docs/operate/majority.md#a-node-that-holds-more-than-the-network
      - alert: RisknetTwoNetworks
        expr: risknet_alarm{alarm="two_networks"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The network that {{ $labels.instance }} belongs to has split into two networks with the same name. On all their nodes, the advice is stale.advice or stricter."
          log: "two networks run under one name"
          runbook: docs/operate/majority.md#two-networks-under-one-name
      - alert: RisknetLeaderUnconfirmed
        expr: risknet_alarm{alarm="leader_unconfirmed"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not following the leader, because too few voters have confirmed that leader."
          log: "too few of the voters that this node knows confirm it"
          runbook: docs/operate/majority.md
      - alert: RisknetForked
        expr: risknet_alarm{alarm="forked"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} and another node have different ledgers."
          log: "another node has another root at this size"
          runbook: docs/reference/alarms.md
      - alert: RisknetDiverged
        expr: risknet_alarm{alarm="diverged"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The state of {{ $labels.instance }} differs from the majority's, so it has stopped signing checkpoints."
          log: "it has diverged, signs nothing more"
          runbook: docs/reference/alarms.md
      - alert: RisknetOwnDataLost
        expr: risknet_alarm{alarm="own_data_lost"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has lost its institution's own data, or was restored from a backup. See its inbox entry."
          log: "this node has lost own data; the restore is not complete"
          runbook: docs/operate/replace.md#the-disk-is-lost
      - alert: RisknetBackupFailed
        expr: risknet_alarm{alarm="backup_failed"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot complete its automatic backup. Check the disk that holds backup.dir."
          log: "the automatic backup has failed"
          runbook: docs/operate/backup.md
      - alert: RisknetExceptionsOld
        expr: risknet_alarm{alarm="exceptions_old"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot synchronize with another of its institution's nodes, so it may be missing own rules, lists, exceptions and payments."
          log: "the own exceptions may be old"
          runbook: docs/reference/alarms.md
      - alert: RisknetExceptionsEnded
        expr: risknet_alarm{alarm="exceptions_ended"} == 1
        labels: {severity: warning}
        annotations:
          summary: "Some of your exceptions on {{ $labels.instance }} no longer apply, because their token key is no longer in use."
          log: "own exceptions have no effect any more"
          runbook: docs/reference/alarms.md
      - alert: RisknetIdentityChecksFull
        expr: risknet_alarm{alarm="identity_checks_full"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is refusing passed identity checks, because its table is full."
          log: "the table of identity checks is full"
          runbook: docs/integrate/identity.md#capacity
      - alert: RisknetCountersFilling
        expr: risknet_alarm{alarm="counters_filling"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} will run out of memory for velocity counters."
          log: "the memory for payments will run out"
          runbook: docs/reference/alarms.md
      - alert: RisknetCountersMissing
        expr: risknet_alarm{alarm="counters_missing"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot copy its velocity counters, so checks that read a limit are stale."
          log: "started without velocity counters"
          runbook: docs/reference/alarms.md
      - alert: RisknetCounterTooLarge
        expr: risknet_alarm{alarm="counter_too_large"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lacks the memory for a declared counter, so its rules are not in force."
          log: "a declared counter does not fit"
          runbook: docs/reference/alarms.md
      - alert: RisknetPaymentsForgotten
        expr: risknet_alarm{alarm="payments_forgotten"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not have enough memory for the velocity counters that its rules use."
          log: "the memory for payments is full"
          runbook: docs/reference/alarms.md
      - alert: RisknetJournalLost
        expr: risknet_alarm{alarm="journal_lost"} == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has lost its journal, so it cannot raise alerts about earlier payments."
          log: "the journal begins anew, what it held is lost"
          runbook: docs/reference/alarms.md
      - alert: RisknetMessagesDamaged
        expr: risknet_alarm{alarm="messages_damaged"} == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has lost some holds or warnings. Check the disk, and request the missing holds again."
          log: "holds and warnings were damaged on the disk"
          runbook: docs/reference/alarms.md
      - alert: RisknetRulesBraked
        expr: risknet_alarm{alarm="rules_braked"} == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} rolled back some rules to their previous version, because the new rule set stopped too many legitimate payments."
          log: "has stopped too many good payments here"
          runbook: docs/hub/brake.md
      - alert: RisknetDiskFull
        expr: risknet_alarm{alarm="disk_full"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not accepting new commands, because a disk is nearly full."
          log: "the disk of this node is nearly full; the disk of this node's anchor is full"
          runbook: docs/operate/faults.md#full-disk
      - alert: RisknetRecordsCapped
        expr: risknet_alarm{alarm="records_capped"} == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is overwriting its oldest recorded checks, because it is low on disk space."
          log: "the recorded checks have no more space"
          runbook: docs/operate/faults.md#full-disk
      - alert: RisknetHistoryBehind
        expr: risknet_alarm{alarm="history_behind"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lacks decisions of another of your nodes, so the loss of one disk may lose them."
          log: "the copy of the history of"
          runbook: docs/reference/alarms.md
      - alert: RisknetHistoryTooLarge
        expr: risknet_alarm{alarm="history_too_large"} == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has no space for the older history of your other nodes. Run risknet status to see how much it needs."
          log: "the older history of your other nodes does not fit"
          runbook: docs/reference/alarms.md
      - alert: RisknetDescriptors
        expr: risknet_alarm{alarm="descriptors"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not accepting new commands, because it is low on file descriptors."
          log: "this node has too few file descriptors"
          runbook: docs/operate/faults.md#file-descriptors
      - alert: RisknetDataGone
        expr: risknet_alarm{alarm="data_gone"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The data directory on {{ $labels.instance }} is missing, and the node is about to stop."
          log: "the data directory of this node is gone"
          runbook: docs/operate/faults.md#the-data-directory-is-gone
      - alert: RisknetClock
        expr: risknet_alarm{alarm="clock"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The clock on {{ $labels.instance }} differs from another node's clock, or is behind the ledger's time. See risknet status."
          log: "this node's clock is; the ledger's time is ahead"
          runbook: docs/operate/faults.md#clocks
      - alert: RisknetClocksApart
        expr: risknet_alarm{alarm="clocks_apart"} == 1
        labels: {severity: warning}
        annotations:
          summary: "Only two voters are up, and their clocks differ."
          log: "the clocks of"
          runbook: docs/operate/faults.md#clocks
      - alert: RisknetRunsTwice
        expr: risknet_alarm{alarm="runs_twice"} == 1
        labels: {severity: critical}
        annotations:
          summary: "Someone has started a second copy of a node."
          log: "runs twice: "
          runbook: docs/operate/replace.md#move-a-node
      - alert: RisknetMoved
        expr: risknet_alarm{alarm="moved"} == 1
        labels: {severity: warning}
        annotations:
          summary: "A node is not at its registered address, so the other nodes do not follow it."
          log: "connects from the address"
          runbook: docs/operate/replace.md#move-a-node
      - alert: RisknetMisplaced
        expr: risknet_alarm{alarm="misplaced"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The other nodes cannot reach {{ $labels.instance }} at its registered address."
          log: "this node does not listen at the address in its record"
          runbook: docs/operate/replace.md#move-a-node
      - alert: RisknetAddressTwice
        expr: risknet_alarm{alarm="address_twice"} == 1
        labels: {severity: warning}
        annotations:
          summary: "The hub has registered two nodes with the same address."
          log: "a node record has the raft address of another node"
          runbook: docs/reference/alarms.md
      - alert: RisknetHubKeys
        expr: risknet_alarm{alarm="hub_keys"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The hub has no spare key. If it loses a key, too few will remain to approve a replacement."
          log: "must sign together"
          runbook: docs/operate/keys.md#an-institutions-key
      - alert: RisknetInstitutionLeft
        expr: risknet_alarm{alarm="institution_left"} == 1
        labels: {severity: warning}
        annotations:
          summary: "The institution that runs {{ $labels.instance }} was suspended or has left."
          log: "the institution of this node is"
          runbook: docs/hub/leave.md
      - alert: RisknetDeparture
        expr: risknet_alarm{alarm="departure"} == 1
        for: 60m
        labels: {severity: warning}
        annotations:
          summary: "An institution has left, and the hub still has open tasks, such as revoking its certificates. Run risknet cluster status to see them."
          log: "has left. Still to do: "
          runbook: docs/hub/leave.md
      - alert: RisknetDiskFailing
        expr: risknet_alarm{alarm="disk_failing"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The disk on {{ $labels.instance }} is slow or failing."
          log: "the disk hangs; the log cannot be written"
          runbook: docs/reference/alarms.md
      - alert: RisknetStoreDamaged
        expr: risknet_alarm{alarm="store_damaged"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has detected damage to its stored state."
          log: "the store is damaged"
          runbook: docs/reference/alarms.md
      - alert: RisknetCertificateUnusable
        expr: risknet_alarm{alarm="certificate_unusable"} == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use its new certificate. Fix the files before you restart it."
          log: "the certificate files were changed and cannot be used; tls.certificate: was not issued by a CA in tls.ca"
          runbook: docs/operate/certificates.md
      - alert: RisknetCertificateRefused
        expr: risknet_alarm{alarm="certificate_refused"} == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} and another node reject each other's certificates. They will lose contact when either restarts."
          log: "open connections go on until one of the two restarts"
          runbook: docs/operate/certificates.md#renew-the-ca
      - alert: RisknetCertificateEnds
        expr: risknet_alarm{alarm="certificate_ends"} == 1
        labels: {severity: warning}
        annotations:
          summary: "The certificate for {{ $labels.instance }} expires within 30 days. After that, other nodes will reject it."
          log: "this node's certificate ends at"
          runbook: docs/operate/certificates.md
      - alert: RisknetCallerCertificateExpires
        expr: risknet_own_caller_certificate_expires_timestamp_seconds > 0
        labels: {severity: warning}
        annotations:
          summary: "The client certificate for {{ $labels.name }} expires within 30 days, or has expired. After that, it cannot connect to {{ $labels.instance }}."
          log: "the client certificate of "
          runbook: docs/operate/certificates.md#when-a-client-certificate-expires
      - alert: RisknetCertificateHosts
        expr: risknet_alarm{alarm="certificate_hosts"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The certificate for {{ $labels.instance }} does not include the host that other nodes use to reach it."
          log: "tls.certificate: does not name"
          runbook: docs/operate/certificates.md
      - alert: RisknetCertificateRevoked
        expr: risknet_alarm{alarm="certificate_revoked"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The certificate for {{ $labels.instance }} was revoked, so no other node responds to it."
          log: "this node's certificate was revoked"
          runbook: docs/operate/certificates.md
      - alert: RisknetReporterMissing
        expr: risknet_alarm{alarm="reporter_missing"} == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot tell whether its institution is live."
          log: "reporter: is missing in node.yaml"
          runbook: docs/reference/alarms.md
      - alert: RisknetGuestRefused
        expr: risknet_alarm{alarm="guest_refused"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses a guest, because it does not know the guest's reporter id."
          log: "serves: has no valid reporter id"
          runbook: docs/reference/alarms.md
      - alert: RisknetTokenKey
        expr: risknet_alarm{alarm="token_key"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is missing a token key that the network uses, and is not serving requests."
          log: "token_keys: the key of epoch"
          runbook: docs/reference/alarms.md
      - alert: RisknetHoldWaits
        expr: risknet_hold_request_age_seconds > 3600
        labels: {severity: critical}
        annotations:
          summary: "A partner's hold request has been pending on {{ $labels.instance }} for an hour. It expires after two hours."
          description: "Respond on the console's Holds page, or with risknet hold. Make sure that your settlement system is running."
          runbook: docs/desk/holds.md#answer
      - alert: RisknetPartnerUnreachable
        expr: risknet_undelivered_age_seconds > 900
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot deliver a hold, a warning or a response to a partner's nodes."
          description: "Run risknet hold list to see why, and contact the partner."
          runbook: docs/desk/holds.md#if-the-partners-node-is-down
      - alert: RisknetAlarm
        expr: risknet_alarm{alarm="other"} == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has raised an alarm that has no dedicated alert. Search its log for “alarm”."
          runbook: docs/reference/alarms.md
