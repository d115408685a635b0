package client_test

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// testSource is a file that an institution imports several times.
type testSource struct {
	t           *testing.T
	n           *fakeNetwork
	kind        risk.Kind
	options     client.RowOptions
	fieldValues []string // alternating field names and values
	keys        *client.Keyring
	importer    client.Importer

	fileModTime time.Time // modification time of the file
	anybody     bool      // permits values that many people share, like --anybody
}

func newSource(t *testing.T, n *fakeNetwork, kind risk.Kind, fieldValues ...string) *testSource {
	return &testSource{t: t, n: n, kind: kind, options: client.RowOptions{Format: client.FormatValues}, fieldValues: fieldValues, keys: testKeyring(t, 1),
		importer: client.Importer{Standing: n, Past: n, Reporter: n.reporter, To: n.author()}, fileModTime: time.UnixMilli(1000)}
}

// useDatedCSV makes the source a CSV file with dates of listing.
func (s *testSource) useDatedCSV() *testSource {
	s.options = client.RowOptions{Format: client.FormatCSV, Columns: columns("value=value", "from=listed", "until=delisted")}
	return s
}

func (s *testSource) importList(text string) importOutcome {
	s.t.Helper()
	report := client.NewReport(s.kind, time.Now())
	report.Anybody = s.anybody
	for i := 0; i < len(s.fieldValues); i += 2 {
		if err := report.Set(s.fieldValues[i], s.fieldValues[i+1]); err != nil {
			s.t.Fatal(err)
		}
	}
	rows, err := report.OpenRows(strings.NewReader(text), s.fileModTime, s.options)
	if err != nil {
		s.t.Fatal(err)
	}
	im := s.importer
	im.Template, im.Keys = report, s.keys
	var got importOutcome
	got.ImportResult, got.err = im.Run(s.t.Context(), rows)
	return got
}

func (s *testSource) syncList(text string) importOutcome {
	s.t.Helper()
	s.importer.Sync = true
	return s.importList(text)
}

// A listing that was imported with --anybody stays if a later import lacks that flag.
func TestSyncKeepsListingOfRejectedLine(t *testing.T) {
	n := newNetwork(t)
	s := newSource(t, n, risk.KindDomain)
	s.anybody = true
	s.importList("com.cn\nshop.example\n")
	s.anybody = false
	if got := s.syncList("com.cn\nshop.example\n"); got.err != nil || got.Rejected != 1 || got.Lifted != 0 || len(n.currentListings(t)) != 2 {
		t.Errorf("%s lifted %d, %d are current (%v)", got.counts(), got.Lifted, len(n.currentListings(t)), got.err)
	}
}

// A sync lifts (ends) the listings that are no longer in the file.
func TestSyncLiftsListingsMissingFromFile(t *testing.T) {
	n := newNetwork(t)
	s := newSource(t, n, risk.KindDevice)
	s.importList("a\nb\nc\nd\n")
	got := s.syncList("b\nc\nd\ne\n")
	if got.err != nil || got.Accepted != 1 || got.Unchanged != 3 || got.Lifted != 1 || len(n.currentListings(t)) != 4 {
		t.Fatalf("%s lifted %d, %d are current (%v)", got.counts(), got.Lifted, len(n.currentListings(t)), got.err)
	}
	if got.Size != n.leaves {
		t.Errorf("got ledger size %d, want %d including the lift command", got.Size, n.leaves)
	}
	if again := s.syncList("b\nc\nd\ne\n"); again.Lifted != 0 || again.Unchanged != 4 {
		t.Errorf("again: %s lifted %d", again.counts(), again.Lifted)
	}
	if back := s.syncList("a\nb\nc\nd\ne\n"); back.Accepted != 1 || back.Lifted != 0 {
		t.Errorf("a subject that comes back: %s lifted %d", back.counts(), back.Lifted)
	}
}

