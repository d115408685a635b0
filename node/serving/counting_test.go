package serving

import (
	"fmt"
	"slices"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk"
)

func TestWhichValuesAreCountedTogether(t *testing.T) {
	f := newFixture(t, func(c *Config, checks *check.Config) {
		checks.Dynamics = check.NewVelocityCounters(1000, 0, 0)
		checks.IsPlaceholder = c.Keys.IsPlaceholder
	})
	f.activateRules(`
name: counting
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: again, phase: pre, when: ip.count_1h + domain.count_1h + device.count_1h + account.count_1h + email.count_1h > 0, advice: limit, reason: {en: a, zh: 一}}
`)
	for i, c := range []struct {
		kind, first, second string
		isTogether          bool
	}{
		{"ip", "203.0.117.5", "203.0.117.5", true},
		{"ip", "203.0.118.5", "203.0.118.6", false},
		{"ip", "2a02:9000:0:1::1", "2a02:9000:0:1::2", true},
		{"ip", "2a02:9000:0:2::1", "2a02:9000:0:3::1", false},
		{"ip", "10.0.0.1", "10.0.0.1", false},
		{"domain", "shop.example.com", "shop.example.com", true},
		{"domain", "a.example.net", "b.example.net", false},
		{"device", "phone-4711", "phone-4711", true},
		{"device", "NULL", "NULL", false},
		{"device", "nUlL", "nUlL", false},
		{"account", "0102/unknown", "0102/unknown", false},
		{"account", "0102/0000", "0102/0000", false},
		{"email", "null@null.com", "null@null.com", false},
		{"email", "alice@example.com", "alice@example.com", true},
		{"device", "00000000-0000-0000-0000-000000000000", "00000000-0000-0000-0000-000000000000", false},
	} {
		var advice string
		for j, value := range []string{c.first, c.second} {
			payment := &apiv1.Payment{TransactionId: fmt.Sprint("T-", i, "-", j), Amount: 100, Currency: "CNY"}
			answer, err := f.Answer(t.Context(), &apiv1.CheckRequest{Payment: payment, Subjects: []*apiv1.Subject{{Kind: c.kind, Value: value}}}, nodeCaller)
			if err != nil {
				t.Fatal(err)
			}
			advice = answer.Advice
		}
		if (advice == "limit") != c.isTogether {
			t.Errorf("%s after %s: got %s", c.second, c.first, advice)
		}
	}
}

func TestKeyringHasTheCountedScopes(t *testing.T) {
	f := newFixture(t, func(*Config, *check.Config) {})
	keyring, err := f.keys.Keyring(f.Store, false)
	if err != nil {
		t.Fatal(err)
	}
	var scopes []risk.Scope
	for _, scope := range keyring.Scopes {
		scopes = append(scopes, wire.ScopeOf(scope))
	}
	if !slices.Equal(scopes, check.CountedScopes()) {
		t.Errorf("with nothing listed, the keyring has the scopes %v", scopes)
	}
}

func TestFindingPlaceholdersAllocatesNothing(t *testing.T) {
	f := newFixture(t)
	for _, subject := range []requestSubject{
		{kind: risk.KindAccount, value: "0102/6222029000012345"},
		{kind: risk.KindEmail, value: "alice@example.com"},
		{kind: risk.KindEmail, value: "Alice.Wong@Example.com"},
		{kind: risk.KindDevice, value: "abcdef-device"},
		{kind: risk.KindDevice, value: "NULL"},
		{kind: risk.KindMerchant, value: "0102/shop"},
		{kind: risk.KindMerchant, value: "0102/7"},
		{kind: risk.KindIP, value: "203.0.117.5"},
	} {
		keys, scratch := f.keys.Current(), &checkScratch{}
		scratch.decoded.subjects = []requestSubject{subject}
		tokens, err := keys.Ring.AppendLookups(nil, subject.kind, subject.value, keys.checkScopes)
		if err != nil {
			t.Fatal(err)
		}
		q := &check.Query{Origin: scratch, Subjects: []check.Subject{{Kind: subject.kind, Asked: tokens}}}
		if n := testing.AllocsPerRun(10, func() { f.keys.IsPlaceholder(q, 0) }); n > 0 {
			t.Errorf("%s: got %v allocations", subject.value, n)
		}
	}
}
