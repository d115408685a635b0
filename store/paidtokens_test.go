package store

import (
	"slices"
	"testing"

	"github.com/risknet/risknet/risk"
)

func TestFindPaidTokensReturnsOnlyAllowedPayments(t *testing.T) {
	j := openTestJournal(t, t.TempDir(), JournalOptions{})
	defer j.Close()
	tokens := []risk.Token{phoneKeyOfSubject(5, 0).Token, phoneKeyOfSubject(1, 1).Token, phoneKeyOfSubject(2, 0).Token, phoneKeyOfSubject(3, 0).Token, phoneKeyOfSubject(4, 0).Token, phoneKeyOfSubject(1, 0).Token}
	findPaid := func(kind risk.Kind, tokens []risk.Token) []uint32 {
		t.Helper()
		indexes, err := j.FindPaidTokens(kind, tokens)
		if err != nil {
			t.Fatal(err)
		}
		return indexes
	}
	if got := findPaid(risk.KindPhone, tokens); len(got) != 0 {
		t.Errorf("empty journal: got %v, want none", got)
	}
	// A note is the stored record of a checked payment. The numbers are its subject and its count of
	// tokens.
	denied, onboarding, later := newPaymentNote(2, 1, startTime), newPaymentNote(3, 1, startTime), newPaymentNote(2, 1, startTime)
	denied.Advice, onboarding.Purpose, later.Transaction = risk.Deny, risk.PurposeOnboarding, "T-later"
	j.mustWrite(t, startTime, newPaymentNote(1, 2, startTime), denied, onboarding, newPaymentNote(4, 1, startTime))
	if got, want := findPaid(risk.KindPhone, tokens), []uint32{1, 4, 5}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v (not the denied payment, the onboarding check or the unknown token)", got, want)
	}
	if got := findPaid(risk.KindMerchant, tokens); len(got) != 0 {
		t.Errorf("different kind: got %v, want none", got)
	}
	j.mustWrite(t, startTime, later)
	if got, want := findPaid(risk.KindPhone, tokens), []uint32{1, 2, 4, 5}; !slices.Equal(got, want) {
		t.Errorf("after the later payment: got %v, want %v", got, want)
	}
}

func TestOldestNoteTimeAfterReopen(t *testing.T) {
	dir := t.TempDir()
	j := openTestJournal(t, dir, JournalOptions{})
	expectOldest := func(want int64) {
		t.Helper()
		if got, err := j.OldestNoteTime(); err != nil || got != want {
			t.Errorf("got %d, %v; want %d", got, err, want)
		}
	}
	expectOldest(0)
	j.mustWrite(t, startTime+9, newPaymentNote(1, 1, startTime+7), newPaymentNote(2, 1, startTime+9))
	expectOldest(startTime + 7)
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	j = openTestJournal(t, dir, JournalOptions{})
	defer j.Close()
	expectOldest(startTime + 7)
}

// BenchmarkFindPaid measures the time per token for a long list, in a journal with a million
// payments.
func BenchmarkFindPaid(b *testing.B) {
	const payments, batch = 1_000_000, 8192
	j := openTestJournal(b, b.TempDir(), JournalOptions{})
	defer j.Close()
	notes := make([]*PaymentNote, 0, 1000)
	for n := range payments {
		if notes = append(notes, newPaymentNote(n, 3, startTime)); len(notes) == cap(notes) {
			j.mustWrite(b, startTime, notes...)
			notes = notes[:0]
		}
	}
	tokens := make([]risk.Token, batch)
	round := 0
	for b.Loop() {
		for i := range tokens {
			tokens[i] = tokenOf((round*batch + i) * 7919)
			tokens[i][8] = 1 // no payment has this token
		}
		round++
		if _, err := j.FindPaidTokens(risk.KindPhone, tokens); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/batch, "ns/subject")
}
