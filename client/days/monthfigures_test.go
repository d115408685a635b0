package days

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/internal/clienttest"
	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/figures"
)

// fakeFigureNode serves one day's encrypted payment totals and the hashes in the ledger.
type fakeFigureNode struct {
	profile *client.Profile
	day     *apiv1.ClosedDay
	hashes  map[risk.Hash]bool
}

func (n *fakeFigureNode) Profile() *client.Profile { return n.profile }
func (n *fakeFigureNode) Network(context.Context) (*apiv1.NetworkResponse, error) {
	return &apiv1.NetworkResponse{Protocol: risk.ProtocolVersion}, nil
}

// KeptDays returns the stored days. A day is "closed" once its figures have been submitted.
func (n *fakeFigureNode) KeptDays(_ context.Context, from, to string, _ bool) ([]*apiv1.ClosedDay, error) {
	if n.day.Date < from || n.day.Date > to {
		return nil, nil
	}
	return []*apiv1.ClosedDay{n.day}, nil
}
func (n *fakeFigureNode) DayCommitments(context.Context, string, string) (map[risk.Hash]bool, error) {
	return n.hashes, nil
}

func TestMissingFiguresAreExplained(t *testing.T) {
	profile, _ := clienttest.NewDecryptingProfile(t)
	_, otherPublic := clienttest.NewDecryptingProfile(t)
	sealedDay, err := sealed.SealLongText([]byte("{}"), otherPublic)
	if err != nil {
		t.Fatal(err)
	}
	n := &fakeFigureNode{profile, &apiv1.ClosedDay{Institution: "acme", Date: "2026-03-01", Version: 1, ClosedAtMs: 1, Sealed: sealedDay}, nil}
	for month, want := range map[string]string{"2026-03": "2026-03 has closed days, but your keys cannot decrypt any of them", "2026-04": "2026-04 has no closed days", "2026-05": "2026-05 has not begun; specify 2026-04"} {
		m, err := BuildMonthReport(t.Context(), n, month, time.Date(2026, 4, 2, 0, 0, 0, 0, time.UTC))
		if err == nil {
			err = ExplainEmptyMonth(m)
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", month, err, want)
		}
	}
}

func TestReportMarksDaysWithoutHashInLedger(t *testing.T) {
	profile, public := clienttest.NewDecryptingProfile(t)
	dimensions := figures.Dimensions{Rail: "unionpay", Channel: "app", Scene: "domestic", Currency: "CNY"}
	day := &figures.Day{Date: "2026-03-01", Version: 1, Salt: []byte("0123456789abcdef"), Figures: []figures.Figure{{Dimensions: dimensions, Count: 2, Amount: 300}}} // Words holds the categories
	committedHash := risk.CommitDay(day.CommitmentText())
	for _, c := range []struct {
		name   string
		amount int64
		want   int
	}{{"unchanged day", 300, 0}, {"changed day", 301, 1}} {
		day.Figures[0].Amount = c.amount
		text, err := json.Marshal(day)
		if err != nil {
			t.Fatal(err)
		}
		sealedDay, err := sealed.SealLongText(text, public)
		if err != nil {
			t.Fatal(err)
		}
		n := &fakeFigureNode{profile, &apiv1.ClosedDay{Institution: "acme", Date: day.Date, Version: 1, ClosedAtMs: 1, Sealed: sealedDay}, map[risk.Hash]bool{committedHash: true}}
		m, err := BuildMonthReport(t.Context(), n, "2026-03", time.Date(2026, 4, 2, 0, 0, 0, 0, time.UTC))
		if err != nil || len(m.Uncommitted) != c.want || len(m.Institutions) != 1 {
			t.Errorf("%s: %+v (%v), want %d uncommitted days", c.name, m, err, c.want)
		}
	}
}
