package node

import (
	"errors"
	"fmt"
	"time"

	"github.com/risknet/risknet/risk"
)

// A voter is a node that takes part in raft elections. Nodes compare their own clock with the
// voters' clocks.

// correctedNow returns the current time, corrected for any known error of the local clock.
func (c *clocks) correctedNow() time.Time { return c.now().Add(-time.Duration(c.aheadNanos.Load())) }

// countCompared returns the number of clocks in the last comparison.
func (c *clocks) countCompared() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.comparedCount
}

// differingClock returns the name of the voter whose clock disagrees with the local clock, and its
// offset, which is positive if that clock is ahead. The name is empty unless exactly one other
// voter's clock is known and that clock disagrees.
func (c *clocks) differingClock(now time.Time) (peerName string, offset time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	count := 0
	for _, voter := range c.otherVoters {
		reading, ok := c.readings[voter]
		if age := now.Sub(reading.at); ok && age >= 0 && age < maxReadingAge {
			count++
			peerName, offset = voter.name, reading.ahead
		}
	}
	if count != 1 || offset.Abs() <= maxClockDifference {
		return "", 0
	}
	return peerName, offset
}

// twoClocksAlarm returns an alarm if only two clocks are known and they disagree. Without a third
// clock, the node cannot tell which is wrong.
func (c *clocks) twoClocksAlarm() []string {
	peerName, offset := c.differingClock(c.now())
	if peerName == "" {
		return nil
	}
	return []string{fmt.Sprintf("the clocks of %s and %s are %s apart, and there is no third clock to compare them with; synchronize both with NTP",
		c.cfg.Name, peerName, offset.Abs().Round(time.Second))}
}

// explainTimeError adds a hint to err if err rejects a command as too old or too new. The hint says
// which clock is probably wrong.
func (c *clocks) explainTimeError(err error, signed *risk.Signed) error {
	refusal, ok := errors.AsType[*risk.Error](err)
	if !ok || refusal.Kind != risk.TooOld && refusal.Kind != risk.TooNew {
		return err
	}
	if clockAlarms := c.twoClocksAlarm(); len(clockAlarms) > 0 {
		return &risk.Error{Kind: refusal.Kind, Field: refusal.Field, Text: refusal.Text + ". Note that " + clockAlarms[0]}
	}
	command, decodeErr := risk.DecodeCommand(signed.Header)
	if decodeErr != nil || refusal.Kind != risk.TooOld {
		return err
	}
	behind := c.correctedNow().Sub(time.UnixMilli(command.Time)).Round(time.Second)
	return &risk.Error{Kind: refusal.Kind, Field: refusal.Field,
		Text: fmt.Sprintf("%s. If the command was signed just now, the signing machine's clock is %s behind the nodes' clocks; correct that clock", refusal.Text, behind)}
}
