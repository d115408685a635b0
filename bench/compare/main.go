// Command compare benchmarks risknet beside alternatives that a user could choose. It writes the
// page docs/results/speed.md from page.tmpl, with its Chinese version, its plot and its raw results.
//
// Both sides of a row are measured on the same machine in the same run, so their ratio is
// meaningful even if the machine is busy.
//
//	go run ./bench/compare [--rows unary,stream,…] [--goes 5] [--for 5s] [--out FILE]
//
//	go run ./bench/compare --against OTHER-RISKNET --goes 10 --rows unary,batch > both.txt
//	benchstat -col program both.txt
//
//	go run ./bench/compare --rows paired --goes 10 --out /tmp/speed.md > pairs.txt
//	benchstat -col program pairs.txt
//
// The command builds risknet, starts networks in temporary directories, and removes them at the
// end. If a row needs Redis and the command runs as root, it installs Redis with apt-get. If Redis
// is unavailable, the report marks the row as not measured.
//
// Run it on Linux, at the top of the repository. The page's rows take about two hours, 20 GB of disk
// space and 12 GB of memory, and replace the saved results. With --rows, the new runs are added to
// the saved ones, so that a repetition hides no failure.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

const manualPage = "docs/results/speed.md"

type options struct {
	rows               string
	runCount           int
	runDuration        time.Duration
	redisSetSize       int // members of the set that the Redis rows query
	importListingCount int // listings in the import benchmarks
	largeListingCount  int // listings in the largest benchmarks
	answerCount        int // answers to verify under load
	out                string
	programs           programPaths
}

func main() {
	opts := options{programs: programPaths{}}
	flag.StringVar(&opts.rows, "rows", "", "comma-separated names of the report rows to measure (default: those on the page)")
	flag.IntVar(&opts.runCount, "goes", 5, "number of runs per row, alternating risknet and its peer; slow rows have at most three, or one")
	flag.DurationVar(&opts.runDuration, "for", 5*time.Second, "duration of one run; the realistic load runs twelve times as long")
	flag.IntVar(&opts.redisSetSize, "members", 1_000_000, "size of the set that the Redis benchmarks query")
	flag.IntVar(&opts.importListingCount, "million", 1_000_000, "number of listings in the import benchmarks, and of customers and warm-up checks in the realistic load")
	flag.IntVar(&opts.largeListingCount, "many", 10_000_000, "number of listings in the largest benchmarks")
	flag.IntVar(&opts.answerCount, "checks", 10_000_000, "number of answers to verify under load")
	flag.StringVar(&opts.out, "out", manualPage, "path of the report; the results (.jsonl) and plot (.svg) are saved in the same directory")
	flag.Func("program", "use a binary instead of building it, as `VERSION=FILE`; the version is now or "+pairedRelease, opts.programs.set)
	otherProgram := flag.String("against", "", "compare this version with another risknet `program`, and print the results for benchstat")
	reportOnly := flag.Bool("report", false, "write the report from saved results, without measuring")
	echo := echoFlags()
	flag.Parse()
	if flag.NArg() > 0 { // later flags, such as --out, would be ignored
		fmt.Fprintf(os.Stderr, "compare: unexpected argument %q; separate rows with commas\n", flag.Arg(0))
		os.Exit(2)
	}
	ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer cancel()
	run := func() error { return runBenchmarks(ctx, opts) }
	if *reportOnly {
		run = func() error { return rewriteReport(opts.out) }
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

func rewriteReport(pagePath string) error {
	saved, err := loadMeasurement(pagePath)
	if err != nil {
		return err
	}
	if saved.Machine == "" {
		return fmt.Errorf("%s has no results; measure first", saved.siblingPath(".jsonl"))
	}
	return saved.writeReport()
}

func runBenchmarks(ctx context.Context, opts options) error {
	if err := opts.validate(); err != nil {
		return err
	}
	results, err := openMeasurement(opts)
	if err != nil {
		return err
	}
	program, err := opts.programs.current(ctx)
	if err != nil {
		return err
	}
	defer program.remove()
	for _, s := range suitesOf(opts) {
		if err = s.run(ctx, opts, program, results); err != nil {
			break
		}
	}
	if err == nil {
		err = runPaired(ctx, opts, program, results)
	}
	if len(results.results) == 0 {
		return err
	}
	if err == nil && results.newFailures > 0 {
		err = fmt.Errorf("%d of the runs failed; see above", results.newFailures)
	}
	return errors.Join(err, results.writeReport())
}

func (o *options) validate() error {
	known := append(rowNames(), allPairedRows)
	for name := range strings.SplitSeq(o.rows, ",") {
		if name != "" && !slices.Contains(known, name) {
			return fmt.Errorf("rows: unknown row %q; choose from %s", name, strings.Join(known, ", "))
		}
	}
	if o.runDuration <= 0 || min(o.runCount, o.redisSetSize, o.importListingCount, o.largeListingCount) <= 0 {
		return errors.New("goes, for, members, million and many must be above zero")
	}
	if _, err := os.Stat("cmd/risknet"); err != nil {
		return errors.New("cmd/risknet is not here; run the command at the top of the repository")
	}
	return os.MkdirAll(filepath.Dir(o.out), 0o755)
}

func (o *options) selects(r row) bool {
	if o.rows == "" {
		return slices.Contains(pageRows(), r.name)
	}
	return slices.Contains(strings.Split(o.rows, ","), r.name)
}

// suite is a group of trials (benchmarks) that share one network. The network field is nil if they
// do not need a network.
type suite struct {
	network *network
	trials  []trial
}

// run executes the trials that have a selected row. The network starts before the first of them.
func (s *suite) run(ctx context.Context, opts options, program *program, results *measurement) error {
	started := false
	for i := range s.trials {
		t := &s.trials[i]
		if !slices.ContainsFunc(t.rows, opts.selects) {
			continue
		}
		if !started && s.network != nil {
			if err := s.network.start(ctx, program); err != nil {
				return err
			}
			defer s.network.close()
			started = true
		}
		if err := t.run(ctx, opts.runCount, results); err != nil {
			return err
		}
		for _, r := range t.rows {
			fmt.Println(results.find(r.name).line())
		}
	}
	return nil
}
