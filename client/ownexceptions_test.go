package client_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// runWithForeignNode runs a test with two nodes: ours, which fails every check, and another
// institution's.
func runWithForeignNode(t *testing.T, test func(*testing.T, *fakeNodes)) {
	t.Helper()
	runWithNodes(t, 0, func(t *testing.T, fake *fakeNodes) {
		fake.add(fake.pki.certificate(t, "net/acme/node/n1"))
		fake.add(fake.pki.server)
		fake.nodes[0].isOwn = true
		fake.nodes[0].setBeforeAnswer(func(context.Context, *apiv1.CheckRequest) error { return status.Error(codes.Unavailable, "going down") })
		test(t, fake)
	})
}

// adviceOfRule returns the advice of the reason with this rule, or "".
func adviceOfRule(a *apiv1.CheckResponse, rule string) string {
	index := slices.IndexFunc(a.Reasons, func(r *apiv1.Reason) bool { return r.Rule == rule })
	if index < 0 {
		return ""
	}
	return a.Reasons[index].Advice
}

// Until the client has loaded our exceptions (private advice overrides), it must not pass on an
// "allow" from another institution's node.
func TestFallbackAdviceAppliesUntilOverridesAreLoaded(t *testing.T) {
	exception := &apiv1.Reason{Rule: risk.ReasonOverride, Advice: "allow"}
	for name, c := range map[string]struct {
		adviceForErrors risk.Advice
		ownExceptions   []*apiv1.Override // exceptions on our node
		changeAnswer    func(*apiv1.CheckResponse)
		want            string
	}{
		"no advice for errors is configured":   {want: "step_up"},
		"the caller has configured the advice": {adviceForErrors: risk.HoldFunds, want: "hold_funds"},
		"the rule set configures the advice": {adviceForErrors: risk.HoldFunds, want: "limit",
			changeAnswer: func(a *apiv1.CheckResponse) { a.OtherInstitution = &apiv1.OtherInstitution{OnError: "limit"} }},
		"a node that hosts us applied an override": {want: "step_up", ownExceptions: []*apiv1.Override{},
			changeAnswer: func(a *apiv1.CheckResponse) { a.Listed, a.Reasons = true, []*apiv1.Reason{exception} }},
	} {
		t.Run(name, func(t *testing.T) {
			runWithForeignNode(t, func(t *testing.T, fake *fakeNodes) {
				fake.nodes[0].overrides = c.ownExceptions
				fake.nodes[1].setAnswerChange(c.changeAnswer)
				answer, err := fake.startAsker(client.AskerConfig{OtherInstitutions: true, NoAnswer: c.adviceForErrors}).Check(t.Context(), deviceQuestion(t, "good"))
				if err != nil || answer.Advice != c.want || adviceOfRule(answer, "exceptions_unknown") != c.want || answer.OtherInstitution == nil {
					t.Errorf("got %v (%v), want %s", answer, err, c.want)
				}
			})
		})
	}
}

func TestCopiedExceptionAppliesUntilItExpires(t *testing.T) {
	runWithForeignNode(t, func(t *testing.T, fake *fakeNodes) {
		fake.nodes[0].overrides = []*apiv1.Override{{Kind: "device", Advice: "deny", Comment: "case 17", ExpiresAtMs: time.Now().Add(time.Hour).UnixMilli(),
			Tokens: []*apiv1.AskedListing{{Epoch: 1, Token: []byte(tokenOf(t, risk.KindDevice, "good"))}}}}
		a := fake.startAsker(client.AskerConfig{OtherInstitutions: true})
		answer, err := a.Check(t.Context(), deviceQuestion(t, "good"))
		if err != nil || answer.Advice != "deny" || adviceOfRule(answer, risk.ReasonOverride) != "deny" || answer.OtherInstitution.GetName() != "hub" {
			t.Errorf("got %v (%v)", answer, err)
		}
		checkTimed(t.Context(), a, deviceQuestion(t, "fine")).expect(t, "allow", codes.OK, 0)
		time.Sleep(time.Hour)
		checkTimed(t.Context(), a, deviceQuestion(t, "good")).expect(t, "allow", codes.OK, 0)
	})
}

// All exceptions are copied once. After that, only changes are fetched, within a second or two.
func TestOnlyChangedExceptionsAreFetched(t *testing.T) {
	runWithForeignNode(t, func(t *testing.T, fake *fakeNodes) {
		downloads, requests := 0, 0
		checksums := make([]uint64, 1024)
		part := &apiv1.ExceptionsPart{Sums: checksums}
		changeException := func(value string) {
			fake.nodes[0].mu.Lock()
			defer fake.nodes[0].mu.Unlock()
			token := tokenOf(t, risk.KindDevice, value)
			checksums = slices.Clone(checksums)
			checksums[int(token[0])<<2|int(token[1])>>6]++
			part = &apiv1.ExceptionsPart{Sums: checksums, Groups: []*apiv1.ExceptionGroup{{Kind: "device", Advice: "deny",
				ExpiresAtMs: time.Now().Add(time.Hour).UnixMilli(), Tokens: []byte(token)}}}
		}
		fake.nodes[0].copyExceptions = func(in *apiv1.ExceptionsRequest) *apiv1.ExceptionsPart {
			if requests++; slices.Equal(in.Sums, checksums) {
				return &apiv1.ExceptionsPart{}
			}
			downloads++
			return part
		}
		changeException("first")
		a := fake.startAsker(client.AskerConfig{OtherInstitutions: true})
		for i, value := range []string{"first", "second", "third"} {
			if i > 0 {
				changeException(value)
				time.Sleep(1100 * time.Millisecond)
			}
			checkTimed(t.Context(), a, deviceQuestion(t, value)).expect(t, "deny", codes.OK, 0)
			checkTimed(t.Context(), a, deviceQuestion(t, "first")).expect(t, "deny", codes.OK, 0)
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		fake.nodes[0].mu.Lock()
		defer fake.nodes[0].mu.Unlock()
		if downloads != 3 || requests < 50 {
			t.Errorf("got %d requests and %d downloads, want at least 50 and exactly 3", requests, downloads)
		}
	})
}

// If no node of another institution may answer, the client needs no copy of the exceptions.
func TestExceptionsAreCopiedOnlyForForeignNodes(t *testing.T) {
	runWithForeignNode(t, func(t *testing.T, fake *fakeNodes) {
		fake.nodes[0].copyExceptions = func(*apiv1.ExceptionsRequest) *apiv1.ExceptionsPart {
			t.Error("the exceptions were fetched")
			return &apiv1.ExceptionsPart{}
		}
		fake.startAsker(client.AskerConfig{})
		time.Sleep(time.Minute)
	})
}