func TestSyncKeepsListingsOfOtherSources(t *testing.T) {
	for _, c := range []struct {
		name   string
		kind   risk.Kind
		set    []string
		lifted int
	}{
		{"the same source", risk.KindDevice, []string{"origin", "copy:feed", "code", "7"}, 1},
		{"another origin", risk.KindDevice, []string{"origin", "copy:other", "code", "7"}, 0},
		{"the same name of an authority", risk.KindDevice, []string{"origin", "authority:feed", "code", "7"}, 0},
		{"its own cases", risk.KindDevice, []string{"code", "7"}, 0},
		{"another code", risk.KindDevice, []string{"origin", "copy:feed", "code", "8"}, 0},
		{"another list", risk.KindDevice, []string{"origin", "copy:feed", "code", "7", "list", "watch"}, 0},
		{"another kind", risk.KindMiniProgram, []string{"origin", "copy:feed", "code", "7"}, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := newNetwork(t)
			newSource(t, n, c.kind, c.set...).importList("left\n")
			got := newSource(t, n, risk.KindDevice, "origin", "copy:feed", "code", "7").syncList("right\n")
			if got.err != nil || got.Lifted != c.lifted {
				t.Errorf("lifted %d (%v), want %d", got.Lifted, got.err, c.lifted)
			}
		})
	}
	n := newNetwork(t)
	newSource(t, n, risk.KindDevice).importList("left\n")
	other := newSource(t, n, risk.KindDevice)
	other.importer.Reporter = risk.ID{9}
	if got := other.syncList("right\n"); got.err != nil || got.Lifted != 0 {
		t.Errorf("another institution's: lifted %d (%v)", got.Lifted, got.err)
	}
}

func TestAFileThatShrankByMoreThanHalfLiftsNothing(t *testing.T) {
	n := newNetwork(t)
	s := newSource(t, n, risk.KindDevice)
	s.importList(numberedLines(10))
	for _, few := range []int{0, 4} {
		got := s.syncList(numberedLines(few))
		shrunk, ok := errors.AsType[*client.ShrunkError](got.err)
		if !ok || shrunk.Held != few || shrunk.Stood != 10 || shrunk.Dropped != 10-few || got.Lifted != 0 || len(n.currentListings(t)) != 10 {
			t.Fatalf("%d of 10: lifted %d, %d are current (%v)", few, got.Lifted, len(n.currentListings(t)), got.err)
		}
	}
	if got := s.syncList(numberedLines(5)); got.err != nil || got.Lifted != 5 {
		t.Errorf("5 of 10: lifted %d (%v)", got.Lifted, got.err)
	}
	s.importer.Anyway = true
	if got := s.syncList(numberedLines(1)); got.err != nil || got.Lifted != 4 || len(n.currentListings(t)) != 1 {
		t.Errorf("1 of 5, with Anyway set: lifted %d (%v)", got.Lifted, got.err)
	}
}

func TestHeldBackSyncChangesNothingHoweverOftenItRuns(t *testing.T) {
	client.LimitHeldCommands(t, 1)
	for _, added := range []int{30, 3*risk.MaxItems + 1} { // the longer file waits in a temporary file
		n := newNetwork(t)
		s := newSource(t, n, risk.KindDevice)
		s.importList(numberedLines(100))
		sent := len(n.sent)
		file := strings.ReplaceAll(numberedLines(added), "device", "new") + numberedLines(40)
		for run := 1; run <= 2; run++ {
			got := s.syncList(file)
			shrunk, ok := errors.AsType[*client.ShrunkError](got.err)
			if !ok || shrunk.Waiting != added || shrunk.Dropped != 60 || len(n.sent) != sent {
				t.Fatalf("run %d with %d new records: sent %d commands (%v)", run, added, len(n.sent)-sent, got.err)
			}
		}
		s.importer.Anyway = true
		if got := s.syncList(file); got.err != nil || got.Accepted != added || got.Unchanged != 40 || got.Lifted != 60 {
			t.Errorf("confirmed, with %d new records: %s lifted %d (%v)", added, got.counts(), got.Lifted, got.err)
		}
	}
}

// The check for a shrunken file compares with the listings from before the import, without the new ones.
func TestSyncMayReplaceAllEntriesOfCopiedList(t *testing.T) {
	n := newNetwork(t)
	s := newSource(t, n, risk.KindDevice, "origin", "copy:feed")
	s.importList(numberedLines(10))
	if got := s.syncList("p\nq\nr\ns\nt\n"); got.err != nil || got.Accepted != 5 || got.Lifted != 10 {
		t.Errorf("5 others in the place of 10: %s lifted %d (%v)", got.counts(), got.Lifted, got.err)
	}
}

