# Alerts for nodes of risknet. Prometheus reads this file by rule_files; see prometheus.yml.
#
# severity: critical is for what harms answers or the network now, warning for what will, and
# info for what somebody should know. The annotation log has the words by which the
# node's log and the table of docs/operations.md have the alarm; a semicolon is between two. Thresholds that depend on a setting of the node are
# read from the node (risknet_setting).
groups:
  - name: risknet-health
    rules:
      - alert: RisknetNodeDown
        expr: up{job="risknet"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus."
          description: Read the last lines of its log. Some alarms end a node, and a node whose data is in doubt answers nothing until it is rebuilt. If the node runs, Prometheus says under Status, Targets what is wrong; with 403 its certificate may not read this node's metrics.
          log: "two nodes' directories may have been swapped; one of the two histories is forged"
          runbook: docs/operations.md#alarms
      - alert: RisknetNotWatched
        expr: absent(up{job="risknet"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Prometheus asks no node, so no other alert can fire.
          description: Its log says which file of the job risknet it cannot read. If the job has another name, give it this one.
          runbook: docs/operations.md#watch-nodes-with-prometheus
      - alert: RisknetNotReady
        expr: risknet_ready == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} must not be asked: its checks carry the stale advice, or get no answer."
          log: "not ready: "
          runbook: docs/operations.md#alarms
      - alert: RisknetNoLeader
        expr: max(risknet_raft_leader_known) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No node knows a leader, so nothing new is taken.
          description: See that a majority of the voters is up. If they are lost for good, recover the network.
          runbook: docs/operations.md#lose-a-majority
      - alert: RisknetBehind
        expr: risknet_size < on () group_left () max(risknet_size offset 1m)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lacks what another node had a minute ago."
          description: Look at its disk, then at its connection to the leader.
          runbook: docs/operations.md#slow-follower
      - alert: RisknetNeverCatchesUp
        expr: increase(risknet_raft_images_received_total[1h]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} gets the whole state again and again, and never catches up by the log."
          description: Raise raft.trailing_logs on all nodes.
          runbook: docs/operations.md#slow-follower
      - alert: RisknetDiskLow
        expr: risknet_disk_free_bytes < ignoring (name) 2 * risknet_setting{name="disk.reserve"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B free, and takes nothing new below disk.reserve."
          description: Free some room, or give it a larger disk.
          runbook: docs/operations.md#full-disk

  - name: risknet-answers
    rules:
      # Of all nodes of the hub, one makes the backups. Members need none: leave out the last line
      # of an expression if you rely on your own.
      - alert: RisknetBackupOld
        expr: >-
          time() - max by (job) (risknet_backup_timestamp_seconds > 0) > 2 * 86400
          and on (job) max by (job) (risknet_hub) == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The last backup of the network is {{ $value | humanizeDuration }} old."
          description: See why the daily risknet node backup fails.
          runbook: docs/operations.md#back-up-and-verify
      - alert: RisknetNoBackup
        expr: >-
          max by (job) (risknet_backup_timestamp_seconds) == 0
          and on (job) max by (job) (risknet_hub) == 1
        for: 2d
        labels: {severity: warning}
        annotations:
          summary: "No node of the hub has ever made a backup. If a majority of the network is lost, so is the list."
          description: Run risknet node backup once a day, for one node.
          runbook: docs/operations.md#back-up-and-verify
      - alert: RisknetDamage
        expr: risknet_damage_total > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot read a listing, and answers such checks with deny."
          log: risknet_damage_total
          runbook: docs/operations.md#alarms
      - alert: RisknetStaleAnswers
        expr: increase(risknet_answers_stale_total[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} answers from an old view, with the stale advice."
          description: Look at its connection to the other nodes, and at its clock.
          runbook: docs/operations.md#alarms
      - alert: RisknetUnreadableFields
        # A series that has just begun has no increase yet.
        expr: increase(risknet_check_notes_total[15m]) > 0 or (risknet_check_notes_total > 0 unless risknet_check_notes_total offset 15m)
        labels: {severity: warning}
        annotations:
          summary: "A program sends {{ $labels.field }} to {{ $labels.instance }} in a form that cannot be read."
          log: risknet_check_notes_total
          runbook: docs/operations.md#alarms
      - alert: RisknetStopsUnusual
        expr: max by (job) (risknet_stops_unusual) == 1
        labels: {severity: critical}
        annotations:
          summary: Far more payments are stopped than usual.
          description: "The inbox says why: risknet inbox tail."
          runbook: docs/inbox.md#more-payments-are-stopped-than-usual
      - alert: RisknetRefusesChecks
        expr: sum by (job, instance) (increase(risknet_checks_refused_total[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is asked for more than it can answer in time."
          description: Ask another node too, or give this one more cores.
          runbook: docs/metrics.md#alerts
      - alert: RisknetUnenforced
        expr: risknet_unenforced == 1
        for: 10m
        labels: {severity: info}
        annotations:
          summary: "The institution of {{ $labels.instance }} is not live, so its answers must not be enforced."
          description: If it is live, the setting reporter names another institution, or the hub has suspended yours.
          runbook: docs/operations.md#let-an-institution-in
      - alert: RisknetRulesOff
        expr: risknet_rules_off > 0
        labels: {severity: info}
        annotations:
          summary: The hub has turned off a rule for a while.
          log: the hub has turned rule
          runbook: docs/operations.md#take-back-a-rule-set
      - alert: RisknetJournalDrops
        expr: increase(risknet_journal_dropped_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has left payments out of its journal, so look-back alerts about them will not come."
          description: Look at the disk.
          runbook: docs/operations.md#look-back-alerts
      - alert: RisknetJournalBehind
        expr: min_over_time(risknet_journal_behind[10m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Look-back alerts of {{ $labels.instance }} are late."
          description: Look at the disk.
          runbook: docs/operations.md#look-back-alerts
      - alert: RisknetJournalShort
        expr: risknet_journal_bytes > ignoring (name) 0.9 * risknet_setting{name="journal.bytes"} and risknet_journal_reach_seconds < ignoring (name) 0.9 * risknet_setting{name="journal.keep"}
        for: 1h
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }} forgets payments before journal.keep, because journal.bytes is full."
          description: Raise journal.bytes.
          runbook: docs/operations.md#look-back-alerts
      - alert: RisknetDecisionsLost
        expr: increase(risknet_decisions_lost_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} could not write down some of its answers, so they cannot be looked up."
          description: Look at the disk.
          runbook: docs/decisions.md
      - alert: RisknetDecisionsShort
        expr: risknet_decisions_expected_seconds < ignoring (name) 0.9 * risknet_setting{name="decisions.keep"}
        for: 1h
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }} keeps answers above allow for {{ $value | humanizeDuration }}, and not for decisions.keep."
          description: Raise decisions.bytes, if a chargeback may take longer.
          runbook: docs/decisions.md#how-long-answers-are-kept
      - alert: RisknetAllowedDecisionsShort
        expr: risknet_decisions_allowed_expected_seconds < ignoring (name) 0.9 * risknet_setting{name="decisions.keep_allowed"}
        for: 1h
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }} keeps answers of allow for {{ $value | humanizeDuration }}, and not for decisions.keep_allowed."
          description: Raise decisions.bytes, or lower decisions.keep_allowed to what you need.
          runbook: docs/decisions.md#how-long-answers-are-kept

  # Alarms that a node raises itself. One about a moment stands for an hour.
  - name: risknet-alarms
    rules:
      - alert: RisknetDataInDoubt
        expr: risknet_alarm{alarm="data_in_doubt"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} had old or damaged data, and was rebuilt from the others."
          log: "the data directory cannot be trusted; waiting until a majority of the other voters has as much data as this node had"
          runbook: docs/operations.md#alarms
      - alert: RisknetNewLife
        expr: risknet_alarm{alarm="new_life"} == 1
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }} rebuilds itself, and has no vote until it has caught up."
          log: "this node is rebuilt from the other nodes; aside-"
          runbook: docs/operations.md#alarms
      - alert: RisknetNoNetwork
        expr: risknet_alarm{alarm="no_network"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is empty and waits for other nodes."
          log: "this node has no network yet; this node was first started with a program older than the network's protocol"
          runbook: docs/operations.md#alarms
      - alert: RisknetLastWords
        expr: risknet_alarm{alarm="last_words"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A node does not answer, and its last alarm says why: see the warnings of risknet cluster status."
          log: "does not answer, and said last"
          runbook: docs/operations.md#alarms
      - alert: RisknetPeerIgnored
        expr: risknet_alarm{alarm="peer_ignored"} == 1
        labels: {severity: warning}
        annotations:
          summary: "Another node says what cannot be true about {{ $labels.instance }}."
          log: "an impossible answer of another node is ignored"
          runbook: docs/operations.md#alarms
      - alert: RisknetAhead
        expr: risknet_alarm{alarm="ahead"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} holds commands that the network lacks, because that goes on from an older state. Its checks carry the stale advice."
          log: "this node holds more than the network"
          runbook: docs/operations.md#a-node-that-holds-more-than-the-network
      - alert: RisknetTwoNetworks
        expr: risknet_alarm{alarm="two_networks"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is in one of two networks under one name. Checks in both carry the stale advice."
          log: "two networks run under one name"
          runbook: docs/operations.md#two-networks-under-one-name
      - alert: RisknetLeaderUnconfirmed
        expr: risknet_alarm{alarm="leader_unconfirmed"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} takes no part, because too few voters confirm who leads."
          log: "too few of the voters that this node knows confirm it"
          runbook: docs/operations.md#lose-a-majority
      - alert: RisknetForked
        expr: risknet_alarm{alarm="forked"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} and another node have different ledgers."
          log: "another node has another root at this size"
          runbook: docs/operations.md#alarms
      - alert: RisknetDiverged
        expr: risknet_alarm{alarm="diverged"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has another state than the majority, and signs nothing more."
          log: "it has diverged, signs nothing more"
          runbook: docs/operations.md#alarms
      - alert: RisknetExceptionsOld
        expr: risknet_alarm{alarm="exceptions_old"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} may lack own exceptions that were put while it was down."
          log: "the own exceptions may be old"
          runbook: docs/operations.md#your-own-exceptions
      - alert: RisknetExceptionsEnded
        expr: risknet_alarm{alarm="exceptions_ended"} == 1
        labels: {severity: warning}
        annotations:
          summary: "Own exceptions of {{ $labels.instance }} have no effect any more, because their token key is closed."
          log: "own exceptions have no effect any more"
          runbook: docs/operations.md#your-own-exceptions
      - alert: RisknetPaymentsForgotten
        expr: risknet_alarm{alarm="payments_forgotten"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has too little memory for the payments that its rules count."
          log: "the memory for payments is full"
          runbook: docs/operations.md#alarms
      - alert: RisknetJournalLost
        expr: risknet_alarm{alarm="journal_lost"} == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has lost its journal: there are no alerts about earlier payments."
          log: "the journal begins anew, what it held is lost"
          runbook: docs/operations.md#alarms
      - alert: RisknetMessagesDamaged
        expr: risknet_alarm{alarm="messages_damaged"} == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has lost some holds or warnings. Look at the disk, and ask again for what is missing."
          log: "holds and warnings were damaged on the disk"
          runbook: docs/operations.md#alarms
      - alert: RisknetRulesBraked
        expr: risknet_alarm{alarm="rules_braked"} == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} runs some rules as in the rule set before, because the new set stopped too many good payments."
          log: "has stopped too many good payments here"
          runbook: docs/brake.md
      - alert: RisknetDiskFull
        expr: risknet_alarm{alarm="disk_full"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} takes nothing new, because a disk is nearly full."
          log: "the disk of this node is nearly full; the disk of this node's anchor is full"
          runbook: docs/operations.md#full-disk
      - alert: RisknetDataGone
        expr: risknet_alarm{alarm="data_gone"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The data directory of {{ $labels.instance }} is gone, and the node is about to end."
          log: "the data directory of this node is gone"
          runbook: docs/operations.md#the-data-directory-is-gone
      - alert: RisknetClock
        expr: risknet_alarm{alarm="clock"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The clock of {{ $labels.instance }} is wrong, so its checks carry the stale advice."
          log: "this node's clock is"
          runbook: docs/operations.md#clocks
      - alert: RisknetClocksApart
        expr: risknet_alarm{alarm="clocks_apart"} == 1
        labels: {severity: warning}
        annotations:
          summary: "The clocks of the only two voters that are up differ."
          log: "the clocks of"
          runbook: docs/operations.md#clocks
      - alert: RisknetRunsTwice
        expr: risknet_alarm{alarm="runs_twice"} == 1
        labels: {severity: critical}
        annotations:
          summary: "Somebody has started a copy of a node."
          log: "runs twice: "
          runbook: docs/operations.md#a-copied-machine
      - alert: RisknetMoved
        expr: risknet_alarm{alarm="moved"} == 1
        labels: {severity: warning}
        annotations:
          summary: "A node runs at another address than its record has, and is not followed."
          log: "connects from the address"
          runbook: docs/operations.md#move-a-node
      - alert: RisknetMisplaced
        expr: risknet_alarm{alarm="misplaced"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The other nodes do not find {{ $labels.instance }} at the address of its record."
          log: "this node does not listen at the address in its record"
          runbook: docs/operations.md#move-a-node
      - alert: RisknetAddressTwice
        expr: risknet_alarm{alarm="address_twice"} == 1
        labels: {severity: warning}
        annotations:
          summary: "The hub has given two nodes one address."
          log: "a node record has the raft address of another node"
          runbook: docs/operations.md#alarms
      - alert: RisknetHubKeys
        expr: risknet_alarm{alarm="hub_keys"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The hub has no key to spare: if one is lost, it can add none."
          log: "must sign together"
          runbook: docs/operations.md#an-institutions-key
      - alert: RisknetInstitutionLeft
        expr: risknet_alarm{alarm="institution_left"} == 1
        labels: {severity: warning}
        annotations:
          summary: "The institution of {{ $labels.instance }} was suspended or has left."
          log: "the institution of this node is"
          runbook: docs/operations.md#an-institution-leaves
      - alert: RisknetDeparture
        expr: risknet_alarm{alarm="departure"} == 1
        for: 60m
        labels: {severity: warning}
        annotations:
          summary: "An institution has left, and the hub has still to replace what it knows: see the warnings of risknet cluster status."
          log: "has left. Still to do: "
          runbook: docs/operations.md#an-institution-leaves
      - alert: RisknetDiskFailing
        expr: risknet_alarm{alarm="disk_failing"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is slow or broken."
          log: "the disk hangs; the log cannot be written"
          runbook: docs/operations.md#alarms
      - alert: RisknetStoreDamaged
        expr: risknet_alarm{alarm="store_damaged"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has found damage in its state."
          log: "the store is damaged"
          runbook: docs/operations.md#alarms
      - alert: RisknetCertificateUnusable
        expr: risknet_alarm{alarm="certificate_unusable"} == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use its new certificate, and must not be restarted before it can."
          log: "the certificate files were changed and cannot be used; tls.certificate: was not issued by a CA in tls.ca"
          runbook: docs/operations.md#certificates
      - alert: RisknetCertificateRefused
        expr: risknet_alarm{alarm="certificate_refused"} == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} and another node refuse each other's certificate, and part when one of them restarts."
          log: "open connections go on until one of the two restarts"
          runbook: docs/operations.md#renew-the-ca
      - alert: RisknetCertificateEnds
        expr: risknet_alarm{alarm="certificate_ends"} == 1
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} ends within 30 days; then no other node answers it."
          log: "this node's certificate ends at"
          runbook: docs/operations.md#certificates
      - alert: RisknetCertificateHosts
        expr: risknet_alarm{alarm="certificate_hosts"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The certificate of {{ $labels.instance }} does not name the host at which the others reach it."
          log: "tls.certificate: does not name"
          runbook: docs/operations.md#certificates
      - alert: RisknetCertificateRevoked
        expr: risknet_alarm{alarm="certificate_revoked"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The certificate of {{ $labels.instance }} was revoked, and no other node answers it."
          log: "this node's certificate was revoked"
          runbook: docs/operations.md#certificates
      - alert: RisknetReporterMissing
        expr: risknet_alarm{alarm="reporter_missing"} == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot tell whether its institution is live."
          log: "reporter: is missing in node.yaml"
          runbook: docs/operations.md#let-an-institution-in
      - alert: RisknetTokenKey
        expr: risknet_alarm{alarm="token_key"} == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} lacks the token key of an open epoch, and answers nothing."
          log: "token_keys: the key of epoch"
          runbook: docs/operations.md#the-token-key
      - alert: RisknetHoldWaits
        expr: risknet_hold_request_age_seconds > 3600
        labels: {severity: critical}
        annotations:
          summary: "A partner asks to hold money, and nobody has answered {{ $labels.instance }} for an hour. After two hours the request lapses."
          description: Answer it on the page Holds of the console, or with risknet hold. See whether the settlement system runs.
          runbook: docs/holds.md#answer
      - alert: RisknetPartnerUnreachable
        expr: risknet_undelivered_age_seconds > 900
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot deliver a hold, a warning or an answer: the partner's nodes do not take it."
          description: risknet hold list says why. Call the partner.
          runbook: docs/holds.md#if-the-partners-node-is-down
      - alert: RisknetAlarm
        expr: risknet_alarm{alarm="other"} == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has raised an alarm that has no rule of its own: look for “alarm” in its log."
          runbook: docs/operations.md#alarms
