package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
	"slices"
	"testing"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/risk"
)

// If badger cannot read a block, it ends the table there, also when it merges the table into
// another one. Then all tables are intact, but records are missing. The scan of all records notices
// it.
func TestRecordsMissingAfterAMergeAreNoticed(t *testing.T) {
	log, dir := newTestLog(), t.TempDir()
	for part := range 3 { // each becomes a table
		s := openStore(t, dir, Options{})
		from := len(log.entries)
		if part == 0 {
			from = 0
		}
		log.publish(log.acquirer, "", subjectRange(400*part, 400)...)
		mustApply(t, s, log.entries[from:])
		mustClose(t, s)
	}
	s := openStore(t, dir, Options{})
	tables := tablesIn(t, dir)
	// The newest table has the position and the network. Without them the state does not open at
	// all.
	damageTable(t, tables[1])
	mergeTables(t, s.committed.Load().gen.db)
	if err := checkFiles(ctx, s.committed.Load().gen.dir, s.committed.Load().gen.db.Opts()); err != nil {
		t.Fatalf("the damaged table was not merged: %v", err)
	}
	if _, err := s.VerifyAll(ctx); !errors.Is(err, ErrDamaged) {
		t.Errorf("the scan says %v", err)
	}
	mustClose(t, s)
}

// mergeTables makes badger merge all tables.
func mergeTables(t testing.TB, db *badger.DB) {
	t.Helper()
	const dropped = "~"
	txn := db.NewTransactionAt(1<<40, true)
	defer txn.Discard()
	err := txn.Set([]byte(dropped), nil)
	if err := errors.Join(err, txn.CommitAt(1<<40, nil), db.DropPrefix([]byte(dropped))); err != nil {
		t.Fatal(err)
	}
}

// Badger truncates a merged table before it removes it. A reader of the tables must not report this
// as damage.
func TestATableThatIsBeingRemovedIsNotDamage(t *testing.T) {
	dir := t.TempDir()
	log := newTestLog()
	s := openStore(t, dir, Options{})
	mustApply(t, s, log.entries)
	mustClose(t, s)
	s = openStore(t, dir, Options{})
	gen := s.committed.Load().gen
	manifest, err := readManifest(gen.dir, gen.db.Opts())
	if err != nil {
		t.Fatal(err)
	}
	before := tablesIn(t, dir)
	mergeTables(t, gen.db)
	if err := os.WriteFile(before[0], nil, 0o600); err != nil {
		t.Fatal(err)
	}
	now, err := readManifest(gen.dir, gen.db.Opts())
	if err != nil {
		t.Fatal(err)
	}
	named := func(id uint64) bool { _, is := now.Tables[id]; return is }
	if err := checkTables(ctx, gen.dir, manifest, named); err != nil {
		t.Errorf("a sound state is called damaged: %v", err)
	}
	if err := checkTables(ctx, gen.dir, manifest, func(uint64) bool { return true }); !errors.Is(err, ErrDamaged) {
		t.Errorf("a table that is cut to nothing: %v", err)
	}
	mustClose(t, s)
}

// If a program exports the listings and stops reading, raft must still be able to install an image.
func TestSlowReaderDoesNotDelayAnImage(t *testing.T) {
	log := newTestLog()
	log.publish(log.acquirer, "one", subjectRange(0, 50)...)
	s, ahead := openStore(t, t.TempDir(), Options{}), openStore(t, t.TempDir(), Options{})
	mustApply(t, s, log.entries)
	log.publish(log.acquirer, "two", subjectRange(50, 50)...)
	mustApply(t, ahead, log.entries)
	reader, version := s.Reader(), s.Version()
	sending, goOn, read := make(chan struct{}), make(chan struct{}), make(chan int)
	go func() {
		n := 0
		_ = s.Listings(ctx, func(*risk.ListingDetail) error { // the count tells
			if n++; n == 1 {
				close(sending)
				<-goOn
			}
			return nil
		})
		read <- n
	}()
	<-sending
	if err := install(s, imageOf(t, ahead), ahead.Position()); err != nil {
		t.Fatal(err)
	}
	if s.Head() != ahead.Head() {
		t.Errorf("the head is %v, want %v", s.Head(), ahead.Head())
	}
	list, _, err := reader.Standing(version, risk.KindIP, tokenOf(3)) // by a view from before
	if !errors.Is(err, ErrVersionGone) && (err != nil || len(list) != 1) {
		t.Errorf("an old view answers %v, %v", list, err)
	}
	close(goOn)
	if n := <-read; n != 50 {
		t.Errorf("the slow reader has read %d listings of 50", n)
	}
	mustClose(t, s)
	mustClose(t, ahead)
}

