package payment

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/outcome"
)

const startMs = int64(1_800_000_000_123)

type testCheck = Check[struct{}]

// play runs steps that are separated by commas, ten seconds apart. A step is a check such as
// "pre 600 card=1 deny", or an outcome such as "declined". "at=2" gives either the time of step 2, "second=2"
// truncates that time, and "early=5" subtracts milliseconds. "declined=2" stores an outcome with just one check.
// The step "ms 5" puts five milliseconds between its neighbors.
func play(steps string) (checks []*testCheck) {
	now := startMs
	for step := range strings.SplitSeq(steps, ",") {
		now += 10 * secondMillis
		words := strings.Fields(step)
		c := parseCheck(words)
		c.AtMs = now
		switch result := outcome.Parse(words[0]); {
		case words[0] == "hours":
			now += c.Amount * 60 * minuteMillis
		case words[0] == "ms":
			now += c.Amount - 20*secondMillis
		case result == outcome.None:
			checks = append(checks, c)
		default:
			to := Assign(GroupAll(checks), Outcome{result, c.TimeMs})
			if slices.Contains(words, "v0.5.0") {
				to.Checks, to.IsStale = checks, false
			}
			for _, target := range to.Checks {
				if o := (Outcome{result, c.PaidAtMs()}); !to.IsStale && !target.has(o) {
					to.Payment.AddOutcome(target, o)
				}
			}
		}
	}
	return checks
}

func parseCheck(words []string) *testCheck {
	c := &testCheck{TransactionID: "T-1", Currency: "CNY", Advice: risk.Allow, IsRefund: slices.Contains(words, "refund")}
	c.Phase, _ = risk.ParsePhase(words[0])
	epoch := uint32(1)
	for _, word := range words[1:] {
		name, value, _ := strings.Cut(word, "=")
		number, _ := strconv.ParseInt(value, 10, 64)
		switch name {
		case "id":
			c.TransactionID = value
		case "currency":
			c.Currency = value
		case "epoch":
			epoch = uint32(number)
		case "at":
			c.TimeMs = startMs + number*10*secondMillis + 1
		case "second":
			c.TimeMs = (startMs + number*10*secondMillis) / secondMillis * secondMillis
		case "early":
			c.TimeMs -= number
		case "above":
			c.IsAboveLimit = true
		case "shadow":
			c.IsUnenforced = true
		case "finding":
			c.IsOnlyFinding = true
		case "lost":
			c.HasLostOutcomes = true
		case "approved", "declined", "charged_back":
			c.Outcomes = append(c.Outcomes, Outcome{outcome.Parse(name), startMs + number*10*secondMillis + 1})
		case "file":
			c.IsPast = true
		case "onboarding":
			c.Purpose = risk.PurposeOnboarding
		}
		if amount, err := strconv.ParseInt(word, 10, 64); err == nil {
			c.Amount = amount
		}
		if advice, err := risk.ParseAdvice(word); err == nil {
			c.Advice = advice
		}
		if kind, err := risk.ParseKind(name); err == nil {
			id := Identifier{Hash: uint64(number), Epoch: epoch, Role: risk.RolePayer, Kind: kind}
			if kind == risk.KindMerchant {
				id.Role = risk.RolePayee
			}
			c.Parties = append(c.Parties, id)
		}
	}
	return c
}

func describe(payments []*Payment[struct{}]) string {
	var texts []string
	for _, p := range payments {
		text := fmt.Sprint(p.Amount-p.Refunded(), " ", p.Authorization(), " ", p.Finding().Result)
		if p.PassedAfterStop() {
			text += " verified"
		} else if p.IsStopped() {
			text += " stopped"
		}
		texts = append(texts, strings.Join(strings.Fields(text), " "))
	}
	return strings.Join(texts, ", ")
}

func expectPayments(t *testing.T, cases map[string]string) {
	t.Helper()
	for steps, want := range cases {
		if got := describe(Group(play(steps))); got != want {
			t.Errorf("%s\ngot  %s\nwant %s", steps, got, want)
		}
	}
}

func TestChecksFoldIntoPayments(t *testing.T) {
	expectPayments(t, map[string]string{
		"pre 600 phone=1 card=1, pre 600 phone=1 card=2":             "600, 600",
		"pre 600 phone=1, in 600 phone=1 card=2":                     "600",
		"pre 600 card=1 device=1 ip=1, pre 600 card=1 device=2 ip=2": "600",
		"pre 600 merchant=1, pre 600 merchant=2":                     "600, 600",
		"pre 600 card=1, in 600 epoch=2 card=9":                      "600",
		"pre 600, approved, hours 48, pre 600 deny file, approved":   "600 approved",
		"pre 600 file, declined, pre 600 file":                       "600 declined",
		"pre 600 at=-30, approved, pre 600 at=-30, declined":         "600 approved, 600 declined",
		"pre 600, pre 700":                                            "600, 700",
		"pre 520, in 500, in 400":                                     "500, 400",
		"pre 500, in 900 deny":                                        "500 stopped",
		"pre 600, pre 600 currency=USD":                               "600, 600",
		"pre 600, hours 25, pre 600":                                  "600, 600",
		"pre 600, approved, pre 600":                                  "600 approved, 600",
		"pre 600, approved, hours 48, pre 600 at=1 file":              "600 approved",
		"pre 600, declined, hours 2, pre 600 at=1 file":               "600 declined",
		"pre 600 step_up, pre 600, approved":                          "600 approved verified",
		"pre 600 step_up, pre 600, declined":                          "600 declined stopped",
		"pre 600, hours 48, post 600 deny, confirmed_fraud":           "600 confirmed_fraud",
		"post 600, pre 600 onboarding, pre id=":                       "",
		"pre 600, post 100 refund, post 100 refund, post 50 refund":   "450",
		"pre 600, approved, pre 600, declined, post 600 refund":       "0 approved, 600 declined",
		"pre 600 id= card=1 merchant=1, in 600 id= card=1 merchant=1": "600, 600",
		"pre 600 id= card=1, in 600 id= card=1":                       "600, 600",
	})
}

