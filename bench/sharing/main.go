// Command sharing measures the benefit of sharing, and writes docs/results/sharing.md with its charts:
//
//	go build ./cmd/risknet && go run ./bench/sharing ./risknet SETS APRIL MAY JUNE JULY
//
// The folder SETS has the public payments, and the four files those of the Fraud Detection Handbook.
// Copies are on GitHub, in Zaehyeon2/FDGNN-Fraud-Address-Detection-on-Ethereum-using-Graph-Neural-Network,
// denis-james/Credit-C-Fraud, benhe119/Cyber-Data-Analytics-1 and offujimori/CloudWalk-Case. For ethereum, join
// the successful incoming transfers into one file, with the payee's label in the column phishing. The
// Handbook's payments are in Fraud-Detection-Handbook/simulated-data-raw; join the days of each month into a
// CSV file.
//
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
	"runtime"
	"slices"
	"strings"
)

const (
	pageFile    = "docs/results/sharing.md"
	plotFile    = "docs/results/worth.svg"
	sizesFile   = "docs/results/sizes.svg"
	resultsFile = "bench/sharing/results.json"
)

type results struct {
	Machine string `json:"machine"`
	Runs    []run  `json:"runs"`

	Suggestions []suggestion `json:"suggestions"`
	Sizes       []sizeRun    `json:"sizes"`
}

// run is one replay. Its last fields are read from the program's output.
type run struct {
	Name  string   `json:"name"`
	Flags string   `json:"flags,omitempty"`
	input []string // the arguments that name the files and their columns

	Payments int              `json:"payments"`
	Frauds   int              `json:"frauds"`
	Good     int              `json:"good"`
	ByPolicy map[string]tally `json:"by_policy"`
}

type tally struct {
	Caught     int            `json:"caught"`
	Stopped    int            `json:"stopped"`
	ByScenario map[string]int `json:"scenarios"`
}

func plannedRuns(sets string, months []string) []run {
	var runs []run
	for _, set := range publicSets {
		for _, flags := range set.Variants {
			runs = append(runs, run{Name: set.Name, Flags: flags, input: set.arguments(sets)})
		}
	}
	return append(runs,
		run{Name: handbook, input: slices.Concat(months, []string{"--plot", plotFile})},
		run{Name: handbook, Flags: "--without-amount-rule", input: months},
		run{Name: handbook, Flags: "--watch-payers", input: months})
}

func main() {
	if err := measure(context.Background(), os.Args[1:]); err != nil {
		log.Fatal(err)
	}
}

func measure(ctx context.Context, args []string) error {
	if len(args) != 6 {
		return errors.New("give the risknet program, the folder of the public sets, and the files of April, May, June and July")
	}
	sizes, err := measureSizes(ctx, args[0])
	if err != nil {
		return err
	}
	all := results{Sizes: sizes, Machine: runtime.GOOS + "/" + runtime.GOARCH, Runs: plannedRuns(args[1], args[2:])}
	for i := range all.Runs {
		if err := all.Runs[i].replay(ctx, args[0]); err != nil {
			return fmt.Errorf("%s: %w", all.Runs[i].Name, err)
		}
	}
	for _, set := range publicSets {
		result, err := suggest(ctx, args[0], set, args[1])
		if err != nil {
			return fmt.Errorf("%s: %w", set.Name, err)
		}
		all.Suggestions = append(all.Suggestions, result)
	}
	raw, err := json.Marshal(all)
	if err != nil {
		return err
	}
	page, err := all.page()
	if err != nil {
		return err
	}
	return errors.Join(plotSizes(sizes, sizesFile), os.WriteFile(resultsFile, append(raw, '\n'), 0o600), os.WriteFile(pageFile, page, 0o600))
}

func (r *run) replay(ctx context.Context, program string) error {
	cmd := exec.CommandContext(ctx, program, slices.Concat(strings.Fields("replay -o json "+r.Flags), r.input)...)
	cmd.Stderr = os.Stderr
	text, err := cmd.Output()
	if err != nil {
		return err
	}
	return json.Unmarshal(text, r)
}