// Later code relies on the length of the keys in an image.
func TestKeyOfAWrongLengthIsRefused(t *testing.T) {
	const id, item = len(risk.ID{}), risk.ItemIDBytes
	for first, want := range map[byte][]int{
		prefixLink:                    {1 + risk.ListingKeyBytes, 1 + risk.ListingKeyBytes + item},
		prefixBody:                    {1 + item},
		risk.TableListings:            {1 + item},
		risk.TableProtections:         {1 + item},
		risk.TableTextRecords:         {1 + item},
		risk.TableLinks:               {1 + item},
		risk.TableWitnesses:           {1 + item},
		risk.TableEarlierVersions:     {risk.EarlierVersionKeyBytes},
		risk.TableActs:                {risk.MeasureRecordKeyBytes},
		risk.TableFindings:            {risk.MeasureRecordKeyBytes},
		risk.TableRuleSets:            {1 + 4},
		risk.TableDaysClosed:          {1 + id + 4},
		risk.TableInstitutions:        {1 + id},
		risk.TableNodes:               {1 + id},
		risk.TableReputations:         {1 + id},
		risk.TableComplaints:          {1 + id},
		risk.TableOpenComplaintCounts: {1 + id},
		risk.TableSealingKeys:         {1 + id},
		risk.TableKeys:                {1 + 2*id},
		risk.TableRevocations:         {1 + len(risk.Hash{})},
		'?':                           nil, // no table
	} {
		if got := acceptedKeyLengths(t, first); !slices.Equal(got, want) {
			t.Errorf("table %c: an image may have keys of %v bytes, want %v", first, got, want)
		}
	}
}

// acceptedKeyLengths returns the lengths that the reader of an image accepts for a table's keys.
func acceptedKeyLengths(t *testing.T, table byte) (lengths []int) {
	t.Helper()
	for length := 1; length <= 80; length++ {
		key := make([]byte, length)
		key[0] = table
		part := binary.BigEndian.AppendUint32([]byte{table}, uint32(length))
		part = append(part, key...)
		part = binary.BigEndian.AppendUint32(part, 0) // an empty value
		reader := newImageReader(bytes.NewReader(nil))
		reader.chunk = part // spares each key a large buffer
		_, _, err := reader.next()
		if err == nil {
			lengths = append(lengths, length)
		} else if !errors.Is(err, ErrDamagedImage) {
			t.Errorf("key %x: got %v, want a damaged image", key, err)
		}
	}
	return lengths
}

func TestWellFormedKeyIsParsedWithoutAPanic(t *testing.T) {
	for _, first := range append(slices.Clone(tables), prefixLink, prefixBody) {
		for n := range 80 {
			key := append([]byte{first}, make([]byte, n)...)
			if !isWellFormedKey(key) {
				continue
			}
			_, _ = risk.DueOf(key, nil) // their values are not what this is about
			switch first {
			case risk.TableRuleSets:
				_, _ = risk.ReadRuleSet(key, nil)
			case risk.TableInstitutions:
				_, _ = risk.ReadInstitution(key, nil)
			case risk.TableKeys:
				_, _ = risk.ReadAuthorKey(key, nil)
			case risk.TableListings:
				_ = risk.ParseListingRecordKey(key)
			case prefixLink:
				_ = risk.ParseListingKey(key[1:])
			}
		}
	}
}
