package rules_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// fires reports whether a rule with this condition fires. It also verifies that Decide agrees with
// the cel-go interpreter.
func fires(t interface {
	Fatal(...any)
	Fatalf(string, ...any)
}, when string, payment risk.Payment) (fired bool, d *rules.Decision) {
	p, err := rules.Compile(newRuleSet(when))
	if err != nil {
		t.Fatal(err)
	}
	payment.Phase = risk.PhaseIn
	f, d := &rules.Facts{Payment: payment}, &rules.Decision{}
	p.Decide(f, d)
	if want := decideByCEL(t, p, f); !sameDecision(d, want) {
		t.Fatalf("%s, %+v: Decide says %s, cel-go %s", when, payment, describeRules(d), describeRules(want))
	}
	if f.Payment != payment {
		t.Fatalf("the payment was modified: %+v", f.Payment)
	}
	return len(d.Fired) == 1, d
}

// A word is the value of a field such as the channel. It is documented if docs/reference/facts.md lists it.
func TestRuleAndPaymentMaySpellAWordDifferently(t *testing.T) {
	channel := func(word string) risk.Payment { return risk.Payment{Channel: word} }
	currency := func(code string) risk.Payment { return risk.Payment{Currency: code} }
	for _, test := range []struct {
		name, when string
		payment    risk.Payment
		want       bool
	}{
		{"capitals in the payment", `payment.scene == "outbound"`, risk.Payment{Scene: "OUTBOUND"}, true},
		{"capitals in the rule", `payment.scene == "OUTBOUND"`, risk.Payment{Scene: "outbound"}, true},
		{"two spellings", `payment.channel == "QR-Static"`, channel("QR_STATIC"), true},
		{"a word in a list", `payment.channel in ["App", "WEB"]`, channel("web"), true},
		{"a rule about all other channels", `payment.channel != "APP"`, channel("app"), false},
		{"a prefix", `payment.channel.startsWith("QR")`, channel("qr_static"), true},
		{"a prefix in the spelling of the payment", `payment.channel.startsWith("QR_S")`, channel("QR_STATIC"), true},
		{"a suffix", `payment.channel.endsWith("-STATIC")`, channel("qr_static"), true},
		{"a substring", `payment.channel.contains("Pro")`, channel("MINI_PROGRAM"), true},
		{"a substring that is not a prefix", `payment.channel.startsWith("static")`, channel("QR_STATIC"), false},
		{"a word that is compared in a loop", `["APP", "WEB"].exists(x, x == payment.channel)`, channel("app"), true},
		{"a word joined to another text", `payment.channel + "!" == "APP!"`, channel("APP"), true},
		{"a word that only the rule mentions", `payment.channel == "WeChat"`, channel("wechat"), true},
		{"a rule that distinguishes a from A", `payment.channel == "a" && payment.channel != "A"`, channel("a"), true},
		{"a custom channel that the rule spells in capitals", `payment.channel == "A" || payment.channel == "b"`, channel("a"), true},

		{"RMB for CNY", `payment.currency == "CNY"`, currency("RMB"), true},
		{"CNH for CNY", `payment.currency in ["USD", "CNY"]`, currency("CNH"), true},
		{"a rule that mentions RMB", `payment.currency == "RMB"`, currency("RMB"), true},
		{"a rule about CNH and a payment in CNY", `payment.currency == "CNH"`, currency("CNY"), false},
		{"a rule about CNH and a payment in RMB", `payment.currency == "CNH"`, currency("RMB"), false},
		{"a rule about foreign currencies", `payment.currency != "CNY"`, currency("RMB"), false},
		{"a rule about foreign currencies that mentions RMB", `payment.currency != "RMB"`, currency("RMB"), false},
		{"a rule that mentions RMB and CNY", `payment.currency == "CNY" && payment.amount == 0 || payment.currency == "RMB" && payment.amount > 0`, currency("RMB"), true},
		{"a rule about a part of RMB", `payment.currency.startsWith("RM")`, currency("RMB"), true},
		{"UK and GB as one country", `payment.country != payment.payer_country`, risk.Payment{Country: "UK", PayerCountry: "GB"}, false},
		{"UK for GB", `payment.payer_country == "GB"`, risk.Payment{PayerCountry: "UK"}, true},
		{"a rule that mentions UK", `payment.country == "UK"`, risk.Payment{Country: "UK"}, true},
		{"an old currency", `payment.currency == "DEM"`, currency("DEM"), true},
	} {
		if got, d := fires(t, test.when, test.payment); got != test.want || len(d.Unknown) != 0 {
			t.Errorf("%s: %s is %t for %+v, want %t; unknown: %v", test.name, test.when, got, test.payment, test.want, d.Unknown)
		}
	}
}

