# promtool test rules alerts_test.yml alerts_days_test.yml
rule_files: [alerts.yml]
evaluation_interval: 1m

tests:
  - name: a healthy network is quiet, whatever happens in it every day
    interval: 1m
    input_series:
      - {series: 'up{job="risknet", instance="n1"}', values: 1x180}
      - {series: 'risknet_ready{instance="n1"}', values: 1x180}
      - {series: 'risknet_raft_leader_known{instance="n1"}', values: 1x180}
      - {series: 'risknet_raft_leader_known{instance="n2"}', values: 0x180} # it is cut off, and the network goes on
      - {series: 'risknet_size{instance="n1"}', values: 100+50x180}
      - {series: 'risknet_size{instance="n2"}', values: 90+50x180} # a few leaves behind, and following
      - {series: 'risknet_raft_images_received_total{instance="n1"}', values: 0x60 1x120}
      - {series: 'risknet_disk_free_bytes{instance="n1"}', values: 9e9x180}
      - {series: 'risknet_setting{instance="n1", name="disk.reserve"}', values: 1e9x180}
      - {series: 'risknet_damage_total{instance="n1"}', values: 0x180}
      - {series: 'risknet_answers_stale_total{instance="n1"}', values: 7x180} # long ago
      - {series: 'risknet_check_notes_total{instance="n1", field="payment.channel"}', values: 7x180}
      - {series: 'risknet_checks_refused_total{instance="n1", why="late"}', values: 0x60 9x120} # one burst
      - {series: 'risknet_connections_refused_total{instance="n1", listener="api", cause="not_tls"}', values: 0+1x180} # a port scanner
      - {series: 'risknet_unenforced{instance="n1"}', values: 0x180}
      - {series: 'risknet_stops_unusual{job="risknet", instance="n1"}', values: 0x180}
      - {series: 'risknet_journal_dropped_total{instance="n1"}', values: 0x180}
      - {series: 'risknet_journal_behind{instance="n1"}', values: 0 5 0 3 0 0x175}
      - {series: 'risknet_journal_bytes{instance="n1"}', values: 1e6x180}
      - {series: 'risknet_setting{instance="n1", name="journal.bytes"}', values: 2e9x180}
      - {series: 'risknet_journal_reach_seconds{instance="n1"}', values: 0+60x180} # it has only begun
      - {series: 'risknet_setting{instance="n1", name="journal.keep"}', values: 2592000x180}
      - {series: 'risknet_decisions_lost_total{instance="n1"}', values: 0x180}
      - {series: 'risknet_decisions_reach_seconds{instance="n1"}', values: 0+60x180} # it has only begun
      - {series: 'risknet_decisions_expected_seconds{instance="n1"}', values: 15552000x180}
      - {series: 'risknet_setting{instance="n1", name="decisions.keep"}', values: 15552000x180}
      - {series: 'risknet_decisions_allowed_expected_seconds{instance="n1"}', values: 86400x180} # busy, and asked for no more
      - {series: 'risknet_setting{instance="n1", name="decisions.keep_allowed"}', values: 86400x180}
      - {series: 'risknet_alarm{instance="n1", alarm="clock"}', values: 0x180}
      - {series: 'risknet_hold_request_age_seconds{instance="n1"}', values: 0 60 120 180 0x176} # each is answered
      - {series: 'risknet_undelivered_age_seconds{instance="n1"}', values: 0 60 0x178}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 20m}
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 3h}

  - name: a node that is down, and the others without a leader
    interval: 1m
    input_series:
      - {series: 'up{job="risknet", instance="n1"}', values: 1x9 0x9}
      - {series: 'up{job="node", instance="n1"}', values: 0x19} # somebody else's
      - {series: 'risknet_ready{instance="n2"}', values: 1x9 0x9}
      - {series: 'risknet_raft_leader_known{instance="n2"}', values: 1x9 0x9}
      - {series: 'risknet_raft_leader_known{instance="n3"}', values: 1x9 0x9}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 10m} # a restart is shorter than this
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="RisknetNodeDown", instance="n1"}', value: 1}
          - {labels: '{alertname="RisknetNotReady", instance="n2"}', value: 1}
          - {labels: '{alertname="RisknetNoLeader"}', value: 1}

  - name: two networks are not compared with each other
    interval: 1m
    input_series:
      - {series: 'up{job="risknet", instance="n1", network="production"}', values: 1x10}
      - {series: 'risknet_raft_leader_known{instance="n1", network="production"}', values: 0x10}
      - {series: 'risknet_raft_leader_known{instance="t1", network="test"}', values: 1x10}
      - {series: 'risknet_size{instance="n1", network="production"}', values: 9000x10}
      - {series: 'risknet_size{instance="t1", network="test"}', values: 10x10}
    promql_expr_test:
      - expr: count by (alertname, network) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="RisknetNoLeader", network="production"}', value: 1}

  - name: a Prometheus that cannot read its certificate asks no node, and says nothing else about them
    interval: 1m
    input_series:
      - {series: 'up{job="node", instance="n1"}', values: 1x10}
    alert_rule_test:
      - {alertname: RisknetNotWatched, eval_time: 4m}
      - alertname: RisknetNotWatched
        eval_time: 5m
        exp_alerts:
          - exp_labels: {job: risknet, severity: critical}
            exp_annotations:
              summary: Prometheus is not scraping any node, so no other alert can fire.
              description: Check the Prometheus log for unreadable files. The scrape job must be named risknet.
              runbook: docs/operate/monitor.md

  - name: a node that stays behind, and gets one state after the other
    interval: 1m
    input_series:
      - {series: 'up{job="risknet", instance="n1"}', values: 1x90}
      - {series: 'risknet_size{instance="n1"}', values: 100+50x30}
      - {series: 'risknet_size{instance="n2"}', values: 100+50x10 600x20}
      - {series: 'risknet_raft_images_received_total{instance="n2"}', values: 0+1x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="RisknetBehind", instance="n2"}', value: 1}
          - {labels: '{alertname="RisknetNeverCatchesUp", instance="n2"}', value: 1}

  - name: a disk is low by the reserve of its own node
    interval: 1m
    input_series:
      - {series: 'risknet_disk_free_bytes{instance="n1"}', values: 1610612736x10}
      - {series: 'risknet_disk_free_bytes{instance="n2"}', values: 1610612736x10}
      - {series: 'risknet_setting{instance="n1", name="disk.reserve"}', values: 1073741824x10}
      - {series: 'risknet_setting{instance="n2", name="disk.reserve"}', values: 104857600x10}
    alert_rule_test:
      - alertname: RisknetDiskLow
        eval_time: 6m
        exp_alerts:
          - exp_labels: {instance: n1, severity: warning}
            exp_annotations:
              summary: n1 has 1.5GiB free. Below disk.reserve, it stops accepting commands.
              description: Free up space, or expand the disk.
              runbook: docs/operate/faults.md#full-disk

  - name: answers that are not what they should be
    interval: 1m
    input_series:
      - {series: 'up{job="risknet", instance="n1"}', values: 1x90}
      - {series: 'risknet_damage_total{instance="n1"}', values: 0x9 1x20}
      - {series: 'risknet_answers_stale_total{instance="n1"}', values: 0x9 1+5x20}
      - {series: 'risknet_check_notes_total{instance="n1", field="payment.scene"}', values: _x9 1x20} # the first one ever
      - {series: 'risknet_check_notes_total{instance="n1", field="payment.channel"}', values: 4x9 4+1x20}
      - {series: 'risknet_checks_refused_total{instance="n1", why="door"}', values: 0x9 1+5x20}
      - {series: 'risknet_connections_refused_total{instance="n1", listener="http", cause="certificate_limit"}', values: 0x9 1+5x20}
      - {series: 'risknet_unenforced{instance="n1"}', values: 1x30}
      - {series: 'risknet_stops_unusual{job="risknet", instance="n1"}', values: 0x9 1x20} # both nodes of the institution say so
      - {series: 'risknet_stops_unusual{job="risknet", instance="n2"}', values: 0x9 1x20}
      - {series: 'risknet_rules_off{instance="n1"}', values: 1x30}
      - {series: 'risknet_journal_dropped_total{instance="n1"}', values: 0x9 1+5x20}
      - {series: 'risknet_journal_behind{instance="n1"}', values: 5+1x30}
      - {series: 'risknet_decisions_lost_total{instance="n1"}', values: 0x9 1+5x20}
    promql_expr_test:
      - expr: count by (alertname, field) (ALERTS{alertstate="firing"})
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="RisknetDamage"}', value: 1}
          - {labels: '{alertname="RisknetStaleAnswers"}', value: 1}
          - {labels: '{alertname="RisknetUnreadableFields", field="payment.scene"}', value: 1}
          - {labels: '{alertname="RisknetUnreadableFields", field="payment.channel"}', value: 1}
          - {labels: '{alertname="RisknetStopsUnusual"}', value: 1}
          - {labels: '{alertname="RisknetRefusesChecks"}', value: 1}
          - {labels: '{alertname="RisknetRefusesConnections"}', value: 1}
          - {labels: '{alertname="RisknetUnenforced"}', value: 1}
          - {labels: '{alertname="RisknetRulesOff"}', value: 1}
          - {labels: '{alertname="RisknetJournalDrops"}', value: 1}
          - {labels: '{alertname="RisknetJournalBehind"}', value: 1}
          - {labels: '{alertname="RisknetDecisionsLost"}', value: 1}

  - name: a partner waits for money to be held, and another cannot be reached
    interval: 1m
    input_series:
      - {series: 'up{job="risknet", instance="n1"}', values: 1x70}
      - {series: 'risknet_hold_request_age_seconds{instance="n1"}', values: 0+60x70}
      - {series: 'risknet_undelivered_age_seconds{instance="n2"}', values: 0+60x70}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 14m}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - {labels: '{alertname="RisknetHoldWaits", instance="n1"}', value: 1}
          - {labels: '{alertname="RisknetPartnerUnreachable", instance="n2"}', value: 1}

  - name: what is kept is full before its time
    interval: 1m
    input_series:
      - {series: 'up{job="risknet", instance="n1"}', values: 1x90}
      - {series: 'risknet_journal_bytes{instance="n1"}', values: 2e9x90}
      - {series: 'risknet_setting{instance="n1", name="journal.bytes"}', values: 2e9x90}
      - {series: 'risknet_journal_reach_seconds{instance="n1"}', values: 86400x90}
      - {series: 'risknet_setting{instance="n1", name="journal.keep"}', values: 2592000x90}
      - {series: 'risknet_decisions_expected_seconds{instance="n1"}', values: 8640000x90}
      - {series: 'risknet_setting{instance="n1", name="decisions.keep"}', values: 15552000x90}
      - {series: 'risknet_decisions_allowed_expected_seconds{instance="n1"}', values: 86400x90}
      - {series: 'risknet_setting{instance="n1", name="decisions.keep_allowed"}', values: 15552000x90}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - {labels: '{alertname="RisknetJournalShort"}', value: 1}
          - {labels: '{alertname="RisknetDecisionsShort"}', value: 1}
          - {labels: '{alertname="RisknetAllowedDecisionsShort"}', value: 1}

  - name: the certificate of a caller expires
    interval: 1m
    input_series:
      - {series: 'up{job="risknet", instance="n1"}', values: 1x90}
      - {series: 'risknet_own_caller_certificate_expires_timestamp_seconds{instance="n1", name="till-7", role="member"}', values: 172800x90}
    promql_expr_test:
      - expr: count by (alertname, name) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - {labels: '{alertname="RisknetCallerCertificateExpires", name="till-7"}', value: 1}

  - name: each alarm of a node has its own alert
    interval: 1m
    input_series:
      - {series: 'up{job="risknet", instance="n1"}', values: 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="data_in_doubt"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="new_life"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="no_network"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="last_words"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="peer_ignored"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="ahead"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="two_networks"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="leader_unconfirmed"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="forked"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="diverged"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="own_data_lost"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="backup_failed"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="exceptions_old"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="exceptions_ended"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="identity_checks_full"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="counters_filling"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="counters_missing"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="counter_too_large"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="payments_forgotten"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="journal_lost"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="messages_damaged"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="rules_braked"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="disk_full"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="records_capped"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="history_behind"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="history_too_large"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="descriptors"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="data_gone"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="clock"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="clocks_apart"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="runs_twice"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="moved"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="misplaced"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="address_twice"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="hub_keys"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="institution_left"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="departure"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="disk_failing"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="store_damaged"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="certificate_unusable"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="certificate_refused"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="certificate_ends"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="certificate_hosts"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="certificate_revoked"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="reporter_missing"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="guest_refused"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="token_key"}', values: 0x9 1x90}
      - {series: 'risknet_alarm{instance="n1", alarm="other"}', values: 0x9 1x90}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 9m}
      - expr: count by (alertname, alarm) (ALERTS{alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - {labels: '{alertname="RisknetDataInDoubt", alarm="data_in_doubt"}', value: 1}
          - {labels: '{alertname="RisknetNewLife", alarm="new_life"}', value: 1}
          - {labels: '{alertname="RisknetNoNetwork", alarm="no_network"}', value: 1}
          - {labels: '{alertname="RisknetLastWords", alarm="last_words"}', value: 1}
          - {labels: '{alertname="RisknetPeerIgnored", alarm="peer_ignored"}', value: 1}
          - {labels: '{alertname="RisknetAhead", alarm="ahead"}', value: 1}
          - {labels: '{alertname="RisknetTwoNetworks", alarm="two_networks"}', value: 1}
          - {labels: '{alertname="RisknetLeaderUnconfirmed", alarm="leader_unconfirmed"}', value: 1}
          - {labels: '{alertname="RisknetForked", alarm="forked"}', value: 1}
          - {labels: '{alertname="RisknetDiverged", alarm="diverged"}', value: 1}
          - {labels: '{alertname="RisknetOwnDataLost", alarm="own_data_lost"}', value: 1}
          - {labels: '{alertname="RisknetBackupFailed", alarm="backup_failed"}', value: 1}
          - {labels: '{alertname="RisknetExceptionsOld", alarm="exceptions_old"}', value: 1}
          - {labels: '{alertname="RisknetExceptionsEnded", alarm="exceptions_ended"}', value: 1}
          - {labels: '{alertname="RisknetIdentityChecksFull", alarm="identity_checks_full"}', value: 1}
          - {labels: '{alertname="RisknetCountersFilling", alarm="counters_filling"}', value: 1}
          - {labels: '{alertname="RisknetCountersMissing", alarm="counters_missing"}', value: 1}
          - {labels: '{alertname="RisknetCounterTooLarge", alarm="counter_too_large"}', value: 1}
          - {labels: '{alertname="RisknetPaymentsForgotten", alarm="payments_forgotten"}', value: 1}
          - {labels: '{alertname="RisknetJournalLost", alarm="journal_lost"}', value: 1}
          - {labels: '{alertname="RisknetMessagesDamaged", alarm="messages_damaged"}', value: 1}
          - {labels: '{alertname="RisknetRulesBraked", alarm="rules_braked"}', value: 1}
          - {labels: '{alertname="RisknetDiskFull", alarm="disk_full"}', value: 1}
          - {labels: '{alertname="RisknetRecordsCapped", alarm="records_capped"}', value: 1}
          - {labels: '{alertname="RisknetHistoryBehind", alarm="history_behind"}', value: 1}
          - {labels: '{alertname="RisknetHistoryTooLarge", alarm="history_too_large"}', value: 1}
          - {labels: '{alertname="RisknetDescriptors", alarm="descriptors"}', value: 1}
          - {labels: '{alertname="RisknetDataGone", alarm="data_gone"}', value: 1}
          - {labels: '{alertname="RisknetClock", alarm="clock"}', value: 1}
          - {labels: '{alertname="RisknetClocksApart", alarm="clocks_apart"}', value: 1}
          - {labels: '{alertname="RisknetRunsTwice", alarm="runs_twice"}', value: 1}
          - {labels: '{alertname="RisknetMoved", alarm="moved"}', value: 1}
          - {labels: '{alertname="RisknetMisplaced", alarm="misplaced"}', value: 1}
          - {labels: '{alertname="RisknetAddressTwice", alarm="address_twice"}', value: 1}
          - {labels: '{alertname="RisknetHubKeys", alarm="hub_keys"}', value: 1}
          - {labels: '{alertname="RisknetInstitutionLeft", alarm="institution_left"}', value: 1}
          - {labels: '{alertname="RisknetDeparture", alarm="departure"}', value: 1}
          - {labels: '{alertname="RisknetDiskFailing", alarm="disk_failing"}', value: 1}
          - {labels: '{alertname="RisknetStoreDamaged", alarm="store_damaged"}', value: 1}
          - {labels: '{alertname="RisknetCertificateUnusable", alarm="certificate_unusable"}', value: 1}
          - {labels: '{alertname="RisknetCertificateRefused", alarm="certificate_refused"}', value: 1}
          - {labels: '{alertname="RisknetCertificateEnds", alarm="certificate_ends"}', value: 1}
          - {labels: '{alertname="RisknetCertificateHosts", alarm="certificate_hosts"}', value: 1}
          - {labels: '{alertname="RisknetCertificateRevoked", alarm="certificate_revoked"}', value: 1}
          - {labels: '{alertname="RisknetReporterMissing", alarm="reporter_missing"}', value: 1}
          - {labels: '{alertname="RisknetGuestRefused", alarm="guest_refused"}', value: 1}
          - {labels: '{alertname="RisknetTokenKey", alarm="token_key"}', value: 1}
          - {labels: '{alertname="RisknetAlarm", alarm="other"}', value: 1}
