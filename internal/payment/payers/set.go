package payers

import (
	"slices"
	"strconv"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// payerSet counts payers. Two answers are of one payer if they share an identifier of the payer, or are
// about one payment. So a payment without a payer counts as that of a further one.
type payerSet struct {
	keys  map[string]bool
	count int
}

func (s *payerSet) add(d *apiv1.Decision) {
	keys := keysOf(d)
	if !slices.ContainsFunc(keys, func(key string) bool { return s.keys[key] }) {
		s.count++
	}
	for _, key := range keys {
		s.keys[key] = true
	}
}

func keysOf(d *apiv1.Decision) []string {
	keys := []string{"answer " + d.Id}
	if id := d.Payment.GetTransactionId(); id != "" && !token.IsMissingNumber(id) {
		// Some systems reuse their ids on other days.
		keys = append(keys, "payment "+strconv.FormatInt(PaidAt(d)/day, 10)+" "+id)
	}
	for _, s := range d.Subjects {
		if s.Role != risk.RolePayer.String() || s.Kind == risk.KindIP.String() { // many payers share an address
			continue
		}
		for _, t := range s.Tokens { // one for each open key
			if t.Kind == "" { // others stand for a part, such as an e-mail domain
				keys = append(keys, "token "+string(t.Token))
			}
		}
	}
	return keys
}
