package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/client/load"
)

// compareVersions runs the benchmarks alternately against a build of this source tree and against
// the binary at otherPath. It writes the results in benchstat format. Both networks stay up
// throughout, so that a temporary slowdown of the machine affects both.
func compareVersions(ctx context.Context, o options, otherPath string, out io.Writer) (err error) {
	benchmarks, err := o.benchmarks()
	if err != nil {
		return err
	}
	current, err := o.programs.current(ctx)
	if err != nil {
		return err
	}
	defer current.remove()
	sides := []struct {
		name    string
		program *program
		network *network
	}{{"before", &program{dir: current.dir, path: otherPath}, nil}, {"now", current, nil}}
	for i := range sides {
		n := &network{size: 1, rules: 100, environment: manyConnections}
		if err := n.start(ctx, sides[i].program); err != nil {
			return fmt.Errorf("%s: %w", sides[i].name, err)
		}
		defer n.close()
		sides[i].network = n
	}
	for _, bench := range benchmarks {
		for _, side := range sides {
			if bench.prepare != nil {
				if err := bench.prepare(ctx, side.network); err != nil {
					return fmt.Errorf("%s: %s: %w", side.name, bench.row, err)
				}
			}
		}
		for i := range 2 * o.runCount {
			side := sides[sideOfTurn(i)]
			figures, err := bench.measure(ctx, side.network)
			if err != nil {
				return fmt.Errorf("%s: %s: %w", side.name, bench.row, err)
			}
			fmt.Fprintf(out, "program: %s\nBenchmark%s 1 %s\n", side.name, bench.row, figures)
		}
	}
	return ctx.Err()
}

// benchmark measures one row of the results table. It runs against one network and has no
// third-party baseline.
type benchmark struct {
	row     string
	prepare func(context.Context, *network) error
	measure func(context.Context, *network) (figures string, err error)
}

// benchmarks returns the benchmarks selected by o.rows, or all of them if o.rows is empty.
func (o *options) benchmarks() ([]benchmark, error) {
	available := []benchmark{}
	for _, row := range []string{"unary", "stream", "batch", "raw"} {
		available = append(available, benchmark{row: row, measure: func(ctx context.Context, n *network) (string, error) {
			return formatRate(n.checksPerSecond(ctx, checkLoads[row], o.runDuration))
		}})
	}
	available = append(available, benchmark{row: "overload-json", measure: func(ctx context.Context, n *network) (string, error) {
		run, err := n.sendJSON(ctx, o.runDuration, crowdOfCallers)
		return fmt.Sprintf("%.0f answers/s %.0f refusals/s %.1f p99-ms", run.answers, run.refusals, run.p99Millis), err
	}})
	for _, depth := range []int{1, 16, 128} {
		available = append(available, benchmark{row: fmt.Sprintf("redis-%d", depth), prepare: func(ctx context.Context, n *network) error {
			return errors.Join(ensureRedisInstalled(ctx), n.cacheListedTokens(ctx, o.redisSetSize))
		}, measure: func(ctx context.Context, n *network) (string, error) {
			return formatRate(redisBenchmark(ctx, portOf(n.nodes[0].Resp), depth, o.redisSetSize, 1, redisCommands(depth)))
		}})
	}
	available = append(available, o.realisticBenchmarks()...) // last, because they replace the rules
	if o.rows == "" {
		return available, nil
	}
	names := strings.Split(o.rows, ",")
	for _, name := range names {
		if !slices.ContainsFunc(available, func(b benchmark) bool { return b.row == name }) {
			return nil, fmt.Errorf("rows: %q is not a row that --against supports", name)
		}
	}
	return slices.DeleteFunc(available, func(b benchmark) bool { return !slices.Contains(names, b.row) }), nil
}

func formatRate(rate float64, err error) (string, error) {
	return fmt.Sprintf("%.0f answers/s", rate), err
}

func (o *options) realisticBenchmarks() []benchmark {
	benchmarks := []benchmark{o.memoryBenchmark(), o.realisticBenchmark("real-listed", listedLoad(*o))}
	for _, mode := range realisticModes {
		config := load.Config{Mode: mode, Duration: o.runDuration, Hits: listedShare}
		benchmarks = append(benchmarks, o.realisticBenchmark("real-"+mode, config))
	}
	for _, state := range tailStates {
		benchmarks = append(benchmarks, o.tailBenchmark(state))
	}
	return benchmarks
}

func (o *options) warmUp(ctx context.Context, n *network) error {
	_, err := n.warmedUp(*o)(ctx)
	return err
}

func (o *options) memoryBenchmark() benchmark {
	return benchmark{
		row:     "real-half-anon",
		prepare: func(ctx context.Context, n *network) error { return n.prepareRealistic(ctx, o.importListingCount) },
		measure: func(ctx context.Context, n *network) (string, error) {
			anon, err := n.memoryAfter(ctx, n.customers/2)
			return fmt.Sprintf("%.0f MiB", anon), err
		},
	}
}

// realisticBenchmark sends as fast as a node answers, and also reports the work that the node skips.
func (o *options) realisticBenchmark(row string, config load.Config) benchmark {
	return benchmark{row: row, prepare: o.warmUp, measure: func(ctx context.Context, n *network) (string, error) {
		run, err := n.runRealistic(ctx, config)
		return fmt.Sprintf("%.0f answers/s %.1f cpu-µs/op %.3g unrecorded/op %.3g uncounted/op", run.rate, run.cpuMicros, run.unrecorded, run.uncounted), err
	}}
}

func (o *options) tailBenchmark(state string) benchmark {
	return benchmark{row: "tail-" + state, prepare: o.warmUp, measure: func(ctx context.Context, n *network) (string, error) {
		values, err := n.measureTail(ctx, *o, state)
		var figures []string
		for _, p := range tailPercentiles {
			figures = append(figures, fmt.Sprintf("%.2f p%g-ms", values[tailRowName(state, p)], p))
		}
		return strings.Join(figures, " "), err
	}}
}

// checksPerSecond returns the throughput of the first node.
func (n *network) checksPerSecond(ctx context.Context, config load.Config, duration time.Duration) (float64, error) {
	config.Duration, config.Subjects = duration, subjectsPerCheck
	result, err := n.sendLoad(ctx, config)
	return float64(result.Checks) / result.Seconds, err
}

func compareWithBinary(ctx context.Context, o options, otherPath string) error {
	if _, err := os.Stat(otherPath); err != nil {
		return fmt.Errorf("against: %w; specify a risknet binary", err)
	}
	return compareVersions(ctx, o, otherPath, os.Stdout)
}
