package trials

import (
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/rules"
)

// paymentMaker generates the payments of a day, and the answers to them.
type paymentMaker struct {
	random *rand.Rand
	count  int
}

func newPaymentMaker(seed uint64) *paymentMaker {
	return &paymentMaker{random: rand.New(rand.NewPCG(seed, 26))}
}

// pick returns the first word in this percentage of cases, and otherwise a random word.
func (m *paymentMaker) pick(percent int, words ...string) string {
	if m.random.IntN(100) < percent {
		return words[0]
	}
	return words[m.random.IntN(len(words))]
}

// hoursOfDay is the percentage of payments in each hour, from midnight.
var hoursOfDay = [24]int{2, 1, 1, 0, 0, 1, 2, 4, 6, 6, 6, 8, 8, 6, 5, 5, 5, 6, 7, 7, 5, 4, 3, 2}

var beijing = time.FixedZone("", 8*3600)

func (m *paymentMaker) randomTime() int64 {
	hour, roll := 0, m.random.IntN(100)
	for ; roll >= hoursOfDay[hour]; hour++ {
		roll -= hoursOfDay[hour]
	}
	return time.Date(2026, 12, 1, hour, m.random.IntN(60), 0, 0, beijing).UnixMilli()
}

// ordinaryPayment makes a payment of a person to a shop, which are both not listed. Half of the amounts are below 80
// yuan.
func (m *paymentMaker) ordinaryPayment() *apiv1.Decision {
	d := m.allow(&apiv1.Payment{
		Amount: 1 + int64(8_000*math.Exp(1.7*m.random.NormFloat64())), Currency: m.pick(95, "CNY", "USD", "HKD", "EUR"),
		Mcc:     m.pick(0, "5411", "5812", "5814", "5311", "5651", "5732", "5912", "5541", "4111", "4900", "7011", "8062", "8220", "5944"),
		Channel: m.pick(10, "qr_dynamic", "app", "mini_program", "qr_static", "web", "pos", "transfer", "ecny"),
		Scene:   m.pick(96, "domestic", "inbound", "outbound"), Country: m.pick(96, "CN", "HK", "TH", "JP"), PayerCountry: m.pick(98, "CN", "HK", "KR"),
	})
	if m.random.IntN(3) > 0 {
		payments := int64(1 + m.random.IntN(60))
		d.Facts = []*apiv1.Facts{{About: "payer", HabitPayments: payments, HabitMean: 8_000, HabitSpread: 8_000, Excess: int64(100 * m.random.NormFloat64())}}
	}
	return d
}

// riskyPayment makes a payment for which the conditions of some rules are true.
func (m *paymentMaker) riskyPayment() *apiv1.Decision {
	d := m.allow(&apiv1.Payment{
		Amount: 100_000 * (1 + m.random.Int64N(80)), Currency: m.pick(80, "CNY", "USD"), Mcc: m.pick(0, "5411", "6051", "7995", "7801", "5944"),
		Channel: m.pick(0, "app", "web", "qr_static", "mini_program", "ecny"), Scene: m.pick(0, "domestic", "inbound", "outbound"),
		Country: m.pick(50, "CN", "TH", "MM"), PayerCountry: m.pick(50, "CN", "KR"),
	})
	d.ProductsInUse = m.random.IntN(8) == 0
	if m.random.IntN(4) == 0 {
		d.Facts = []*apiv1.Facts{{About: "payer", HabitPayments: 30, HabitMean: 8_000, HabitSpread: 8_000, Excess: 500, Signs: 1}}
		return d
	}
	about := m.pick(0, "payee", "payer", "phone", "ip", "wallet", "agent", "terminal")
	listed := &apiv1.Facts{Listed: true, Suspect: true, Level: 1 + uint32(m.random.IntN(3)), Reporters: 2, Origins: 1 + uint32(m.random.IntN(2))}
	switch m.random.IntN(5) {
	case 0:
		listed = &apiv1.Facts{Listed: true, Victim: true}
	case 1:
		listed.Hint = true
	case 2:
		listed.Watch = true
	default:
		listed.Black, listed.Codes = true, []uint32{[]uint32{2, 4, 9, 11, 17, 31, 42, 46}[m.random.IntN(8)]}
	}
	for _, name := range []string{about, "any"} {
		facts := proto.Clone(listed).(*apiv1.Facts)
		facts.About = name
		d.Facts = append(d.Facts, facts)
	}
	return d
}

// allow makes an answer of allow to a payment. The payee is one of two thousand merchants.
func (m *paymentMaker) allow(p *apiv1.Payment) *apiv1.Decision {
	m.count++
	p.TransactionId, p.Phase, p.Purpose, p.TimeMs = fmt.Sprint("T-", m.count), "in", "transaction_screening", m.randomTime()
	payee := make([]byte, 16)
	binary.LittleEndian.PutUint64(payee, uint64(1+m.random.IntN(2_000))*0x9e3779b97f4a7c15)
	return &apiv1.Decision{AtMs: p.TimeMs, Payment: p, Answer: &apiv1.CheckResponse{Advice: "allow", RulesVersion: 1},
		Subjects: []*apiv1.Subject{{Kind: "merchant", Role: "payee", Tokens: []*apiv1.AskedToken{{Token: payee}}}}}
}

// paymentsOfDay makes this number of ordinary payments. It adds risky payments until the condition of each
// rule was true for at least minHits of them.
func (m *paymentMaker) paymentsOfDay(program *rules.Program, ordinary, minHits int) (all []*apiv1.Decision) {
	for range ordinary {
		all = append(all, m.ordinaryPayment())
	}
	hits := map[*rules.Rule]int{}
	var facts rules.Facts
	var decision rules.Decision
	for tries := 0; len(hits) < len(program.Rules()) || slices.Min(slices.Collect(maps.Values(hits))) < minHits; tries++ {
		if tries == 1_000_000 {
			panic(fmt.Sprint("no payments could be generated for some rules: ", hits))
		}
		d := m.riskyPayment()
		readFacts(d, &facts)
		program.Decide(&facts, &decision)
		matchingRules := slices.Concat(decision.Fired, decision.Shadow)
		if slices.ContainsFunc(matchingRules, func(r *rules.Rule) bool { return hits[r] < minHits }) {
			all = append(all, d)
			for _, r := range matchingRules {
				hits[r]++
			}
		}
	}
	m.random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}
