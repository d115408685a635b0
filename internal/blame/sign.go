package blame

// Stop says why a payment was stopped. Both fields are false if it was not stopped, or for another reason.
type Stop struct {
	ForAmount bool // by a rule about the amount; see [IsAmountRule]
	ByListing bool
}

// IsSign reports whether a payment suggests that somebody else has the payer's card. This is so if it was stopped for its
// amount and did not end well, or if it was fraud. But if a listing has stopped the fraud, the place is to blame.
func IsSign(stop Stop, end End) bool {
	return stop.ForAmount && end != EndedWell || end == EndedAsFraud && !stop.ByListing
}
