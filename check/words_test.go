package check

import (
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

// channelAndHourRules has one rule about the payment's channel and one about its hour.
const channelAndHourRules = `
name: words
on_error: {pre: deny, in: limit, post: observe}
rules:
  - id: static-code
    phase: in
    when: payment.channel == "qr_static" && payment.amount >= 100
    advice: deny
    reason: {en: A large payment by static code., zh: 静态码大额支付。}
  - id: night
    phase: [pre, in, post]
    when: payment.hour == 3
    advice: observe
    reason: {en: At night., zh: 夜间交易。}
`

// The answer mentions each unknown field value, called a word. An unknown word may be a misspelling that
// keeps a rule from matching. In that case the on_error advice applies, which is limit here.
func TestUnknownWordAddsReason(t *testing.T) {
	var notedFields []string
	isDeclared := func(field, word string) bool { return field == "payment.channel" && word == "counter" }
	c := newChecker(t, newTestSource(), 0, Config{Known: isDeclared, Noted: func(field string) { notedFields = append(notedFields, field) }})
	check := func(channel, scene string, amount int64) *risk.Verdict {
		notedFields = nil
		q := queryFor(keysFrom(0, 1)...)
		q.Payment = risk.Payment{Channel: channel, Scene: scene, Amount: amount, Time: 1, Phase: risk.PhaseIn}
		return mustCheck(t, c, q)
	}
	if v := check("qrcode", "", 100); v.Advice != risk.Allow || len(v.Reasons) != 1 || len(notedFields) != 1 {
		t.Errorf("without rules: %s, %+v", v.Advice, v.Reasons)
	}
	c.ApplyBatch(Batch{Version: 1, Rules: []RuleSet{{Version: 1, Text: []byte(channelAndHourRules)}}})
	for _, test := range []struct {
		name, channel, scene string
		amount               int64
		advice               risk.Advice
		notedFields          string
	}{
		{"a documented word", "QR-STATIC", "domestic", 100, risk.Deny, ""},
		{"an unknown word, where a rule could match another word", "qrcode", "", 100, risk.Limit, "payment.channel"},
		{"an unknown word, where no rule could match", "qrcode", "", 99, risk.Allow, "payment.channel"},
		{"a word that the institution has declared", "counter", "", 100, risk.Allow, ""},
		{"two unknown words", "qrcode", "shop", 99, risk.Allow, "payment.channel payment.scene"},
		{"an unknown word that no rule reads", "qr_static", "shop", 100, risk.Deny, "payment.scene"},
	} {
		v := check(test.channel, test.scene, test.amount)
		if v.Advice != test.advice || strings.Join(notedFields, " ") != test.notedFields {
			t.Errorf("%s: got advice %s, noted fields %v, reasons %+v", test.name, v.Advice, notedFields, v.Reasons)
		}
		for _, field := range notedFields {
			if !strings.Contains(v.Reasons[len(v.Reasons)-1].Text+v.Reasons[0].Text, field+": ") {
				t.Errorf("%s: the answer does not mention %s: %+v", test.name, field, v.Reasons)
			}
		}
	}
}

// If a payment has no time, rules use the current time. The exception is phase post (after the
// payment): the payment may be much older, so rules about the hour do not match.
func TestPaymentTimeDefaultsToNow(t *testing.T) {
	night := time.Date(2026, 3, 1, 3, 30, 0, 0, time.FixedZone("", 8*3600))
	c := newChecker(t, newTestSource(), 0, Config{Now: func() time.Time { return night }})
	c.ApplyBatch(Batch{Version: 1, Rules: []RuleSet{{Version: 1, Text: []byte(channelAndHourRules)}}})
	c.MarkViewComplete(night)
	for phase, want := range map[risk.Phase]risk.Advice{risk.PhasePre: risk.Observe, risk.PhaseIn: risk.Observe, risk.PhasePost: risk.Allow} {
		q := queryFor(keysFrom(0, 1)...)
		q.Payment.Phase = phase
		if v := mustCheck(t, c, q); v.Advice != want {
			t.Errorf("%s: got %s, want %s", phase, v.Advice, want)
		}
	}
}
