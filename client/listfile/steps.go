package listfile

// Steps is a set of events in a payment's life. Some reports have a row for each.
type Steps uint16

// The steps.
const (
	StepAuthorised Steps = 1 << iota
	StepCaptured
	StepSettled
	StepRefunded
	StepFraud
	StepChargeback
	StepWon
	StepDispute // any further step of a dispute
	// StepBooking is a fraud that is booked with a negative amount. Its row is never a payment.
	StepBooking

	// paymentSteps come in this order. The other steps may come in any order.
	paymentSteps = StepAuthorised | StepCaptured | StepSettled
)

// StepOf returns the step of a label, given its canonical name and its text.
func StepOf(name, text string) Steps {
	switch word := squeezeWord(text); {
	case word == "authorised" || word == "authorized" || word == "approved":
		return StepAuthorised
	case word == "captured" || word == "sentforsettle":
		return StepCaptured
	case word == "secondchargeback" || IsOpenDispute(text):
		return StepDispute
	}
	return stepsByResult[name]
}

var stepsByResult = map[string]Steps{"approved": StepSettled, "refunded": StepRefunded, "confirmed_fraud": StepFraud, "charged_back": StepChargeback, "dispute_won": StepWon}

// CanFollow reports whether s is a further step of a payment that has had the earlier steps. A step that
// comes again begins a new payment, such as the next month of a subscription.
func (s Steps) CanFollow(earlier Steps) bool {
	if s&paymentSteps != 0 {
		return earlier&paymentSteps != 0 && earlier&paymentSteps < s
	}
	return s == StepDispute || s == StepWon || s != 0 && earlier&s == 0
}
