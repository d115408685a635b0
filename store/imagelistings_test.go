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

// openWithAllKindsOfBodies opens a protocol 8 store whose listings have short, long and revised
// bodies (contents). It also returns the id of a listing with a short body.
func openWithAllKindsOfBodies(t *testing.T) (*Store, risk.ListingID) {
	t.Helper()
	log := newTestLog()
	log.publish(log.acquirer, "", 1, 2)
	log.publish(log.acquirer, "revised", 2)
	log.publish(log.acquirer, strings.Repeat("long ", maxInlineBodyBytes/5), 3)
	log.publish(log.acquirer, "", 4)
	s := openStore(t, t.TempDir(), Options{})
	t.Cleanup(func() { mustClose(t, s) })
	mustApply(t, s, log.entries)
	return s, risk.ListingID{Leaf: s.Head().Size - 1}
}

func TestProtocol8SnapshotRestoresTheSameState(t *testing.T) {
	source, id := openWithAllKindsOfBodies(t)
	snapshot := imageOf(t, source)
	if bytes.Contains(snapshot, append([]byte{prefixBody, 0, 0, 0, 1 + risk.ItemIDBytes}, bodyKey(id)...)) {
		t.Error("the snapshot stores a short body separately, want it inside the listing's record")
	}
	s := openStore(t, t.TempDir(), Options{})
	defer mustClose(t, s)
	if err := install(s, snapshot, source.Position()); err != nil {
		t.Fatal(err)
	}
	verified, err := s.VerifyAll(t.Context())
	if err != nil || verified.Head != source.Head() || verified.Listings != 4 || verified.Bodies != 5 {
		t.Errorf("got %+v and %v, want 4 listings with 5 bodies", verified, err)
	}
}

func TestProtocol8SnapshotWithWrongBodyIsRefused(t *testing.T) {
	source, id := openWithAllKindsOfBodies(t)
	key := risk.ListingRecordKey(id)
	for name, change := range map[string]func(record, body []byte) []byte{
		"missing":          func(record, _ []byte) []byte { return joinListing(record, nil) },
		"shortened":        func(record, body []byte) []byte { return joinListing(record, body[:3]) },
		"changed":          func(record, body []byte) []byte { return joinListing(record, append([]byte{^body[0]}, body[1:]...)) },
		"too long":         func(record, body []byte) []byte { return joinListing(record, bytes.Repeat(body, 20)) },
		"truncated record": func(record, _ []byte) []byte { return joinListing(record, nil)[:len(record)] },
	} {
		t.Run(name, func(t *testing.T) {
			forged := forgeImage(imageOf(t, source), func(snapshot []byte) []byte {
				from, to := findImageRecord(t, snapshot, key)
				lengthOffset := from + 1 + 4 + len(key)
				record, body, err := splitListing(snapshot[lengthOffset+4 : to])
				if err != nil {
					t.Fatal(err)
				}
				value := change(record, body)
				return slices.Concat(snapshot[:lengthOffset], binary.BigEndian.AppendUint32(nil, uint32(len(value))), value, snapshot[to:])
			})
			s := openStore(t, t.TempDir(), Options{})
			defer mustClose(t, s)
			if err := install(s, forged, source.Position()); !errors.Is(err, ErrDamagedImage) {
				t.Errorf("got %v, want ErrDamagedImage", err)
			}
		})
	}
}

// Binaries that support only protocol 7 expect each body as a separate entry in a snapshot, even if
// the sender stores the body in its listing's record.
func TestProtocol7SnapshotStoresBodiesSeparately(t *testing.T) {
	log := newTestLogWithProtocol(7)
	log.publish(log.acquirer, "", 1, 2)
	log.publish(log.acquirer, strings.Repeat("x", maxInlineBodyBytes), 3)
	source := openStore(t, t.TempDir(), Options{})
	defer mustClose(t, source)
	mustApply(t, source, log.entries)
	restored := openFromSnapshotOf(t, t.TempDir(), source)
	defer mustClose(t, restored)
	verifyAll(t, restored)
	if inline, separate := countBodies(t, restored); inline != 0 || separate != 3 {
		t.Errorf("got %d inline and %d separate bodies, want 0 and 3", inline, separate)
	}
	if readImageParts(t, imageOf(t, source)) != readImageParts(t, imageOf(t, restored)) {
		t.Error("the snapshot depends on where the sender stores its bodies")
	}
}
