package store

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/risknet/risknet/risk"
)

func openTestJournal(t fataler, dir string, o JournalOptions) *Journal {
	t.Helper()
	o.Logger = discardLogger
	if o.Keep == 0 {
		o.Keep = day
	}
	if o.Bytes == 0 {
		o.Bytes = 1 << 30
	}
	if o.Alerts == 0 {
		o.Alerts = 1000
	}
	j, err := OpenJournal(dir, o)
	if err != nil {
		t.Fatalf("open: %v", err)
	}
	return j
}

// newPaymentNote returns a note, the journal's record of a checked payment. The payee is subject
// n, with the given number of tokens.
func newPaymentNote(n, tokens int, at int64) *PaymentNote {
	note := &PaymentNote{At: at, Transaction: fmt.Sprintf("T-%03d", n), Amount: 9900, Currency: "CNY", Phase: risk.PhaseIn,
		Purpose: risk.PurposeScreening, Advice: risk.Allow, Size: 7}
	for i := range tokens {
		note.Asked = append(note.Asked, risk.TokenLookup{Kind: risk.KindPhone, Epoch: 1, Token: tokenOf(n*1000 + i)})
	}
	note.Subjects = []NoteSubject{{Kind: risk.KindPhone, Role: risk.RolePayee, Asked: tokens}}
	return note
}

func (j *Journal) mustWrite(t fataler, now int64, notes ...*PaymentNote) {
	t.Helper()
	if err := j.Write(notes, now); err != nil {
		t.Fatalf("write: %v", err)
	}
}

// findOneAlert is a search callback that raises one alert per note, on the first visit only.
func findOneAlert(n *PaymentNote) ([]Alert, bool) {
	if len(n.Told) > 0 {
		return nil, false
	}
	n.Told = []NotifiedListing{{Listing: risk.ListingID{Leaf: 9, Item: 1}, Advice: risk.Deny, Level: 1, List: risk.ListBlack, Code: 12, Expires: 99}}
	n.Size++
	return []Alert{{At: n.At, What: Listed, Transaction: n.Transaction}}, true
}

// findTransactions returns the transactions of the notes that have a token.
func (j *Journal) findTransactions(t fataler, k Key) (list []string) {
	t.Helper()
	err := j.SearchToken(ctx, k, func(n *PaymentNote) ([]Alert, bool) {
		list = append(list, n.Transaction)
		return nil, false
	})
	if err != nil {
		t.Fatalf("search: %v", err)
	}
	return list
}

func phoneKeyOfSubject(n, i int) Key { return Key{risk.KindPhone, tokenOf(n*1000 + i)} }

func TestNoteIsReadBackUnchanged(t *testing.T) {
	n := newPaymentNote(3, 4, startTime)
	n.Asked[1].Scope = risk.Scope{Family: risk.FamilyDomain, Length: 2}
	findOneAlert(n)
	got, err := decodeNote(n.encode())
	if err != nil || !reflect.DeepEqual(got, n) {
		t.Fatalf("%+v, %v; want %+v", got, err, n)
	}
	encoded := n.encode()
	for cut := range encoded {
		if got, err := decodeNote(encoded[:cut]); err == nil {
			t.Errorf("the first %d of %d bytes give %+v", cut, len(encoded), got)
		}
	}
	if _, err := decodeNote(append(encoded, 0)); err == nil {
		t.Error("a note with an extra byte was accepted")
	}
}

func FuzzNote(f *testing.F) {
	n := newPaymentNote(1, 3, startTime)
	findOneAlert(n)
	f.Add(n.encode())
	f.Add((&PaymentNote{}).encode())
	f.Fuzz(func(t *testing.T, raw []byte) {
		if n, err := decodeNote(raw); err == nil && len(n.Asked) > risk.MaxTokenLookups {
			t.Errorf("%d tokens", len(n.Asked))
		}
	})
}

