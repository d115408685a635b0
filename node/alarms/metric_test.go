package alarms

import (
	"slices"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

func raisedKinds(t *testing.T, m *Metric) (names []string) {
	t.Helper()
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(m)
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, metric := range families[0].Metric {
		if metric.Gauge.GetValue() == 1 {
			names = append(names, metric.Label[0].GetValue())
		}
	}
	return names
}

func TestMetricShowsCurrentAndRecentAlarms(t *testing.T) {
	now := time.UnixMilli(1_750_000_000_000)
	for name, c := range map[string]struct {
		logged, condition string
		want              []string
	}{
		"a current condition":        {"", "the disk of this node is nearly full: 1 byte is free", []string{"disk_full"}},
		"a condition that has ended": {"the disk of this node is nearly full: 1 byte is free", "", nil},
		// "new_life" is the kind of alarm for a node that starts again with empty data.
		"an event": {"this node is rebuilt from the other nodes", "", []string{"new_life"}},
		// Node n2 is down. The text after the colon is the last alarm that n2 raised.
		"a condition of another node":    {"", "n2 does not answer, and said last: the disk of this node is nearly full", []string{"last_words"}},
		"a condition of an unknown kind": {"", "the hub has turned rule r1 off", nil},
		"an event of an unknown kind":    {"alarm: a new kind of trouble", "", []string{otherKind}},
	} {
		log, _ := newRecordingLog(&now)
		if c.logged != "" {
			log.Error(c.logged)
		}
		if got := raisedKinds(t, NewMetric(log, func() []string { return []string{c.condition} })); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
