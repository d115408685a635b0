# promtool test rules export_test.yml
rule_files: [export.yml]
evaluation_interval: 1m

tests:
  - name: an exporter that completes its files every five minutes is quiet
    interval: 1m
    input_series:
      - {series: 'up{job="risknet-export"}', values: 1x60}
      - {series: 'risknet_export_lag_seconds{node="n2"}', values: 300x60}
    promql_expr_test:
      - {expr: 'ALERTS', eval_time: 60m}

  - name: the exporter stops, and comes back behind
    interval: 1m
    input_series:
      - {series: 'up{job="risknet-export"}', values: 0x40 1x20}
      - {series: 'risknet_export_lag_seconds{node="n2"}', values: _x41 2400x19}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 10m
        exp_samples: [{labels: '{alertname="RisknetExportDown"}', value: 1}]
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 50m
        exp_samples: [{labels: '{alertname="RisknetExportBehind"}', value: 1}]

  - name: a gap fires from the first scrape on, for six hours
    interval: 1m
    input_series:
      - {series: 'up{job="risknet-export"}', values: 1x400}
      - {series: 'risknet_export_last_gap_timestamp_seconds{node="n2", cause="deleted"}', values: 0x400}
      - {series: 'risknet_export_last_gap_timestamp_seconds{node="n3", cause="unclean_stop"}', values: 0x400}
    promql_expr_test:
      - expr: 'count by (alertname, node) (ALERTS{alertstate="firing"})'
        eval_time: 0m
        exp_samples:
          - {labels: '{alertname="RisknetExportGap", node="n2"}', value: 1}
          - {labels: '{alertname="RisknetExportPerhapsIncomplete", node="n3"}', value: 1}
      - {expr: 'ALERTS', eval_time: 370m}