// A list with a fixed term loses its oldest rows every night. Another list's rows are many, or no longer renewed.
func TestSyncLiftsTheOldestRowsOfItsOwnList(t *testing.T) {
	for _, test := range []struct {
		oldest, lifted int
		isRenewed      bool
	}{{5, 5, true}, {5, 0, false}, {20, 0, true}} {
		n := newNetwork(t)
		s := newSource(t, n, risk.KindDevice)
		oldest, newer := numberedLines(test.oldest), strings.ReplaceAll(numberedLines(30), "device", "new")
		s.importList(oldest)
		awaitLaterStamp(t)
		s.importList(newer)
		awaitLaterStamp(t)
		if s.fileModTime = time.Now(); test.isRenewed {
			s.importList(oldest + newer)
		}
		if got := s.syncList(newer); (got.err == nil) != (test.lifted > 0) || got.Lifted != test.lifted {
			t.Errorf("%+v: lifted %d (%v)", test, got.Lifted, got.err)
		}
	}
}

// Two teams of one institution each have a list. If the lists have no names, a sync can tell them
// apart only because they share no subject.
func TestSyncOfAnotherTeamsListLiftsNothing(t *testing.T) {
	n := newNetwork(t)
	newSource(t, n, risk.KindDevice).syncList(numberedLines(10))
	second := newSource(t, n, risk.KindDevice)
	second.importer.Anyway = true
	got := second.syncList("p\nq\nr\ns\nt\n")
	shrunk, ok := errors.AsType[*client.ShrunkError](got.err)
	if !ok || !shrunk.Other || shrunk.Stood != 10 || shrunk.Waiting != 5 || got.Lifted != 0 || len(n.currentListings(t)) != 10 {
		t.Fatalf("%s lifted %d, %d are current (%v)", got.counts(), got.Lifted, len(n.currentListings(t)), got.err)
	}
	if got := second.syncList(""); got.err != nil || got.Lifted != 10 {
		t.Errorf("an empty file, with Anyway set: lifted %d (%v)", got.Lifted, got.err)
	}
	for _, team := range []string{"own:a", "own:b"} {
		if got := newSource(t, n, risk.KindDevice, "origin", team).syncList("shared\n" + team + "\n"); got.err != nil || got.Accepted != 2 || got.Lifted != 0 {
			t.Errorf("%s: %s lifted %d (%v)", team, got.counts(), got.Lifted, got.err)
		}
	}
	a := newSource(t, n, risk.KindDevice, "origin", "own:a")
	if got := a.syncList("own:a\n"); got.err != nil || got.Lifted != 1 || len(n.currentListings(t)) != 3 {
		t.Errorf("one team removes a subject that both teams listed: lifted %d, %d subjects are listed (%v)", got.Lifted, len(n.currentListings(t)), got.err)
	}
}

func TestADryRunSaysWhatSyncWouldLift(t *testing.T) {
	n := newNetwork(t)
	s := newSource(t, n, risk.KindDevice)
	s.importList(numberedLines(10))
	sent := len(n.sent)
	s.importer.To = nil
	got := s.syncList(numberedLines(3))
	if got.err != nil || got.Lifted != 7 || len(n.sent) != sent || len(n.currentListings(t)) != 10 {
		t.Errorf("would lift %d (%v); %d commands sent", got.Lifted, got.err, len(n.sent)-sent)
	}
}

func TestDryRunPredictsShrunkError(t *testing.T) {
	for name, c := range map[string]struct {
		origin, file           string
		isConfirmed, isRefused bool
	}{
		"half of the list":                    {origin: "own", file: numberedLines(5)},
		"less than half":                      {origin: "own", file: numberedLines(4), isRefused: true},
		"less than half, confirmed":           {origin: "own", file: numberedLines(4), isConfirmed: true},
		"less than half, and new entries":     {origin: "own", file: numberedLines(4) + "p\nq\nr\n", isRefused: true},
		"an empty file":                       {origin: "own", isRefused: true},
		"another list, confirmed":             {origin: "own", file: "p\nq\nr\ns\nt\n", isConfirmed: true, isRefused: true},
		"a public list with only new entries": {origin: "copy:feed", file: "p\nq\nr\ns\nt\n"},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNetwork(t)
			s := newSource(t, n, risk.KindDevice, "origin", c.origin)
			s.importList(numberedLines(10))
			s.importer.To, s.importer.Anyway = nil, c.isConfirmed
			dryRun := s.syncList(c.file)
			s.importer.To = n.author()
			refusal, isRefused := errors.AsType[*client.ShrunkError](s.syncList(c.file).err)
			if dryRun.err != nil || isRefused != c.isRefused || !reflect.DeepEqual(dryRun.PredictedShrinkage, refusal) {
				t.Errorf("the dry run predicted %v (error %v), but the import returned %v", dryRun.PredictedShrinkage, dryRun.err, refusal)
			}
		})
	}
}

