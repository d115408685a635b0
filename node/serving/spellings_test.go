package serving

import (
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

// BenchmarkSixRawIdentifiers answers a check whose identifiers are in their plain spelling, and one in which
// two of them need a further look-up.
func BenchmarkSixRawIdentifiers(b *testing.B) {
	for name, spellings := range map[string][2]string{
		"plain":   {"someone@gmail.com", "7c1e44b09ad35f6288e0c4d19b7a3f52"},
		"further": {"some.one@gmail.com", "6b1f0c52-77aa-4e0b-9d21-5c3e8a90b7d4"},
	} {
		b.Run(name, func(b *testing.B) {
			f := newFixture(b, func(_ *Config, checks *check.Config) { checks.Now = time.Now })
			f.addListing(f.Hub, 1, risk.KindIP, "203.0.113.9")
			if err := f.checker.Rebuild(b.Context()); err != nil {
				b.Fatal(err)
			}
			request := &apiv1.CheckRequest{Payment: &apiv1.Payment{Amount: 9900, Currency: "CNY"}}
			for _, s := range [][3]string{{"payee", "merchant", "0102/898440358120123"}, {"payer", "card", "4111111111111111"}, {"payer", "phone", "13800138000"},
				{"payer", "ip", "192.0.2.77"}, {"payer", "email", spellings[0]}, {"payer", "device", spellings[1]}} {
				request.Subjects = append(request.Subjects, &apiv1.Subject{Role: s[0], Kind: s[1], Value: s[2]})
			}
			b.ReportAllocs()
			for b.Loop() {
				if answer, err := f.Answer(b.Context(), request, nodeCaller); err != nil || answer.Listed {
					b.Fatal(answer, err)
				}
			}
		})
	}
}

func TestCardWithoutLuhnIsReadableOnlyIfListed(t *testing.T) {
	const listed, mistyped = "6222020012345678", "6222020012345679"
	f := newFixture(t)
	f.addListing(f.Hub, 1, risk.KindCard, listed)
	for _, subject := range []*apiv1.Subject{{Kind: "card", Value: listed}, {Kind: "account", Value: "102/" + listed}} {
		answer := f.checkSubject(nodeCaller, subject)
		if !answer.Listed || slices.ContainsFunc(answer.Reasons, func(r *apiv1.Reason) bool { return r.Rule == risk.ReasonInput }) {
			t.Errorf("%s: %v", subject.Kind, answer)
		}
	}
	_, err := f.Answer(t.Context(), &apiv1.CheckRequest{Subjects: []*apiv1.Subject{{Kind: "card", Value: mistyped}}}, nodeCaller)
	if err == nil || !strings.Contains(err.Error(), "fails its check digit") {
		t.Errorf("a card that is not listed gives %v", err)
	}
	redis := f.redis()
	if got := redis.sendCommands(t, encodeCommand("SISMEMBER", "risk:card", listed)); got != ":1\r\n" {
		t.Errorf("SISMEMBER answers %q", got)
	}
	redis.requireError(t, "BADVALUE", "SISMEMBER", "risk:card", mistyped)
}

func TestCompanyIsAnAgentOnlyIfListedAsOne(t *testing.T) {
	f := newFixture(t)
	f.activateRules("name: agents\non_error: {pre: step_up, in: step_up, post: observe}\nrules:\n" +
		"  - {id: agent, phase: [pre, in], when: agent.present, advice: observe, reason: {en: agent, zh: 外包}}\n")
	company := &apiv1.Subject{Kind: "company", Role: "payee", Value: "91350100M000100Y43"}
	if answer := f.checkSubject(nodeCaller, company); len(answer.Reasons) > 0 {
		t.Errorf("before the listing: %v", answer)
	}
	f.addListing(f.Hub, 1, risk.KindAgent, company.Value)
	if answer := f.checkSubject(nodeCaller, company); !answer.Listed || len(answer.Reasons) != 2 {
		t.Errorf("after the listing: %v", answer)
	}
}
