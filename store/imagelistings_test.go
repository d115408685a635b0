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

// openWithAllKindsOfBodies returns a state of protocol 8 with short bodies, a long body and a revised
// listing. The id is that of a listing with a short body.
func openWithAllKindsOfBodies(t *testing.T) (*Store, risk.ListingID) {
	t.Helper()
	log := newTestLog()
	log.publish(log.acquirer, "", 1, 2)
	log.publish(log.acquirer, "revised", 2)
	log.publish(log.acquirer, strings.Repeat("long ", besideBytes/5), 3)
	log.publish(log.acquirer, "", 4)
	s := openStore(t, t.TempDir(), Options{})
	t.Cleanup(func() { mustClose(t, s) })
	mustApply(t, s, log.entries)
	return s, risk.ListingID{Leaf: s.Head().Size - 1}
}

func TestImageOfProtocol8GivesTheSameState(t *testing.T) {
	source, id := openWithAllKindsOfBodies(t)
	image := imageOf(t, source)
	if bytes.Contains(image, append([]byte{prefixBody, 0, 0, 0, 1 + risk.ItemIDBytes}, bodyKey(id)...)) {
		t.Error("a short body is a part of its own")
	}
	s := openStore(t, t.TempDir(), Options{})
	defer mustClose(t, s)
	if err := install(s, image, source.Position()); err != nil {
		t.Fatal(err)
	}
	verified, err := s.VerifyAll(t.Context())
	if err != nil || verified.Head != source.Head() || verified.Listings != 4 || verified.Bodies != 5 {
		t.Errorf("got %+v and %v, want 4 listings with 5 bodies", verified, err)
	}
}

func TestImageOfProtocol8WithWrongBodyIsRefused(t *testing.T) {
	source, id := openWithAllKindsOfBodies(t)
	key := risk.ListingRecordKey(id)
	for name, change := range map[string]func(record, body []byte) []byte{
		"missing":    func(record, _ []byte) []byte { return joinListing(record, nil) },
		"shortened":  func(record, body []byte) []byte { return joinListing(record, body[:3]) },
		"changed":    func(record, body []byte) []byte { return joinListing(record, append([]byte{^body[0]}, body[1:]...)) },
		"too long":   func(record, body []byte) []byte { return joinListing(record, bytes.Repeat(body, 20)) },
		"cut record": func(record, _ []byte) []byte { return joinListing(record, nil)[:len(record)] },
	} {
		t.Run(name, func(t *testing.T) {
			forged := forgeImage(imageOf(t, source), func(image []byte) []byte {
				from, to := findPart(t, image, key)
				valueLength := from + 1 + 4 + len(key)
				record, body, err := splitListing(image[valueLength+4 : to])
				if err != nil {
					t.Fatal(err)
				}
				value := change(record, body)
				return slices.Concat(image[:valueLength], binary.BigEndian.AppendUint32(nil, uint32(len(value))), value, image[to:])
			})
			s := openStore(t, t.TempDir(), Options{})
			defer mustClose(t, s)
			if err := install(s, forged, source.Position()); !errors.Is(err, ErrImage) {
				t.Errorf("got %v, want ErrImage", err)
			}
		})
	}
}

// Programs of protocol 7 expect each body as a separate part of the state's image, even if the
// sender stores the body in its listing's record.
func TestImageOfProtocol7HasEachBodyApart(t *testing.T) {
	log := newTestLogOf(7)
	log.publish(log.acquirer, "", 1, 2)
	log.publish(log.acquirer, strings.Repeat("x", besideBytes), 3)
	source := openStore(t, t.TempDir(), Options{})
	defer mustClose(t, source)
	mustApply(t, source, log.entries)
	restored := openImageOf(t, t.TempDir(), source)
	defer mustClose(t, restored)
	verifyAll(t, restored)
	if beside, apart := countBodies(t, restored); beside != 0 || apart != 3 {
		t.Errorf("got %d bodies with their records and %d apart, want 0 and 3", beside, apart)
	}
	if readImageParts(t, imageOf(t, source)) != readImageParts(t, imageOf(t, restored)) {
		t.Error("the image depends on where the sender stores its bodies")
	}
}
