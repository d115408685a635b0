package brake

import "math/rand/v2"

const onePercent = 10_000 // a stop limit, in millionths

func newRandom(seed uint64) *rand.Rand { return rand.New(rand.NewPCG(seed, 43)) }

type payeeDistribution struct {
	name string
	draw func(*rand.Rand) uint64
}

var (
	manyPayees    = payeeDistribution{"10,000 payees, uniform", func(r *rand.Rand) uint64 { return 1 + r.Uint64N(10_000) }}
	fiftyPayees   = payeeDistribution{"50 payees, uniform", func(r *rand.Rand) uint64 { return 1 + r.Uint64N(50) }}
	oneLargePayee = payeeDistribution{"a fifth to one payee", func(r *rand.Rand) uint64 {
		if r.Float64() < 0.2 {
			return 1
		}
		return 2 + r.Uint64N(10_000)
	}}
	noPayees = payeeDistribution{"no payee", func(*rand.Rand) uint64 { return 0 }}
)

// newTestCounter returns a DayCounter with a small payer table, which keeps simulations of many days
// fast.
func newTestCounter(stopLimit uint32) *DayCounter { return newDayCounter(stopLimit, 1<<12) }

func (d *DayCounter) addPassed(payments uint64) { d.passedPayments.Add(payments) }