func TestAFileThatBreaksOffLiftsNothing(t *testing.T) {
	n := newNetwork(t)
	s := newSource(t, n, 0)
	s.options.Format = client.FormatUN
	whole := fixture(t, "consolidated.xml")
	s.importList(whole)
	stood := len(n.currentListings(t))
	got := s.syncList(whole[:strings.Index(whole, "<ENTITIES>")])
	if got.err == nil || got.Lifted != 0 || len(n.currentListings(t)) != stood {
		t.Errorf("lifted %d (%v); %d of %d are current", got.Lifted, got.err, len(n.currentListings(t)), stood)
	}
	closed := whole[:strings.Index(whole, "<ENTITIES>")] + "</CONSOLIDATED_LIST>"
	if got := s.syncList(closed); got.err != nil || got.Lifted != 3 {
		t.Errorf("without its entities: lifted %d (%v), want 3", got.Lifted, got.err)
	}
}

func TestPastDelistingDateEndsListing(t *testing.T) {
	n := newNetwork(t)
	s := newSource(t, n, risk.KindDevice).useDatedCSV()
	if got := s.importList("value,from,until\na,2020-01-01,\nb,2020-01-01,2021-01-01\nc,2020-01-01,after 2021-01-01\n"); got.err != nil ||
		got.Read != 3 || got.Accepted != 1 || got.Ended != 2 || got.Lifted != 0 {
		t.Fatalf("%s ended %d lifted %d (%v)", got.counts(), got.Ended, got.Lifted, got.err)
	}
	got := s.importList("value,from,until\na,2020-01-01,2022-01-01\nb,2023-01-01,\nb,2020-01-01,2021-01-01\n")
	if got.err != nil || got.Accepted != 1 || got.Ended != 2 || got.Lifted != 1 {
		t.Errorf("%s ended %d lifted %d (%v); want the relisted subject to stay listed", got.counts(), got.Ended, got.Lifted, got.err)
	}
	if got := s.importList("value,from,until\nb,2020-01-01,soon\n,2020-01-01,2021-01-01\n"); got.Rejected != 2 {
		t.Errorf("%s; want the invalid date and the missing subject rejected", got.counts())
	}
}

func TestFutureDelistingDateSetsExpiry(t *testing.T) {
	n := newNetwork(t)
	s := newSource(t, n, risk.KindDevice, "expires", "30d").useDatedCSV()
	then := time.Now().Add(48 * time.Hour).Truncate(time.Second)
	if got := s.importList(fmt.Sprintf("value,from,until\na,2020-01-01,%s\n", then.Format(time.RFC3339))); got.Accepted != 1 {
		t.Fatalf("%s (%v)", got.counts(), got.err)
	}
	for _, id := range n.links {
		l, err := risk.ReadListing(id, n.records[string(risk.ListingRecordKey(id))])
		if err != nil || l.Item.Expiry != then.UnixMilli() {
			t.Errorf("ends at %d (%v), want %d", l.Item.Expiry, err, then.UnixMilli())
		}
		body, err := risk.DecodeListingBody(n.bodies[id].Data)
		if began := time.Date(2020, 1, 1, 0, 0, 0, 0, time.Local).UnixMilli(); err != nil || body.OccurredFrom != began || body.Effective != began {
			t.Errorf("began %d, effective %d (%v)", body.OccurredFrom, body.Effective, err)
		}
	}
}

// If a source names a subject twice, a second import of the file changes nothing.
func TestDatedListKeepsFirstRecordOfSubject(t *testing.T) {
	s := newSource(t, newNetwork(t), risk.KindDevice).useDatedCSV()
	text := "value,from,until\na,2020-01-01,\na,2022-01-01,\n"
	if got := s.importList(text); got.Accepted != 1 || got.Unchanged != 1 {
		t.Errorf("%s (%v)", got.counts(), got.err)
	}
	if got := s.importList(text); got.Unchanged != 2 {
		t.Errorf("again: %s (%v)", got.counts(), got.err)
	}
}