// The spelling of a documented word must not affect any rule.
func TestSpellingOfAWordDoesNotChangeTheDecision(t *testing.T) {
	respell := func(t *rapid.T, word string) string {
		letters := []byte(word)
		for i := range letters {
			if rapid.Bool().Draw(t, "other") {
				letters[i] = strings.ToUpper(string(letters[i]))[0]
				if letters[i] == '_' {
					letters[i] = '-'
				}
			}
		}
		return string(letters)
	}
	rapid.Check(t, func(t *rapid.T) {
		channels := risk.Channels.Words()
		word := func() string { return respell(t, rapid.SampledFrom(channels).Draw(t, "word")) }
		atom := func() string {
			switch rapid.IntRange(0, 3).Draw(t, "atom") {
			case 0:
				return fmt.Sprintf("payment.channel == %q", word())
			case 1:
				return fmt.Sprintf("payment.channel in [%q, %q]", word(), word())
			case 2:
				return fmt.Sprintf("!(payment.channel in [%q, %q])", word(), word())
			default:
				return fmt.Sprintf("payment.channel.%s(%q)", rapid.SampledFrom([]string{"startsWith", "contains", "endsWith"}).Draw(t, "part"),
					respell(t, rapid.SampledFrom([]string{"qr", "static", "p", "mini_", "union"}).Draw(t, "text")))
			}
		}
		when := atom() + rapid.SampledFrom([]string{" || ", " && payment.amount == 0 || "}).Draw(t, "or") + atom()
		given := rapid.SampledFrom(channels).Draw(t, "given")
		want, _ := fires(t, when, risk.Payment{Channel: given})
		respelled := respell(t, given)
		if got, _ := fires(t, when, risk.Payment{Channel: respelled}); got != want {
			t.Fatalf("%s is %t for %s and %t for %s", when, want, given, got, respelled)
		}
	})
}

// If a condition is literally true for a payment, the rule must fire, even if the payment uses an
// alias such as RMB for CNY.
func TestRuleFiresForTheWordAsGiven(t *testing.T) {
	given := []string{"OUTBOUND", "outbound", "Out-Bound", "inbound", "own", "OWN", "x"}
	codes := []string{"CNY", "RMB", "CNH", "USD"}
	rapid.Check(t, func(t *rapid.T) {
		payment := risk.Payment{Scene: rapid.SampledFrom(given).Draw(t, "scene"), Currency: rapid.SampledFrom(codes).Draw(t, "currency")}
		isTrue := false
		var parts []string
		for range rapid.IntRange(1, 3).Draw(t, "alternatives") {
			scenes := rapid.SliceOfN(rapid.SampledFrom(given), 1, 3).Draw(t, "scenes")
			currencies := rapid.SliceOfN(rapid.SampledFrom(codes), 1, 3).Draw(t, "currencies")
			start := rapid.SampledFrom([]string{"", "O", "out", "x", "OWN"}).Draw(t, "start")
			parts = append(parts, fmt.Sprintf(`payment.scene in [%s] && payment.currency in [%s] && payment.scene.startsWith("%s")`, quoteWords(scenes), quoteWords(currencies), start))
			isTrue = isTrue || slices.Contains(scenes, payment.Scene) && slices.Contains(currencies, payment.Currency) && strings.HasPrefix(payment.Scene, start)
		}
		when := strings.Join(parts, " || ")
		if got, _ := fires(t, when, payment); isTrue && !got {
			t.Fatalf("%s does not fire for %+v", when, payment)
		}
	})
}

