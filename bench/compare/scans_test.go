package main

import (
	"context"
	"errors"
	"flag"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
)

var (
	scansDir      = flag.String("scans.dir", "", "`directory` whose subdirectory net is a test network of one node")
	scansProgram  = flag.String("scans.program", "", "the risknet `binary` to measure")
	scansListings = flag.Int("scans.many", 10_000_000, "number of listings in that network")
	scansDuration = flag.Duration("scans.for", 5*time.Second, "like the command's --for")
	scansOut      = flag.String("scans.out", "", "like the command's --out, but only the raw results are written")
)

// BenchmarkScans measures the rows of scanSuite on an existing network, which saves the import.
//
//	go test ./bench/compare -run '^$' -bench Scans -benchtime 1x -scans.dir DIR -scans.program FILE -scans.out /tmp/scans.md
func BenchmarkScans(b *testing.B) {
	if *scansDir == "" || *scansProgram == "" || *scansOut == "" {
		b.Skip("needs -scans.dir, -scans.program and -scans.out")
	}
	o := options{runDuration: *scansDuration, largeListingCount: *scansListings}
	s := scanSuite(o)
	n := s.network
	n.dir, n.program = *scansDir, &program{dir: b.TempDir(), path: *scansProgram}
	profile, err := client.LoadProfile(n.path("profiles", "hub.yaml"))
	if err != nil {
		b.Fatal(err)
	}
	if n.client, err = client.Dial(profile, ""); err != nil {
		b.Fatal(err)
	}
	defer n.client.Close()
	results, scans := &measurement{conditions: o.conditions(), pagePath: *scansOut}, s.trials[0]
	scans.prepare = nil
	if err := errors.Join(scans.run(b.Context(), b.N, results), n.testnet(context.Background(), "down")); err != nil || results.newFailures > 0 {
		b.Fatalf("%d runs failed; %v", results.newFailures, err)
	}
	for _, r := range results.results {
		b.ReportMetric(median(r.Ours), r.Row+"-%")
	}
}
