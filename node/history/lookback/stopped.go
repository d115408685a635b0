package lookback

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
	"github.com/risknet/risknet/store"
)

// StoppedPayments re-evaluates stopped payments after the rules change, and creates an alert for
// each payment that may now proceed.
//
// It reads each payment's rule inputs from the recorded answers, and writes the alerts to the
// journal.
type StoppedPayments struct {
	*Keeper
	answers  Answers
	reviewer PaymentReviewer

	lastRules     string // rulesFingerprint at the previous poll
	rulesChangeID string // ID of the latest rule change
	rulesVersion  uint32
	ownRules      string   // id of the institution's own set
	rulesOff      []string // rules that are switched off
	rulesReverted []string // rules that the emergency brake reverted to their previous version
}

// Answers provides the answers recorded by the institution's nodes.
type Answers interface {
	// EachStricterAnswer calls visit for each of the answers with advice stricter than
	// "allow", newest first.
	EachStricterAnswer(ctx context.Context, from, endMillis int64, visit func(*apiv1.Decision) bool) error
}

// PaymentReviewer re-evaluates earlier payments.
type PaymentReviewer interface {
	// PaymentKey returns a hash of the transaction ID and payee, or zero if there is no transaction
	// ID.
	PaymentKey(*apiv1.Decision) uint64
	// Answer returns the answer that the payment would get now, or false if that cannot be
	// determined.
	Answer(*apiv1.Decision) (*risk.Verdict, *check.Query, bool)
}

// NewStoppedPayments returns nil if the node records no answers or has no journal.
func NewStoppedPayments(k *Keeper, answers Answers, reviewer PaymentReviewer) *StoppedPayments {
	if k == nil || answers == nil {
		return nil
	}
	return &StoppedPayments{Keeper: k, answers: answers, reviewer: reviewer}
}

const (
	// pollInterval is how often Run checks for rule changes. See nextPollDelay.
	pollInterval, initialPollInterval = 5 * time.Second, 200 * time.Millisecond
	// maxPaymentAge limits how far back payments are re-evaluated. If the journal keeps its notes
	// for a shorter time, that time is the limit.
	maxPaymentAge = 7 * 24 * time.Hour
	// maxAnswers and maxAlertsPerChange bound the work and the alerts after one change. The newest payments come first.
	maxAnswers, maxAlertsPerChange = 1 << 19, maxAlerts / 2
	// alertsPerBatch is the number of payments that are looked up in the journal together.
	alertsPerBatch = 256
	// The search pauses for workPause after each workSlice, to leave CPU time for checks.
	workSlice, workPause = 5 * time.Millisecond, 15 * time.Millisecond
)

// Run watches for rule changes until ctx is done.
func (s *StoppedPayments) Run(ctx context.Context) error {
	if s == nil {
		return nil
	}
	schedule := loop.Schedule{Pause: s.nextPollDelay(), WaitFirst: true}
	for range schedule.Rounds(ctx) {
		if s.checker.Age() <= s.Config.Stale.MaxAge && s.writeError() == nil {
			if err := s.searchAfterChange(ctx); err != nil && ctx.Err() == nil {
				s.Log.Warn("failed to re-evaluate stopped payments after a rule change; will retry", "error", err)
			}
		}
		schedule.Pause = s.nextPollDelay()
	}
	return nil
}

// nextPollDelay returns a short delay until the journal has recorded the initial rules, so that a
// new node misses no change.
func (s *StoppedPayments) nextPollDelay() time.Duration {
	if s.journal.Rules() == "" {
		return initialPollInterval
	}
	return pollInterval
}

// searchAfterChange runs one search per rule change. The journal records the new rules only
// afterwards, so a crash causes the search to be repeated. Existing alerts are not duplicated.
func (s *StoppedPayments) searchAfterChange(ctx context.Context) error {
	current, err := s.rulesFingerprint()
	if err != nil {
		return err
	}
	searchedRules, previousRules := s.journal.Rules(), s.lastRules
	s.lastRules = current
	switch {
	case searchedRules == "":
		return s.journal.SetRules(current)
	case current == searchedRules:
		return s.searchDelayedCopies(ctx)
	case current != previousRules: // after a change, wait for one more poll so that queued checks get written
		return nil
	}
	if err := s.searchStopped(ctx, 0); err != nil {
		return err
	}
	return s.journal.SetRules(current)
}

