package serving

import (
	"slices"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// Two members blacklist placeholders (such as "NULL") and the domains of mail providers. These
// listings must not stop a payment, whether the client sends values, sends tokens or uses Redis.
func TestListedPlaceholdersDoNotStopPayments(t *testing.T) {
	f := newFixture(t)
	for _, author := range f.Members {
		f.addListing(author, 2, risk.KindDevice, "NULL")
		f.addListing(author, 2, risk.KindDomain, "qq.com")
		f.addListing(author, 2, risk.KindDomain, "com.cn")
		f.addListing(author, 2, risk.KindDevice, "real-device")
		f.addListing(author, 2, risk.KindMerchant, "jialian/000000")
	}
	for _, test := range []struct {
		kind, value string
		listed      bool
	}{
		{"device", "NULL", false}, {"device", "real-device", true},
		{"email", "someone@qq.com", false}, {"url", "https://qq.com/pay", true}, {"domain", "qq.com", true},
		{"url", "https://www.example.com.cn/pay", false}, {"merchant", "jialian/000000", false},
	} {
		answer := f.checkSubject(otherCaller, &apiv1.Subject{Kind: test.kind, Role: "payer", Value: test.value})
		if answer.Listed != test.listed || (answer.Advice == "allow") == test.listed {
			t.Errorf("%s %s: got listed = %v, advice %s", test.kind, test.value, answer.Listed, answer.Advice)
		}
		if !test.listed && (len(answer.Reasons) == 0 || answer.Reasons[0].Rule != risk.ReasonInput) {
			t.Errorf("%s %s: the answer has no note about the value: %v", test.kind, test.value, answer.Reasons)
		}
		kind, _ := risk.ParseKind(test.kind)
		scratch := &checkScratch{}
		if listed, err := f.redis().isListed(scratch, kind, []byte(test.value)); err != nil || listed != test.listed {
			t.Errorf("SISMEMBER risk:%s %s: %v, %v", test.kind, test.value, listed, err)
		}
		if test.kind == "merchant" {
			continue // the node cannot recognise a hashed merchant placeholder
		}
		tokens, err := f.keys.Current().Ring.AppendLookups(nil, kind, test.value, f.keys.Current().Scopes)
		if err != nil {
			t.Fatal(err)
		}
		subject := &apiv1.Subject{Kind: test.kind, Role: "payee"}
		for _, lookup := range tokens {
			subject.Tokens = append(subject.Tokens, &apiv1.AskedToken{Kind: lookup.Kind.String(), Scope: wire.Scope(lookup.Scope), Epoch: uint32(lookup.Epoch), Token: lookup.Token[:]})
		}
		if got := f.checkSubject(otherCaller, subject); got.Listed != test.listed {
			t.Errorf("%s %s as tokens: listed %v", test.kind, test.value, got.Listed)
		}
	}
	f.addListing(f.Hub, 2, risk.KindDevice, "NULL")
	if got := f.checkSubject(otherCaller, &apiv1.Subject{Kind: "device", Role: "payee", Value: "NULL"}); !got.Listed {
		t.Error("a placeholder blacklisted by the hub: got unlisted, want listed")
	}
}

// If all of a payee's identifiers are placeholders, the advice must be stricter than allow and come
// with a reason. A placeholder for the payer is harmless.
func TestPayeeWithOnlyPlaceholdersCountsAsMissing(t *testing.T) {
	f := newStrictFixture(t)
	newSubject := func(role, kind, value string) *apiv1.Subject {
		return &apiv1.Subject{Role: role, Kind: kind, Value: value}
	}
	for name, c := range map[string]struct {
		subjects   []*apiv1.Subject
		wantAdvice string
	}{
		"a device":                                 {[]*apiv1.Subject{newSubject("payee", "device", "NULL")}, "limit"},
		"a masked account":                         {[]*apiv1.Subject{newSubject("payee", "account", "102/6222****1234")}, "limit"},
		"two placeholders, and a payer":            {[]*apiv1.Subject{newSubject("payer", "phone", cleanPhone), newSubject("payee", "device", "0"), newSubject("payee", "ip", "10.0.0.6")}, "limit"},
		"a placeholder and a phone":                {[]*apiv1.Subject{newSubject("payee", "device", "NULL"), newSubject("payee", "phone", cleanPhone)}, "allow"},
		"only a placeholder for the payer":         {[]*apiv1.Subject{newSubject("payer", "device", "NULL")}, "allow"},
		"a placeholder and a phone for the payer":  {[]*apiv1.Subject{newSubject("payer", "device", "NULL"), newSubject("payer", "phone", cleanPhone)}, "allow"},
		"a placeholder for the payer, and a payee": {[]*apiv1.Subject{newSubject("payer", "device", "NULL"), newSubject("payee", "phone", cleanPhone)}, "allow"},
		"a placeholder without a role":             {[]*apiv1.Subject{newSubject("", "device", "NULL")}, "allow"},
		"a mail provider as the payee":             {[]*apiv1.Subject{newSubject("payee", "domain", "qq.com")}, "allow"},
		"a mailbox at a mail provider":             {[]*apiv1.Subject{newSubject("payee", "email", "someone@qq.com")}, "allow"},
		"a masked address at a company":            {[]*apiv1.Subject{newSubject("payee", "email", "***@example.com")}, "limit"},
	} {
		payment := &apiv1.Payment{Amount: 100, Currency: "CNY"}
		for method, check := range f.grpcMethods() {
			answer, err := check(&apiv1.CheckRequest{Payment: payment, Subjects: c.subjects})
			if err != nil || answer.Advice != c.wantAdvice || !slices.ContainsFunc(answer.Reasons, func(r *apiv1.Reason) bool { return r.Advice == c.wantAdvice }) && c.wantAdvice != "allow" {
				t.Errorf("%s: %s: %v, %v; want %s", method, name, answer, err, c.wantAdvice)
			}
		}
		asTokens := &apiv1.CheckRequest{Payment: payment, ScopesVersion: f.keys.Current().ScopesVersion}
		for _, s := range c.subjects {
			asTokens.Subjects = append(asTokens.Subjects, f.toTokens(s))
		}
		if answer, err := f.grpcMethods()["Check"](asTokens); name != "a masked address at a company" && (err != nil || answer.Advice != c.wantAdvice) {
			t.Errorf("as tokens: %s: %v, %v; want %s", name, answer, err, c.wantAdvice)
		}
	}
}

// toTokens returns a subject that has tokens instead of the value.
func (f *fixture) toTokens(s *apiv1.Subject) *apiv1.Subject {
	f.t.Helper()
	kind, _ := risk.ParseKind(s.Kind)
	normalised, err := token.Normalise(kind, s.Value)
	if err != nil {
		f.t.Fatal(err)
	}
	result, keys := &apiv1.Subject{Kind: s.Kind, Role: s.Role}, f.keys.Current()
	normalised = token.SubjectForLookup(normalised)
	tokens := keys.Ring.AppendSubjectLookups(nil, normalised, keys.Scopes)
	if len(tokens) == 0 {
		tokens = append(tokens, keys.Ring.ListSubject(normalised))
	}
	for _, lookup := range tokens {
		result.Tokens = append(result.Tokens, &apiv1.AskedToken{Kind: lookup.Kind.String(), Scope: wire.Scope(lookup.Scope), Epoch: uint32(lookup.Epoch), Token: lookup.Token[:]})
	}
	return result
}

// Some values, such as placeholders, identify nobody. The fast path for detecting them must give
// the same reason as token.WhyLookupIgnored.
func TestFastPlaceholderDetectionMatchesSlowPath(t *testing.T) {
	f := newFixture(t)
	keys := f.keys.Current()
	fastPathCount := 0
	for _, value := range []string{"NULL", "n/a", "无", "000000", "111111", "0123456789abcdef", "02:00:00:00:00:00", "9774d56d682e549c", "real-device", "key:000000000017",
		"+86 138 0013 8000", "13800138000", "10.0.0.6", "203.0.113.7", "192.0.2.0/24", "::1", "jialian/000000", "48021000/0000017", "6222020000000000", "622202******1234",
		"CN-ID/11010519491231002X", "name/Jennifer Null", "91350211M000100Y43", "163.com", "a1@163.com", "https://com.cn/1"} {
		for kind := risk.Kind(1); kind < risk.Kinds; kind++ {
			s, err := token.Normalise(kind, value)
			if err != nil {
				continue
			}
			tokens, err := keys.Ring.AppendLookups(nil, kind, value, keys.Scopes)
			if err != nil {
				t.Fatal(err)
			}
			for i := range tokens {
				reason, isKnown := keys.quickWhyNonIdentifying(kind, value, &tokens[i])
				if want := token.WhyLookupIgnored(s, tokens[i]); isKnown && reason != want {
					t.Errorf("%s %q: got %q, want %q", kind, value, reason, want)
				} else if isKnown {
					fastPathCount++
				}
			}
		}
	}
	if fastPathCount < 50 {
		t.Errorf("the fast path decided %d values, want at least 50", fastPathCount)
	}
}
