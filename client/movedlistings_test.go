package client_test

import (
	"errors"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/risk"
)

// An import moves the subjects in its file to the newer hashing key. Other listings stay under the
// old key.
func TestImportMovesListingsToNewerKey(t *testing.T) {
	network := newNetwork(t)
	source := newSource(t, network, risk.KindDevice)
	source.importList("a\nb\nc\n")
	source.keys = network.newKey(t)
	countInEpoch := func(epoch uint32) int { return network.countListings(t, epoch) }
	got := source.importList("b\nc\nd\ne\n")
	if got.err != nil || got.Accepted != 4 || got.Moved != 2 || got.Lifted != 0 || countInEpoch(1) != 1 || countInEpoch(2) != 4 {
		t.Fatalf("%s moved %d lifted %d (%v); %d listings are under the old key and %d under the new key",
			got.counts(), got.Moved, got.Lifted, got.err, countInEpoch(1), countInEpoch(2))
	}
	if got = source.importList("a\nb\n"); got.err != nil || got.Moved != 1 || countInEpoch(1) != 0 || countInEpoch(2) != 5 {
		t.Errorf("%s moved %d (%v); %d listings are under the old key", got.counts(), got.Moved, got.err, countInEpoch(1))
	}
}

// awaitLaterStamp makes sure that the next command has a later time than those before it.
func awaitLaterStamp(t *testing.T) {
	t.Helper()
	now := time.Now().UnixMilli()
	await.Condition(t, "the next millisecond", func() bool { return time.Now().UnixMilli() > now })
}

func TestFirstSyncAfterNewKeyLiftsWhatLeftTheFile(t *testing.T) {
	for _, dropped := range []int{1, 6, 10} {
		network := newNetwork(t)
		source := newSource(t, network, risk.KindDevice)
		source.importList(numberedLines(20))
		source.keys = network.newKey(t)
		awaitLaterStamp(t)
		got := source.syncList(numberedLines(20-dropped) + "new\n")
		if got.err != nil || got.Moved != 20-dropped || got.Lifted != dropped || network.countListings(t, 1) != 0 {
			t.Errorf("without %d of 20: moved %d, lifted %d (%v)", dropped, got.Moved, got.Lifted, got.err)
		}
	}
}

func TestAnotherListIsRecognisedAfterNewKey(t *testing.T) {
	network := newNetwork(t)
	source := newSource(t, network, risk.KindDevice)
	source.importList(numberedLines(10))
	source.keys = network.newKey(t)
	source.importer.Anyway = true
	for run := 1; run <= 2; run++ {
		awaitLaterStamp(t)
		got := source.syncList("p\nq\nr\n")
		if shrunk, ok := errors.AsType[*client.ShrunkError](got.err); !ok || !shrunk.Other || got.Lifted != 0 {
			t.Errorf("run %d: lifted %d (%v)", run, got.Lifted, got.err)
		}
	}
}

// newKey adds a second hashing key to the network. The API calls it a token key, and its number an
// epoch.
func (n *fakeNetwork) newKey(t *testing.T) *client.Keyring {
	t.Helper()
	secret := [32]byte{2}
	if _, err := n.author().Do(t.Context(), &risk.OpenEpoch{Epoch: 2, Commitment: risk.CommitEpochKey(secret)}, nil, nil); err != nil {
		t.Fatal(err)
	}
	twoKeys := keyringResponse(1)
	twoKeys.Keys = append(twoKeys.Keys, &apiv1.TokenKey{Epoch: 2, Secret: secret[:]})
	keys, err := client.NewKeyring(twoKeys)
	if err != nil {
		t.Fatal(err)
	}
	return keys
}

// countListings counts the current listings under a hashing key.
func (n *fakeNetwork) countListings(t *testing.T, epoch uint32) (count int) {
	for _, l := range n.currentListings(t) {
		if l.Epoch == epoch {
			count++
		}
	}
	return count
}

// A case (the listings of one record) moves only as a whole. A move ends the old case, so moving
// one identifier would lose the others.
func TestWholeCaseMovesToNewerKey(t *testing.T) {
	network := newNetwork(t)
	source := newCaseSource(t, network)
	source.importList("merchant,phone\nacq/1,13800138000\n")
	source.keys = network.newKey(t)
	phoneSource := newSource(t, network, risk.KindPhone)
	phoneSource.keys = source.keys
	if got := phoneSource.importList("13800138000\n"); got.err != nil || got.Moved != 0 || network.countListings(t, 1) != 2 {
		t.Errorf("import of one identifier: moved %d, %d listings are under the old key (%v)", got.Moved, network.countListings(t, 1), got.err)
	}
	if got := source.importList("merchant,phone\nacq/1,13800138000\n"); got.err != nil || got.Moved != 1 || network.countListings(t, 1) != 0 || network.countListings(t, 2) != 2 {
		t.Errorf("import of both identifiers: %s moved %d, %d listings are under the old key (%v)", got.counts(), got.Moved, network.countListings(t, 1), got.err)
	}
}
