package client_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/risk"
)

// nightlyImport is the result of an import, with the rejected rows and the exceptions that it set.
// An exception is the institution's own advice for a subject. Both slices are sorted.
type nightlyImport struct {
	client.ImportResult
	rejects, exceptions []string
	err                 error
}

// importNightly imports rows, lifts the listings that are no longer among them, and records the
// exceptions that the import sets. With a comparer, unchanged listings are only extended. If
// comparer is nil, every record is sent in full.
func importNightly(t *testing.T, n *fakeNetwork, comparer client.ReportComparer, rows []string) (got nightlyImport) {
	t.Helper()
	report := client.NewReport(0, time.Now())
	reader, err := report.OpenRows(strings.NewReader("device,email,level,expires\n"+strings.Join(rows, "\n")), time.Now(), client.RowOptions{Format: client.FormatCSV})
	if err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	exceptions := map[string]int64{}
	// The field Standing supplies the current listings. The field Sync makes the import lift
	// listings that are not in the rows, and the field Anyway lets the list shrink by more than half.
	im := &client.Importer{Template: report, Keys: testKeyring(t, 1), To: n.author(), Comparer: comparer, Reporter: n.reporter, InFlight: 1,
		Cases: true, Source: "nightly", Standing: n, Sync: true, Anyway: true,
		Reject: func(r client.Reject) error {
			got.rejects = append(got.rejects, fmt.Sprint(r))
			return nil
		},
		Own: &client.OwnExceptions{Advice: risk.Deny, To: func(_ context.Context, list []*apiv1.Override) (int, error) {
			mu.Lock()
			defer mu.Unlock()
			for _, o := range list {
				exceptions[fmt.Sprintf("%s %x %s", o.Kind, o.Tokens[0].Token, o.Comment)] = o.ExpiresAtMs
			}
			return len(list), nil
		}}}
	got.ImportResult, got.err = im.Run(t.Context(), reader)
	for subject, expiry := range exceptions {
		got.exceptions = append(got.exceptions, fmt.Sprint(subject, " ", expiry))
	}
	slices.Sort(got.rejects)
	slices.Sort(got.exceptions)
	return got
}

func (i nightlyImport) counts() string {
	return fmt.Sprintf("read %d accepted %d unchanged %d revised %d extended %d rejected %d lifted %d suspended %d exceptions %d, %v",
		i.Read, i.Accepted, i.Unchanged, i.Revised, i.Extended, i.Rejected, i.Lifted, i.Suspended, i.Own, i.err)
}

func deviceRow(number int) string { return fmt.Sprintf("device-%d,,,", number) }

func makeRows(count int, row func(int) string) (rows []string) {
	for i := range count {
		rows = append(rows, row(i))
	}
	return rows
}

// changeListing lifts or suspends a listing, ignoring refusals.
func (n *fakeNetwork) changeListing(t *testing.T, op risk.ItemOp, reason risk.LiftReason, id risk.ListingID) {
	t.Helper()
	body := risk.NewBody(nil)
	if _, err := n.author().Do(t.Context(), &risk.Listings{}, []risk.Item{{Op: op, Target: id, Reason: reason, Commitment: body.Commit()}}, []risk.Body{body}); err != nil {
		t.Fatal(err)
	}
}

type comparerFunc func(context.Context, *risk.Comparison) (risk.ComparisonResult, error)

func (f comparerFunc) CompareReports(ctx context.Context, c *risk.Comparison) (risk.ComparisonResult, error) {
	return f(ctx, c)
}

func (n *fakeNetwork) comparer() client.ReportComparer { return comparerFunc(n.compareReports) }

func TestListingChangedAfterComparisonIsResent(t *testing.T) {
	withFakeClock(t, func(t *testing.T) {
		n, rows := newNetwork(t), makeRows(600, deviceRow)
		firstLeaf := importNightly(t, n, n.comparer(), rows).From
		time.Sleep(day)
		got := importNightly(t, n, comparerFunc(func(ctx context.Context, c *risk.Comparison) (risk.ComparisonResult, error) {
			result, err := n.compareReports(ctx, c)
			if len(c.Items) == risk.MaxItems {
				n.changeListing(t, risk.ItemLift, risk.LiftWithdrawn, risk.ListingID{Leaf: firstLeaf, Item: 3})
				n.changeListing(t, risk.ItemLift, risk.LiftWrongReport, risk.ListingID{Leaf: firstLeaf, Item: 5})
				n.changeListing(t, risk.ItemSuspend, 0, risk.ListingID{Leaf: firstLeaf, Item: 7})
			}
			return result, err
		}), rows)
		want := "read 600 accepted 1 unchanged 0 revised 0 extended 598 rejected 1 lifted 0 suspended 1 exceptions 599, <nil>"
		if got.counts() != want || len(got.rejects) != 1 || !strings.HasPrefix(got.rejects[0], "{7 ") || !strings.Contains(got.rejects[0], rows[5]) {
			t.Errorf("got %s and the rejected rows %q; want %s and one rejected row that quotes line 7", got.counts(), got.rejects, want)
		}
	})
}