func TestOutcomesReachOnePayment(t *testing.T) {
	const secondCardPays = "pre 400 card=1, declined, pre 400 card=2, approved"
	const firstCardPays = "pre 400 card=1, approved, pre 400 card=2, declined"
	expectPayments(t, map[string]string{
		secondCardPays + ", declined, charged_back":                    "400 declined, 400 approved charged_back",
		firstCardPays + ", approved, charged_back":                     "400 approved charged_back, 400 declined",
		"pre 400 card=1, pre 400 card=2, confirmed_fraud":              "400, 400 confirmed_fraud",
		"pre 400 card=1, pre 400 card=2, approved at=2, declined at=1": "400 declined, 400 approved",
		"pre 1200 deny, pre 1000, in 1200 deny, declined":              "1200 stopped, 1000 declined",
		"pre 900, declined, pre 900":                                   "900",
		"pre 900, declined, pre 900, declined":                         "900 declined",
		"pre 900, declined, pre 900, approved, declined":               "900 approved",
		"pre 900, declined at=1, pre 900, declined at=1":               "900",
		"pre 900, pre 900, declined at=1":                              "900",
		"pre 900, declined, pre 900, approved at=-999":                 "900 approved",
		"pre 600, pre 700 deny, approved, approved":                    "600 approved, 700 stopped",
		"pre 600, pre 700 deny, charged_back":                          "600 charged_back, 700 stopped",
		"pre 600, approved, pre 700 deny, approved":                    "600 approved, 700 approved stopped",
		"pre 900, approved, declined":                                  "900 declined",
		"pre 900, in 900, approved at=1":                               "900 approved",
		"pre 900, in 900, declined at=-999":                            "900 declined",

		"pre 900, confirmed_fraud, charged_back":                                       "900 confirmed_fraud",
		"pre 900, charged_back, confirmed_good, charged_back":                          "900 confirmed_good",
		"pre 900, charged_back, confirmed_good, charged_back at=4":                     "900 charged_back",
		"pre 9, approved, charged_back, pre 9, approved, confirmed_good, charged_back": "9 approved confirmed_good, 9 approved",
	})
}

func TestAuthorizationsOfOlderNodesCountForOneAttempt(t *testing.T) {
	expectPayments(t, map[string]string{
		"pre 500, approved, pre 500, declined v0.5.0":               "500 approved, 500 declined",
		"pre 500 card=1, declined, pre 500 card=2, approved v0.5.0": "500 declined, 500 approved",
	})
}

func TestManyMerchantsCanShareOneID(t *testing.T) {
	const merchants = 10 * maxCompared
	var steps []string
	for _, phase := range []string{"pre", "in"} {
		for i := range merchants {
			steps = append(steps, fmt.Sprintf("%s 600 merchant=%d", phase, i))
		}
	}
	if got := len(Group(play(strings.Join(steps, ",")))); got != merchants {
		t.Errorf("got %d payments, want %d", got, merchants)
	}
}

func TestDistinctPayers(t *testing.T) {
	for steps, want := range map[string]int{
		"pre card=1 device=1, pre card=2 device=1":                  2,
		"pre device=1, pre device=1, pre card=1 device=1":           2,
		"pre card=1, pre phone=1, pre card=1 phone=1":               1,
		"pre ip=1, pre ip=1":                                        2,
		"pre card=1, pre epoch=2 card=7, pre card=1 epoch=2 card=7": 1,
	} {
		var payers PayerSet
		for _, c := range play(steps) {
			payers.Add(c.Parties)
		}
		if payers.Len() != want {
			t.Errorf("%s: got %d payers, want %d", steps, payers.Len(), want)
		}
	}
}

func TestPrecisionNeedsTwentyFindings(t *testing.T) {
	if _, ok := (Precision{Frauds: 16, Good: 3}).Share(); ok {
		t.Error("19 findings have a precision")
	}
	if share, ok := (Precision{Frauds: 16, Good: 4}).Share(); !ok || share != 0.8 {
		t.Errorf("got %v, %v; want 0.8", share, ok)
	}
}
