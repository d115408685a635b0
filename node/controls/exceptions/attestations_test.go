package exceptions

import (
	"context"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/risk"
)

// fakePayers derives a fake token (identifier hash) from each subject's value.
type fakePayers struct{}

func (fakePayers) Payer(_ identity.Identity, subjects []*apiv1.Subject) (payer []check.Subject, err error) {
	for _, s := range subjects {
		kind, err := risk.ParseKind(s.Kind)
		if err != nil {
			return nil, err
		}
		subject := check.Subject{Kind: kind, Role: risk.RolePayer}
		if s.Value != "unknown" {
			// Asked lists the tokens that a check looks up.
			subject.Asked = []risk.TokenLookup{{Kind: kind, Epoch: 1, Token: risk.Token([]byte((s.Value + strings.Repeat(" ", 16))[:16]))}}
		}
		payer = append(payer, subject)
	}
	return payer, nil
}

func TestIdentityCheckNeedsPayerAndDevice(t *testing.T) {
	node := newTestNode(t)
	node.identities.payers = fakePayers{}
	node.env.Caller = func(context.Context) identity.Identity { return node.env.Identity }
	phone, device := &apiv1.Subject{Kind: "phone", Value: "1"}, &apiv1.Subject{Kind: "device", Value: "2"}
	payerAndDevice := []*apiv1.Subject{phone, device}
	for _, c := range []struct {
		name        string
		req         *apiv1.IdentityCheck
		wantChanged bool
		wantError   string
	}{
		{"no device", &apiv1.IdentityCheck{Result: "passed", TransactionId: "T-1", Subjects: payerAndDevice[:1]}, false, "subjects: no device was specified"},
		{"no payer", &apiv1.IdentityCheck{Result: "passed", TransactionId: "T-1", Subjects: payerAndDevice[1:]}, false, "subjects: no payer was specified"},
		{"a placeholder", &apiv1.IdentityCheck{Result: "passed", TransactionId: "T-1", Subjects: []*apiv1.Subject{phone, {Kind: "device", Value: "unknown"}}}, false, "is a placeholder"},
		{"no id", &apiv1.IdentityCheck{Result: "passed", Subjects: payerAndDevice}, false, "transaction_id: "},
		{"a placeholder id", &apiv1.IdentityCheck{Result: "passed", TransactionId: "null", Subjects: payerAndDevice}, false, "transaction_id: "},
		{"no result", &apiv1.IdentityCheck{Subjects: payerAndDevice}, false, "result: "},
		{"more than a day", &apiv1.IdentityCheck{Result: "passed", TransactionId: "T-1", Subjects: payerAndDevice, ValidMs: 25 * 3_600_000}, false, "valid_ms: "},
		{"a failure without an earlier success", &apiv1.IdentityCheck{Result: "failed", Subjects: payerAndDevice}, false, ""},
		{"a successful identity check", &apiv1.IdentityCheck{Result: "passed", TransactionId: "T-1", Subjects: payerAndDevice, ValidMs: 3_600_000}, true, ""},
		{"a failed identity check after a successful one", &apiv1.IdentityCheck{Result: "failed", Subjects: payerAndDevice}, true, ""},
	} {
		response, err := node.identities.AddIdentityCheck(t.Context(), c.req)
		if c.wantError != "" {
			if status.Code(err) != codes.InvalidArgument || !strings.Contains(err.Error(), c.wantError) {
				t.Errorf("%s: got %v, want %q", c.name, err, c.wantError)
			}
			continue
		}
		if err != nil || response.Changed != c.wantChanged {
			t.Errorf("%s: got unexpected result %v, %v", c.name, response, err)
		}
		if want := node.now.Add(time.Hour).UnixMilli(); c.req.Result == "passed" && response.GetExpiresAtMs() != want {
			t.Errorf("%s: valid until %d, want %d", c.name, response.GetExpiresAtMs(), want)
		}
	}
}
