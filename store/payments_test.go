package store

import (
	"fmt"
	"testing"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

func (n *PaymentNote) withSubject(kind risk.Kind, role risk.Role, token int) *PaymentNote {
	// n.Asked lists the lookups of all subjects. A subject's Asked counts its own lookups.
	n.Subjects = append(n.Subjects, NoteSubject{Kind: kind, Role: role, Asked: 1})
	n.Asked = append(n.Asked, risk.TokenLookup{Kind: kind, Epoch: 1, Token: tokenOf(token)})
	return n
}

// countKeys counts the keys in the journal, excluding the metadata record.
func (j *Journal) countKeys(t fataler) (n int) {
	t.Helper()
	err := j.journalDB.view(j.version.Load(), func(txn *badger.Txn) error {
		it := txn.NewIterator(badger.IteratorOptions{})
		defer it.Close()
		for it.Rewind(); it.Valid(); it.Next() {
			if string(it.Item().Key()) != keyMeta {
				n++
			}
		}
		return nil
	})
	if err != nil {
		t.Fatalf("read: %v", err)
	}
	return n
}

func TestRepeatedChecksShareOneNote(t *testing.T) {
	for name, tc := range map[string]struct {
		changeNote func(*PaymentNote)
		wantNotes  int
	}{
		"a check in the next phase":          {func(n *PaymentNote) { n.Phase = risk.PhasePost }, 1},
		"a check with RMB for CNY":           {func(n *PaymentNote) { n.Currency = "RMB" }, 1},
		"a check with an additional payer":   {func(n *PaymentNote) { n.withSubject(risk.KindCard, risk.RolePayer, 7) }, 1},
		"a check after 23 hours":             {func(n *PaymentNote) { n.At += 23 * 60 * minute }, 1},
		"the same id after a day":            {func(n *PaymentNote) { n.At += 24 * 60 * minute }, 2},
		"the same id with another amount":    {func(n *PaymentNote) { n.Amount++ }, 2},
		"the same id with another currency":  {func(n *PaymentNote) { n.Currency = "USD" }, 2},
		"the same id with another payee":     {func(n *PaymentNote) { n.Asked[0].Token = tokenOf(9) }, 2},
		"another id":                         {func(n *PaymentNote) { n.Transaction = "T-002" }, 2},
		"a check for another purpose":        {func(n *PaymentNote) { n.Purpose = risk.PurposeAML }, 2},
		"a check without an id":              {func(n *PaymentNote) { n.Transaction = "" }, 2},
		"an id that may have been truncated": {func(n *PaymentNote) { n.Transaction = fmt.Sprintf("%255d", 1) }, 2},
		"too many subjects for one note":     {func(n *PaymentNote) { n.addSubjects(risk.MaxSubjects) }, 2},
	} {
		t.Run(name, func(t *testing.T) {
			j := openTestJournal(t, t.TempDir(), JournalOptions{Keep: 3 * day})
			defer j.Close()
			first, second := newPaymentNote(1, 2, startTime).withSubject(risk.KindDevice, risk.RolePayer, 5), newPaymentNote(1, 2, startTime+minute)
			if name == "an id that may have been truncated" {
				tc.changeNote(first)
			}
			tc.changeNote(second)
			j.mustWrite(t, startTime, first, newPaymentNote(2, 1, startTime), second)
			if s := j.Stats(); s.Notes != uint64(tc.wantNotes+1) {
				t.Errorf("got %d notes, want %d plus one for the unrelated payment", s.Notes, tc.wantNotes)
			}
			if err := j.searchAll(ctx, findOneAlert); err != nil {
				t.Fatal(err)
			}
			if list, _, err := j.Alerts(0, 10); err != nil || len(list) != tc.wantNotes+1 {
				t.Errorf("got %d alerts, %v; want %d plus one for the unrelated payment", len(list), err, tc.wantNotes)
			}
			if got := j.findTransactions(t, Key{risk.KindDevice, tokenOf(5)}); len(got) != 1 {
				t.Errorf("the device of the first check is found in %v, want one payment", got)
			}
			j.mustWrite(t, startTime+5*day)
			if s, numKeys := j.Stats(), j.countKeys(t); s.Notes != 0 || s.Bytes != 0 || numKeys != 0 {
				t.Errorf("after all notes have expired, the journal has %+v and %d keys", s, numKeys)
			}
		})
	}
}

func (n *PaymentNote) addSubjects(total int) {
	for i := len(n.Subjects); i < total; i++ {
		n.withSubject(risk.KindPhone, risk.RoleOther, 100+i)
	}
}

// A merged note must hold the latest advice sent to the institution. Usually that is the answer to the
// newest check. But an alert may update the older note with later advice while that check runs.
func TestMergedNoteKeepsLatestAnswer(t *testing.T) {
	listing := func(leaf uint64, subject uint8, advice risk.Advice) NotifiedListing {
		return NotifiedListing{Listing: risk.ListingID{Leaf: leaf}, Subject: subject, Advice: advice}
	}
	for name, tc := range map[string]struct {
		sizes     [2]uint64 // ledger sizes of the older and the newer note
		want      string
		wantSince uint64
	}{
		"the answer of the newest check":   {[2]uint64{5, 6}, "[{2.0 0 deny} {3.0 1 limit}]", 0},
		"an alert during the newest check": {[2]uint64{7, 6}, "[{1.0 0 step_up} {3.0 1 limit}]", 6},
	} {
		older, newer := newPaymentNote(1, 1, startTime).withSubject(risk.KindDevice, risk.RolePayer, 5), newPaymentNote(1, 1, startTime)
		older.Told, newer.Told = []NotifiedListing{listing(1, 0, risk.StepUp), listing(3, 1, risk.Limit)}, []NotifiedListing{listing(2, 0, risk.Deny)}
		older.Size, newer.Size = tc.sizes[0], tc.sizes[1]
		if !newer.join(older) {
			t.Fatalf("%s: join returned false, want true", name)
		}
		var got []string
		for _, notified := range newer.Told {
			got = append(got, fmt.Sprintf("{%s %d %s}", notified.Listing, notified.Subject, notified.Advice))
		}
		// Since is the ledger size from which later changes must be examined.
		if fmt.Sprint(got) != tc.want || newer.Size != max(tc.sizes[0], tc.sizes[1]) || newer.Since != tc.wantSince || len(newer.Subjects) != 2 {
			t.Errorf("%s: got listings %v, Size %d, Since %d; want listings %s", name, got, newer.Size, newer.Since, tc.want)
		}
	}
}
