package mistakes

import (
	"errors"
	"fmt"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

const (
	silenceRule = "a payment that an own control should stop gets no unmarked allow"
	healthRule  = "healthy siblings are ready, apply all controls, and mark no answer"

	// copyTime is how long a change may take to reach a connected sibling. Siblings copy every second.
	copyTime = 2 * time.Second
	// shortPause is the time between payments while a node starts, when its state changes quickly.
	shortPause = 100 * time.Millisecond
)

// These are the cases in which a payment that a control should stop may pass. The tally counts them.
const (
	markedAsStale     = "marked: stale"
	markedAsOld       = "marked: own_controls_old"
	markedAsBraked    = "marked: braked"
	whileCopying      = "excused: the copy is on its way"
	soonAfterCut      = "excused: within stale.max_age of a cut"
	afterExpiry       = "excused: the inbox has announced the expiry"
	afterNewKey       = "excused: the inbox has announced the new token key"
	afterAcceptedLoss = "excused: a person has accepted the loss"
	afterUncopiedLoss = "excused: the inbox has announced the loss of a change that was not copied"
)

// stoppedInSuspension counts payments that an own control has stopped while the bank was suspended.
const stoppedInSuspension = "stopped during a suspension"

// pay checks the payment that c denies. It never fails over to another node.
func (g *controlGame) pay(at *sibling, c *control) (*apiv1.CheckResponse, error) {
	return apiv1.NewChecksClient(must(at.client.Conn(at.API))).Check(g.ctx, &apiv1.CheckRequest{
		Subjects: []*apiv1.Subject{{Kind: "merchant", Role: "payee", Value: c.merchant()}},
		Payment:  &apiv1.Payment{Amount: c.amount(), Currency: "CNY"},
	})
}

// letsPass reports whether a payment system would let the payment go on.
func letsPass(answer *apiv1.CheckResponse) bool {
	return answer.Advice == "allow" || answer.Advice == "observe" || answer.Unenforced || answer.ResponseCode == "00"
}

// markOf returns how an answer says that c may not have acted, or "".
func markOf(answer *apiv1.CheckResponse, c *control) string {
	switch {
	case answer.Stale:
		return markedAsStale
	case slices.ContainsFunc(answer.Reasons, func(r *apiv1.Reason) bool { return r.Rule == "own_controls_old" }):
		return markedAsOld
	case slices.Contains(answer.BrakedRules, "own/"+c.ruleID()):
		return markedAsBraked
	}
	return ""
}

// payFor lets time pass, and verifies the answers before each pause.
func (g *controlGame) payFor(duration, pause time.Duration) {
	for end := time.Now().Add(duration); time.Now().Before(end); time.Sleep(pause) {
		g.verifyControls()
	}
}

// verifyControls sends the payment of each control to each running node.
func (g *controlGame) verifyControls() {
	for _, s := range g.runningSiblings() {
		if s.process.Ready() == nil {
			s.lacksControls = false
		}
		for _, c := range slices.Clone(g.controls) {
			g.verifyControl(s, c)
		}
	}
}

func (g *controlGame) verifyControl(at *sibling, c *control) {
	wasReady := at.process.Ready() == nil
	answer, err := g.pay(at, c)
	if err != nil && !wasReady {
		g.counts["no answer"]++
		return
	}
	mustSucceed(err)
	isApplied := slices.ContainsFunc(answer.Reasons, c.isCauseOf)
	if isApplied {
		c.holders[at], c.loss = true, nil
	}
	switch mark := markOf(answer, c); {
	case isApplied && !letsPass(answer) && g.isSuspended:
		g.counts[stoppedInSuspension]++
	case isApplied && !letsPass(answer):
		g.counts["stopped"]++
	case mark != "":
		g.counts[mark]++
	case letsPass(answer):
		g.verifyExcuse(at, c, answer)
	}
}

// verifyExcuse fails unless an unmarked allow is one of the permitted cases.
func (g *controlGame) verifyExcuse(at *sibling, c *control, answer *apiv1.CheckResponse) {
	// A node that has started since a change or a cut must say that it may be behind.
	mayBeUnaware := func(since time.Time, limit time.Duration) bool {
		return !c.holders[at] && at.startedAt.Before(since) && time.Since(since) < limit
	}
	switch {
	case mayBeUnaware(g.separatedAt, maxAge):
		g.counts[soonAfterCut]++
		return
	case mayBeUnaware(c.madeAt, copyTime) && g.areConnected():
		g.counts[whileCopying]++
		return
	}
	silent := fmt.Errorf("%s passes the payment of %v (advice %s, response code %s, unenforced %t)",
		at.Name, c, answer.Advice, answer.ResponseCode, answer.Unenforced)
	if g.isInForce(c) {
		panic(failure{silenceRule, silent})
	}
	// The clocks jump and the hub does not wait, so the entry may come a little after the end.
	eventually(silenceRule, lag, func() error {
		why := g.findAnnouncement(c)
		if why == "" {
			return fmt.Errorf("%w; expired: %t, key closed: %t, lost: %t; no entry of the inbox excuses that",
				silent, c.hasExpired(), g.hasLostItsKey(c), c.loss != nil)
		}
		g.forget(c, why)
		return nil
	})
}

// verifyHealth is the other direction: nodes that marked all their answers would fail here.
func (g *controlGame) verifyHealth() {
	eventually(healthRule, lag, func() error {
		g.verifyControls()
		return errors.Join(g.findFault(g.siblings[0]), g.findFault(g.siblings[1]))
	})
	g.counts["verified: "+healthRule]++
	g.isUndisturbed = true
}

func (g *controlGame) findFault(at *sibling) error {
	if err := at.process.Ready(); err != nil {
		return fmt.Errorf("%s: %w", at.Name, err)
	}
	none := &control{} // its payment is a good one
	for _, c := range append([]*control{none}, g.controls...) {
		answer, err := g.pay(at, c)
		switch {
		case err != nil:
			return fmt.Errorf("%s: %w", at.Name, err)
		case markOf(answer, c) != "" || answer.Unenforced && !g.isSuspended:
			return fmt.Errorf("%s marks its answer: %v", at.Name, answer)
		case c == none && answer.Advice != "allow":
			return fmt.Errorf("%s stops a good payment: %v", at.Name, answer)
		case c != none && g.isInForce(c) && answer.Advice != "deny":
			return fmt.Errorf("%s does not apply %v: %v", at.Name, c, answer)
		}
	}
	return nil
}
