package serving

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

const fieldValueRules = `
name: words
on_error: {pre: step_up, in: hold_funds, post: observe}
rules:
  - {id: abroad, phase: in, when: payment.scene == "outbound", advice: deny, reason: {en: a, zh: 一}}
  - {id: yuan, phase: in, when: payment.currency == "CNY" && payment.amount >= 100, advice: limit, reason: {en: a, zh: 一}}
  - {id: offshore, phase: in, when: payment.currency == "CNH", advice: observe, reason: {en: a, zh: 一}}
  - {id: britain, phase: in, when: payment.country == "GB", advice: limit, reason: {en: a, zh: 一}}
  - {id: night, phase: in, when: payment.hour == 3, advice: step_up, reason: {en: a, zh: 一}}
`

// newFieldValueFixture returns a fixture whose clock reads noon in Beijing, with rules about fields such
// as scene and currency. Its institution has declared the custom scene "counter" and the custom
// currency PTS.
func newFieldValueFixture(t *testing.T) *fixture {
	f := newFixture(t, func(nodeConfig *Config, checks *check.Config) {
		// Words lists the institution's custom values for payment fields. Known looks them up.
		nodeConfig.Words = config.Words{Scene: []string{"counter"}, Currency: []string{"PTS"}}
		checks.Known = nodeConfig.Words.Contains
	})
	f.At = time.Date(2026, 3, 1, 12, 0, 0, 0, time.FixedZone("", 8*3600))
	f.checker.MarkViewComplete(f.At) // the node's data is up to date at this time
	f.activateRules(fieldValueRules)
	return f
}

var fieldValueCases = []struct {
	name         string
	payment      apiv1.Payment
	want         string // the advice, or the beginning of the error
	countedField string // the field in the metrics
}{
	{"a scene in capitals", apiv1.Payment{Scene: "OUTBOUND"}, "deny", ""},
	{"an unknown scene", apiv1.Payment{Scene: "abroad"}, "hold_funds", "payment.scene"},
	{"an unknown channel that no rule reads", apiv1.Payment{Channel: "counter"}, "allow", "payment.channel"},
	{"a scene that this institution has defined", apiv1.Payment{Scene: "Counter"}, "allow", ""},
	{"the channel that the command `risknet bench check` sends", apiv1.Payment{Channel: "netsunion"}, "allow", ""},
	{"RMB, which means CNY", apiv1.Payment{Currency: "RMB", Amount: 100}, "limit", ""},
	{"a currency in lower case", apiv1.Payment{Currency: "cny", Amount: 100}, "limit", ""},
	{"CNH, which does not mean CNY", apiv1.Payment{Currency: "CNH", Amount: 99}, "observe", ""},
	{"a currency unknown to ISO", apiv1.Payment{Currency: "YUA"}, `payment.currency: "YUA" is not an ISO 4217 currency`, "payment.currency"},
	{"a currency that this institution has defined", apiv1.Payment{Currency: "PTS", Amount: 100}, "allow", ""},
	{"UK, which means GB", apiv1.Payment{Country: "UK"}, "limit", ""},
	{"a country unknown to ISO", apiv1.Payment{Country: "XX"}, `payment.country: "XX" is not an ISO 3166 country`, "payment.country"},
	{"a payer's country unknown to ISO", apiv1.Payment{PayerCountry: "EU"}, `payment.payer_country: "EU" is not an ISO 3166 country`, "payment.payer_country"},
	{"a code of a wrong length", apiv1.Payment{Country: "CHN"}, `payment.country: "CHN" is not two capital letters`, "payment.country"},
	{"a time in seconds", apiv1.Payment{TimeMs: 1_772_337_600}, "payment.time_ms: 1772337600 is in the year 1970", "payment.time_ms"},
	{"a time before 1970", apiv1.Payment{TimeMs: -1}, "payment.time_ms: -1 is in the year 1969", "payment.time_ms"},
	{"a time in microseconds", apiv1.Payment{TimeMs: 1_772_337_600_000_000}, "payment.time_ms: 58133-", "payment.time_ms"},
	{"a time two days ahead", apiv1.Payment{TimeMs: 1_772_337_600_000 + 2*24*3_600_000}, "payment.time_ms: 2026-03-03T04:00:00Z is more than a day ahead", "payment.time_ms"},
	{"a time eight hours ahead", apiv1.Payment{TimeMs: 1_772_337_600_000 + 8*3_600_000}, "allow", ""},
	{"a time of last year", apiv1.Payment{TimeMs: 1_740_000_000_000}, "allow", ""},
	{"an unknown phase", apiv1.Payment{Phase: "never"}, "payment.phase: ", "payment.phase"},
}

// newPayeeCheck returns a request for a payment to an unlisted payee.
func newPayeeCheck(p *apiv1.Payment) *apiv1.CheckRequest {
	return &apiv1.CheckRequest{Payment: p, Subjects: []*apiv1.Subject{{Kind: "phone", Role: "payee", Value: "+8613800138000"}}}
}

// englishText returns an error's English text. It also verifies that the error has a Chinese text
// that quotes the same value.
func englishText(t *testing.T, name string, err error) string {
	t.Helper()
	english := status.Convert(err).Message()
	chinese := problem.Chinese(err)
	if quoted := regexp.MustCompile(`"[^"]+"`).FindString(english); chinese == "" || !strings.Contains(chinese, quoted) {
		t.Errorf("%s: the error %q has the mismatching Chinese text %q", name, english, chinese)
	}
	if kind := problem.KindOf(err); kind != problem.Invalid || status.Code(err) != codes.InvalidArgument {
		t.Errorf("%s: the error has the kind %q and the code %s", name, kind, status.Code(err))
	}
	return english
}

