package node

import (
	"cmp"
	"fmt"
	"runtime"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/replica/alarms"
	"github.com/risknet/risknet/node/replica/callers"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
)

// metrics holds the node's Prometheus metrics. Values from other packages are read at scrape time.
type metrics struct {
	registry *prometheus.Registry
	checks   *serving.Metrics
	submits  *prometheus.CounterVec
}

// newMetrics registers the metrics of an open node. It may also be called on an unopened node, but
// only to list the metric names.
func (n *Node) newMetrics() *metrics {
	m := &metrics{registry: prometheus.NewRegistry()}
	m.checks = serving.NewMetrics(m.registry)
	m.checks.Pacer = n.pacer
	m.submits = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "risknet_commands_total", Help: "Commands submitted to this node, by result: accepted, the rejection reason, or failed (no receipt).",
	}, []string{"result"})
	m.registry.MustRegister(m.submits, collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
		serving.RuleAnswers{Metrics: m.checks, View: func() *check.View { return n.checker.Load() }},
		alarms.NewMetric(n.log, n.allAlarms), callers.Metric{Keeper: n.features.callers})
	m.registry.MustRegister(n.env.withDefaults().refusals)
	m.registerProgram(&n.base, n.Ready)
	m.registerView(n.checker, n.institution)
	m.registerRaft(n.replication, &n.features)
	m.registerDisk(n.disk)
	m.registerVelocity(n.checker)
	m.registerJournal(&n.features)
	m.registerDecisions(&n.features)
	m.registerPartners(&n.features)
	m.gauge("risknet_sibling_lag_seconds", "Time since this node last copied own data from its institution's other nodes, for the node that is furthest behind. 0 if there are no other nodes.",
		func() float64 { return n.features.ownControls.Lag().Seconds() })
	m.gauge("risknet_stops_unusual", "1 while this institution's nodes are stopping more payments than usual. See the inbox for the cause.",
		func() float64 { return boolValue(n.features.paymentCounts.HasUnusualStops()) })
	return m
}

// gauge registers a metric that is read at scrape time. A name ending in _total makes it a counter.
func (m *metrics) gauge(name, help string, read func() float64) {
	if strings.HasSuffix(name, "_total") {
		m.registry.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{Name: name, Help: help}, read))
		return
	}
	m.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, read))
}

// registerProgram adds the version of the program, its readiness and its settings.
func (m *metrics) registerProgram(b *base, ready func() error) {
	build := prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "risknet_build_info", Help: "Always 1. The labels are the program's version, the Go version, and the newest supported protocol.",
	}, []string{"version", "goversion", "protocol"})
	m.registry.MustRegister(build)
	build.WithLabelValues(b.env.Version, runtime.Version(), fmt.Sprint(risk.ProtocolVersion)).Set(1)
	m.gauge("risknet_ready", "1 if this node's data is current and complete. Unlike /readyz, it is 0 while the node decides from its last good copy.",
		func() float64 { return boolValue(ready() == nil) })
	settings := prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "risknet_setting", Help: "Values of some of this node's settings, in seconds or bytes. Alerts compare other metrics with them.",
	}, []string{"name"})
	m.registry.MustRegister(settings)
	settings.WithLabelValues("stale.max_age").Set(b.cfg.Stale.MaxAge.Seconds())
	settings.WithLabelValues("disk.reserve").Set(float64(b.cfg.Disk.Reserve))
	settings.WithLabelValues("journal.keep").Set(b.cfg.Journal.Keep.Seconds())
	settings.WithLabelValues("journal.bytes").Set(float64(b.cfg.Journal.Bytes))
	settings.WithLabelValues("decisions.keep").Set(b.cfg.Decisions.Keep.Seconds())
	settings.WithLabelValues("decisions.keep_allowed").Set(cmp.Or(b.cfg.Decisions.KeepAllowed, b.cfg.Decisions.Keep).Seconds())
	settings.WithLabelValues("decisions.bytes").Set(float64(b.cfg.Decisions.Bytes))
}

