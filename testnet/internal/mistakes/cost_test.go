//go:build guides

package mistakes

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

const costRule = "an undo never costs more than lifting the same listings as errors"

// verifyCost lifts the listings that u has ended in alternative, a copy of the ledger before u.
func (g *game) verifyCost(u undo, alternative *shadowLedger) {
	ended := u.before.filter(func(l *apiv1.Listing) bool {
		return isCurrent(l) && must(risk.ParseItemID(l.Id)).Leaf >= u.from && !g.isStillCurrent(l)
	}, allSlots()...)
	// Abuse is also charged for reports that had ended before, and these cannot be lifted.
	if len(ended) == 0 || u.isAbuse {
		return
	}
	g.exercise(costRule)
	if u.before.reporters[u.reporter].Errors > 0 {
		g.exercise(costRule + ", after earlier errors")
	}
	author := *u.by.author
	author.To = alternative
	must(client.Lift(g.ctx, &author, risk.LiftWrongReport, "", idsOf(ended)...))
	afterUndo, afterLift := g.now.reporters[u.reporter].Precision, alternative.precision(g.reporters[u.reporter])
	if afterUndo < afterLift {
		failf(costRule, "the precision is %d after the undo, and would be %d after lifting %v",
			afterUndo, afterLift, idsOf(ended))
	}
}
