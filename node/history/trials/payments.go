package trials

import (
	"encoding/binary"
	"math"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk/outcome"
)

// MaxPayments is the maximum number of recorded payments that one trial replays. Payments that share a
// transaction ID count as one here. A trial also ends when its checks fill about 100 MiB.
const MaxPayments = 1 << 20

// maxCheckBytes is enough for a million payments with three checks and four identifiers each.
const maxCheckBytes = 110 << 20

// paymentSet collects checks and outcomes by order. An order consists of the checks with one
// transaction ID, or of one check without an ID.
//
// Checks arrive roughly newest first and outcomes last, but a payment is defined in the order of time.
// So the set only packs them, and [paymentSet.visitPayments] groups them at the end.
type paymentSet struct {
	ruleListTable
	log    packedLog
	orders keyIndex // the address of each order's last record
	// outcomesUntilMs is the time of the latest outcome that matters, for each order. If no result shows
	// an order's outcomes, they matter only before a check, where they can end a payment.
	outcomesUntilMs []int64
	pacer           *pacer // may be nil
	// hasOldestOutcomeFirst reverses the order in which SeeOutcome expects outcomes.
	hasOldestOutcomeFirst bool

	check packedCheck // scratch space
}

const allOutcomes = math.MaxInt64

func newPaymentSet() paymentSet { return paymentSet{ruleListTable: newRuleListTable()} }

func (p *paymentSet) setPacer(throttle *pacer) { p.pacer = throttle }

func (p *paymentSet) isFull() bool {
	return len(p.orders.entries) >= MaxPayments || p.sizeBytes() >= maxCheckBytes
}

func (p *paymentSet) sizeBytes() int {
	return p.log.sizeBytes() + p.orders.sizeBytes() + 8*len(p.outcomesUntilMs)
}

// addCheck adds a decision. needsOutcomes means that the result may show how its payment ended.
func (p *paymentSet) addCheck(d *apiv1.Decision, m marks, needsOutcomes bool) {
	if d.LookUp {
		return
	}
	id, c := parseID(d.Id), &p.check
	stored.ReadCheck(c, d, checkDetails{marks: m, decision: decisionNumber(id), channel: channelIndex(d.Payment), payeeGroup: payeeGroup(d)})
	key := orderKey(c, id)
	order, ok := p.orders.find(key)
	if !ok {
		order = p.orders.add(key, 0)
		p.outcomesUntilMs = append(p.outcomesUntilMs, 0)
	}
	last := &p.orders.entries[order].value
	*last = p.log.addCheck(*last, c)
	if needsOutcomes {
		p.outcomesUntilMs[order] = allOutcomes
	} else if c.IsPayment() {
		p.outcomesUntilMs[order] = max(p.outcomesUntilMs[order], c.AtMs)
	}
}

func orderKey(c *packedCheck, id decisions.ID) uint64 {
	if c.TransactionID != "" {
		return decisions.TransactionKey(c.TransactionID)
	}
	return id.Key()
}

// parseID returns the zero ID if the text is invalid.
func parseID(text string) decisions.ID {
	id, _ := decisions.ParseID(text)
	return id
}

// decisionNumber shortens a decision ID enough to tell the checks of one order apart. Within a
// millisecond, the numbers ascend like the IDs. The zero ID has the number zero.
func decisionNumber(id decisions.ID) uint32 {
	return uint32(uint64(id.Time())*hashMultiplier>>32) + binary.BigEndian.Uint32(id[12:])
}

// findOrder returns the order of an outcome. ok is false if the outcome cannot change the result.
func (p *paymentSet) findOrder(o *apiv1.PaymentOutcome) (order uint32, ok bool) {
	key := decisions.IdentifyingTransactionKey(o.TransactionId)
	if key == 0 {
		key = parseID(o.DecisionId).Key()
	}
	order, ok = p.orders.find(key)
	if !ok || o.AtMs > p.outcomesUntilMs[order] {
		return 0, false
	}
	return order, p.outcomesUntilMs[order] == allOutcomes || p.log.record(p.orders.entries[order].value).previous != 0
}

// WantsOutcome reports whether o can change the result.
func (p *paymentSet) WantsOutcome(o *apiv1.PaymentOutcome) bool {
	_, ok := p.findOrder(o)
	return ok
}

// SeeOutcome records an outcome for its decision, or for all decisions with its transaction ID if it
// names none. Pass outcomes after all decisions, most recently recorded first.
func (p *paymentSet) SeeOutcome(o *apiv1.PaymentOutcome) {
	order, ok := p.findOrder(o)
	if reported := stored.OutcomeOf(o); ok && reported.Result != outcome.None {
		last := &p.orders.entries[order].value
		*last = p.log.addOutcome(*last, packedOutcome{reported, decisionNumber(parseID(o.DecisionId))})
	}
}
