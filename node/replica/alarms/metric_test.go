package alarms

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/risknet/risknet/internal/problem/alarmkind"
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
	diskFull := alarmkind.DiskFull.Errorf("1 byte is free")
	for name, c := range map[string]struct {
		logged, condition error
		want              []string
	}{
		"a current condition":        {nil, diskFull, []string{"disk_full"}},
		"a condition that has ended": {diskFull, nil, nil},
		// "new_life" is the kind of alarm for a node that starts again with empty data.
		"an event":                       {alarmkind.NewLife.Errorf("rebuilt"), nil, []string{"new_life"}},
		"a condition of another node":    {nil, alarmkind.LastWords.Errorf("n2 said: %w", diskFull), []string{"last_words"}},
		"a condition of an unknown kind": {nil, errors.New("the hub has turned rule r1 off"), nil},
		"an event of an unknown kind":    {errors.New("a new kind of trouble"), nil, []string{"other"}},
	} {
		log, _ := newRecordingLog(&now)
		if c.logged != nil {
			log.Error("alarm", "error", c.logged)
		}
		if got := raisedKinds(t, NewMetric(log, func() []error { return []error{c.condition} })); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
