// Command compare benchmarks risknet against its performance targets, and against alternatives that
// a user could choose. It writes the report bench/compare/results.md, with one row for each
// measurement; docs/results/speed.md quotes from it, and a test compares the two.
//
// Both sides of a row are measured on the same machine in the same run, so their ratio is
// meaningful even if the machine is busy.
//
//	go run ./bench/compare [--rows unary,stream,…] [--goes 5] [--for 5s] [--out FILE]
//
//	go run ./bench/compare --against OTHER-RISKNET --goes 10 --rows unary,batch > both.txt
//	benchstat -col program both.txt
//
// The command builds risknet, starts networks in temporary directories, and removes them at the
// end. If a row needs Redis and the command runs as root, it installs Redis with apt-get. If Redis
// is unavailable, the report marks the row as not measured.
//
// All rows together take about an hour, 20 GB of disk space and 12 GB of memory. With --rows, only
// the named rows are measured, and the report keeps the latest figures of the other rows.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"time"
)

type options struct {
	rows               string
	runCount           int
	runDuration        time.Duration
	redisSetSize       int // members of the set that the Redis rows query
	importListingCount int // listings in the import benchmarks
	largeListingCount  int // listings in the largest benchmarks
	answerCount        int // answers to verify under load
	out                string
}

func main() {
	var opts options
	flag.StringVar(&opts.rows, "rows", "", "comma-separated names of the report rows to measure (default all)")
	flag.IntVar(&opts.runCount, "goes", 5, "number of runs per row, alternating risknet and its baseline; the median is reported")
	flag.DurationVar(&opts.runDuration, "for", 5*time.Second, "duration of one measurement")
	flag.IntVar(&opts.redisSetSize, "members", 1_000_000, "size of the set that the Redis benchmarks query")
	flag.IntVar(&opts.importListingCount, "million", 1_000_000, "number of listings in the import benchmarks, and of customers in the realistic load")
	flag.IntVar(&opts.largeListingCount, "many", 10_000_000, "number of listings in the largest benchmarks")
	flag.IntVar(&opts.answerCount, "checks", 10_000_000, "number of answers to verify under load")
	flag.StringVar(&opts.out, "out", "bench/compare/results.md", "path of the report; the results (.jsonl) and plot (.svg) are saved in the same directory")
	otherProgram := flag.String("against", "", "compare this version with another risknet `program`, and print the results for benchstat")
	reportOnly := flag.Bool("report", false, "write the report from saved results, without measuring")
	echo := echoFlags()
	flag.Parse()
	ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt)
	defer cancel()
	run := func() error { return runBenchmarks(ctx, opts) }
	if *reportOnly {
		run = func() error { return writeReport(opts) }
	}
	if *otherProgram != "" {
		run = func() error { return compareWithBinary(ctx, opts, *otherProgram) }
	}
	if echo.listen != "" {
		run = func() error { return echo.serve(ctx) }
	}
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "compare:", err)
		os.Exit(1)
	}
}

func runBenchmarks(ctx context.Context, opts options) error {
	program, err := build(ctx)
	if err != nil {
		return err
	}
	defer program.remove()
	suites, known := suitesOf(opts), map[string]bool{}
	for _, s := range suites {
		for _, t := range s.trials {
			for _, r := range t.rows {
				known[r.name] = true
			}
		}
	}
	wanted := func(name string) bool { return opts.rows == "" || slices.Contains(strings.Split(opts.rows, ","), name) }
	for name := range strings.SplitSeq(opts.rows, ",") {
		if name != "" && !known[name] {
			return fmt.Errorf("rows: unknown row %q", name)
		}
	}
	for _, s := range suites {
		if err := s.run(ctx, opts, program, wanted); err != nil {
			return err
		}
	}
	return writeReport(opts)
}

// suite is a group of trials (benchmarks) that share one network. The network field is nil if they
// do not need a network.
type suite struct {
	network *network
	trials  []trial
}

// run executes the trials that have a selected row. The network starts before the first of them. It
// saves the results after each trial, so that an interruption does not lose them.
func (s *suite) run(ctx context.Context, opts options, program *program, wanted func(string) bool) error {
	started := false
	for i := range s.trials {
		t := &s.trials[i]
		if !slices.ContainsFunc(t.rows, func(r row) bool { return wanted(r.name) }) {
			continue
		}
		if !started && s.network != nil {
			if err := s.network.start(ctx, program); err != nil {
				return err
			}
			defer s.network.close()
			started = true
		}
		results := t.run(ctx, opts.runCount)
		if err := ctx.Err(); err != nil {
			return err
		}
		for i := range results {
			fmt.Println(results[i].line())
		}
		if err := saveResults(opts, results); err != nil {
			return err
		}
	}
	return nil
}
