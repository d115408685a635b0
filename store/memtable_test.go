//go:build guides

package store

import (
	"crypto/rand"
	"strings"
	"testing"

	"github.com/risknet/risknet/risk"
)

// addLargestCommand adds the command that needs the largest transaction. It revises as many
// listings as possible, each with the longest body that still fits into one entry.
func (log *testLog) addLargestCommand(note string) {
	text := strings.Repeat("x", risk.MaxTextBytes)
	var items []risk.Item
	var bodies []risk.Body
	for n := range risk.MaxItems {
		content := risk.ListingBody{Token: tokenOf(n), Epoch: 1, Part: risk.CaseRoleSuspect, Action: risk.Deny,
			Purposes: risk.AllPurposes, Tier: 1, Note: note, LegalBasis: text, NoteZH: text,
			Exit: risk.AppealInstructions{How: text, Papers: text[:310]}}
		data, err := content.Encode()
		if err != nil {
			panic(err)
		}
		body := risk.Body{Data: data}
		_, _ = rand.Read(body.Salt[:])
		item, _ := log.newListing(n, "", day, 0)
		item.Commitment = body.Commit()
		items, bodies = append(items, item), append(bodies, body)
	}
	log.propose(log.acquirer, &risk.Listings{}, items, bodies)
}

// publishCaseMembers adds cases with two listings each. The largest command revises one listing of
// each case, and so changes the other indirectly. The number of cases is the limit for such changes.
func (log *testLog) publishCaseMembers() {
	text := strings.Repeat("y", 300)
	for n := range risk.MaxIndirectChanges {
		item, body := log.newListing(n, text, day, 0)
		phone, other := log.newListing(n, text, day, 0)
		phone.Op, phone.Kind, phone.Scope = risk.ItemAddIdentifier, risk.KindPhone, risk.Scope{}
		log.propose(log.acquirer, &risk.Listings{}, []risk.Item{item, phone}, []risk.Body{body, other})
	}
}

// Badger's memtable limits the size of a transaction. Even with the smallest memtable, a node must
// accept every command and every downloaded chunk of the ledger that other nodes accept.
func TestSmallestTableInMemoryHoldsTheLargestCommand(t *testing.T) {
	log := newTestLog()
	log.publishCaseMembers()
	log.addLargestCommand("")
	log.addLargestCommand("again")
	for i := range 17 {
		log.publish(log.bank, "", subjectRange(512*i, 512)...)
	}
	if n := len(log.entries[len(newTestLog().entries)+risk.MaxIndirectChanges].Data); n > risk.MaxEntryBytes || n < risk.MaxEntryBytes-16<<10 {
		t.Fatalf("the largest command has %d bytes of %d", n, risk.MaxEntryBytes)
	}
	s := openStore(t, t.TempDir(), Options{MemTableBytes: MinMemTableBytes})
	defer s.Close()
	for _, applied := range mustApply(t, s, log.entries) {
		for _, out := range applied.Result.Outcomes {
			if out.Status == risk.Refused {
				t.Fatalf("an item was refused: %s", out.Refusal)
			}
		}
	}
	small := openStore(t, t.TempDir(), Options{MemTableBytes: MinMemTableBytes})
	defer small.Close()
	if err := install(small, imageOf(t, s), s.Position()); err != nil {
		t.Fatal(err)
	}
	fetch(t, small, s)
	verifyAll(t, small)
	if _, err := Open(t.TempDir(), Options{MemTableBytes: MinMemTableBytes - 1, Logger: discardLogger}); err == nil || !strings.Contains(err.Error(), "10485760") {
		t.Errorf("memtable below the minimum: got %v, want an error that names the minimum", err)
	}
}

func TestCompressedLogGivesTheSameLedger(t *testing.T) {
	log := newTestLog()
	log.publish(log.bank, "", subjectRange(0, 512)...)
	for _, note := range []string{"a", "b", "c", "d", "e"} { // more than one transaction holds
		log.addLargestCommand(note)
	}
	plain := openStore(t, t.TempDir(), Options{})
	defer plain.Close()
	mustApply(t, plain, log.entries)
	compressed := openStore(t, t.TempDir(), Options{})
	defer compressed.Close()
	entries := compressEntries(t, log.entries)
	if _, err := compressed.PreviewNodes(entries); err != nil {
		t.Errorf("no node could join during the import: %v", err)
	}
	mustApply(t, compressed, entries)
	if compressed.Head() != plain.Head() {
		t.Errorf("the head is %v; want %v", compressed.Head(), plain.Head())
	}
}
