package trials

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/decisions"
	"github.com/risknet/risknet/risk"
)

// MaxPayments is the maximum number of recorded payments that one trial replays. It limits memory use
// to about 100 MiB.
const MaxPayments = 1 << 20

// paymentSet holds the payments found in recorded answers. A payment that was answered several
// times counts once.
type paymentSet struct {
	// positions maps a payment's key to its index in entries. To save memory, payments that need no
	// details get no entry. For them the map holds ^payeeGroup, which is always negative.
	positions map[uint64]int32
	entries   []payment
	// keysByDecision maps decision IDs to payment keys, for payments whose transaction ID collides
	// with another payment's.
	keysByDecision map[uint64]uint64
	total          *apiv1.Count

	ruleLists       [][]uint16 // interned sets of rule indexes; see addRules
	ruleListIndexes map[string]uint32
}

type payment struct {
	key                           uint64
	payeeGroup                    uint8       // see the function payeeGroup
	activeAdvice, candidateAdvice risk.Advice // strictest advice under the active and the candidate rule set
	ruleListIndex                 uint32      // index in ruleLists: the active rules that stop the payment
	candidateRuleListIndex        uint32      // the same for the candidate rules
	channel                       uint8       // index in channelNames
	amountBandIndex               uint8       // index in amountBands
	authorization                 outcome
	finding                       outcome // the latest chargeback or investigation result
	isInExamples                  bool    // already collected as an example of a newly stopped payment
	hasUnknownListings            bool    // the answer's listings cannot be reconstructed
}

// outcome is a result that the institution has reported for a payment, such as approved or charged_back.
type outcome struct {
	atMillis int64 // Unix ms
	result   uint8 // index in outcomeNames; zero if nothing is known
}

func newPaymentSet() paymentSet {
	return paymentSet{positions: map[uint64]int32{}, keysByDecision: map[uint64]uint64{}, total: &apiv1.Count{}, ruleLists: [][]uint16{nil}, ruleListIndexes: map[string]uint32{"": 0}}
}

// paymentKey returns the key of a payment. The key is a hash of the transaction ID, or of the
// decision ID if the payment has no usable transaction ID. If the transaction ID was already seen
// with a different payee, the payee is mixed into the key.
func (p *paymentSet) paymentKey(d *apiv1.Decision) uint64 {
	key := decisions.IdentifyingTransactionKey(d.Payment.GetTransactionId()) // a hash of the transaction ID
	if key == 0 {
		return idKey(d.Id)
	}
	position, ok := p.positions[key]
	if !ok {
		return key
	}
	firstPayee := uint8(^position)
	if position >= 0 {
		firstPayee = p.entries[position].payeeGroup
	}
	if payee := payeeGroup(d); payee != 0 && firstPayee != 0 && payee != firstPayee {
		key ^= uint64(payee) << 56
		p.keysByDecision[idKey(d.Id)] = key
	}
	return key
}

// countPayment counts the payment of a decision, unless it was counted before. It returns the
// payment's entry. A missing entry is created only if needsEntry is set; otherwise entry is nil.
func (p *paymentSet) countPayment(decision *apiv1.Decision, needsEntry bool) (entry *payment, isFirst bool) {
	key := p.paymentKey(decision)
	index, ok := p.positions[key]
	payee := payeeGroup(decision)
	if !ok {
		addPayment(p.total, key, payee)
		index = ^int32(payee)
	}
	if index < 0 && needsEntry {
		p.entries = append(p.entries, payment{key: key, payeeGroup: uint8(^index), channel: channelIndex(decision.Payment), amountBandIndex: amountBand(decision.Payment)})
		index = int32(len(p.entries) - 1)
	}
	p.positions[key] = index
	if index < 0 {
		return nil, !ok
	}
	entry = &p.entries[index]
	if entry.amountBandIndex == 0 { // an earlier check of this payment may have had no amount
		entry.amountBandIndex = amountBand(decision.Payment)
	}
	if entry.channel == 0 {
		entry.channel = channelIndex(decision.Payment)
	}
	return entry, !ok
}

func (p *paymentSet) isFull() bool { return len(p.positions) >= MaxPayments }

