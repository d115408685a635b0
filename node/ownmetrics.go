package node

import (
	"net/http"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"
)

// healthMetrics has the prefixes of the metrics that other institutions may read. They describe the node's
// health or the shared state. Anything that grows with each check would reveal the institution's volume,
// including CPU time, allocations and the use of the disk.
var healthMetrics = []string{
	"risknet_alarm", "risknet_ready", "risknet_build_info", "risknet_setting", "risknet_hub", "risknet_unenforced",
	"risknet_view_age_seconds", "risknet_size", "risknet_applied_index", "risknet_ledger_from", "risknet_raft_",
	"risknet_rules_", "risknet_filter_", "risknet_damage_total", "risknet_disk_held", "risknet_stops_unusual",
	"risknet_backup_timestamp_seconds", "risknet_certificate_expires_timestamp_seconds",
	"risknet_connections_refused_total", "risknet_sibling_lag_seconds", "risknet_hold_request_age_seconds",
	"risknet_undelivered_age_seconds",
	"go_goroutines", "process_start_time_seconds", "process_resident_memory_bytes", "process_open_fds", "process_max_fds",
}

func isPrivateMetric(family *dto.MetricFamily) bool {
	return !slices.ContainsFunc(healthMetrics, func(prefix string) bool { return strings.HasPrefix(family.GetName(), prefix) })
}

func (m *metrics) handler(a *access) http.HandlerFunc {
	health := prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
		families, err := m.registry.Gather()
		return slices.DeleteFunc(families, isPrivateMetric), err
	})
	options := promhttp.HandlerOpts{MaxRequestsInFlight: 4}
	forUs, forOthers := promhttp.HandlerFor(m.registry, options), promhttp.HandlerFor(health, options)
	return func(w http.ResponseWriter, r *http.Request) {
		if a.isOwnInstitution(a.callerOfHTTP(r)) {
			forUs.ServeHTTP(w, r)
		} else {
			forOthers.ServeHTTP(w, r)
		}
	}
}
