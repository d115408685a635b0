package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/risk"
)

// An early scan verifies listings while a snapshot is still being received.

// openWithManyListings opens a store with enough ordinary listings for an early scan, one revised
// listing (subject 2) and one with a long body (subject 0). It returns the last ledger entry that
// created ordinary ones.
func openWithManyListings(t *testing.T) (source *Store, log *testLog, entry uint64) {
	t.Helper()
	log = newTestLog()
	subjects := make([]int, risk.MaxItems)
	for first := 1; first < 2*maxLoadBatchRecords; first += len(subjects) {
		for i := range subjects {
			subjects[i] = first + i
		}
		log.publish(log.acquirer, "", subjects...)
	}
	log.publish(log.acquirer, "revised", 2)
	log.publish(log.acquirer, strings.Repeat("long ", maxInlineBodyBytes/5), 0)
	source = openStore(t, t.TempDir(), Options{})
	t.Cleanup(func() { mustClose(t, source) })
	mustApply(t, source, log.entries)
	return source, log, source.Head().Size - 3
}

func TestEarlyScanPostponesOnlyUnusualListings(t *testing.T) {
	source, _, _ := openWithManyListings(t)
	s := openStore(t, t.TempDir(), Options{})
	defer mustClose(t, s)
	head, err := s.receive(t.TempDir(), bytes.NewReader(imageOf(t, source)))
	if err != nil || head.completedScan == nil || len(head.completedScan.postponed) != 2 {
		t.Fatalf("got %+v and %v, want an early scan with 2 postponed listings", head, err)
	}
	if err := install(s, sentImageOf(t, source), source.Position()); err != nil {
		t.Fatal(err)
	}
	verifyAll(t, s)
	requireSameState(t, "after the snapshot", s, source)
}

func TestEarlyScanRefusesForgedLinksAndBodies(t *testing.T) {
	source, log, entry := openWithManyListings(t)
	snapshot := imageOf(t, source)
	removeLink := func(image []byte) []byte {
		from, to := findImageRecord(t, image, log.lookupKeyOf(7))
		return slices.Delete(image, from, to)
	}
	flipLastBit := func(key []byte) func([]byte) []byte {
		return func(image []byte) []byte {
			_, to := findImageRecord(t, image, key)
			image[to-1] ^= 1
			return image
		}
	}
	for name, forge := range map[string]func([]byte) []byte{
		"missing link": removeLink,
		"missing link and lower count": func(image []byte) []byte {
			linkCount := image[len(imageMagic)+32+4+1+6*8:]
			binary.BigEndian.PutUint64(linkCount, binary.BigEndian.Uint64(linkCount)-1)
			return removeLink(image)
		},
		"extra link with an empty value": func(image []byte) []byte {
			key := log.lookupKeyOf(7)
			_, end := findImageRecord(t, image, key)
			key[len(key)-1]++
			part := append(binary.BigEndian.AppendUint32([]byte{key[0]}, uint32(len(key))), key...)
			return slices.Insert(image, end, append(part, 0, 0, 0, 0)...)
		},
		"link to another listing": flipLastBit(log.lookupKeyOf(7)),
		"swapped links": func(image []byte) []byte {
			_, a := findImageRecord(t, image, log.lookupKeyOf(7))
			_, b := findImageRecord(t, image, log.lookupKeyOf(8))
			image[a-1], image[b-1] = image[b-1], image[a-1]
			return image
		},
		"changed short body":   flipLastBit(risk.ListingRecordKey(risk.ListingID{Leaf: entry, Item: 5})),
		"changed revised body": flipLastBit(bodyKey(risk.ItemID{Leaf: entry + 1})),
		"changed long body":    flipLastBit(bodyKey(risk.ItemID{Leaf: entry + 2})),
	} {
		s := openStore(t, t.TempDir(), Options{})
		if err := install(s, forgeImage(snapshot, forge), source.Position()); !errors.Is(err, ErrDamagedImage) {
			t.Errorf("%s: got %v, want ErrDamagedImage", name, err)
		}
		mustClose(t, s)
	}
}