func TestNotesAreFoundOnlyByTheirTokens(t *testing.T) {
	j := openTestJournal(t, t.TempDir(), JournalOptions{})
	defer j.Close()
	shared := newPaymentNote(2, 2, startTime)
	shared.Asked[0] = newPaymentNote(1, 1, 0).Asked[0]
	j.mustWrite(t, startTime, newPaymentNote(1, 3, startTime), shared)
	for k, want := range map[Key]string{phoneKeyOfSubject(1, 0): "[T-001 T-002]", phoneKeyOfSubject(1, 2): "[T-001]", phoneKeyOfSubject(2, 1): "[T-002]", phoneKeyOfSubject(2, 0): "[]", phoneKeyOfSubject(3, 0): "[]",
		{risk.KindDevice, tokenOf(1000)}: "[]"} {
		if got := fmt.Sprint(j.findTransactions(t, k)); got != want {
			t.Errorf("%v finds %s, want %s", k, got, want)
		}
	}
}

// The notes of a very frequent token, such as that of a large merchant, are searched in parts.
func TestSearchReturnsAllNotesOfAFrequentToken(t *testing.T) {
	j := openTestJournal(t, t.TempDir(), JournalOptions{Alerts: 10_000})
	defer j.Close()
	const many = 3*searchBatchSize + 7
	var notes []*PaymentNote
	for i := range many {
		n := newPaymentNote(1, 1, startTime)
		n.Transaction = fmt.Sprint(i)
		notes = append(notes, n)
	}
	j.mustWrite(t, startTime, notes...)
	if err := j.SearchToken(ctx, phoneKeyOfSubject(1, 0), findOneAlert); err != nil {
		t.Fatal(err)
	}
	if err := j.searchAll(ctx, findOneAlert); err != nil {
		t.Fatal(err)
	}
	if list, lost, err := j.Alerts(0, 2*many); err != nil || lost != 0 || len(list) != many || list[many-1].Transaction != fmt.Sprint(many-1) {
		t.Errorf("%d alerts, %d lost, %v; want %d", len(list), lost, err, many)
	}
	if err := j.searchAll(cancelledContext(), findOneAlert); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled search: got %v, want context.Canceled", err)
	}
}

func TestOldestNotesAreDeletedByAgeAndSize(t *testing.T) {
	j := openTestJournal(t, t.TempDir(), JournalOptions{Keep: 10 * minute, Bytes: 20 * newPaymentNote(1, 5, 0).cost()})
	defer j.Close()
	for i := range 100 {
		j.mustWrite(t, startTime, newPaymentNote(i, 5, startTime))
	}
	if s := j.Stats(); s.Notes != 20 || s.Bytes > j.opts.Bytes {
		t.Errorf("%d notes of %d bytes are kept; 20 have room", s.Notes, s.Bytes)
	}
	if got := fmt.Sprint(j.findTransactions(t, phoneKeyOfSubject(79, 4)), j.findTransactions(t, phoneKeyOfSubject(80, 4))); got != "[] [T-080]" {
		t.Errorf("found %s, want the newest alone", got)
	}
	j.mustWrite(t, startTime+5*minute, newPaymentNote(100, 5, startTime+5*minute))
	j.mustWrite(t, startTime+11*minute)
	if s := j.Stats(); s.Notes != 1 || s.Oldest != startTime+5*minute {
		t.Errorf("%d notes are kept, the oldest of %d", s.Notes, s.Oldest)
	}
	j.mustWrite(t, startTime+16*minute)
	if s := j.Stats(); s.Notes != 0 || s.Bytes != 0 || s.Oldest != 0 {
		t.Errorf("an empty journal says %+v", s)
	}
}

