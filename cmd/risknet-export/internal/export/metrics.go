package export

import (
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/risknet/risknet/cmd/risknet-export/internal/rows"
)

var (
	lagDesc = prometheus.NewDesc("risknet_export_lag_seconds",
		"Export lag: all of the node's records older than this have been exported, except for gaps.", []string{"node"}, nil)
	lastGapDesc = prometheus.NewDesc("risknet_export_last_gap_timestamp_seconds",
		"When the exporter last detected missing records.", []string{"node", "cause"}, nil)
)

// Metrics is a prometheus.Collector. It computes the lag when it is asked, so that grows while the export stalls.
type Metrics struct {
	positions *Positions
	rows      *prometheus.CounterVec
	gaps      *prometheus.CounterVec

	mu            sync.Mutex
	followedSince map[string]time.Time
	lastGaps      map[gapKind]time.Time
}

type gapKind struct{ node, cause string }

// NewMetrics returns the metrics of an export that begins at the saved positions.
func NewMetrics(positions *Positions) *Metrics {
	m := &Metrics{positions: positions, followedSince: map[string]time.Time{}, lastGaps: map[gapKind]time.Time{}}
	m.rows = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "risknet_export_rows_total", Help: "Rows written to the target.",
	}, []string{"table"})
	m.gaps = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "risknet_export_gaps_total", Help: "Time ranges with missing records.",
	}, []string{"node", "cause"})
	m.addRows(0, 0)
	for node, p := range positions.All() {
		for _, gap := range p.Gaps {
			m.lastGaps[gapKind{node, gap.Cause}] = gap.NoticedAt
		}
	}
	return m
}

func (m *Metrics) addNode(node string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.followedSince[node] = time.Now()
}

func (m *Metrics) addRows(decisions, outcomes int) {
	m.rows.WithLabelValues(rows.DecisionsTable).Add(float64(decisions))
	m.rows.WithLabelValues(rows.OutcomesTable).Add(float64(outcomes))
}

func (m *Metrics) noteGap(node string, gap Gap) {
	m.gaps.WithLabelValues(node, gap.Cause).Inc()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.lastGaps[gapKind{node, gap.Cause}] = gap.NoticedAt
}

// Describe implements prometheus.Collector.
func (m *Metrics) Describe(out chan<- *prometheus.Desc) {
	out <- lagDesc
	out <- lastGapDesc
	m.rows.Describe(out)
	m.gaps.Describe(out)
}

// Collect implements prometheus.Collector.
func (m *Metrics) Collect(out chan<- prometheus.Metric) {
	m.rows.Collect(out)
	m.gaps.Collect(out)
	saved := m.positions.All()
	m.mu.Lock()
	defer m.mu.Unlock()
	for node, completeUntil := range m.followedSince {
		if saved[node].HasLeft {
			continue
		}
		if millis := saved[node].CompleteUntilMs; millis != 0 {
			completeUntil = time.UnixMilli(millis)
		}
		out <- prometheus.MustNewConstMetric(lagDesc, prometheus.GaugeValue, max(0, time.Since(completeUntil).Seconds()), node)
	}
	for kind, at := range m.lastGaps {
		out <- prometheus.MustNewConstMetric(lastGapDesc, prometheus.GaugeValue, float64(at.Unix()), kind.node, kind.cause)
	}
}
