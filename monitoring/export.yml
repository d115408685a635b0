# Alerts for risknet-export. prometheus.yml has the lines that turn them on.
groups:
  - name: risknet-export
    rules:
      - alert: RisknetExportDown
        expr: up{job="risknet-export"} == 0 or absent(up{job="risknet-export"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot scrape the exporter. Start it before the nodes delete unread records."
          runbook: docs/integrate/warehouse.md#rows-that-come-twice-late-or-never
      - alert: RisknetExportBehind
        expr: risknet_export_lag_seconds > 1800
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The warehouse is more than 30 minutes behind node {{ $labels.node }}. See the exporter's log for the cause."
          runbook: docs/integrate/warehouse.md#rows-that-come-twice-late-or-never
      - alert: RisknetExportGap
        expr: time() - risknet_export_last_gap_timestamp_seconds{cause!~"unclean_stop|rebuilt|node_left"} < 6 * 3600
        labels: {severity: critical}
        annotations:
          summary: "The warehouse is missing records from node {{ $labels.node }} ({{ $labels.cause }}). See the exporter's log for the time range."
          runbook: docs/integrate/warehouse.md#rows-that-come-twice-late-or-never
      - alert: RisknetExportPerhapsIncomplete
        expr: time() - risknet_export_last_gap_timestamp_seconds{cause=~"unclean_stop|rebuilt|node_left"} < 6 * 3600
        labels: {severity: info}
        annotations:
          summary: "The warehouse may be missing some records from node {{ $labels.node }} ({{ $labels.cause }}). See the exporter's log for the time range."
          runbook: docs/integrate/warehouse.md#rows-that-come-twice-late-or-never
