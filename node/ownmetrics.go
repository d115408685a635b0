package node

import (
	"net/http"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"
)

// ownMetricsPrefix begins the names of the metrics about own rules. The hub and auditors may read a
// node's other metrics, but must learn nothing of these rules.
const ownMetricsPrefix = "risknet_own_"

// adviceLabels names the label by which a counter reveals how many payments an institution stops. Other
// institutions get the sum over that label.
var adviceLabels = map[string]string{
	"risknet_checks_total":        "advice",
	"risknet_answers_total":       "advice",
	"risknet_redis_answers_total": "answer",
}

// stopCounters count stopped payments, so even their sum is not for other institutions.
var stopCounters = []string{"risknet_answers_decided_total", "risknet_rule_answers_total"}

func (m *metrics) handler(a *access) http.HandlerFunc {
	withoutOwn := prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
		families, err := m.registry.Gather()
		for _, family := range families {
			if label, hasAdvice := adviceLabels[family.GetName()]; hasAdvice {
				family.Metric = sumWithout(label, family.Metric)
			}
		}
		isOwn := func(f *dto.MetricFamily) bool {
			return strings.HasPrefix(f.GetName(), ownMetricsPrefix) || slices.Contains(stopCounters, f.GetName())
		}
		return slices.DeleteFunc(families, isOwn), err
	})
	options := promhttp.HandlerOpts{MaxRequestsInFlight: 4}
	forUs, forOthers := promhttp.HandlerFor(m.registry, options), promhttp.HandlerFor(withoutOwn, options)
	return func(w http.ResponseWriter, r *http.Request) {
		if a.isOwnInstitution(a.callerOfHTTP(r)) {
			forUs.ServeHTTP(w, r)
		} else {
			forOthers.ServeHTTP(w, r)
		}
	}
}

// sumWithout removes a label, and adds up the counters that differed only in it.
func sumWithout(label string, counters []*dto.Metric) (sums []*dto.Metric) {
	hasSameValue := func(a, b *dto.LabelPair) bool { return a.GetValue() == b.GetValue() }
	for _, counter := range counters {
		// The registry shares the labels between scrapes.
		labels := slices.DeleteFunc(slices.Clone(counter.Label), func(l *dto.LabelPair) bool { return l.GetName() == label })
		i := slices.IndexFunc(sums, func(sum *dto.Metric) bool { return slices.EqualFunc(sum.Label, labels, hasSameValue) })
		if i < 0 {
			i = len(sums)
			sums = append(sums, &dto.Metric{Label: labels, Counter: &dto.Counter{Value: new(0.0)}})
		}
		*sums[i].Counter.Value += counter.Counter.GetValue()
	}
	return sums
}