// searchDelayedCopies repeats the last search for the checks that were copied in since.
func (s *StoppedPayments) searchDelayedCopies(ctx context.Context) (err error) {
	if from := s.copies.oldestDelayed.Swap(0); from != 0 {
		if err = s.searchStopped(ctx, from); err != nil {
			s.copies.noteDelayed(from)
		}
	}
	return err
}

// rulesFingerprint returns a string that identifies the active rules, and updates the rule fields
// of s. The string includes the times of changes, so that it differs even if a rule was switched on
// and off again between two polls. Such a rule may have stopped payments.
func (s *StoppedPayments) rulesFingerprint() (string, error) {
	activation, err := s.state.RulesActivation()
	if err != nil {
		return "", err
	}
	view, offUntil := s.checker.Load(), []int64(nil)
	s.rulesVersion, s.rulesOff, s.rulesReverted = view.ProgramVersion, nil, s.checker.BrakedRules()
	for _, off := range s.checker.RulesOff() {
		s.rulesOff, offUntil = append(s.rulesOff, off.Rule), append(offUntil, off.Until)
	}
	hash := risk.Hash{}
	if view.Program != nil {
		hash = view.Program.Hash()
	}
	rules := fmt.Sprintf("%d %x since %d off %v until %v braked %v", s.rulesVersion, hash[:8], activation.Since, s.rulesOff, offUntil, s.rulesReverted)
	own := view.OwnRules()
	s.ownRules, s.rulesReverted = own.ID(), slices.Concat(s.rulesReverted, own.Braked)
	if own.Since != 0 {
		rules += fmt.Sprintf(" own %s since %d braked %v", s.ownRules, own.Since, own.Braked)
	}
	sum := sha256.Sum256([]byte(rules))
	s.rulesChangeID = fmt.Sprintf("rules-%d-%x", s.rulesVersion, sum[:4])
	return rules, nil
}

// releasablePayment is a stopped payment that would now pass.
type releasablePayment struct {
	*apiv1.Decision
	note   *store.PaymentNote
	logKey uint64
}

var errStale = errors.New("this node's data is stale")

// searchStopped re-evaluates earlier payments, newest first. Only the latest answer to each payment
// is considered. copiesFrom is zero after a rule change.
func (s *StoppedPayments) searchStopped(ctx context.Context, copiesFrom int64) (err error) {
	endMillis, started := s.Now().UnixMilli()+1, time.Now()
	seen, candidates, alertCount := map[uint64]struct{}{}, []releasablePayment(nil), 0
	flushCandidates := func() {
		var count int
		count, err = s.createAlerts(ctx, candidates, endMillis, copiesFrom != 0)
		alertCount, candidates = alertCount+count, candidates[:0]
	}
	from := max(copiesFrom, endMillis-min(maxPaymentAge, s.Config.Journal.Keep).Milliseconds())
	readErr := s.answers.EachStricterAnswer(ctx, from, endMillis, func(d *apiv1.Decision) bool {
		if time.Since(started) > workSlice {
			if !env.Pause(ctx, workPause) {
				return false
			}
			started = time.Now()
		}
		key := s.reviewer.PaymentKey(d)
		if _, isSuperseded := seen[key]; isSuperseded || key == 0 {
			return true
		}
		seen[key] = struct{}{}
		if _, candidate, canProceed := s.reevaluate(d); canProceed {
			candidates = append(candidates, candidate)
		}
		if len(candidates) == alertsPerBatch {
			flushCandidates()
		}
		if s.checker.Age() > s.Config.Stale.MaxAge {
			err = errStale
		}
		return err == nil && alertCount < maxAlertsPerChange && len(seen) < maxAnswers
	})
	if err = cmp.Or(readErr, err, ctx.Err()); err == nil {
		flushCandidates()
	}
	return err
}

// reevaluate checks a payment against the current rules and builds its alert. canProceed is false
// if the payment is still stopped or the result is uncertain.
func (s *StoppedPayments) reevaluate(decision *apiv1.Decision) (alert store.Alert, candidate releasablePayment, canProceed bool) {
	if alert.Rules, alert.Cause = s.findCause(decision); alert.Cause == "" {
		return alert, candidate, false
	}
	v, q, ok := s.reviewer.Answer(decision)
	if !ok || payment.Stops(v.Advice) || s.hasSuspendedListing(q) {
		return alert, candidate, false
	}
	candidate = releasablePayment{decision, &store.PaymentNote{}, checklog.PaymentKey(q)}
	fillNote(candidate.note, q, v)
	_, canProceed = candidate.note.PaymentKey()
	alert.What, alert.At, alert.Now, alert.Size = store.PaymentCanGoOn, max(s.Now().UnixMilli(), s.checker.Load().Time), v.Advice, v.Head.Size
	alert.Decision, alert.RulesChange, alert.RulesVersion = decision.Id, s.rulesChangeID, v.RulesVersion
	return alert, candidate, canProceed
}

