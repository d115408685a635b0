package chaos

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"time"
)

// What other rooms measure stands in the same results file, under rows that
// begin with these words.
const (
	simulated = "simulated/"
	damage    = "damage/"
)

// isFromOtherTest reports whether a row was measured in another room.
func (r *Result) isFromOtherTest() bool {
	return strings.HasPrefix(r.Row, simulated) || strings.HasPrefix(r.Row, damage)
}

// ReadSimulated reads the report of testnet/sim: a result for each kind of fault.
func ReadSimulated(file string, began time.Time) ([]Result, error) {
	return readLines(file, func(text []byte) (Result, error) {
		var in struct {
			Fault      string         `json:"fault"`
			Seed       uint64         `json:"seed"`
			Runs       int            `json:"runs"`
			Simulated  float64        `json:"simulated_seconds"`
			Real       float64        `json:"real_seconds"`
			Checks     uint64         `json:"checks"`
			Commands   uint64         `json:"commands"`
			Violations map[string]int `json:"violations"`
		}
		err := json.Unmarshal(text, &in)
		out := Result{Row: simulated + in.Fault, What: in.Fault, Began: began, Seconds: in.Real, Runs: in.Runs, Seed: in.Seed,
			Acked: in.Commands, Answers: in.Checks, Simulated: in.Simulated, Broken: map[Invariant]int{}}
		for name, n := range in.Violations {
			if name == "linearizable" {
				name = "LIN"
			}
			if n > 0 {
				out.Broken[Invariant(name)] += n
			}
		}
		return out, err
	})
}

// ReadDamage reads the report of the store's damaged files: a result for each
// kind of file.
func ReadDamage(file string, began time.Time) ([]Result, error) {
	return readLines(file, func(text []byte) (Result, error) {
		var in struct {
			File    string `json:"file"`
			Outcome string `json:"outcome"`
			Runs    int    `json:"runs"`
		}
		err := json.Unmarshal(text, &in)
		return Result{Row: damage + in.File, What: in.File, Began: began, Runs: in.Runs, Outcomes: map[string]int{in.Outcome: in.Runs}}, err
	})
}

// readLines gives one result for each row.
func readLines(file string, read func([]byte) (Result, error)) ([]Result, error) {
	in, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	var all []Result
	lines := bufio.NewScanner(in)
	for n := 1; lines.Scan(); n++ {
		r, err := read(lines.Bytes())
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", file, n, err)
		}
		all = append(all, r)
	}
	return Merge(all), lines.Err()
}

func writeOtherTests(page *strings.Builder, rows []Result) {
	if sum := sumOf(rows, simulated); sum.Runs > 0 {
		fmt.Fprintf(page, "- The same code also ran for %.1f hours on a simulated network and clock, with %d violations.\n", sum.Simulated/3600, sum.violationCount())
	}
	if sum := sumOf(rows, damage); sum.Runs > 0 {
		fmt.Fprintf(page, "- In a separate test, %d state files were truncated or had a bit flipped, with %d violations.\n", sum.Runs, sum.violationCount())
	}
}
