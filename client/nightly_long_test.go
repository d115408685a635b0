//go:build guides

package client_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

func deviceAndEmailRow(number int) string {
	return fmt.Sprintf("device-%d,person%[1]d@fraud.example.com,,", number)
}

// describeListings returns sorted descriptions of all listings, and the ID for each. The
// descriptions omit IDs, which depend on command order.
func (n *fakeNetwork) describeListings(t *testing.T) (descriptions []string, ids map[string]risk.ListingID) {
	t.Helper()
	ids = map[string]risk.ListingID{}
	for key, id := range n.links {
		l, err := risk.LoadListing(n, id)
		if err != nil {
			t.Fatal(err)
		}
		var members []string
		for i := 0; l.Case != nil && i < len(l.Case.Members); i++ {
			member, err := risk.LoadListing(n, l.Case.Members[i].Listing)
			if err != nil {
				t.Fatal(err)
			}
			members = append(members, fmt.Sprintf("%x", n.bodies[member.Rev].Data))
		}
		slices.Sort(members)
		text := fmt.Sprintf("%x %s level %d until %d source %d changed %d revisions %d %x %x", key.Token, l.State, l.Item.Level,
			l.Item.Expiry, l.Item.SourceDate, l.ChangedAt, l.Revisions, n.bodies[l.Rev].Data, members)
		descriptions, ids[text] = append(descriptions, text), id
	}
	slices.Sort(descriptions)
	return descriptions, ids
}

func TestNightlyImportAddsLittleToTheLedger(t *testing.T) {
	const records, nights = 3000, 3
	for _, c := range []struct {
		name     string
		row      func(int) string
		replaced int     // records replaced each night
		limit    float64 // maximum bytes per record and night
	}{
		{"unchanged", deviceRow, 0, 1},
		{"cases of two identifiers", deviceAndEmailRow, 0, 2},
		{"one in a hundred is replaced", deviceRow, records / 100, 2.7},
	} {
		t.Run(c.name, func(t *testing.T) {
			withFakeClock(t, func(t *testing.T) {
				n, rows, random := newNetwork(t), makeRows(records, c.row), rand.New(rand.NewPCG(1, 2))
				importNightly(t, n, n.comparer(), rows)
				bytesBefore := n.leafBytes
				for night := 1; night <= nights; night++ {
					time.Sleep(day)
					for i := range c.replaced {
						rows[i] = c.row(night*records + i)
					}
					random.Shuffle(records, func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
					if got := importNightly(t, n, n.comparer(), rows); got.err != nil || got.Extended != records-c.replaced || got.Accepted != c.replaced || got.Lifted != c.replaced {
						t.Fatalf("night %d: %s", night, got.counts())
					}
				}
				bytes := float64(n.leafBytes-bytesBefore) / records / nights
				t.Logf("%.2f bytes for each record and night: %.2f GB a year for a million records", bytes, bytes*365/1000)
				if bytes > c.limit {
					t.Errorf("the ledger grows by %.2f bytes for each record and night, want at most %.1f", bytes, c.limit)
				}
			})
		})
	}
}

// randomRow draws from a small set of subjects, so that records repeat, conflict and overlap.
func randomRow(random *rand.Rand) string {
	device, email := fmt.Sprint("device-", random.IntN(1500)), fmt.Sprintf("person%d@fraud.example.com", random.IntN(600))
	switch random.IntN(10) {
	case 0, 1, 2, 3, 4:
		email = ""
	case 5:
		device = ""
	}
	level, expires := []string{"1", "9"}, []string{"2d", "90d"}
	pick := func(values []string) string { return append(values, "")[min(random.IntN(30), len(values))] }
	return strings.Join([]string{device, email, pick(level), pick(expires)}, ",")
}

func TestExtendingMatchesResending(t *testing.T) {
	for seed := range uint64(3) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			if seed == 1 {
				client.LimitWaitingItems(t, 300)
			}
			withFakeClock(t, func(t *testing.T) { compareRandomNights(t, rand.New(rand.NewPCG(seed, 1)), seed > 0) })
		})
	}
}

func compareRandomNights(t *testing.T, random *rand.Rand, hasLongFile bool) {
	withComparer, withoutComparer := newNetwork(t), newNetwork(t)
	rows := makeRows(700, func(int) string { return randomRow(random) })
	if hasLongFile { // long enough that commands are sent before the file ends
		rows = append(rows, makeRows(2200, func(i int) string { return deviceRow(2000 + i) })...)
	}
	for night := range 6 {
		time.Sleep([]time.Duration{time.Hour, day, day, 3 * day}[random.IntN(4)])
		for range 30 {
			rows[random.IntN(len(rows))] = randomRow(random)
		}
		if night%2 == 0 {
			random.Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
		}
		got, want := importNightly(t, withComparer, withComparer.comparer(), rows), importNightly(t, withoutComparer, nil, rows)
		if got.counts() != want.counts() || !slices.Equal(got.rejects, want.rejects) || !slices.Equal(got.exceptions, want.exceptions) {
			t.Fatalf("night %d: the counts, the rejects or the exceptions differ:\n got %s\nwant %s", night, got.counts(), want.counts())
		}
		gotListings, gotIDs := withComparer.describeListings(t)
		wantListings, wantIDs := withoutComparer.describeListings(t)
		if !slices.Equal(gotListings, wantListings) {
			t.Fatalf("night %d: the listings differ", night)
		}
		time.Sleep(time.Minute)
		for range 10 {
			listing, op := gotListings[random.IntN(len(gotListings))], []risk.ItemOp{risk.ItemSuspend, risk.ItemLift}[random.IntN(2)]
			reason := []risk.LiftReason{risk.LiftWithdrawn, risk.LiftWrongReport, risk.LiftKeepingCase}[random.IntN(3)]
			withComparer.changeListing(t, op, reason, gotIDs[listing])
			withoutComparer.changeListing(t, op, reason, wantIDs[listing])
		}
	}
	if withComparer.leafBytes > withoutComparer.leafBytes*9/10 {
		t.Errorf("the ledgers have %d and %d bytes, so too few listings were extended", withComparer.leafBytes, withoutComparer.leafBytes)
	}
}