// registerView adds the metrics of the view that checks use.
func (m *metrics) registerView(view *check.Checker, own *ownInstitution) {
	m.gauge("risknet_view_age_seconds", "Time since this node last confirmed that it had all committed commands.",
		func() float64 { return view.Age().Seconds() })
	m.gauge("risknet_size", "Number of ledger entries that this node's decisions are based on.",
		func() float64 { return float64(view.Load().Head.Size) })
	m.gauge("risknet_rules_version", "Version of the active rule set on this node.",
		func() float64 { return float64(view.Load().ProgramVersion) })
	m.gauge("risknet_rules_off", "Rules that the hub has temporarily turned off. Checks ignore them.",
		func() float64 { return float64(len(view.RulesOff())) })
	m.gauge("risknet_rules_braked", "Rules that this node has rolled back to their previous version, because they stopped too many legitimate payments.",
		func() float64 { return float64(len(view.BrakedRules())) })
	m.gauge("risknet_own_rules_braked", "Own rules that the brake has rolled back. Visible only to the node's institution.",
		func() float64 { return float64(len(view.Load().OwnRules().Braked)) })
	m.gauge("risknet_unenforced", "1 while this node's decisions must not be enforced, because its institution is not fully onboarded, is suspended or has left.",
		func() float64 { return boolValue(own.answerUsage.IsAdvisoryOnly()) })
	m.gauge("risknet_filter_listings", "Tokens in the in-memory filter, which resolves most checks.",
		func() float64 { return float64(view.Stats().Tokens) })
	m.gauge("risknet_filter_bytes", "Memory used by the filter and by the fingerprints that confirm its matches.",
		func() float64 { return float64(view.Stats().Bytes) })
	m.gauge("risknet_filter_false_positive_ratio", "Measured share of unlisted tokens that the filter mistakes for listed ones. The fingerprints catch these mistakes.",
		func() float64 { return view.Stats().FalsePositiveRate })
	m.gauge("risknet_filter_builds_total", "Number of times the filter has been rebuilt.",
		func() float64 { return float64(view.Stats().Builds) })
	m.gauge("risknet_damage_total", "Lookups that found a damaged record. The advice for the affected checks is deny.",
		func() float64 { return float64(view.Stats().Damage) })
}

// registerRaft adds metrics about raft, backups and the node's certificate.
func (m *metrics) registerRaft(r *replication, f *features) {
	m.gauge("risknet_applied_index", "Index of the last Raft entry applied to the state.",
		func() float64 { return float64(r.store.Position().Index) })
	m.gauge("risknet_raft_leader", "1 if this node is the leader.",
		func() float64 { return boolValue(r.raft.Stats().Role == "leader") })
	m.gauge("risknet_raft_leader_known", "1 if this node knows the leader.",
		func() float64 { return boolValue(r.raft.Stats().LeaderID != "") })
	m.gauge("risknet_raft_voter", "1 if this node is a voter.",
		func() float64 { stats := r.raft.Stats(); return boolValue(isVoter(&stats)) })
	m.gauge("risknet_raft_images_sent_total", "State snapshots sent to other nodes (InstallSnapshot).",
		func() float64 { return float64(r.raft.Stats().ImagesSent) })
	m.gauge("risknet_raft_images_received_total", "State snapshots received and installed (InstallSnapshot).",
		func() float64 { return float64(r.raft.Stats().ImagesReceived) })
	m.gauge("risknet_ledger_from", "First ledger entry stored on this node's disk. 0 means that it has the whole ledger.",
		func() float64 { return float64(r.store.LedgerFrom()) })
	m.gauge("risknet_hub", "1 if this node belongs to the hub, which is responsible for backups.",
		func() float64 { return boolValue(f.closedDays.IsHubNode()) })
	m.gauge("risknet_backup_timestamp_seconds", "When this node made its last verified backup, as a Unix timestamp; 0 if it has never made one. The institution's other nodes may have newer backups.",
		func() float64 { return max(f.cluster.BackupVerifiedAt(), f.backups.StateMadeAt()) })
	m.gauge("risknet_certificate_expires_timestamp_seconds", "When this node's certificate expires, as a Unix timestamp.",
		func() float64 { return float64(r.creds.Expires().Unix()) })
}

// registerDisk adds the free space on the disks.
func (m *metrics) registerDisk(d *disk) {
	m.gauge("risknet_disk_free_bytes", "Free bytes on the disk that holds the data directory.",
		func() float64 { return float64(d.freeBytes.Load()) })
	m.gauge("risknet_anchor_free_bytes", "Free bytes on the disk that holds the anchor directory.",
		func() float64 { return float64(d.anchor.free.Load()) })
	m.gauge("risknet_disk_held", "1 while the node is read-only, because the data disk or anchor disk is too full, file descriptors are running out, or the data directory is missing; see disk.reserve.",
		func() float64 { return boolValue(d.readOnlyReason() != nil) })
}

