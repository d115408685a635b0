// Command sharing measures the benefit of sharing, and writes docs/results/sharing.md with its plot:
//
//	go build ./cmd/risknet && go run ./bench/sharing ./risknet APRIL MAY JUNE JULY
//
// The four files have the payments of the Fraud Detection Handbook; the page says how to get them.
// The raw results go to bench/sharing/results.json.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

const (
	pageFile    = "docs/results/sharing.md"
	plotFile    = "docs/results/worth.svg"
	resultsFile = "bench/sharing/results.json"

	generatorFlags = "--customers 5000 --terminals 10000 --radius 5 --terminals-per-day 2 --cards-per-day 3"
)

type results struct {
	Machine string `json:"machine"`
	Runs    []run  `json:"runs"` // the first has the headline figures
}

// run is one replay. Its last fields are read from the program's output.
type run struct {
	Name      string `json:"name"`
	Flags     string `json:"flags,omitempty"`
	Generated string `json:"generated,omitempty"` // further flags of the generator
	files     []string

	Payments int              `json:"payments"`
	Frauds   int              `json:"frauds"`
	ByPolicy map[string]tally `json:"by_policy"`
}

type tally struct {
	Caught     int            `json:"caught"`
	Stopped    int            `json:"stopped"`
	ByScenario map[string]int `json:"scenarios"`
}

func plannedRuns(months []string) []run {
	return []run{
		{Name: "April to July", files: months, Flags: "--plot " + plotFile},
		{Name: "April and May", files: months[:2]},
		{Name: "June and July", files: months[2:]},
		{Name: "no rule for large amounts", files: months, Flags: "--without-amount-rule"},
		{Name: "a place rests once three institutions find it clean", files: months, Flags: "--rest 3"},
		{Name: "the same, and payers are watched after a sign", files: months, Flags: "--rest 3 --watch-payers"},
		{Name: "made up", Generated: "--seed 1 --days 61"},
		{Name: "made up", Generated: "--seed 2 --days 61"},
		{Name: "made up, short cases", Generated: "--seed 3 --days 91 --terminal-days 14"},
		{Name: "made up, long cases", Generated: "--seed 3 --days 91 --terminal-days 45"},
	}
}

func main() {
	if err := measure(context.Background(), os.Args[1:]); err != nil {
		log.Fatal(err)
	}
}

func measure(ctx context.Context, args []string) error {
	if len(args) != 5 {
		return errors.New("give the risknet program, and the files of April, May, June and July")
	}
	dir, err := os.MkdirTemp("", "sharing")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	all := results{Machine: runtime.GOOS + "/" + runtime.GOARCH, Runs: plannedRuns(args[1:])}
	for i := range all.Runs {
		if err := all.Runs[i].replay(ctx, args[0], dir); err != nil {
			return fmt.Errorf("%s: %w", all.Runs[i].Name, err)
		}
	}
	raw, err := json.Marshal(all)
	if err != nil {
		return err
	}
	page, err := all.page()
	if err != nil {
		return err
	}
	return errors.Join(os.WriteFile(resultsFile, append(raw, '\n'), 0o600), os.WriteFile(pageFile, page, 0o600))
}

func (r *run) replay(ctx context.Context, program, dir string) error {
	output := func(words string, files ...string) ([]byte, error) {
		cmd := exec.CommandContext(ctx, program, slices.Concat(strings.Fields(words), files)...)
		cmd.Stderr = os.Stderr
		return cmd.Output()
	}
	if r.Generated != "" {
		payments, err := output("replay generate " + generatorFlags + " " + r.Generated)
		if err != nil {
			return err
		}
		r.files = []string{filepath.Join(dir, "payments.csv")}
		if err := os.WriteFile(r.files[0], payments, 0o600); err != nil {
			return err
		}
	}
	text, err := output("replay -o json "+r.Flags, r.files...)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, r)
}
