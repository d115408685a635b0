package trials

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// readFacts sets facts to the facts that rules could read when a decision was made. It ignores facts that only a later
// version knows, because rules of this version cannot read them.
func readFacts(decision *apiv1.Decision, facts *rules.Facts) {
	facts.Reset()
	facts.Payment = readPayment(decision.Payment)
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
	for _, m := range decision.Facts {
		if found := findFacts(facts, m.About); found != nil {
			found.Present = true
			decodeFacts(m, found)
		}
	}
}

func findFacts(f *rules.Facts, name string) *rules.About {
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

// readPayment decodes a payment. A phase or purpose that the check did not have stays zero.
func readPayment(m *apiv1.Payment) risk.Payment {
	if m == nil {
		return risk.Payment{}
	}
	var purpose risk.Purpose
	phase, _ := risk.ParsePhase(m.Phase)
	if m.Purpose != risk.Purpose(0).String() { // ParsePurpose is slow if it returns an error
		purpose, _ = risk.ParsePurpose(m.Purpose)
	}
	return risk.Payment{TransactionID: m.TransactionId, Time: m.TimeMs, Amount: m.Amount, Currency: m.Currency, MCC: m.Mcc, Channel: m.Channel,
		Scene: m.Scene, Country: m.Country, PayerCountry: m.PayerCountry, Phase: phase, Purpose: purpose}
}

func decodeFacts(m *apiv1.Facts, facts *rules.About) {
	facts.Listed, facts.Suspect, facts.Victim, facts.Black, facts.Hint, facts.Watch = m.Listed, m.Suspect, m.Victim, m.Black, m.Hint, m.Watch
	facts.Level, facts.Reporters, facts.Own = uint8(m.Level), int(m.Reporters), m.Own
	facts.Confidence, facts.Origins, facts.Authority = int(m.Confidence), int(m.Origins), m.Authority
	facts.Advice, facts.AtMost = parseAdvice(m.Advice), parseAdvice(m.AtMost)
	for _, code := range m.Codes[:min(len(m.Codes), rules.MaxCodes)] {
		facts.Codes = append(facts.Codes, uint16(code))
	}
	copy(facts.Moves.Count[:], m.Count)
	copy(facts.Moves.Amount[:], m.Amount)
	copy(facts.Moves.Parties[:], m.Parties)
	facts.Moves.Payments, facts.Moves.Mean, facts.Moves.Spread, facts.Moves.Excess = m.HabitPayments, m.HabitMean, m.HabitSpread, m.Excess
	facts.Moves.Signs = m.Signs
}

// parseAdvice returns the advice with a name, or zero for an empty name.
func parseAdvice(name string) risk.Advice {
	if name == "" {
		return 0
	}
	advice, _ := risk.ParseAdvice(name)
	return advice
}

// nonRuleAdvice returns the strictest advice in an answer that does not come from the rule set. Such advice comes from
// listings, from the institution's own exceptions, or from data that the node lacked or could not read. So it is the
// same under all rule sets.
func nonRuleAdvice(answer *apiv1.CheckResponse) risk.Advice {
	return max(listingsAdvice(answer), strictestAdvice(answer, risk.ReasonStale, risk.ReasonDamage, risk.ReasonInput))
}

// listingsAdvice returns the strictest advice of listings and of the institution's own exceptions.
func listingsAdvice(answer *apiv1.CheckResponse) risk.Advice {
	return strictestAdvice(answer, "", risk.ReasonListing, risk.ReasonProtected, risk.ReasonOverride)
}

// strictestAdvice returns the strictest advice that an answer has for some reasons.
func strictestAdvice(answer *apiv1.CheckResponse, reasons ...string) risk.Advice {
	advice := risk.Allow
	for _, r := range answer.GetReasons() {
		if slices.Contains(reasons, r.Rule) {
			advice = max(advice, parseAdvice(r.Advice))
		}
	}
	return advice
}
