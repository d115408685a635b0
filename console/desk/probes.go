package desk

import (
	"fmt"
	"net/http"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/console/trail"
)

// isReady does not ask the identity provider, because programs work without it.
func (d *Desk) isReady() bool {
	nodeErr := d.nodeErr.Load()
	return (nodeErr == nil || *nodeErr == nil) && d.team.Trail.Probe() == nil
}

// newProbes needs no certificate, so it shows no names and no reasons.
func (d *Desk) newProbes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /livez", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		if !d.isReady() {
			http.Error(w, "not ready: see the desk's log", http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "ok")
	})
	mux.Handle("GET /metrics", promhttp.HandlerFor(d.newMetrics(), promhttp.HandlerOpts{}))
	return mux
}

func (d *Desk) newMetrics() *prometheus.Registry {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	metrics := promauto.With(registry)
	gauge := func(name, help string, value func() int) {
		metrics.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, func() float64 { return float64(value()) })
	}
	gauge("risknet_desk_ready", "1 if /readyz answers ok.", oneIf(d.isReady))
	gauge("risknet_desk_proposals_waiting", "Proposals that wait for an approver.", func() int {
		return len(slices.DeleteFunc(d.team.Proposals.All(), func(p team.Proposal) bool { return !p.IsWaiting() }))
	})
	gauge("risknet_desk_node_warnings", "Own nodes whose setting editors is missing, or keeps the desk out.", func() int {
		if warnings := d.team.Warnings.Load(); warnings != nil {
			return len(*warnings)
		}
		return 0
	})
	if table := d.team.Merchants; table != nil {
		gauge("risknet_desk_merchants_current", "1 if the table of merchants was read as it is now.", oneIf(func() bool { return table.Err() == nil }))
	}
	if d.webhook != nil {
		gauge("risknet_desk_webhook_up", "0 if the last message to the webhook has failed.", oneIf(func() bool { return d.webhook.Err() == nil }))
	}
	if d.gate != nil {
		gauge("risknet_desk_sessions", "Sessions of people.", d.gate.Sessions)
		gauge("risknet_desk_provider_up", "1 if the identity provider answers, also at its token endpoint.", oneIf(d.gate.Provider.IsUp))
	}
	acts := metrics.NewCounterVec(prometheus.CounterOpts{Name: "risknet_desk_acts_total", Help: "Entries of the trail."}, []string{"act", "step"})
	failures := metrics.NewCounter(prometheus.CounterOpts{Name: "risknet_desk_trail_errors_total", Help: "Entries that could not be written."})
	d.team.Trail.OnWrite = func(entry trail.Entry, err error) {
		if err != nil {
			failures.Inc()
			d.Log.Error("cannot write the trail", "who", entry.Who, "act", entry.Act, "step", entry.Step, "error", err)
			return
		}
		acts.WithLabelValues(entry.Act, string(entry.Step)).Inc()
	}
	return registry
}

func oneIf(holds func() bool) func() int {
	return func() int {
		if holds() {
			return 1
		}
		return 0
	}
}
