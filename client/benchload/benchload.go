// Package benchload makes up the realistic load of the benchmarks: distinct payments with six raw
// identifiers, the devices that are listed, and the rules.
package benchload

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// MaxCustomers is the largest number of customers that have different phones and addresses.
const MaxCustomers = 1 << 24

// SubjectCount is the number of identifiers in a payment.
const SubjectCount = 6

const customersPerMerchant = 20

// Rules appends two rules that read counters to the source of a rule set. At the benchmark's speed, a minute
// has the payments of days. So the limits are high, or the rules would stop most payments.
func Rules(starter []byte) []byte {
	return append(slices.Clone(starter), `
  - id: bench-payer-count
    phase: [pre, in]
    when: payer.count_24h > 5000
    advice: observe
    reason: {en: Payer has made too many payments in 24 hours., zh: 付款方今日付款次数过多。}
  - id: bench-payee-parties
    phase: [pre, in]
    when: payee.parties_1h > 5000000
    advice: observe
    reason: {en: Payee has too many distinct payers in an hour., zh: 收款方的付款方过多。}
`...)
}

// ListedDevices returns the devices that must be listed for a number of customers, one in each line.
func ListedDevices(customers int) (lines []byte) {
	for i := range customers {
		lines = append(append(lines, listedDevice(i)...), '\n')
	}
	return lines
}

func listedDevice(i int) string { return "risknet-bench-listed-" + strconv.Itoa(i) }

// Payments is an endless series of payments. It is not safe for concurrent use.
type Payments struct {
	customers int
	hits      float64
	idPrefix  string // keeps the transaction ids of different series apart
	count     int
	request   *apiv1.CheckRequest
}

// New returns a series in which the share hits of the payments comes from a listed device.
func New(customers int, hits float64) *Payments {
	request := &apiv1.CheckRequest{
		Payment: &apiv1.Payment{Currency: "CNY", Channel: "netsunion", Country: "CN", PayerCountry: "CN", Phase: "in"},
		Subjects: []*apiv1.Subject{
			{Role: "payer", Kind: "account"},
			{Role: "payer", Kind: "phone"},
			{Role: "payer", Kind: "device"},
			{Role: "payer", Kind: "ip"},
			{Role: "payee", Kind: "merchant"},
			{Role: "payee", Kind: "terminal"},
		},
	}
	return &Payments{customers: customers, hits: hits, idPrefix: fmt.Sprintf("B%010x-", rand.Uint64()>>24), request: request}
}

var categories = []string{"5411", "5812", "5814", "5311", "5541", "4121", "5912", "5999"}

// Next returns the next payment. It is valid until the next call.
func (p *Payments) Next() *apiv1.CheckRequest {
	customer := rand.IntN(p.customers)
	share := rand.Float64() // its square gives the first merchants many more payments than the last
	merchant := int(share * share * float64(p.customers/customersPerMerchant))
	p.count++

	payment := p.request.Payment
	payment.TransactionId = withNumber(p.idPrefix, p.count)
	payment.Amount = int64(10+customer%90) * (100 + rand.Int64N(200))
	payment.Mcc = categories[merchant%len(categories)]

	subjects := p.request.Subjects
	subjects[0].Value = withNumber("0102/4000021", customer)
	subjects[1].Value = withNumber("139", customer)
	subjects[2].Value = withNumber("bench-device-", customer)
	subjects[3].Value = addressOf(customer)
	subjects[4].Value = withNumber("0102/8981100", merchant)
	subjects[5].Value = withNumber("0102/", merchant)
	if rand.Float64() < p.hits {
		subjects[2].Value = listedDevice(customer)
	}
	return p.request
}

// withNumber appends a number of at least eight digits. The load shares the processors with the node, so it
// avoids package fmt.
func withNumber(prefix string, n int) string {
	text := append(make([]byte, 0, 32), prefix...)
	return string(strconv.AppendInt(text, 20_000_000+int64(n), 10))
}

func addressOf(customer int) string {
	text := append(make([]byte, 0, 16), "117"...)
	for shift := 0; shift < 24; shift += 8 {
		text = strconv.AppendInt(append(text, '.'), int64(customer>>shift&0xff), 10)
	}
	return string(text)
}
