package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"testing"
	"time"

	"github.com/dgraph-io/badger/v4"

	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/lthash"
)

// A listing's item number must be below MaxItems. A higher one would sort incorrectly in the
// due-time index.
func TestListingWithAnImpossibleNumberIsRefused(t *testing.T) {
	log := newTestLog()
	log.publish(log.acquirer, "", 0)
	s := openStore(t, t.TempDir(), Options{})
	defer mustClose(t, s)
	mustApply(t, s, log.entries)
	key := risk.ListingRecordKey(risk.ListingID{Leaf: s.Head().Size - 1})
	var value []byte
	err := s.queryNewest(func(_ *meta, txn *badger.Txn) (err error) {
		value, err = getRecord(txn, key)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	for item, want := range map[uint16]error{0: nil, risk.MaxItems - 1: nil, risk.MaxItems: ErrDamagedImage, 1 << 14: ErrDamagedImage} {
		var c workerResult
		forged := pair{risk.ListingRecordKey(risk.ListingID{Leaf: 7, Item: item}), value}
		if err := c.processBatch(loadBatch{records: []pair{forged}}, lthash.NewHasher()); !errors.Is(err, want) {
			t.Errorf("item %d: %v", item, err)
		}
	}
}

// requireImageError fails the test unless the function ends with ErrDamagedImage.
func requireImageError(t *testing.T, what func() error) {
	t.Helper()
	done := make(chan error, 1)
	go func() { done <- what() }()
	select {
	case err := <-done:
		if !errors.Is(err, ErrDamagedImage) {
			t.Error(err)
		}
	case <-time.After(await.Patience):
		t.Fatal("timed out waiting for the image to be refused")
	}
}

// A worker that finds a bad record ends. The other goroutines must not wait for it for ever.
func TestBadRecordBeforeManyOthersIsRefused(t *testing.T) {
	log := newTestLog()
	log.publish(log.acquirer, "", subjectRange(0, 4)...)
	image, at := makeImage(t, log)
	head := len(imageMagic) + len(risk.Hash{})
	for range 3 {
		head += 4 + int(binary.BigEndian.Uint32(image[head:]))
	}
	bad := bytes.Clone(image[:head])
	for i := range 100_000 {
		table := byte(risk.TableCommandOutcomes) // the first record is invalid in this table
		if i > 0 {
			table = risk.TableMaxLifetimes // records of this table have no due time
		}
		key := binary.BigEndian.AppendUint64([]byte{table}, uint64(i))
		bad = append(binary.BigEndian.AppendUint32(append(bad, table), uint32(len(key))), key...)
		bad = append(binary.BigEndian.AppendUint32(bad, 3), "bad"...)
	}
	s := openStore(t, t.TempDir(), Options{})
	requireImageError(t, func() error { return install(s, bad, at) })
	mustClose(t, s)
}

// In a large archive, one bit of a listing's number is wrong.
func TestArchiveWithAFlippedBitIsRefused(t *testing.T) {
	log := newTestLog()
	for i := range 40 {
		log.publish(log.acquirer, "", subjectRange(500*i, 500)...)
	}
	source := openStore(t, t.TempDir(), Options{})
	mustApply(t, source, log.entries)
	var archive bytes.Buffer
	if _, err := source.WriteArchive(ctx, &archive); err != nil {
		t.Fatal(err)
	}
	mustClose(t, source)
	key := risk.ListingRecordKey(risk.ListingID{Leaf: 3, Item: 499}) // its command's last item, so the keys stay sorted
	at := bytes.Index(archive.Bytes(), append([]byte{risk.TableListings, 0, 0, 0, byte(len(key))}, key...))
	if at < 0 {
		t.Fatal("the listing is not in the archive")
	}
	archive.Bytes()[at+5+len(key)-2] ^= 0x80
	requireImageError(t, func() error {
		_, err := ReadArchive(t.TempDir(), bytes.NewReader(archive.Bytes()), Options{Logger: discardLogger})
		return err
	})
}
