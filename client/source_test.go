package client_test

import (
	"errors"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

func TestSyncLiftsOnlyListingsOfSameList(t *testing.T) {
	network := newNetwork(t)
	newList := func(name string) *testSource {
		source := newSource(t, network, risk.KindDevice)
		source.importer.Source = client.SourceOf(name)
		return source
	}
	newSource(t, network, risk.KindDevice).importList("older\na\nb\n") // without a list name, as from an older program
	if got := newList("lists/a-2026-12-21.txt").syncList("a\nb\nshared\n"); got.err != nil || got.Lifted != 1 {
		t.Errorf("first sync of a named list: %s lifted %d (%v)", got.counts(), got.Lifted, got.err)
	}
	if got := newList("b-1.txt").syncList("b\nshared\n"); got.err != nil || got.Lifted != 0 || got.Accepted != 2 {
		t.Errorf("a second list: %s lifted %d (%v)", got.counts(), got.Lifted, got.err)
	}
	if got := newList("a-2026-12-22.txt").syncList("a\nb\n"); got.err != nil || got.Lifted != 1 || got.Unchanged != 2 {
		t.Errorf("the first list, a day later: %s lifted %d (%v)", got.counts(), got.Lifted, got.err)
	}
	source, in := newList("a-2026-12-23.txt"), keyringResponse(2)
	in.Keys = append(in.Keys, &apiv1.TokenKey{Epoch: 2, Secret: []byte("fedcba9876543210fedcba9876543210")})
	var err error
	if source.keys, err = client.NewKeyring(in); err != nil {
		t.Fatal(err)
	}
	// Listings store a keyed hash of their list's name. The fake network refuses the newer key, so
	// the sync must recognise the hash made with the old key.
	if got := source.syncList("a\n"); got.err != nil || got.Lifted != 1 || len(network.currentListings(t)) != 3 {
		t.Errorf("with a newer key: %s lifted %d, %d listings are current (%v)", got.counts(), got.Lifted, len(network.currentListings(t)), got.err)
	}
}

func TestSourceOfIgnoresDigits(t *testing.T) {
	for path, want := range map[string]string{"/lists/fraud-2026-12-22.csv": "fraud", "Fraud_20261223 (1).xlsx": "fraud", "名单１２.xlsx": "名单", "20261222": ""} {
		if got := client.SourceOf(path); got != want {
			t.Errorf("%s: got %q", path, got)
		}
	}
}

// Older programs reported the identifiers of a public list as the institution's own reports.
func TestCopyOfPublicListReplacesOwnListing(t *testing.T) {
	network := newNetwork(t)
	newSource(t, network, risk.KindIP).importList("198.51.100.1\n198.51.100.2\n")
	source := newSource(t, network, risk.KindIP, "origin", "copy:ipsum")
	source.options.Format = client.FormatIPsum
	// Moved counts the old listings that were replaced by new ones.
	if got := source.syncList("198.51.100.1\t5\n"); got.err != nil || got.Accepted != 1 || got.Moved != 1 || got.Lifted != 0 || len(network.currentListings(t)) != 2 {
		t.Errorf("%s moved %d, lifted %d, %d listings are current (%v)", got.counts(), got.Moved, got.Lifted, len(network.currentListings(t)), got.err)
	}
}

// Two teams may give their lists the same name.
func TestSyncOfUnrelatedListWithSameNameLiftsNothing(t *testing.T) {
	network := newNetwork(t)
	source := newSource(t, network, risk.KindDevice)
	source.importer.Source = "list"
	source.syncList(numberedLines(4))
	got := source.syncList("p\nq\nr\ns\nt\nu\nv\n")
	if shrunk, ok := errors.AsType[*client.ShrunkError](got.err); !ok || got.Lifted != 0 || shrunk.Waiting != 7 {
		t.Errorf("%s lifted %d (%v)", got.counts(), got.Lifted, got.err)
	}
}
