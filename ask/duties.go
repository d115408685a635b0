package ask

// Duties says what the payment system must do; see docs/integrate/answer.md.
type Duties struct {
	Deny bool
	// Verify means that the payer must be verified. Do so once for each payment, and then carry out the other duties.
	Verify bool
	// MaxAmount is the largest amount to authorize, in minor units. It may be 0, and is nil if there is no limit. Check
	// a lowered amount again.
	MaxAmount *int64
	// Settlement is DelaySettlement, HoldFunds or empty. It also applies beside Deny, before a payout.
	Settlement Advice
}

// Duties returns all duties that follow from Action. limitCap is your own largest amount, in minor units, for a Limit
// that names none. Missing or unknown advice means Verify.
func (r Result) Duties(limitCap int64) Duties {
	if r.Action == OwnSystemDecides {
		return Duties{}
	}
	action := knownOr(r.Action, StepUp)
	d := Duties{Deny: action == Deny, Verify: action == StepUp}
	if r.Settlement != "" {
		d.Settlement = knownOr(r.Settlement, DelaySettlement)
	} else if action == DelaySettlement || action == HoldFunds { // a fallback has no settlement
		d.Settlement = action
	}
	if action == Allow || action == Observe || action == Deny {
		return d
	}
	for _, reason := range r.Answer.Reasons {
		switch knownOr(reason.Advice, StepUp) {
		case StepUp:
			d.Verify = true
		case Limit:
			d.limitTo(reason.LimitAmount, limitCap)
		}
	}
	if r.Answer.LimitAmount != nil || action == Limit && d.MaxAmount == nil {
		d.limitTo(r.Answer.LimitAmount, limitCap)
	}
	return d
}

func (d *Duties) limitTo(named *int64, amount int64) {
	if named != nil {
		amount = *named
	}
	if d.MaxAmount == nil || amount < *d.MaxAmount {
		d.MaxAmount = &amount
	}
}
