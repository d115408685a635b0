//go:build guides

package main

import (
	"bytes"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/days"
	"github.com/risknet/risknet/jobs/backtest/simulation"
	"github.com/risknet/risknet/risk"
)

// fakeHubNode stores all members' daily payment totals (closed days) in memory.
type fakeHubNode struct {
	profile *client.Profile
	keys    map[string][]byte
	days    *[]*apiv1.ClosedDay
}

func (n fakeHubNode) SealingKeys(context.Context, ...risk.ListingID) (map[string][]byte, []string, error) {
	return n.keys, nil, nil
}

func (n fakeHubNode) Network(context.Context) (*apiv1.NetworkResponse, error) {
	return &apiv1.NetworkResponse{Hub: "hub"}, nil
}

func (n fakeHubNode) Profile() *client.Profile { return n.profile }

func (n fakeHubNode) Institutions(context.Context) ([]*apiv1.Institution, error) { return nil, nil }

// KeptDays returns the stored daily totals in a range of dates.
func (n fakeHubNode) KeptDays(_ context.Context, from, to string, ownOnly bool) ([]*apiv1.ClosedDay, error) {
	return slices.DeleteFunc(slices.Clone(*n.days), func(d *apiv1.ClosedDay) bool {
		return d.Date < from || d.Date > to || ownOnly && d.Institution != n.profile.Institution
	}), nil
}

// KeepDays stores the institution's daily totals.
func (n fakeHubNode) KeepDays(_ context.Context, days []*apiv1.ClosedDay) error {
	for _, day := range days {
		day.Institution = n.profile.Institution
	}
	*n.days = append(*n.days, days...)
	return nil
}

// Ten institutions report daily totals for a simulated month of at least a million payments. Their
// files include duplicate and declined payments.
func TestHubMonthReportSumsAllMembers(t *testing.T) {
	world := simulation.DefaultWorld()
	world.Customers, world.Terminals, world.Days, world.Start, world.Radius = 18_000, 400, 31, time.Date(2026, 12, 1, 0, 0, 0, 0, time.Local), 30
	payments := simulation.Generator{World: world}.Generate()
	if len(payments) < 1_000_000 {
		t.Fatalf("got %d payments, want at least a million", len(payments))
	}
	const institutions = 10
	rails := []string{"unionpay", "netsunion", "ecny"}
	var (
		files         [institutions]bytes.Buffer
		wantAmounts   = map[string]int64{}
		approvedCount int64
	)
	for i := range files {
		files[i].WriteString("transaction_id,time,amount,rail,result\n")
	}
	for i, p := range payments {
		rail, result, copies := rails[i%3], "approved", 1+i%97/96 // every 97th payment appears twice
		if i%50 == 7 {
			result = "declined"
		} else {
			wantAmounts[rail] += p.Amount
			approvedCount++
		}
		for range copies {
			fmt.Fprintf(&files[p.Customer%institutions], "T%d,%d,%d,%s,%s\n", i, p.At, p.Amount, rail, result)
		}
	}

	closedDays, keys := []*apiv1.ClosedDay{}, map[string][]byte{}
	newNode := func(name string) fakeHubNode {
		file := filepath.Join(t.TempDir(), name)
		public, err := client.NewSealingKey(file)
		if err != nil {
			t.Fatal(err)
		}
		keys[name] = public
		return fakeHubNode{&client.Profile{Institution: name, Reporter: name, SealingKeys: []string{file}}, keys, &closedDays}
	}
	hub, now := newNode("hub"), time.Date(2027, 1, 1, 8, 0, 0, 0, time.Local)
	for i := range files {
		// Several means that several files may overlap, so every payment needs an id.
		settlement := &days.SettlementReader{Currency: "CNY", Several: true, Reject: func(line int, err error) { t.Fatalf("line %d: %v", line, err) }}
		rows, err := client.NewRowReader(&files[i], days.SettlementRowOptions(client.RowOptions{Format: client.FormatCSV}))
		if err == nil {
			err = settlement.ReadPayments(rows)
		}
		if err == nil {
			_, err = days.CloseDays(t.Context(), newNode("member-"+strconv.Itoa(i)), settlement.Book.Days(), false, now)
		}
		if err != nil {
			t.Fatal(err)
		}
	}

	month, err := days.BuildMonthReport(t.Context(), hub, "2026-12", now)
	if err != nil {
		t.Fatal(err)
	}
	// month.Closed is a number of days. month.Unread lists the days that could not be decrypted.
	if len(month.Institutions) != institutions || month.Closed != 31 || len(month.Missing)+len(month.Unread) > 0 || month.All[0].Count != approvedCount {
		t.Errorf("%d institutions closed %d days with %d payments, want %d; missing %v", len(month.Institutions), month.Closed, month.All[0].Count, approvedCount, month.Missing)
	}
	for _, sum := range month.Rails {
		if sum.Amount != wantAmounts[sum.Of] { // Of is the name of the rail
			t.Errorf("%s: %d fen, want %d", sum.Of, sum.Amount, wantAmounts[sum.Of])
		}
	}
}

func (fakeHubNode) ComplaintRefusals(context.Context, ...risk.ListingID) ([]string, error) {
	return nil, nil
}

// DayCommitments returns the hashes of the stored days, as if each member had written them to the ledger.
func (n fakeHubNode) DayCommitments(ctx context.Context, from, to string) (map[risk.Hash]bool, error) {
	closed, err := n.KeptDays(ctx, from, to, false)
	if err != nil {
		return nil, err
	}
	closedDays, _, err := days.DecryptDays(n.profile, closed)
	hashes := map[risk.Hash]bool{}
	for i := range closedDays {
		hashes[risk.CommitDay(closedDays[i].CommitmentText())] = true
	}
	return hashes, err
}
