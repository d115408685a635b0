package answers

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/history/copies"
	"github.com/risknet/risknet/node/serving/decisions"
)

type callerKey struct{}

// callerContext returns the context of a call from an institution.
func callerContext(t *testing.T, institution, role string) context.Context {
	return context.WithValue(t.Context(), callerKey{}, identity.Identity{Institution: institution, Role: role})
}

// newEnv returns the environment of a node that knows no other nodes.
func newEnv() *env.Env {
	return &env.Env{Caller: func(ctx context.Context) identity.Identity { return ctx.Value(callerKey{}).(identity.Identity) }}
}

// storeAnswer stores an "allow" answer, and returns its id. number makes the id unique.
func storeAnswer(t *testing.T, logs *decisions.Logs, institution, transactionID string, number int) string {
	t.Helper()
	now := time.Now().UnixMilli()
	id, err := decisions.ParseID(fmt.Sprintf("%012x%08x%012x", now, 1, number))
	if err != nil {
		t.Fatal(err)
	}
	d := &apiv1.Decision{Institution: institution, Payment: &apiv1.Payment{TransactionId: transactionID},
		Answer: &apiv1.CheckResponse{Advice: "allow", DecisionId: id.String(), Reasons: []*apiv1.Reason{{Exit: &apiv1.Exit{How: "Ask."}}}}}
	record, err := d.MarshalVT()
	if err != nil || !logs.Allowed.Append(now, [2]uint64{id.Key(), decisions.TransactionKey(transactionID)}, append([]byte{'d'}, record...)) {
		t.Fatal("the decision was not stored", err)
	}
	return id.String()
}

// newServiceWithAnswers returns a service that has stored one "allow" answer for payment T-1 per
// institution. It also returns the answers' ids by institution.
func newServiceWithAnswers(t *testing.T, institutions ...string) (service *Service, ids map[string]string) {
	t.Helper()
	logs, err := decisions.Open(t.TempDir(), decisions.Options{Keep: time.Hour, Bytes: 1 << 26, Now: time.Now})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = logs.Close() })
	ids = map[string]string{}
	for i, institution := range institutions {
		ids[institution] = storeAnswer(t, logs, institution, "T-1", i)
	}
	archive := decisions.NewArchive(logs, "n1", func() int64 { return time.Now().UnixMilli() }, func(string) bool { return false })
	return &Service{Env: newEnv(), Archive: archive, Copies: copies.New(newEnv())}, ids
}

// A node can serve several institutions. Each must see only its own stored answers. Here "acme" runs the
// node, and the node also serves "guest". Only nodes of v0.10.0 ask a sibling, and they must take it for down.
func TestInstitutionSeesOnlyItsOwnDecisions(t *testing.T) {
	s, ids := newServiceWithAnswers(t, "acme", "guest")
	for name, c := range map[string]struct {
		caller                                 context.Context
		institution, wantInstitution, wantCode string
	}{
		"the node's own institution":                     {callerContext(t, "acme", identity.RoleMember), "", "acme", ""},
		"an operator":                                    {callerContext(t, "acme", identity.RoleOperator), "", "acme", ""},
		"an institution that the node serves":            {callerContext(t, "guest", identity.RoleMember), "", "guest", ""},
		"another node for itself":                        {callerContext(t, "acme", identity.RoleNode), "", "", "Unavailable"},
		"another node for a served institution":          {callerContext(t, "acme", identity.RoleNode), "guest", "", "Unavailable"},
		"a served institution asks for acme's decisions": {callerContext(t, "guest", identity.RoleMember), "acme", "", "PermissionDenied"},
		"acme asks for a served institution's decisions": {callerContext(t, "acme", identity.RoleMember), "guest", "", "PermissionDenied"},
	} {
		t.Run(name, func(t *testing.T) {
			page, err := s.ListDecisions(c.caller, &apiv1.ListDecisionsRequest{TransactionId: "T-1", Institution: c.institution})
			if c.wantCode != "" {
				if status.Code(err).String() != c.wantCode {
					t.Errorf("ListDecisions: %v", err)
				}
				return
			}
			if err != nil || len(page.Decisions) != 1 || page.Decisions[0].Institution != c.wantInstitution {
				t.Fatalf("%v, %v", page, err)
			}
			for institution, id := range ids {
				d, err := s.GetDecision(c.caller, &apiv1.GetDecisionRequest{Id: id, Institution: c.institution})
				if found := err == nil; found != (institution == c.wantInstitution) || err != nil && status.Code(err) != codes.NotFound {
					t.Errorf("the decision of %s: %v, %v", institution, d, err)
				}
			}
			resp, err := s.ReportOutcomes(c.caller, &apiv1.ReportOutcomesRequest{Institution: c.institution,
				Outcomes: []*apiv1.PaymentOutcome{{TransactionId: "T-1", Result: "approved"}, {DecisionId: ids[c.wantInstitution], Result: "approved"}}})
			if err != nil || resp.Results[0].Decisions != 1 || resp.Results[1].Decisions != 1 {
				t.Errorf("ReportOutcomes: %v, %v", resp, err)
			}
		})
	}
}

