package shared

import (
	"fmt"

	"github.com/risknet/risknet/risk"
)

// AdviceStatus is an exit status that encodes the result of a payment check (the advice). A command
// returns it as an error to exit with that status. No message is printed.
type AdviceStatus int

func (s AdviceStatus) Error() string { return fmt.Sprintf("exit status %d for the advice", int(s)) }

// stepUpStatus is the exit status for step_up (verify the payer's identity), the mildest advice
// that stops a payment. The statuses 1 and 2 are for failure and incorrect usage.
const stepUpStatus = 10

// ExitStatusForAdvice returns the exit status for an advice, or nil if the payment may proceed. It
// also returns nil if *enforced is false, because the answer is then only informational. Unknown
// advice from a newer node counts as deny.
func ExitStatusForAdvice(advice string, enforced *bool) error {
	parsed, err := risk.ParseAdvice(advice)
	switch {
	case enforced != nil && !*enforced, err == nil && parsed <= risk.Observe:
		return nil
	case err != nil:
		parsed = risk.Deny
	}
	return AdviceStatus(stepUpStatus + int(parsed-risk.StepUp))
}

// stricterStatus returns the exit status with the stricter advice.
func stricterStatus(a, b error) error {
	first, _ := a.(AdviceStatus)
	second, _ := b.(AdviceStatus)
	if second > first {
		return b
	}
	return a
}