// While two token keys are in use, a sync must also recognise its subjects under the older key. The
// network of this test accepts only listings under that key.
func TestSyncKnowsItsSubjectsUnderBothKeys(t *testing.T) {
	n := newNetwork(t)
	s := newSource(t, n, risk.KindDevice)
	s.importList("a\nb\nc\n")
	in := keyringResponse(2)
	in.Keys = append(in.Keys, &apiv1.TokenKey{Epoch: 2, Secret: []byte("fedcba9876543210fedcba9876543210")})
	keys, err := client.NewKeyring(in)
	if err != nil {
		t.Fatal(err)
	}
	s.keys = keys
	got := s.syncList("a\nb\n")
	if got.err != nil || got.Rejected != 2 || got.Lifted != 1 || len(n.currentListings(t)) != 2 {
		t.Errorf("%s lifted %d, %d are current (%v)", got.counts(), got.Lifted, len(n.currentListings(t)), got.err)
	}
	s.keys, err = client.NewKeyring(&apiv1.KeyringResponse{Keys: in.Keys[1:]})
	if err != nil {
		t.Fatal(err)
	}
	if got := s.syncList("z\n"); got.err != nil || got.Lifted != 0 {
		t.Errorf("under a key that is gone: lifted %d (%v)", got.Lifted, got.err)
	}
}

func TestSyncToleratesConcurrentLift(t *testing.T) {
	n := newNetwork(t)
	s := newSource(t, n, risk.KindDevice)
	s.importList("a\nb\nc\n")
	s.importer.Anyway = true
	s.importer.Standing = exporterFunc(func(each func(*apiv1.Listing) error) error {
		for _, l := range n.currentListings(t) { // seen before the hub lifts them
			if err := each(l); err != nil {
				return err
			}
			id, _ := risk.ParseItemID(l.Id)
			if _, err := client.Lift(t.Context(), n.author(), risk.LiftWithdrawn, "", id); err != nil {
				return err
			}
		}
		return nil
	})
	if got := s.syncList("b\nd\n"); got.err != nil || got.Lifted != 0 {
		t.Errorf("lifted %d (%v)", got.Lifted, got.err)
	}
}

type exporterFunc func(func(*apiv1.Listing) error) error

func (e exporterFunc) Export(ctx context.Context, _ bool, each func(*apiv1.Listing) error) error {
	return e(each)
}

func TestSyncLiftsManyListingsInSeveralCommands(t *testing.T) {
	n := newNetwork(t)
	s := newSource(t, n, risk.KindDevice, "origin", "copy:feed")
	s.importer.Anyway = true
	s.importList(numberedLines(1300))
	if got := s.syncList("other\n"); got.err != nil || got.Lifted != 1300 || len(n.currentListings(t)) != 1 {
		t.Errorf("lifted %d (%v), %d are current", got.Lifted, got.err, len(n.currentListings(t)))
	}
}

func TestWalletChainIsReadFromSeparateColumn(t *testing.T) {
	text := "asset,address\nXBT,1BvBMSEYstWetqTFn5Au4m4GFg7xJaNVN2\nETC,0x52908400098527886E0F7030069857D2E4169EE7\n" +
		"USDT,0x52908400098527886e0f7030069857d2e4169ee7\n,0x52908400098527886E0F7030069857D2E4169EE7\nXBT,TX\n"
	o := client.RowOptions{Format: client.FormatCSV, Columns: columns("asset=chain", "address=wallet")}
	if got := importText(t, newNetwork(t), 0, text, o); got.err != nil || got.counts() != "read 5 accepted 2 unchanged 2 revised 0 extended 0 rejected 1" {
		t.Errorf("%s (%v) %v", got.counts(), got.err, got.rejects)
	}
	o.Columns = columns("asset=chain", "address=device")
	if got := importText(t, newNetwork(t), 0, text, o); len(got.rejects) != 4 || !strings.Contains(got.rejects[0].Reason, "applies only to wallets") {
		t.Errorf("%s %v", got.counts(), got.rejects)
	}
}

func numberedLines(n int) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, "device-%d\n", i)
	}
	return b.String()
}

// An older file does not lift listings that a newer file has added.
func TestAnOlderFileLiftsNothingNewer(t *testing.T) {
	n := newNetwork(t)
	newSource(t, n, risk.KindDevice, "source_date", "2026-06-01").importList("a\nb\nc\n")
	if got := newSource(t, n, risk.KindDevice, "source_date", "2026-05-01").syncList("a\nb\n"); got.err != nil || got.Lifted != 0 {
		t.Errorf("older file: lifted %d (%v)", got.Lifted, got.err)
	}
	if got := newSource(t, n, risk.KindDevice, "source_date", "2026-07-01").syncList("a\nb\n"); got.err != nil || got.Lifted != 1 {
		t.Errorf("newer file: lifted %d (%v)", got.Lifted, got.err)
	}
}