// registerVelocity adds the metrics of the velocity counters.
func (m *metrics) registerVelocity(view *check.Checker) {
	m.gauge("risknet_dynamics_subjects", "Approximate number of subjects with payments in this node's velocity counters.",
		func() float64 { return float64(view.Stats().Seen) }) // subjects in the counters
	m.gauge("risknet_dynamics_lost_total", "Always 0, because one payment never causes the velocity counters to skip another.",
		func() float64 { return 0 }) // every payment is counted, but dashboards name this metric
	m.gauge("risknet_dynamics_reach_seconds", "Approximate time for which the velocity counters keep a subject after its last payment. Until dynamics.bytes is used up, the value is the time since counting began.",
		func() float64 { return view.VelocityRetention().Seconds() })
}

// registerJournal adds the metrics of the journal, which records checks for look-back alerts.
func (m *metrics) registerJournal(f *features) {
	m.gauge("risknet_journal_notes", "Approximate number of past checks that are eligible for look-back alerts.",
		func() float64 { return float64(f.lookback.Stats().Notes) })
	m.gauge("risknet_journal_bytes", "How much of journal.bytes is in use. The journal shares its records and disk space with the stored decisions.",
		func() float64 { return float64(f.lookback.Stats().Bytes) })
	m.gauge("risknet_journal_reach_seconds", "Age of the oldest check in the journal, which is how far alerts look back.",
		func() float64 { return f.lookback.OldestNoteAge().Seconds() })
	m.gauge("risknet_journal_dropped_total", "Completed checks that are missing from the journal because the disk was slow, full or failing.",
		func() float64 { return float64(f.lookback.Dropped()) })
	m.gauge("risknet_journal_behind", "Ledger entries that have not yet been compared with the checks in the journal.",
		func() float64 { return f.lookback.UnsearchedLeaves() })
	m.gauge("risknet_alerts", "Stored look-back alerts. Each alert reports a change that affects an earlier payment.",
		func() float64 { return float64(f.lookback.Stats().Alerts) })
}

// registerDecisions adds the metrics of the stored decisions. Stats.Allowed covers the "allow"
// answers, and Stats.Advised covers all stricter ones.
func (m *metrics) registerDecisions(f *features) {
	m.gauge("risknet_decisions_bytes", "Disk space used by stored decisions; see decisions.bytes.",
		func() float64 { return float64(f.answers.Stats().Bytes) })
	m.gauge("risknet_decisions_reach_seconds", "Age of the oldest stored non-allow decision.",
		func() float64 { return f.answers.Stats().Advised.Current.Seconds() })
	m.gauge("risknet_decisions_allowed_reach_seconds", "Age of the oldest stored allow decision.",
		func() float64 { return f.answers.Stats().Allowed.Current.Seconds() })
	m.gauge("risknet_decisions_expected_seconds", "Expected retention of non-allow decisions: decisions.keep, or less if decisions.bytes is too small.",
		func() float64 { return f.answers.Stats().Advised.Expected.Seconds() })
	m.gauge("risknet_decisions_allowed_expected_seconds", "Expected retention of allow decisions: decisions.keep_allowed, or less if decisions.bytes is too small.",
		func() float64 { return f.answers.Stats().Allowed.Expected.Seconds() })
	m.gauge("risknet_decisions_left_out_total", "Allow decisions that were not stored, because their rate exceeded decisions.allowed or the write failed.",
		func() float64 { return float64(f.answers.Stats().LeftOut) })
	m.gauge("risknet_decisions_lost_total", "Payment outcomes and non-allow decisions that could not be stored because the disk was slow, full or failing.",
		func() float64 { return float64(f.answers.Stats().Lost) })
	m.gauge("risknet_history_lag_seconds", "Time since this node last had all decisions, outcomes and findings of your other nodes.",
		func() float64 { return f.answers.Copies.Lag().Seconds() })
}

// registerPartners adds the waiting times of hold requests and of messages to other institutions.
func (m *metrics) registerPartners(f *features) {
	m.gauge("risknet_hold_request_age_seconds", "Age of the oldest pending hold request from a partner. A request expires after two hours.",
		func() float64 { unanswered, _ := f.partners.WaitingTimes(); return unanswered.Seconds() })
	m.gauge("risknet_undelivered_age_seconds", "Age of the oldest hold, warning or response that has not yet reached the partner's node.",
		func() float64 { _, undelivered := f.partners.WaitingTimes(); return undelivered.Seconds() })
}

func boolValue(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
