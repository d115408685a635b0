package check

import (
	"fmt"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

const partiesRules = `
name: parties
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: farm, phase: in, when: device.parties_1h >= 3, advice: deny, reason: {en: a, zh: 一}}
`

// A device that pays for many payers may belong to a fraudster who controls many accounts. Its
// counterparties must be counted whether or not the query gives the device a role.
func TestDeviceCountsItsCounterparties(t *testing.T) {
	for name, c := range map[string]struct {
		role risk.Role
		want int64
	}{
		"a device without a role counts payers":          {risk.RoleOther, 5},
		"the payee's device counts payers":               {risk.RolePayee, 5},
		"the payer's device counts payers":               {risk.RolePayer, 5},
		"a device that is also the payer counts nothing": {0, 0}, // role 0: the device is added in both roles
	} {
		t.Run(name, func(t *testing.T) {
			now := time.UnixMilli(startTime)
			checker := newChecker(t, newTestSource(), 0, Config{Dynamics: NewVelocityCounters(1000, 0, 0), Now: func() time.Time { return now }, MaxAge: 1000 * time.Hour})
			checker.ApplyBatch(Batch{Version: 1, Rules: []RuleSet{{Version: 1, Text: []byte(partiesRules)}}})
			var q *Query
			for payer := range byte(6) { // the sixth check sees the five earlier payers
				q = &Query{Payment: risk.Payment{TransactionID: fmt.Sprint(payer), Amount: 100, Currency: "CNY", Phase: risk.PhaseIn}}
				device := Key{risk.KindDevice, risk.Token{1}}
				addSubject := func(k Key, role risk.Role) {
					q.Subjects = append(q.Subjects, Subject{Kind: k.Kind, Role: role, Asked: []risk.TokenLookup{{Kind: k.Kind, Token: k.Token}}})
				}
				if c.role == 0 {
					addSubject(device, risk.RoleOther)
					addSubject(device, risk.RolePayer)
				} else {
					addSubject(device, c.role)
					addSubject(Key{risk.KindPhone, risk.Token{2, payer}}, risk.RolePayer)
				}
				addSubject(Key{risk.KindMerchant, risk.Token{3}}, risk.RolePayee)
				mustCheck(t, checker, q)
			}
			// Moves holds the payment counters. Index 2 is the window of one hour.
			if got := q.Facts().ByKind[risk.KindDevice].Moves.Parties[2]; got != c.want {
				t.Errorf("the device has %d counterparties within an hour, want %d", got, c.want)
			}
		})
	}
}
