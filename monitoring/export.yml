# Alerts for risknet-export. prometheus.yml has the lines that turn them on.
groups:
  - name: risknet-export
    rules:
      - alert: RisknetExportDown
        expr: up{job="risknet-export"} == 0 or absent(up{job="risknet-export"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The exporter does not answer Prometheus. Start it before the nodes delete unread records."
          runbook: docs/integrate/warehouse.md#rows-that-come-twice-late-or-never
      - alert: RisknetExportBehind
        expr: risknet_export_lag_seconds > 1800
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The warehouse lacks more than the last 30 minutes of node {{ $labels.node }}. The exporter's log says why."
          runbook: docs/integrate/warehouse.md#rows-that-come-twice-late-or-never
      - alert: RisknetExportGap
        expr: time() - risknet_export_last_gap_timestamp_seconds{cause!~"unclean_stop|rebuilt|node_left"} < 6 * 3600
        labels: {severity: critical}
        annotations:
          summary: "Records of node {{ $labels.node }} are missing from the warehouse ({{ $labels.cause }}). The exporter's log has the span of time."
          runbook: docs/integrate/warehouse.md#rows-that-come-twice-late-or-never
      - alert: RisknetExportPerhapsIncomplete
        expr: time() - risknet_export_last_gap_timestamp_seconds{cause=~"unclean_stop|rebuilt|node_left"} < 6 * 3600
        labels: {severity: info}
        annotations:
          summary: "The warehouse may lack some records of node {{ $labels.node }} ({{ $labels.cause }}). The exporter's log has the span of time."
          runbook: docs/integrate/warehouse.md#rows-that-come-twice-late-or-never