func quoteWords(words []string) string {
	var list []string
	for _, word := range words {
		list = append(list, fmt.Sprintf("%q", word))
	}
	return strings.Join(list, ", ")
}

func TestRuleAffectedByUnknownWords(t *testing.T) {
	for _, test := range []struct {
		name, when       string
		payment          risk.Payment
		unknown          int
		wantAffectedRule bool
	}{
		{"a rule for one channel", `payment.channel == "qr_static" && payment.amount > 1`, risk.Payment{Channel: "qrcode", Amount: 2}, 1, true},
		{"a rule whose other conditions do not hold", `payment.channel == "qr_static" && payment.amount > 1`, risk.Payment{Channel: "qrcode"}, 1, false},
		{"a rule for a prefix", `payment.channel.startsWith("qr_")`, risk.Payment{Channel: "barcode"}, 1, true},
		{"a rule for a prefix and a suffix", `payment.channel.startsWith("qr_") && payment.channel.endsWith("static")`, risk.Payment{Channel: "barcode"}, 1, true},
		{"two words at once", `payment.channel == "app" && payment.scene == "outbound"`, risk.Payment{Channel: "phone", Scene: "abroad"}, 2, true},
		{"two words, one of them excluded by the rule", `payment.channel == "app" && payment.scene == "outbound"`, risk.Payment{Channel: "phone", Scene: "inbound"}, 1, false},
		{"a rule that fires anyway", `payment.channel != "app"`, risk.Payment{Channel: "phone"}, 1, false},
		{"a rule for payments without a channel", `payment.channel == ""`, risk.Payment{Channel: "phone"}, 1, false},
		{"an unknown word, and a known currency", `payment.channel == "app" && payment.currency == "CNY"`, risk.Payment{Channel: "phone", Currency: "RMB"}, 1, true},
		{"a rule that may fail", `payment.channel == "app" && 1 / payment.amount > 0`, risk.Payment{Channel: "phone"}, 1, true},
		{"a word that a rule mentions", `payment.channel == "phone" && payment.amount > 1`, risk.Payment{Channel: "phone"}, 0, false},
		{"a word with a part that a rule mentions", `payment.channel.startsWith("wx_") && payment.amount > 1`, risk.Payment{Channel: "wx_h5"}, 0, false},
		{"no word", `payment.channel == "app"`, risk.Payment{}, 0, false},
	} {
		p, err := rules.Compile(newRuleSet(test.when))
		if err != nil {
			t.Fatal(err)
		}
		test.payment.Phase = risk.PhaseIn
		f, d := &rules.Facts{Payment: test.payment}, &rules.Decision{}
		p.Decide(f, d)
		if affected := p.RuleAffectedByUnknownWords(f, d); len(d.Unknown) != test.unknown || (affected != nil) != test.wantAffectedRule {
			t.Errorf("%s: got unknown words %v and affected rule %v", test.name, d.Unknown, affected)
		}
		if f.Payment != test.payment {
			t.Errorf("%s: the payment was modified: %+v", test.name, f.Payment)
		}
	}
}

// A payment that uses only documented words must cause no allocations, even if rules contain
// unusual spellings of other words.
func TestDocumentedWordsAllocateNothing(t *testing.T) {
	p, err := rules.Compile(newRuleSet(`payment.scene == "OUTBOUND"`, `payment.currency == "RMB" && payment.channel == "own"`))
	if err != nil {
		t.Fatal(err)
	}
	f, d := cleanFacts(), &rules.Decision{}
	if n := testing.AllocsPerRun(1000, func() { p.Decide(f, d) }); n != 0 {
		t.Errorf("got %v allocations, want 0", n)
	}
}
