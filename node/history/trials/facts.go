package trials

import (
	"cmp"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
	"github.com/risknet/risknet/rules"
)

// readFacts fills facts with the rule inputs of a recorded decision. Facts added in newer releases
// are ignored, because this release's rules cannot refer to them.
func readFacts(decision *apiv1.Decision, facts *rules.Facts) {
	facts.Reset()
	facts.Payment = ReadPayment(decision.Payment)
	facts.Payment.Products, facts.Payment.ProductsInUse = decision.Products, decision.ProductsInUse
	facts.Any.Present = len(decision.Subjects) > 0
	for _, s := range decision.Subjects {
		if role, err := risk.ParseRole(s.Role); err == nil {
			facts.ByRole[role].Present = true
		}
		kind, err := risk.ParseKind(s.Kind)
		if err != nil {
			continue
		}
		facts.ByKind[kind].Present = true
		for _, token := range s.Tokens {
			if token.Kind == "" {
				continue
			}
			if kind, err := risk.ParseKind(token.Kind); err == nil {
				facts.ByKind[kind].Present = true
			}
		}
	}
	for _, msg := range decision.Facts {
		if subjectFacts := factsByName(facts, msg.About); subjectFacts != nil {
			subjectFacts.Present = true
			decodeFacts(msg, subjectFacts)
		}
	}
	for _, c := range decision.Counters { // a node stores them in the order of their ids
		facts.Counters = append(facts.Counters, rules.Reading{
			ID: c.Id, Name: c.Name, Present: true, Count: c.Count, Amount: c.Amount, Largest: c.Largest, Distinct: c.Distinct,
			SinceFirst: c.SinceFirst, SinceLast: c.SinceLast, History: c.History,
		})
	}
	if len(decision.Evidence) > 0 {
		facts.RemoveListings()
	}
	for _, msg := range decision.Evidence {
		facts.AddEvidence(decodeEvidence(msg))
	}
}

// decodeEvidence leaves a field zero if its value comes from a newer release.
func decodeEvidence(msg *apiv1.RuleEvidence) rules.Evidence {
	e := rules.Evidence{
		Level: risk.Level(msg.Level), Code: uint16(msg.Code), IsVictim: msg.Victim, IsOwn: msg.Own, Reporter: msg.Reporter,
		Advice: parseAdvice(msg.Advice), Cap: parseAdvice(msg.AtMost),
		Confidence: uint16(msg.Confidence), Origins: int(msg.Origins), Authority: msg.Authority,
	}
	e.Role, _ = risk.ParseRole(msg.Role)
	e.SubjectKind, _ = risk.ParseKind(msg.SubjectKind)
	e.Kind, _ = risk.ParseKind(cmp.Or(msg.Kind, msg.SubjectKind))
	e.List, _ = risk.ParseList(msg.List)
	return e
}

func factsByName(f *rules.Facts, name string) *rules.SubjectFacts {
	if name == "any" {
		return &f.Any
	}
	if role, err := risk.ParseRole(name); err == nil {
		return &f.ByRole[role]
	}
	if kind, err := risk.ParseKind(name); err == nil {
		return &f.ByKind[kind]
	}
	return nil
}

// ReadPayment decodes a payment. A missing phase or purpose is left as zero.
func ReadPayment(msg *apiv1.Payment) risk.Payment {
	if msg == nil {
		return risk.Payment{}
	}
	var purpose risk.Purpose
	phase, _ := risk.ParsePhase(msg.Phase)
	if msg.Purpose != risk.Purpose(0).String() { // avoid the slow error path of ParsePurpose
		purpose, _ = risk.ParsePurpose(msg.Purpose)
	}
	return risk.Payment{TransactionID: msg.TransactionId, Time: msg.TimeMs, Amount: msg.Amount, Currency: msg.Currency, MCC: msg.Mcc, Channel: msg.Channel,
		Scene: msg.Scene, Country: msg.Country, PayerCountry: msg.PayerCountry, Phase: phase, Purpose: purpose, IsRefund: msg.Refund}
}

func decodeFacts(msg *apiv1.Facts, facts *rules.SubjectFacts) {
	facts.Listed, facts.Suspect, facts.Victim, facts.Black, facts.Hint, facts.Watch = msg.Listed, msg.Suspect, msg.Victim, msg.Black, msg.Hint, msg.Watch
	facts.Level, facts.Reporters, facts.Own = uint8(msg.Level), int(msg.Reporters), msg.Own
	facts.Confidence, facts.Origins, facts.Authority = int(msg.Confidence), int(msg.Origins), msg.Authority
	facts.Advice, facts.AtMost = parseAdvice(msg.Advice), parseAdvice(msg.AtMost)
	facts.Lists = append(facts.Lists, msg.Lists...)
	for _, code := range msg.Codes[:min(len(msg.Codes), rules.MaxCodes)] {
		facts.Codes = append(facts.Codes, uint16(code))
	}
	// Restore the subject's payment counters and usual amounts. Package rules calls them Moves.
	copy(facts.Moves.Count[:], msg.Count)
	copy(facts.Moves.Amount[:], msg.Amount)
	copy(facts.Moves.Parties[:], msg.Parties)
	facts.Moves.Payments, facts.Moves.Mean, facts.Moves.Spread, facts.Moves.Excess = msg.HabitPayments, msg.HabitMean, msg.HabitSpread, msg.Excess
	facts.Moves.StolenCardSigns = msg.Signs
	facts.Moves.PaidCountToday, facts.Moves.PaidAmountToday = msg.PaidCountToday, msg.PaidAmountToday
	setbacks := &facts.Moves.Setbacks
	copy(setbacks.DeclinedCount[:], msg.DeclinedCount)
	copy(setbacks.FraudCount[:], msg.FraudCount)
	copy(setbacks.RefundCount[:], msg.RefundCount)
	copy(setbacks.RefundAmount[:], msg.RefundAmount)
}

// parseAdvice parses an advice name. It returns zero for an empty or unknown name.
func parseAdvice(name string) risk.Advice {
	if name == "" {
		return 0
	}
	advice, _ := risk.ParseAdvice(name)
	return advice
}

// foldWithoutRules returns the duties in answer that are independent of the rule set.
func foldWithoutRules(answer *apiv1.CheckResponse) duty.Fold {
	return stored.FoldAnswer(answer, func(r *apiv1.Reason) bool { return isAboutListings(r) || isFault(r) })
}

// isAboutListings reports whether a reason is a listing, a protection or an exception.
func isAboutListings(r *apiv1.Reason) bool {
	return r.Rule == "" || r.Rule == risk.ReasonListing || r.Rule == risk.ReasonProtected || r.Rule == risk.ReasonOverride
}

// isFault reports whether a reason is about stale or unreadable data.
func isFault(r *apiv1.Reason) bool {
	return r.Rule == risk.ReasonStale || r.Rule == risk.ReasonDamage || r.Rule == risk.ReasonInput
}

// listingsAdvice returns the strictest advice that listings and exceptions contributed to answer.
func listingsAdvice(answer *apiv1.CheckResponse) risk.Advice {
	advice := risk.Allow
	for _, r := range answer.GetReasons() {
		if isAboutListings(r) {
			advice = max(advice, parseAdvice(r.AdviceBeforeVerification()))
		}
	}
	return advice
}