// Answers are stored without their derived Chinese texts, so a lookup must add those back.
func TestLookupAddsChineseTexts(t *testing.T) {
	s, ids := newServiceWithAnswers(t, "acme")
	page, err := s.ListDecisions(callerContext(t, "acme", identity.RoleMember), &apiv1.ListDecisionsRequest{TransactionId: "T-1"})
	if err != nil || len(page.Decisions) != 1 || page.Decisions[0].Answer.Reasons[0].Exit.HowZh == "" {
		t.Errorf("ListDecisions: %v, %v", page, err)
	}
	d, err := s.GetDecision(callerContext(t, "acme", identity.RoleMember), &apiv1.GetDecisionRequest{Id: ids["acme"]})
	if err != nil || d.Answer.Reasons[0].Exit.HowZh == "" {
		t.Errorf("GetDecision: %v, %v", d, err)
	}
}

// Earlier releases stored placeholders such as "null" as transaction ids, so many payments share
// them. An outcome with a placeholder must not match those payments.
func TestOutcomeWithAPlaceholderIDMatchesNoPayment(t *testing.T) {
	s, _ := newServiceWithAnswers(t, "acme")
	var outcomes []*apiv1.PaymentOutcome
	for _, transactionID := range []string{"null", "0", "000000000000", "T-1"} {
		outcomes = append(outcomes, &apiv1.PaymentOutcome{TransactionId: transactionID, Result: "confirmed_fraud"})
	}
	resp, err := s.ReportOutcomes(callerContext(t, "acme", identity.RoleMember), &apiv1.ReportOutcomesRequest{Outcomes: outcomes})
	if err != nil || resp.Results[3].Decisions != 1 {
		t.Fatal(resp, err)
	}
	for _, result := range resp.Results[:3] {
		if result.Decisions != 0 || !strings.Contains(result.Error, "specify either the decision id or the transaction id") {
			t.Error(result)
		}
	}
}

func TestDecisionsOffErrorMentionsSetting(t *testing.T) {
	s := &Service{Env: newEnv()}
	_, err := s.ListDecisions(callerContext(t, "acme", identity.RoleMember), &apiv1.ListDecisionsRequest{})
	if status.Code(err) != codes.FailedPrecondition || !strings.Contains(err.Error(), "set decisions.keep") {
		t.Error(err)
	}
	resp, err := s.ReportOutcomes(callerContext(t, "acme", identity.RoleMember), &apiv1.ReportOutcomesRequest{Outcomes: []*apiv1.PaymentOutcome{{TransactionId: "T-1", Result: "approved"}}})
	if err != nil || !strings.Contains(resp.Results[0].Error, "set decisions.keep") {
		t.Error(resp, err)
	}
}
