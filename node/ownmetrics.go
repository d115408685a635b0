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

func (m *metrics) handler(a *access) http.HandlerFunc {
	withoutOwn := prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
		families, err := m.registry.Gather()
		isOwn := func(f *dto.MetricFamily) bool { return strings.HasPrefix(f.GetName(), ownMetricsPrefix) }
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
