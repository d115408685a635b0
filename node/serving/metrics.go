package serving

import (
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/risknet/risknet/internal/sys/pace"
	"github.com/risknet/risknet/risk"
)

// Metrics holds the Prometheus metrics for checks.
type Metrics struct {
	// Pacer is notified of checks and Redis lookups. It is for this module's use, and may be nil.
	Pacer *pace.Pacer

	answersByAdvice     [risk.Deny + 1]prometheus.Counter
	answersByPhase      [risk.Phases][risk.Deny + 1]prometheus.Counter
	answersByCause      [len(causeNames)]prometheus.Counter // indexed like causeNames
	stale               prometheus.Counter                  // answers based on stale data
	rules               atomic.Pointer[ruleCounts]
	failedChecks        prometheus.Counter     // checks without an answer
	failedChecksByCause *prometheus.CounterVec // checks without an answer, by code and field
	badFields           *prometheus.CounterVec // unreadable or ignored fields of checks, by field
	refused             *prometheus.CounterVec // calls refused by loadShedder, by reason
	latency             prometheus.Histogram

	ownAnswers [risk.Deny + 1]prometheus.Counter
	factNotes  map[string]prometheus.Counter // by the argument of CountBadField

	redis        [redisAnswerKinds]prometheus.Counter
	redisLatency prometheus.Histogram
}

// The kinds of answers to Redis clients.
const (
	redisListed = iota
	redisNotListed
	redisError
	redisAnswerKinds // the number of these kinds
)

// NewMetrics creates the metrics and registers them.
func NewMetrics(registry prometheus.Registerer) *Metrics {
	m := &Metrics{}
	newCounter := func(name, help string, labels ...string) *prometheus.CounterVec {
		c := prometheus.NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, labels)
		registry.MustRegister(c)
		return c
	}
	m.registerAnswers(newCounter)
	m.registerOwnRules(newCounter)
	m.failedChecks = newCounter("risknet_checks_failed_total", "Checks that failed because the input was invalid, or because the ledger did not reach the requested min_size in time.").WithLabelValues()
	m.failedChecksByCause = newCounter("risknet_check_errors_total", "Failed checks, by gRPC code and by invalid field. The field label is empty if the error is not about a field.", "code", "field")
	m.badFields = newCounter("risknet_check_notes_total", "Unreadable or ignored fields in checks, by field name. These fields are also reported in the responses.", "field")
	m.refused = newCounter("risknet_checks_refused_total", "Calls and stream messages rejected under load. The label gives the cause: door (the queue was full), late (the call had waited too long) or expired (the caller had stopped waiting).", "why")
	m.latency = prometheus.NewHistogram(prometheus.HistogramOpts{
		Name: "risknet_check_seconds", Help: "Processing time per check inside the node. For a batch, this is the average per check.",
		Buckets: latencyBuckets,
	})
	redis := newCounter("risknet_redis_answers_total", "Responses to Redis clients: listed values (listed), values that are not listed (clear), and errors (error). RISK.CHECK counts as a check.", "answer")
	for i, answer := range [redisAnswerKinds]string{"listed", "clear", "error"} {
		m.redis[i] = redis.WithLabelValues(answer)
	}
	m.redisLatency = prometheus.NewHistogram(prometheus.HistogramOpts{
		Name: "risknet_redis_seconds", Help: "Processing time per Redis response inside the node. For a pipeline, this is the average per response.",
		Buckets: latencyBuckets,
	})
	registry.MustRegister(m.latency, m.redisLatency)
	return m
}

// latencyBuckets are in seconds.
var latencyBuckets = []float64{1e-6, 2e-6, 5e-6, 1e-5, 2e-5, 5e-5, 1e-4, 2e-4, 5e-4, 1e-3, 5e-3, 2e-2, 1e-1, 1}

func (m *Metrics) registerAnswers(newCounter func(name, help string, labels ...string) *prometheus.CounterVec) {
	byAdvice := newCounter("risknet_checks_total", "Checks served, by the network's advice.", "advice")
	byPhase := newCounter("risknet_answers_total", "Checks served, by payment phase and the network's advice.", "phase", "advice")
	for advice := risk.Allow; advice <= risk.Deny; advice++ {
		m.answersByAdvice[advice] = byAdvice.WithLabelValues(advice.String())
		for phase := risk.PhasePre; phase < risk.Phases; phase++ {
			m.answersByPhase[phase][advice] = byPhase.WithLabelValues(phase.String(), advice.String())
		}
	}
	byCause := newCounter("risknet_answers_decided_total", "Non-allow decisions, by cause: listing, rule, or another cause such as stale or input. If several reasons have the same advice, the first one counts.", "reason")
	for i, name := range causeNames {
		m.answersByCause[i] = byCause.WithLabelValues(name)
	}
	m.stale = newCounter("risknet_answers_stale_total", "Decisions that were marked as stale. Their advice is at least as strict as stale.advice.").WithLabelValues()
}

func (m *Metrics) registerOwnRules(newCounter func(name, help string, labels ...string) *prometheus.CounterVec) {
	byAdvice := newCounter("risknet_own_answers_total", "Checks served with an own rule set, by final advice. Visible only to the node's institution.", "advice")
	for advice := risk.Allow; advice <= risk.Deny; advice++ {
		m.ownAnswers[advice] = byAdvice.WithLabelValues(advice.String())
	}
	byProblem := newCounter("risknet_own_fact_notes_total", "Checks with an own fact that was missing, unreadable, out of range or undeclared. Visible only to the node's institution.", "problem")
	m.factNotes = map[string]prometheus.Counter{}
	for _, problem := range []string{"missing", "unreadable", "out_of_range", "undeclared"} {
		m.factNotes[risk.FactPrefix+problem] = byProblem.WithLabelValues(problem)
	}
}

// CountBadField counts a request field that was unreadable or ignored.
func (m *Metrics) CountBadField(field string) {
	counter, isAboutFacts := m.factNotes[field]
	if !isAboutFacts {
		counter = m.badFields.WithLabelValues(field)
	}
	counter.Inc()
}

// countRedisAnswers adds the counts for one Redis pipeline to the metrics, and resets counts.
func (m *Metrics) countRedisAnswers(counts *[redisAnswerKinds]uint32, duration time.Duration) {
	total := uint32(0)
	for i, n := range counts {
		if n > 0 {
			m.redis[i].Add(float64(n))
			total += n
			counts[i] = 0
		}
	}
	if total > 0 {
		m.Pacer.NoteCheck()
		m.redisLatency.Observe(duration.Seconds() / float64(total))
	}
}

func (m *Metrics) observeLatency(elapsed time.Duration, checks int) {
	if checks > 0 {
		m.Pacer.NoteCheck()
		m.latency.Observe(elapsed.Seconds() / float64(checks))
	}
}