func TestLostAlertsAreCounted(t *testing.T) {
	j := openTestJournal(t, t.TempDir(), JournalOptions{Alerts: 5, First: 100, Keep: 10 * minute})
	defer j.Close()
	for i := range 12 {
		j.mustWrite(t, startTime, newPaymentNote(i, 1, startTime))
	}
	if err := j.searchAll(ctx, findOneAlert); err != nil {
		t.Fatal(err)
	}
	for after, want := range map[uint64]struct {
		lost  uint64
		first uint64
		count int
	}{0: {7, 107, 5}, 99: {7, 107, 5}, 103: {3, 107, 5}, 106: {0, 107, 5}, 109: {0, 110, 2}} {
		list, lost, err := j.Alerts(after, 100)
		if err != nil || lost != want.lost || len(list) != want.count || list[0].Cursor != want.first {
			t.Errorf("after cursor %d: %d alerts, %d lost, %v; want %+v", after, len(list), lost, err, want)
		}
	}
	if list, lost, err := j.Alerts(111, 100); err != nil || lost != 0 || len(list) != 0 {
		t.Errorf("after the last alert: %d, %d, %v", len(list), lost, err)
	}
	j.mustWrite(t, startTime+11*minute, newPaymentNote(20, 1, startTime+11*minute))
	if s := j.Stats(); s.Alerts != 0 {
		t.Errorf("%d alerts outlive the notes", s.Alerts)
	}
}

func TestJournalContinuesAfterARestart(t *testing.T) {
	dir := t.TempDir()
	j := openTestJournal(t, dir, JournalOptions{First: 50})
	j.mustWrite(t, startTime, newPaymentNote(1, 2, startTime))
	if err := errors.Join(j.searchAll(ctx, findOneAlert), j.SetCursor(41), j.Close()); err != nil {
		t.Fatal(err)
	}
	j = openTestJournal(t, dir, JournalOptions{First: 7000})
	defer j.Close()
	j.mustWrite(t, startTime, newPaymentNote(2, 2, startTime))
	if j.Cursor() != 7 {
		t.Errorf("got cursor %d, want it rewound to 7, the ledger size of the new note", j.Cursor())
	}
	if err := j.searchAll(ctx, findOneAlert); err != nil {
		t.Fatal(err)
	}
	list, _, err := j.Alerts(0, 10)
	if err != nil || len(list) != 2 || list[0].Cursor != 50 || list[1].Cursor != 51 {
		t.Errorf("alerts %+v, %v", list, err)
	}
}

// A damaged journal is replaced by an empty one, which must not reuse alert numbers.
func TestDamagedJournalStartsEmptyWithHigherNumbers(t *testing.T) {
	dir := t.TempDir()
	j := openTestJournal(t, dir, JournalOptions{First: 50})
	j.mustWrite(t, startTime, newPaymentNote(1, 2, startTime))
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	tables, _ := filepath.Glob(filepath.Join(dir, "*.sst"))
	if len(tables) == 0 {
		t.Fatal("no table is on disk")
	}
	if err := os.Truncate(tables[0], 10); err != nil {
		t.Fatal(err)
	}
	j = openTestJournal(t, dir, JournalOptions{First: 60})
	defer j.Close()
	j.mustWrite(t, startTime, newPaymentNote(1, 2, startTime))
	if err := j.searchAll(ctx, findOneAlert); err != nil {
		t.Fatal(err)
	}
	if list, lost, err := j.Alerts(50, 10); err != nil || lost != 0 || len(list) != 1 || list[0].Cursor != 60 {
		t.Errorf("alerts %+v, lost %d, %v", list, lost, err)
	}
}

