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
// engines.
func inProcessTrial(opts options) trial {
	const us = "µs"
	rows := []row{
		{name: "cel-go-check", peer: "cel-go", unit: us},
		{name: "expr-check", peer: "expr", unit: us},
		{name: "opa-check", peer: "OPA", unit: us},
		{name: "allocations-cel-go-check", peer: "cel-go", unit: "allocations"},
		{name: "cel-go-asked", peer: "cel-go", unit: us},
		{name: "rules-1000", unit: us},
		{name: "rules-1000-asked", unit: us},
		{name: "listings", unit: us},
	}
	return trial{rows: rows, measure: func(ctx context.Context) (theirs, ours valuesByRow, err error) {
		out, err := runPeers(ctx, "-goes", "1", "-listings", strconv.Itoa(opts.largeListingCount))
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
			switch line.Row {
			case fmt.Sprintf("listings-%d", opts.largeListingCount): // Ours has 10,000 listings
				ours["listings"] = line.Ours
			case "rules-1000", "rules-1000-asked": // bench/peers prints the larger setup as Theirs
				ours[line.Row] = line.Theirs
			default:
				theirs[line.Row], ours[line.Row] = line.Theirs, line.Ours
			}
		}
		// The same check was measured beside each engine, and gets one figure.
		check := median([]float64{ours["cel-go-check"], ours["expr-check"], ours["opa-check"]})
		ours["cel-go-check"], ours["expr-check"], ours["opa-check"] = check, check, check
		return theirs, ours, nil
	}}
}
