package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strconv"
)

// runPeers runs the command bench/peers and returns its output. That command benchmarks the
// libraries that risknet is compared with (its peers). It is a separate Go module.
func runPeers(ctx context.Context, args ...string) ([]byte, error) {
	return output(ctx, "go", append([]string{"run", "-C", "bench/peers", "."}, args...)...)
}

// badgerTimes records how many seconds a bare Badger database takes to load, scan and copy its
// entries.
type badgerTimes struct {
	Load float64 `json:"load_s"`
	Scan float64 `json:"scan_s"`
	Copy float64 `json:"copy_s"`
}

func measureBadger(ctx context.Context, entries int) (times badgerTimes, err error) {
	out, err := runPeers(ctx, "-badger", strconv.Itoa(entries))
	if err != nil {
		return times, err
	}
	return times, json.Unmarshal(out, &times)
}

// inProcessTrial returns a benchmark that compares an in-process payment check with other rule
// engines. The trial runs once, because bench/peers repeats the measurements itself and prints
// medians.
func inProcessTrial(opts options) trial {
	const us = "µs"
	rows := []row{
		{name: "cel-go-check", what: fmt.Sprintf("six clean subjects as tokens, %d listings, 100 rules; theirs is the rules alone", opts.largeListingCount), peer: "a loop over cel-go", unit: us, maxResult: 1.5},
		{name: "expr-check", what: "the same", peer: "expr", unit: us, maxResult: 1.5},
		{name: "opa-check", what: "the same", peer: "OPA", unit: us, maxResult: 1.5},
		{name: "allocations-cel-go-check", what: "allocations of such a check", peer: "a loop over cel-go", unit: "allocations"},
		{name: "cel-go-asked", what: "the same, 100 rules of which the index spares none", peer: "a loop over cel-go", unit: us},
		{name: "rules-1000", what: "a check with 1,000 rules; the peer is our own with 100", peer: "ours with 100 rules", unit: us, maxRatio: 3},
		{name: "rules-1000-asked", what: "the same, 1,000 rules that are all evaluated; the peer is our own with 100 such rules", peer: "ours with 100 rules", unit: us},
		{name: "listings", what: fmt.Sprintf("over %d listings; the peer is our own over 10,000", opts.largeListingCount), peer: "ours with 10,000 listings", unit: us, maxRatio: 1.5},
	}
	return trial{rows: rows, runCount: 1, measure: func(ctx context.Context) (theirs, ours valuesByRow, err error) {
		out, err := runPeers(ctx, "-goes", strconv.Itoa(opts.runCount), "-listings", strconv.Itoa(opts.largeListingCount))
		if err != nil {
			return nil, nil, err
		}
		theirs, ours = valuesByRow{}, valuesByRow{}
		for lines := bufio.NewScanner(bytes.NewReader(out)); lines.Scan(); {
			var line struct {
				Row, Unit    string
				Theirs, Ours float64
			}
			if err := json.Unmarshal(lines.Bytes(), &line); err != nil {
				return nil, nil, err
			}
			if line.Unit == "ns/check" {
				line.Theirs, line.Ours = line.Theirs/1000, line.Ours/1000
			}
			if line.Row == fmt.Sprintf("listings-%d", opts.largeListingCount) {
				line.Row = "listings"
			}
			if comparesWithItself(rows, line.Row) { // bench/peers prints the larger setup as Theirs
				line.Theirs, line.Ours = line.Ours, line.Theirs
			}
			theirs[line.Row], ours[line.Row] = line.Theirs, line.Ours
		}
		return theirs, ours, nil
	}}
}

// comparesWithItself reports whether the named row compares risknet with a smaller setup of itself.
func comparesWithItself(rows []row, name string) bool {
	for _, r := range rows {
		if r.name == name {
			return r.peer == "ours with 100 rules" || r.peer == "ours with 10,000 listings"
		}
	}
	return false
}