// If a search could not sync its alerts, the next search returns them, although it finds nothing
// new.
func TestAlertIsReturnedAgainAfterAFailedSync(t *testing.T) {
	j := openTestJournal(t, t.TempDir(), JournalOptions{First: 100})
	defer j.Close()
	j.mustWrite(t, startTime, newPaymentNote(1, 2, startTime))
	bad := filepath.Join(j.journalDB.dir, "x.mem")
	if err := os.Mkdir(bad, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := j.searchAll(ctx, findOneAlert); err == nil {
		t.Fatal("the sync did not fail")
	}
	if err := os.Remove(bad); err != nil {
		t.Fatal(err)
	}
	if err := j.searchAll(ctx, findOneAlert); err != nil {
		t.Fatal(err)
	}
	if list, lost, err := j.Alerts(99, 10); err != nil || lost != 0 || len(list) != 1 {
		t.Errorf("%d alerts, %d lost, %v", len(list), lost, err)
	}
}

// Alerts of older programs have no cause and no token.
func TestAlertsOfOlderProgramsAreRead(t *testing.T) {
	j := openTestJournal(t, t.TempDir(), JournalOptions{First: 7})
	old := `{"Cursor":7,"At":5,"What":"lifted","Kind":1,"Listing":{"Leaf":4,"Item":1},"Code":12,"Level":1,"List":1,"Transaction":"T-1","CheckedAt":3,"Amount":9900,"Currency":"CNY","Then":6,"Now":0,"Size":9}`
	err := j.update(func(x *journalTxn) error {
		x.counts.NextAlert++
		return x.set(numberedKey(prefixAlert, 7), []byte(old))
	})
	if err == nil {
		err = j.publishAlerts()
	}
	list, lost, failed := j.Alerts(0, 10)
	if err != nil || failed != nil || lost != 0 || len(list) != 1 || list[0].Transaction != "T-1" || list[0].Cause != "" || list[0].Epoch != 0 {
		t.Errorf("%+v, %d lost (%v, %v)", list, lost, err, failed)
	}
}

func TestUnreadableAlertDoesNotHideOthers(t *testing.T) {
	j := openTestJournal(t, t.TempDir(), JournalOptions{First: 100})
	defer j.Close()
	j.mustWrite(t, startTime, newPaymentNote(1, 2, startTime), newPaymentNote(2, 2, startTime))
	if err := j.searchAll(ctx, findOneAlert); err != nil {
		t.Fatal(err)
	}
	if err := j.update(func(x *journalTxn) error { return x.set(numberedKey(prefixAlert, 100), []byte("{")) }); err != nil {
		t.Fatal(err)
	}
	if list, lost, err := j.Alerts(99, 10); err != nil || lost != 1 || len(list) != 1 || list[0].Cursor != 101 {
		t.Errorf("alerts %+v, lost %d, %v", list, lost, err)
	}
	if err := j.Write([]*PaymentNote{newPaymentNote(3, 2, startTime)}, startTime+1); err != nil {
		t.Errorf("no note can be written: %v", err)
	}
}

// The size of a note on disk should be close to the size that the journal counts for it.
func BenchmarkJournal(b *testing.B) {
	dir := b.TempDir()
	j := openTestJournal(b, dir, JournalOptions{})
	var batch []*PaymentNote
	for i := range b.N {
		n := newPaymentNote(i, 5, startTime)
		for a := range n.Asked {
			n.Asked[a].Token = realisticToken(i*8 + a)
		}
		if batch = append(batch, n); len(batch) == 512 || i == b.N-1 {
			j.mustWrite(b, startTime, batch...)
			batch = batch[:0]
		}
	}
	counted := j.Stats().Bytes
	if err := j.Close(); err != nil {
		b.Fatal(err)
	}
	size := int64(0)
	files, _ := filepath.Glob(filepath.Join(dir, "*.sst"))
	for _, file := range files {
		if info, err := os.Stat(file); err == nil {
			size += info.Size()
		}
	}
	b.ReportMetric(float64(counted)/float64(b.N), "counted-B/note")
	b.ReportMetric(float64(size)/float64(b.N), "disk-B/note")
}

// realisticToken returns a token that is as random as a real one.
func realisticToken(n int) risk.Token {
	hash := sha(numberedKey(0, uint64(n)))
	return risk.Token(hash[:16])
}

// searchAll examines every note.
func (j *Journal) searchAll(ctx context.Context, examine Examine) error {
	return j.searchInBatches(ctx, []byte{prefixNote}, numberedKey(prefixNote, 0), examine)
}
