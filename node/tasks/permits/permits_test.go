package permits

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/ledgertest"
)

// fakeChecks implements [Checks]. For a merchant "ACQUIRER/ADVICE", it returns ADVICE.
type fakeChecks struct{}

func (fakeChecks) StrictestListingAdvice(_ context.Context, req *apiv1.CheckRequest, _ identity.Identity) (risk.Advice, uint64, error) {
	_, advice, _ := strings.Cut(req.Subjects[0].Value, "/")
	strictest, err := risk.ParseAdvice(advice)
	return strictest, 7, err
}

// newService returns a service with three acquirers. The product "app" is granted to 0102 for
// thirty days, refused to 0103, and undecided for 0104.
func newService(t *testing.T) (*Service, *ledgertest.Ledger) {
	t.Helper()
	chain := ledgertest.New(t)
	var err error
	if chain.Store, err = store.Open(t.TempDir(), store.Options{Logger: slog.New(slog.DiscardHandler)}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = chain.Store.Close() })
	chain.CreateNetwork([32]byte{1}) // founds the network
	for i, code := range []string{"0102", "0103", "0104"} {
		chain.Apply(chain.Hub, &risk.SetInstitutionCodes{Change: risk.InstitutionCodes{Version: uint32(i + 1), List: []risk.InstitutionCodeEntry{
			{Kinds: 1 << risk.KindMerchant, Names: []risk.InstitutionName{{Name: code}, {Name: "支行" + code}}}}}}, nil, nil)
	}
	chain.Apply(chain.Hub, &risk.Permits{Changes: []risk.PermitChange{
		{Product: "app", Acquirer: "0102", Act: risk.GrantPermit, Until: chain.At.AddDate(0, 0, 30).UnixMilli()},
		{Product: "app", Acquirer: "0103", Act: risk.RefusePermit, Reason: risk.FraudTooHigh}}}, nil, nil)
	checker, err := check.New(check.Config{})
	if err != nil {
		t.Fatal(err)
	}
	acquirerCodes := &serving.Permits{}
	if err := acquirerCodes.Load(chain.Store); err != nil {
		t.Fatal(err)
	}
	e := &env.Env{Now: func() time.Time { return chain.At }, Caller: func(context.Context) identity.Identity { return identity.Identity{} }}
	return New(e, chain.Store, checker, acquirerCodes, fakeChecks{}), chain
}

func TestMerchantMayUseProductOfItsAcquirer(t *testing.T) {
	s, chain := newService(t)
	checkPermit := func(merchant string) string {
		t.Helper()
		resp, err := s.CheckPermit(t.Context(), &apiv1.CheckPermitRequest{Product: "app", Subject: &apiv1.Subject{Kind: "merchant", Value: merchant}})
		if err != nil {
			t.Fatal(err)
		}
		if resp.Allowed != (resp.Reason == "granted") || resp.Text == "" || resp.TextZh == "" || !resp.Allowed && (resp.WayOut == "" || resp.WayOutZh == "") || resp.Size != 7 {
			t.Errorf("%s: got inconsistent response %v", merchant, resp)
		}
		return resp.Reason
	}
	for merchant, want := range map[string]string{
		"0102/allow": "granted", "0102/step_up": "granted", "0102/deny": "listed", "支行0102/allow": "granted",
		"0103/allow": "refused", "0104/allow": "none", "0199/allow": "unknown_acquirer",
	} {
		if got := checkPermit(merchant); got != want {
			t.Errorf("%s: got %s, want %s", merchant, got, want)
		}
	}
	chain.At = chain.At.AddDate(0, 0, 31)
	if got := checkPermit("0102/allow"); got != "expired" {
		t.Errorf("after expiry: got %s, want expired", got)
	}
}

func TestPermitsAreListedByAcquirerAndProduct(t *testing.T) {
	s, _ := newService(t)
	for acquirer, want := range map[string]int{"": 2, "0103": 1, "支行0103": 1, "0104": 0} {
		resp, err := s.ListPermits(t.Context(), &apiv1.ListPermitsRequest{Product: "app", Acquirer: acquirer})
		if err != nil || len(resp.Permits) != want {
			t.Errorf("%q: got %v, %v; want %d permits", acquirer, resp, err, want)
		}
	}
	if _, err := s.ListPermits(t.Context(), &apiv1.ListPermitsRequest{Product: "apps"}); err == nil || !strings.Contains(err.Error(), `unknown product "apps"; use one of `) {
		t.Errorf("unknown product: got unexpected result %v", err)
	}
}