// addRules adds the rule indexes in extra to the set p.ruleLists[listIndex], and returns the
// index of the resulting set.
func (p *paymentSet) addRules(listIndex uint32, extra []uint16) uint32 {
	if len(extra) == 0 {
		return listIndex
	}
	rules := slices.Concat(p.ruleLists[listIndex], extra)
	slices.Sort(rules)
	rules = slices.Compact(rules)
	key := make([]byte, 0, 2*len(rules))
	for _, rule := range rules {
		key = append(key, byte(rule), byte(rule>>8))
	}
	index, ok := p.ruleListIndexes[string(key)]
	if !ok {
		index = uint32(len(p.ruleLists))
		p.ruleLists, p.ruleListIndexes[string(key)] = append(p.ruleLists, rules), index
	}
	return index
}

// outcomeNames lists the results defined by package decisions. Index 0 means no result.
var outcomeNames = [...]string{"", "approved", "declined", "charged_back", "confirmed_fraud", "confirmed_good"}

// outcomeKey returns the key of the payment that o refers to.
func (p *paymentSet) outcomeKey(o *apiv1.PaymentOutcome) uint64 {
	if len(p.keysByDecision) > 0 {
		if key := p.keysByDecision[idKey(o.DecisionId)]; key != 0 {
			return key
		}
	}
	if key := decisions.IdentifyingTransactionKey(o.TransactionId); key != 0 {
		return key
	}
	return idKey(o.DecisionId)
}

func idKey(decisionID string) uint64 {
	id, _ := decisions.ParseID(decisionID)
	return id.Key()
}

// WantsOutcome reports whether o refers to a payment that has an entry.
func (p *paymentSet) WantsOutcome(o *apiv1.PaymentOutcome) bool {
	position, ok := p.positions[p.outcomeKey(o)]
	return ok && position >= 0
}

// SeeOutcome records an outcome on its payment. A payment keeps only its latest authorization
// result and its latest finding.
func (p *paymentSet) SeeOutcome(o *apiv1.PaymentOutcome) {
	position, ok := p.positions[p.outcomeKey(o)]
	if !ok || position < 0 {
		return
	}
	latest := &p.entries[position].finding
	if apiv1.IsAuthorizationResult(o.Result) { // approved or declined
		latest = &p.entries[position].authorization
	}
	if result := slices.Index(outcomeNames[:], o.Result); result > 0 && (latest.result == 0 || o.AtMs > latest.atMillis) {
		*latest = outcome{o.AtMs, uint8(result)}
	}
}

// channelNames lists the rows of the breakdown by channel. Custom channels are counted as "other".
var channelNames = append([]string{"none", "other"}, risk.Channels.Words()...)

func channelIndex(p *apiv1.Payment) uint8 {
	if p.GetChannel() == "" {
		return 0
	}
	name, _ := risk.Channels.Canonical(p.Channel)
	return uint8(max(1, slices.Index(channelNames, name)))
}

// amountBands lists the rows of the breakdown by amount, in whole currency units.
var amountBands = []string{"none", "below 100", "100 to 999", "1,000 to 9,999", "10,000 to 99,999", "100,000 and more"}

func amountBand(p *apiv1.Payment) uint8 {
	if p.GetAmount() == 0 {
		return 0
	}
	decimals, _ := risk.Decimals(p.Currency)
	wholeUnits := p.Amount
	for range decimals {
		wholeUnits /= 10
	}
	band := uint8(1)
	for limit := int64(100); wholeUnits >= limit && int(band) < len(amountBands)-1; limit *= 10 {
		band++
	}
	return band
}

// payeeGroup assigns a payment's payee to one of 256 groups. It uses the first byte of the payee's
// token, which is a hash and so uniformly distributed. If the payment has no payee, the merchant is
// used instead.
func payeeGroup(d *apiv1.Decision) uint8 {
	var payee *apiv1.Subject
	for _, s := range d.Subjects {
		isPayee := s.Role == "payee" || payee == nil && s.Kind == "merchant"
		if isPayee && len(s.Tokens) > 0 && (payee == nil || payee.Role != "payee" || s.Kind < payee.Kind) {
			payee = s
		}
	}
	if payee == nil || len(payee.Tokens[0].Token) == 0 {
		return 0
	}
	return payee.Tokens[0].Token[0]
}
