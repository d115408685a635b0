package alarms

import (
	"log/slog"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/risknet/risknet/internal/problem/alarmkind"
)

// Metric is a Prometheus gauge with one series per kind of alarm: 1 if raised, otherwise 0.
type Metric struct {
	history    *alarmHistory
	conditions func() []error
}

var alarmDescription = prometheus.NewDesc("risknet_alarm",
	"1 while an alarm (see docs/reference/alarms.md) is active. An alarm about a single event stays active for an hour. The label is the kind of alarm. The value \"other\" covers all remaining alarms; see the node's log for them.",
	[]string{"alarm"}, nil)

// NewMetric returns a Metric. Alarms about events are taken from log, which must come from
// [RecordAlarms]. conditions must return the currently raised alarms about lasting conditions, such as a
// full disk.
func NewMetric(log *slog.Logger, conditions func() []error) *Metric {
	return &Metric{history: historyOf(log), conditions: conditions}
}

// Describe implements [prometheus.Collector].
func (m *Metric) Describe(ch chan<- *prometheus.Desc) { ch <- alarmDescription }

// Collect implements [prometheus.Collector].
func (m *Metric) Collect(ch chan<- prometheus.Metric) {
	raised := make([]float64, len(kinds))
	for _, alarm := range m.conditions() {
		if i := indexOf(alarmkind.Of(alarm)); i >= 0 && kinds[i].isCondition {
			raised[i] = 1
		}
	}
	for i, kind := range kinds {
		if !kind.isCondition && m.history.isRecent(i) {
			raised[i] = 1
		}
		if kind.hasLabel() {
			ch <- prometheus.MustNewConstMetric(alarmDescription, prometheus.GaugeValue, raised[i], string(kind.name))
		}
	}
}
