package main

import (
	"os"
	"slices"
	"testing"

	"github.com/risknet/risknet/internal/testkit/releases"
)

// The tests of the upgrade pick their programs from releases.All.
func TestEachFrozenReleaseIsListed(t *testing.T) {
	entries, err := os.ReadDir("testdata")
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		isListed := slices.ContainsFunc(releases.All, func(r releases.Release) bool { return r.Name == entry.Name() })
		if !isListed {
			t.Errorf("%s is frozen; add it to internal/testkit/releases, so that the upgrade from it is tested", entry.Name())
		}
	}
	newest := releases.Newest()
	if frozen := loadRelease(t, "testdata/"+newest.Name); frozen.Protocol != int(newest.Protocol) {
		t.Errorf("%s is listed with protocol %d, but was frozen with %d", newest.Name, newest.Protocol, frozen.Protocol)
	}
}
