package main

import (
	"fmt"
	"io"
	"slices"

	"github.com/risknet/risknet/client/load"
)

// turn is one side's half of a pair. All turns of a row have the same number of checks.
type turn struct {
	checks          int
	seconds         float64
	cpuSeconds      float64 // during the turn
	deferredSeconds float64 // its share of the CPU time between and after the turns
	anonMiB         float64 // after the turn; 0 for a library
	refused         int     // checks that had to be sent again
	skipped         float64 // checks that the node did not record or count
}

func (t turn) cpuMicros() float64 {
	return (t.cpuSeconds + t.deferredSeconds) * 1e6 / float64(t.checks)
}

// spreadUse gives each turn an equal share of the node's CPU time outside the turns, and of the work that it skipped.
// It leaves out what the node would have used anyway: idleCores, for the part of rowSeconds in which it had no turn.
func spreadUse(turns []turn, start, end load.ServerUse, rowSeconds, idleCores float64) {
	deferred, waited := end.CPU-start.CPU, rowSeconds
	for _, t := range turns {
		deferred -= t.cpuSeconds
		waited -= t.seconds
	}
	deferred = max(0, deferred-idleCores*waited)
	skipped := max(end.NotInJournal-start.NotInJournal, end.AllowsNotStored-start.AllowsNotStored, end.Uncounted-start.Uncounted)
	for i := range turns {
		turns[i].deferredSeconds = deferred / float64(len(turns))
		turns[i].skipped = float64(skipped) / float64(len(turns))
	}
}

// printTurns prints the turns for benchstat, and their ratios in a line that benchstat ignores.
func printTurns(out io.Writer, name, release string, turns [2][]turn) {
	var cpu, memory [2][]float64
	for side, program := range []string{"before", currentVersion} {
		fmt.Fprintf(out, "program: %s\n", program)
		for _, t := range turns[side] {
			cpu[side] = append(cpu[side], t.cpuMicros())
			fmt.Fprintf(out, "BenchmarkRow/%s %d %.2f cpu-µs/op", name, t.checks, t.cpuMicros())
			if checks := float64(t.checks); t.anonMiB > 0 {
				memory[side] = append(memory[side], t.anonMiB)
				fmt.Fprintf(out, " %.2f deferred-µs/op %.0f MiB %.3g refused/op %.3g skipped/op",
					t.deferredSeconds*1e6/checks, t.anonMiB, float64(t.refused)/checks, t.skipped/checks)
			}
			fmt.Fprintln(out)
		}
	}
	fmt.Fprintf(out, "# %s against %s: CPU median %s, total %s", name, release, medianRatio(cpu[1], cpu[0]), totalRatio(cpu[1], cpu[0]))
	if len(memory[0]) > 0 {
		fmt.Fprintf(out, "; memory %s", medianRatio(memory[1], memory[0]))
	}
	fmt.Fprintln(out)
}

// printAgainstRedis prints nothing for a row without turns of Redis.
func printAgainstRedis(out io.Writer, name string, turns rowTurns) {
	if turns.redisMicros == nil {
		return
	}
	var ours []float64
	for _, t := range turns.sides[1] {
		ours = append(ours, t.cpuMicros())
	}
	fmt.Fprintf(out, "# %s against Redis: CPU median %s, total %s\n", name, medianRatio(ours, turns.redisMicros), totalRatio(ours, turns.redisMicros))
}

// medianRatio formats the median and the range of the pairs' ratios.
func medianRatio(ours, theirs []float64) string {
	if len(ours) == 0 || len(ours) != len(theirs) {
		return "?"
	}
	ratios := make([]float64, len(ours))
	for i := range ratios {
		ratios[i] = ours[i] / theirs[i]
	}
	return fmt.Sprintf("%.2f (%.2f–%.2f)", median(ratios), slices.Min(ratios), slices.Max(ratios))
}

// totalRatio formats the ratio of the sums. Unlike the median, it includes work that falls into only a few turns,
// such as a garbage collection or the growth of a table.
func totalRatio(ours, theirs []float64) string {
	if len(ours) == 0 || len(ours) != len(theirs) {
		return "?"
	}
	var ourSum, theirSum float64
	for i := range ours {
		ourSum += ours[i]
		theirSum += theirs[i]
	}
	return fmt.Sprintf("%.2f", ourSum/theirSum)
}
