package risk

// AmountLimit is the amount up to which the advice [Limit] lets a payment through.
type AmountLimit struct {
	Amount int64 // minor units of the payment's currency; never negative
	IsSet  bool
}

// IsExceededBy reports whether a payment cannot go through with this amount.
func (l AmountLimit) IsExceededBy(amount int64) bool { return l.IsSet && amount > l.Amount }

// StopsPayer reports whether the advice keeps a payment from going on as it is.
func (a Advice) StopsPayer() bool { return a == StepUp || a == Limit || a == Deny }

// Limits finds the amount of an answer from its reasons. The zero value is ready to use.
type Limits struct {
	smallest     AmountLimit
	hasOtherStop bool
}

// Add adds the advice and the amount of one reason.
func (l *Limits) Add(advice Advice, limit AmountLimit) {
	switch {
	case !advice.StopsPayer():
	case advice != Limit || !limit.IsSet:
		l.hasOtherStop = true
	case !l.smallest.IsSet || limit.Amount < l.smallest.Amount:
		l.smallest = limit
	}
}

// Smallest returns the smallest amount. It returns none if something else stops the payment too,
// because a smaller payment would not pass either.
func (l *Limits) Smallest() AmountLimit {
	if l.hasOtherStop {
		return AmountLimit{}
	}
	return l.smallest
}
