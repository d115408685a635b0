package node

import (
	"testing"

	dto "github.com/prometheus/client_model/go"
)

func TestOtherInstitutionsSeeHealthButNoVolume(t *testing.T) {
	for name, want := range map[string]bool{
		"risknet_ready": false, "risknet_alarm": false, "risknet_raft_leader": false,
		"risknet_checks_total": true, "risknet_check_seconds": true, "risknet_rule_answers_total": true,
		"risknet_decisions_bytes": true, "risknet_disk_free_bytes": true, "risknet_own_rules_braked": true,
		"process_cpu_seconds_total": true, "process_network_receive_bytes_total": true, "go_memstats_mallocs_total": true,
	} {
		if isPrivateMetric(&dto.MetricFamily{Name: &name}) != want {
			t.Errorf("%s is private: %t", name, !want)
		}
	}
}
