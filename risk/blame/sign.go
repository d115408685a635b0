package blame

// Stop describes why a payment was stopped. Both fields are false if it was not stopped, or was
// stopped for another reason.
type Stop struct {
	ForAmount bool // stopped by a rule about the amount; see [IsAmountRule]
	ByListing bool // stopped because of a listing (a blacklist entry)
}

// SuggestsStolenCard reports whether a payment suggests that the card was stolen. That is the case
// if either of the following holds:
//   - The payment was stopped for its amount and is not known to be legitimate.
//   - The payment was a fraud and was not stopped by a listing. A fraud stopped by a listing is
//     blamed on the listed shop or terminal instead.
func SuggestsStolenCard(stop Stop, outcome Outcome) bool {
	return stop.ForAmount && outcome != OutcomeGood || outcome == OutcomeFraud && !stop.ByListing
}