// findCause returns the rules that stopped a payment, and how they have changed since. cause is
// empty if no rule stopped the payment or if those rules are unchanged.
func (s *StoppedPayments) findCause(d *apiv1.Decision) (rules string, cause store.Cause) {
	if !needsRelease(parseAdvice(d.Answer.GetAdvice())) || d.Answer.Unenforced || d.Payment.GetPhase() == risk.PhasePost.String() {
		return "", ""
	}
	var ids []string
	for _, r := range d.Answer.Reasons {
		switch r.Rule {
		case "", risk.ReasonListing, risk.ReasonStale, risk.ReasonDamage, risk.ReasonProtected, risk.ReasonOverride, risk.ReasonIdentity, risk.ReasonInput:
			continue
		}
		if !needsRelease(parseAdvice(r.Advice)) {
			continue
		}
		switch ids = append(ids, r.Rule); {
		case slices.Contains(s.rulesOff, r.Rule):
			cause = store.RuleOff
		case cause == "" && slices.Contains(s.rulesReverted, r.Rule):
			cause = store.RuleBraked
		}
	}
	if cause == "" && len(ids) > 0 && (d.Answer.RulesVersion != s.rulesVersion || d.Answer.OwnRules != s.ownRules) {
		cause = store.RulesReplaced
	}
	return strings.Join(ids, " "), cause
}

// needsRelease reports whether advice stops a payment until the institution acts. The payer can resolve
// a step_up alone, so an alert would invite a retry of a payment that may have been made.
func needsRelease(advice risk.Advice) bool { return payment.Stops(advice) && advice != risk.StepUp }

// parseAdvice returns zero for an unknown name.
func parseAdvice(name string) risk.Advice {
	advice, _ := risk.ParseAdvice(name)
	return advice
}

// hasSuspendedListing reports whether any subject of the payment has a suspended listing. Such a
// listing is still under review, so the money must not be released yet.
func (s *StoppedPayments) hasSuspendedListing(q *check.Query) bool {
	view, reader := s.checker.Load(), s.state.Reader()
	now := max(s.Now().UnixMilli(), view.Time)
	isSuspended := func(detail risk.ListingDetail) bool { return detail.Listing.StateAt(now) == risk.Suspended }
	return slices.ContainsFunc(q.Subjects, func(subject check.Subject) bool {
		return slices.ContainsFunc(subject.Asked, func(a risk.TokenLookup) bool {
			listings, _, err := reader.StandingAt(view.Version, a.Kind, a.Token, now)
			return err != nil || slices.ContainsFunc(listings, isSuspended)
		})
	})
}

// createAlerts creates an alert for each candidate, unless it already has an alert or a more recent
// answer. If the rules are unchanged, old history gets only a note, because a sibling has raised its alerts.
func (s *StoppedPayments) createAlerts(ctx context.Context, candidates []releasablePayment, endMillis int64, areRulesUnchanged bool) (alertCount int, err error) {
	if len(candidates) == 0 {
		return 0, nil
	}
	review := s.newReview()
	byIdentity := map[store.PaymentKey]*apiv1.Decision{}
	for _, c := range candidates {
		review.add(c.note, c.logKey)
		byIdentity[c.note.Identity()] = c.Decision
	}
	err = review.run(ctx, func(n *store.PaymentNote) ([]store.Alert, bool) {
		decision := byIdentity[n.Identity()]
		delete(byIdentity, n.Identity()) // only the newest payment with this transaction id counts
		if decision == nil || !needsRelease(n.Advice) || n.At >= endMillis {
			return nil, false
		}
		alert, _, canProceed := s.reevaluate(decision) // a subject may have been listed meanwhile
		if !canProceed {
			return nil, false
		}
		alert.Transaction, alert.CheckedAt, alert.Amount, alert.Currency, alert.Then = n.Transaction, n.At, n.Amount, n.Currency, n.Advice
		n.Advice = alert.Now
		if _, since := s.journal.WatchedSince(); areRulesUnchanged && n.At < since {
			return nil, true
		}
		alertCount++
		return []store.Alert{alert}, true
	})
	return alertCount, err
}
