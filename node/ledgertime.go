package node

import (
	"time"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/internal/sys/trustedtime"
	"github.com/risknet/risknet/risk"
)

// Timestamps never decrease, and nodes reject an entry from the future. So one command at a leader whose clock
// is ahead stops replication until that time has come. This file prevents such a timestamp, and reports it.

const (
	// maxTimeAhead is how far the ledger's time, or a leader's clock after a jump, may be ahead of another clock.
	maxTimeAhead = 5 * time.Minute
	// confirmationWait is how long the other nodes have to confirm or contradict a leader's clock after a jump.
	confirmationWait = time.Minute
)

// contradictedJumpError returns an error if this leader's clock has jumped ahead, no node has confirmed it, and
// a node contradicts it. Without the jump, one member's wrong clock could stop all commands.
func (c *clocks) contradictedJumpError() error {
	now := c.now()
	if _, hasJumped := c.trustedTime.SinceJumpAhead(now.UnixMilli()); !hasJumped {
		return nil
	}
	name, offset := c.findDissenter(now, func(ahead time.Duration) bool { return ahead < -maxTimeAhead })
	if name == "" {
		return nil
	}
	return alarmkind.Clock.Wrap(problem.Errorf(
		"this node's clock is %s ahead of the clock of %s, and has jumped, so %s refuses commands. Either clock may be wrong, so synchronize both with NTP",
		offset.Abs().Round(time.Minute), name, c.cfg.Name))
}

// awaitedConfirmationError returns an error while this node must wait for the other nodes' clocks before it
// stamps a command. A long downtime looks like a jump, so the wait is limited.
func (r *replication) awaitedConfirmationError() error {
	now := r.now()
	running, hasJumped := r.trustedTime.SinceJumpAhead(now.UnixMilli())
	isNearLedger := now.Sub(time.UnixMilli(r.store.LastAt())) <= trustedtime.MaxJump
	if !hasJumped || running >= confirmationWait || isNearLedger || r.isOtherNodeLeader() {
		return nil
	}
	if nodes, err := r.store.Nodes(); err == nil && len(nodes) <= 1 {
		return nil
	}
	return problem.Errorf("%s was down for over an hour, or its clock has jumped; it waits up to a minute for another node to confirm the time", r.cfg.Name)
}

// ledgerAheadError returns an alarm if the ledger's time is ahead of a clock that no leader contradicts.
func (r *replication) ledgerAheadError() error {
	ledgerTime := time.UnixMilli(max(r.store.LastAt(), r.rejectedStamp.Load()))
	if ledgerTime.Sub(r.now()) <= maxTimeAhead || loadError(&r.clocks.skewAlarm) != nil {
		return nil
	}
	return alarmkind.Clock.Wrap(problem.Errorf(
		"the ledger's time is ahead of the clock of %s until %s. If that clock is right, a leader's clock was ahead, and new reports fail or arrive late until then. See docs/operate/faults.md#the-ledgers-time-is-ahead",
		r.cfg.Name, clockText(ledgerTime)))
}

// rejectedStampError returns an alarm while this node cannot accept the leader's next entry.
func (r *replication) rejectedStampError() error {
	stamp := time.UnixMilli(r.rejectedStamp.Load())
	if stamp.Sub(r.now()) <= maxStampAhead {
		return nil
	}
	return alarmkind.Clock.Errorf("this node rejects the leader's timestamp, which is ahead of its clock, and gets no updates until %s", clockText(stamp))
}

// explainTimeRefusal replaces the text of a command that is too old or too new, if the signing machine's clock
// may well be right.
func (r *replication) explainTimeRefusal(refusal *risk.Error, signed *risk.Signed) error {
	command, err := risk.DecodeCommand(signed.Header)
	if err != nil {
		return refusal
	}
	now := r.clocks.correctedNow()
	if cause := r.ledgerAheadError(); cause != nil && refusal.Kind == risk.TooOld && command.NotAfter >= now.UnixMilli() {
		return refusalWithText(refusal, i18n.Pair("%[1]s", "%[2]s", cause.Error(), problem.Chinese(cause)))
	}
	text := i18n.Pair(refusal.Text, refusal.InChinese)
	difference := now.Sub(time.UnixMilli(command.Time)).Abs().Round(time.Second)
	switch clocksText, differ := r.clocks.describeTwoClocks(); {
	case differ:
		text = clocksText
	case r.clocks.isInDoubt():
		text = i18n.Textf("the command's time differs from the clock of %s by %s. Either that clock or the signing machine's may be wrong, so synchronize both with NTP",
			r.cfg.Name, difference)
	case refusal.Kind == risk.TooOld:
		text = i18n.Textf("%s. If the command was signed just now, the signing machine's clock is %s behind the nodes' clocks; correct that clock", text, difference)
	default:
		return refusal
	}
	return refusalWithText(refusal, text)
}
