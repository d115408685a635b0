package cli

import (
	"regexp"
	"strconv"
	"time"

	"github.com/risknet/risknet/internal/problem"
)

// These patterns match a node's refusals of the time of a payment or an outcome.
var (
	paymentTimeAhead = regexp.MustCompile(`^payment\.time_ms: (\S+) is more than a day ahead of this node's clock \((\S+)\)`)
	timeOutOfRange   = regexp.MustCompile(`^(?:payment\.time_ms|at_ms): (\d+) is (?:in the year|not a time in the past)`)
)

// RewordRefusedTime rewords a node's refusal of the time in --time. The node's text is meant for
// programs, which send milliseconds, but the user typed a date. Any other error is returned unchanged.
func RewordRefusedTime(err error) error {
	if match := paymentTimeAhead.FindStringSubmatch(err.Error()); match != nil {
		return problem.Errorf("time: %s is more than a day ahead of the node's clock (%s); correct the date", match[1], match[2])
	}
	match := timeOutOfRange.FindStringSubmatch(err.Error())
	if match == nil {
		return err
	}
	millis, _ := strconv.ParseInt(match[1], 10, 64)
	if millis < earliestAcceptedMillis {
		return problem.Errorf("time: %s is too long ago; correct the date", TimeWithZone(time.UnixMilli(millis)))
	}
	return problem.Errorf("time: %s is in the future; specify a time in the past", TimeWithZone(time.UnixMilli(millis)))
}

// earliestAcceptedMillis is the earliest time of a payment or an outcome that a node accepts, in
// September 2001.
const earliestAcceptedMillis = 1_000_000_000_000
