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

// paymentGenerator generates synthetic payments and their recorded decisions.
type paymentGenerator struct {
	random *rand.Rand
	count  int
}

func newPaymentGenerator(seed uint64) *paymentGenerator {
	return &paymentGenerator{random: rand.New(rand.NewPCG(seed, 26))}
}

// pick returns words[0] with the given probability in percent, and otherwise a random word.
func (g *paymentGenerator) pick(percent int, words ...string) string {
	if g.random.IntN(100) < percent {
		return words[0]
	}
	return words[g.random.IntN(len(words))]
}

// percentByHour is the distribution of payments over the hours of a day.
var percentByHour = [24]int{2, 1, 1, 0, 0, 1, 2, 4, 6, 6, 6, 8, 8, 6, 5, 5, 5, 6, 7, 7, 5, 4, 3, 2}

var beijing = time.FixedZone("", 8*3600)

func (g *paymentGenerator) randomTime() int64 {
	hour, roll := 0, g.random.IntN(100)
	for ; roll >= percentByHour[hour]; hour++ {
		roll -= percentByHour[hour]
	}
	return time.Date(2026, 12, 1, hour, g.random.IntN(60), 0, 0, beijing).UnixMilli()
}

// ordinaryPayment returns a payment from a person to a shop, neither of which is listed. The median
// amount is 80 yuan.
func (g *paymentGenerator) ordinaryPayment() *apiv1.Decision {
	d := g.allowedDecision(&apiv1.Payment{
		Amount: 1 + int64(8_000*math.Exp(1.7*g.random.NormFloat64())), Currency: g.pick(95, "CNY", "USD", "HKD", "EUR"),
		Mcc:     g.pick(0, "5411", "5812", "5814", "5311", "5651", "5732", "5912", "5541", "4111", "4900", "7011", "8062", "8220", "5944"),
		Channel: g.pick(10, "qr_dynamic", "app", "mini_program", "qr_static", "web", "pos", "transfer", "ecny"),
		Scene:   g.pick(96, "domestic", "inbound", "outbound"), Country: g.pick(96, "CN", "HK", "TH", "JP"), PayerCountry: g.pick(98, "CN", "HK", "KR"),
	})
	if g.random.IntN(3) > 0 {
		payments := int64(1 + g.random.IntN(60))
		// The Habit fields describe the payer's earlier payments. Excess is how far this amount lies
		// above their mean, in hundredths of a standard deviation.
		d.Facts = []*apiv1.Facts{{About: "payer", HabitPayments: payments, HabitMean: 8_000, HabitSpread: 8_000, Excess: int64(100 * g.random.NormFloat64())}}
	}
	return d
}

// riskyPayment returns a payment that is likely to match some rules.
func (g *paymentGenerator) riskyPayment() *apiv1.Decision {
	d := g.allowedDecision(&apiv1.Payment{
		Amount: 100_000 * (1 + g.random.Int64N(80)), Currency: g.pick(80, "CNY", "USD"), Mcc: g.pick(0, "5411", "6051", "7995", "7801", "5944"),
		Channel: g.pick(0, "app", "web", "qr_static", "mini_program", "ecny"), Scene: g.pick(0, "domestic", "inbound", "outbound"),
		Country: g.pick(50, "CN", "TH", "MM"), PayerCountry: g.pick(50, "CN", "KR"),
	})
	// ProductsInUse means that the hub has begun to grant permits for payment products, such as
	// in-app payment. This payment has no permit, so rules about permits can match.
	d.ProductsInUse = g.random.IntN(8) == 0
	if g.random.IntN(4) == 0 {
		// The amount is five standard deviations above the mean. Signs counts the recent payments
		// that suggest a stolen card.
		d.Facts = []*apiv1.Facts{{About: "payer", HabitPayments: 30, HabitMean: 8_000, HabitSpread: 8_000, Excess: 500, Signs: 1}}
		return d
	}
	subject := g.pick(0, "payee", "payer", "phone", "ip", "wallet", "agent", "terminal")
	listedFacts := &apiv1.Facts{Listed: true, Suspect: true, Level: 1 + uint32(g.random.IntN(3)), Reporters: 2, Origins: 1 + uint32(g.random.IntN(2))}
	switch g.random.IntN(5) {
	case 0:
		listedFacts = &apiv1.Facts{Listed: true, Victim: true}
	case 1:
		listedFacts.Hint = true
	case 2:
		listedFacts.Watch = true
	default:
		listedFacts.Black, listedFacts.Codes = true, []uint32{[]uint32{2, 4, 9, 11, 17, 31, 42, 46}[g.random.IntN(8)]}
	}
	for _, name := range []string{subject, "any"} {
		facts := proto.Clone(listedFacts).(*apiv1.Facts)
		facts.About = name
		d.Facts = append(d.Facts, facts)
	}
	return d
}

// allowedDecision returns a decision that allows p. The payee is one of 2,000 merchants.
func (g *paymentGenerator) allowedDecision(p *apiv1.Payment) *apiv1.Decision {
	g.count++
	p.TransactionId, p.Phase, p.Purpose, p.TimeMs = fmt.Sprint("T-", g.count), "in", "transaction_screening", g.randomTime()
	payee := make([]byte, 16)
	binary.LittleEndian.PutUint64(payee, uint64(1+g.random.IntN(2_000))*0x9e3779b97f4a7c15)
	return &apiv1.Decision{AtMs: p.TimeMs, Payment: p, Answer: &apiv1.CheckResponse{Advice: "allow", RulesVersion: 1},
		Subjects: []*apiv1.Subject{{Kind: "merchant", Role: "payee", Tokens: []*apiv1.AskedToken{{Token: payee}}}}}
}

// generateDay returns ordinaryCount ordinary payments, plus enough risky payments for every rule to
// match at least minHits times.
func (g *paymentGenerator) generateDay(program *rules.Program, ordinaryCount, minHits int) (payments []*apiv1.Decision) {
	for range ordinaryCount {
		payments = append(payments, g.ordinaryPayment())
	}
	hits := map[*rules.Rule]int{}
	var facts rules.Facts
	var decision rules.Decision
	for tries := 0; len(hits) < len(program.Rules()) || slices.Min(slices.Collect(maps.Values(hits))) < minHits; tries++ {
		if tries == 1_000_000 {
			panic(fmt.Sprint("no payments could be generated for some rules: ", hits))
		}
		d := g.riskyPayment()
		readFacts(d, &facts)
		program.Decide(&facts, &decision)
		matchingRules := slices.Concat(decision.Fired, decision.Shadow)
		if slices.ContainsFunc(matchingRules, func(r *rules.Rule) bool { return hits[r] < minHits }) {
			payments = append(payments, d)
			for _, r := range matchingRules {
				hits[r]++
			}
		}
	}
	g.random.Shuffle(len(payments), func(i, j int) { payments[i], payments[j] = payments[j], payments[i] })
	return payments
}