func TestImportSendsReportsIfItCannotExtend(t *testing.T) {
	for _, c := range []struct {
		name                                string
		records                             int
		isNodeOlder, isRefused, hasNoTmpDir bool
	}{
		{name: "a short list", records: risk.MaxItems - 1},
		{name: "the node cannot compare", records: 600, isNodeOlder: true},
		{name: "the network refuses the extension", records: 600, isRefused: true},
		{name: "no temporary file can be made", records: 600, hasNoTmpDir: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.hasNoTmpDir {
				t.Setenv("TMPDIR", filepath.Join(t.TempDir(), "missing"))
			}
			withFakeClock(t, func(t *testing.T) {
				n, rows := newNetwork(t), makeRows(c.records, deviceRow)
				importNightly(t, n, n.comparer(), rows)
				time.Sleep(day)
				bytesBefore := n.leafBytes
				comparer := comparerFunc(func(ctx context.Context, comparison *risk.Comparison) (risk.ComparisonResult, error) {
					if c.isNodeOlder {
						return risk.ComparisonResult{}, errors.New("unknown method")
					}
					result, err := n.compareReports(ctx, comparison)
					if c.isRefused {
						result.Size += 100 // as after a restore from a backup
					}
					return result, err
				})
				if got := importNightly(t, n, comparer, rows); got.err != nil || got.Extended != c.records || n.leafBytes-bytesBefore < 84*c.records {
					t.Errorf("%s, with %d ledger bytes; want a report for each record", got.counts(), n.leafBytes-bytesBefore)
				}
			})
		})
	}
}

func TestUnchangedRecordsAfterManyNewRecordsAreExtended(t *testing.T) {
	withFakeClock(t, func(t *testing.T) {
		const old, added = 16 * risk.MaxItems, 14 * risk.MaxItems
		n, rows := newNetwork(t), makeRows(added+old, deviceRow)
		importNightly(t, n, nil, rows[added:])
		time.Sleep(day)
		bytesBefore := n.leafBytes
		got := importNightly(t, n, n.comparer(), rows)
		if bytes := n.leafBytes - bytesBefore; got.err != nil || got.Extended != old || got.Accepted != added || bytes > 75*added+85*old/2 {
			t.Errorf("%s, with %d ledger bytes; want reports for less than half of the old records", got.counts(), bytes)
		}
	})
}

func TestFailedExtensionAbortsImport(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	withFakeClock(t, func(t *testing.T) {
		n, rows := newNetwork(t), makeRows(600, deviceRow)
		importNightly(t, n, n.comparer(), rows)
		time.Sleep(day)
		failure := errors.New("the node has failed")
		n.fail = func(int) error { return failure }
		got := importNightly(t, n, n.comparer(), rows)
		if files, err := os.ReadDir(dir); !errors.Is(got.err, failure) || got.Extended+got.Lifted > 0 || len(files) > 0 || err != nil {
			t.Errorf("%s; the temporary files are %v, %v", got.counts(), files, err)
		}
		n.fail = nil
		if got := importNightly(t, n, n.comparer(), rows); got.err != nil || got.Extended != len(rows) {
			t.Errorf("the same import again: %s", got.counts())
		}
	})
}

func TestRepublishExtendsSurvivingListings(t *testing.T) {
	withFakeClock(t, func(t *testing.T) {
		n := newNetwork(t)
		survivor := risk.ListingID{Leaf: importNightly(t, n, nil, makeRows(1, deviceRow)).From}
		time.Sleep(day)
		now, lostLeaf := time.Now().UnixMilli(), n.leaves
		p := &risk.Extend{Size: lostLeaf + 1, Time: now, Expiry: now + 60*day.Milliseconds(), SourceDate: now, Listings: []risk.ListingID{survivor, {Leaf: lostLeaf}}}
		signed, err := n.author().Sign(p, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		got, err := admin.Republish(t.Context(), n.author(), []admin.LostCommand{{Leaf: lostLeaf, Signed: signed}})
		l, loadErr := risk.LoadListing(n, survivor)
		if err != nil || loadErr != nil || got != (admin.RepublishResult{Accepted: 1, NotSendable: 1}) || l.Item.Expiry != p.Expiry {
			t.Errorf("%+v, %v; the listing is %+v, %v", got, err, l, loadErr)
		}
	})
}