func TestPaymentFieldValidation(t *testing.T) {
	f := newFieldValueFixture(t)
	for i := range fieldValueCases {
		test, before := &fieldValueCases[i], 0.0
		if test.payment.Phase == "" {
			test.payment.Phase = "in"
		}
		if test.countedField != "" {
			before = testutil.ToFloat64(f.metrics.badFields.WithLabelValues(test.countedField))
		}
		countedFields := testutil.CollectAndCount(f.metrics.badFields)
		resp, err := f.Answer(t.Context(), newPayeeCheck(&test.payment), nodeCaller)
		got := resp.GetAdvice()
		if err != nil {
			got = englishText(t, test.name, err)
		}
		if !strings.HasPrefix(got, test.want) {
			t.Errorf("%s: got %q, want %q; %v", test.name, got, test.want, resp.GetReasons())
		}
		if test.countedField == "" && testutil.CollectAndCount(f.metrics.badFields) != countedFields {
			t.Errorf("%s: a field was counted in the metrics, want none", test.name)
		}
		if test.countedField != "" && testutil.ToFloat64(f.metrics.badFields.WithLabelValues(test.countedField)) != before+1 {
			t.Errorf("%s: the field was not counted in the metrics", test.name)
		}
	}
}

// The rule "yuan" limits payments of one yuan and more.
func TestDecimalAmountsAreAcceptedOrRefused(t *testing.T) {
	f := newFieldValueFixture(t)
	for name, c := range map[string]struct {
		payment *apiv1.Payment
		want    string // the advice, or the beginning of the error
	}{
		"a yuan":                   {&apiv1.Payment{AmountDecimal: "1.00", Currency: "CNY"}, "limit"},
		"less than a yuan":         {&apiv1.Payment{AmountDecimal: "0.99", Currency: "CNY"}, "allow"},
		"a currency in lower case": {&apiv1.Payment{AmountDecimal: "1", Currency: "rmb"}, "limit"},
		"two equal amounts":        {&apiv1.Payment{AmountDecimal: "1.5", Amount: 150, Currency: "CNY"}, "limit"},
		"two different amounts":    {&apiv1.Payment{AmountDecimal: "1.50", Amount: 1, Currency: "CNY"}, `payment.amount_decimal: "1.50" is 150 in minor units, but the amount field is 1;`},
		"no currency":              {&apiv1.Payment{AmountDecimal: "0.00"}, "payment.currency: an ISO 4217 currency code is required with an amount"},
		"an unknown currency":      {&apiv1.Payment{AmountDecimal: "1.50", Currency: "YUA"}, `payment.currency: "YUA" is not an ISO 4217 currency`},
		"a currency that the institution has defined": {&apiv1.Payment{AmountDecimal: "1.50", Currency: "PTS"}, `payment.amount_decimal: "1.50" cannot be converted`},
		"too many decimals":                           {&apiv1.Payment{AmountDecimal: "1.505", Currency: "CNY"}, `payment.amount_decimal: "1.505" has 3 decimals, but CNY has 2`},
		"a refund":                                    {&apiv1.Payment{AmountDecimal: "-1.50", Currency: "CNY"}, `payment.amount_decimal: "-1.50" is negative; for a refund`},
	} {
		c.payment.Phase = "in"
		resp, err := f.Answer(t.Context(), newPayeeCheck(c.payment), nodeCaller)
		got := resp.GetAdvice()
		if err != nil {
			got = englishText(t, name, err)
		}
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestDecimalAmountNeedsNoAllocation(t *testing.T) {
	data, err := newPayeeCheck(&apiv1.Payment{AmountDecimal: "12.50", Currency: "CNY"}).MarshalVT()
	if err != nil {
		t.Fatal(err)
	}
	f, q := newFieldValueFixture(t), &decodedRequest{}
	read := func() {
		if err := f.decodeRequest(q, data); err != nil || q.payment.Amount != 1250 {
			t.Fatalf("got amount %d, %v; want 1250", q.payment.Amount, err)
		}
	}
	read()
	if n := testing.AllocsPerRun(100, read); n != 0 {
		t.Errorf("got %v allocations, want 0", n)
	}
}

func TestPaymentTimeDefaultsToNodeClock(t *testing.T) {
	f := newFieldValueFixture(t)
	f.At = f.At.Add(15 * time.Hour)
	f.checker.MarkViewComplete(f.At)
	resp, err := f.Answer(t.Context(), newPayeeCheck(&apiv1.Payment{Phase: "in"}), nodeCaller)
	if err != nil || resp.Advice != "step_up" {
		t.Errorf("got %v, %v; want step_up", resp, err)
	}
}

// The type Historical replays past requests. Earlier versions of the node accepted these payments,
// so a replay must accept them too.
func TestHistoricalAcceptsOldTimesAndCodes(t *testing.T) {
	f := newFieldValueFixture(t)
	historical, err := NewHistorical(t.Context(), f.Store, f.keys.Secrets(), f.At)
	if err != nil {
		t.Fatal(err)
	}
	for _, payment := range []*apiv1.Payment{{TimeMs: 1_772_337_600}, {TimeMs: 5}, {Currency: "DEM", Amount: 1}, {Country: "SU"}, {Channel: "own"}} {
		if resp, err := historical.Check(t.Context(), newPayeeCheck(payment)); err != nil || resp.Advice != risk.Allow.String() || len(resp.Reasons) != 0 {
			t.Errorf("%v: %v, %v", payment, resp, err)
		}
	}
}
