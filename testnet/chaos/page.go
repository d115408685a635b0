package chaos

import (
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"time"
)

// pageHead is the introduction of the results page.
const pageHead = `# Reliability

The manual has [a summary](../../docs/results/reliability.md) of this report.

One command runs networks of real processes, injects faults, continuously verifies the invariants below, and writes this page:

    go test -tags chaos -timeout 6h ./testnet/chaos -run TestMatrix

In every run, writers on several nodes add and remove blacklist entries (listings), and a reader on each node sends checks. Some checks require a minimum size of the ledger, the replicated log of commands. A fault is injected and then removed, and the network must recover within 30 s. Then every node is compared with every acknowledgement and with every other node. [DESIGN.md](../../DESIGN.md#how-a-node-survives) explains how nodes survive the faults.

The aim is 20 runs of each fault, 50 hits of each crash point, 10 simulated cluster-days and 1,000 damaged files, without a violation. Results accumulate each time the command is run. A fault that is missing from the table, or has fewer runs, has not been fully measured yet. The tables have runs of programs before v0.3.0, and the notes name the runs that they leave out. The script .ci/faults runs each fault once on today's program, and does not change this page.

| | invariant |
|---|---|
| I1 | an acknowledged command is never lost, reordered or applied twice |
| I2 | the applied index never decreases until the node is restarted or its state is reopened |
| I3 | ledgers of the same size have the same Merkle root and state digest |
| I4 | data and applied index agree after every crash: a node that has caught up has the same root, digest and listings as the others |
| I5 | an answer is never based on a ledger smaller than the requested minimum size |
| I6 | each answer reports the true ledger size, root and age of its data; if the data is too old, the answer is marked stale and its advice is at least as strict as the stale.advice setting |
| I7 | a subject listed at size N is never reported as clear at size N or later, until its listing is lifted; a lifted listing never returns |
| I8 | memory, disk, goroutines and descriptors are bounded |
| I9 | healthy within 30 s after the fault ends |
| I10 | the ledger only grows, and never has two different roots at one size |
| LIN | per subject, writes and reads at the newest size are linearizable (porcupine) |
| AVA | a node that the fault did not target answers every check |
| UP | no process exits unexpectedly |
`

// Page renders the results as Markdown. points lists all crash points, the places in the
// source where a test can make a process kill itself.
func Page(all []Result, points []string) string {
	var rows, externalRows []Result
	for _, r := range Merge(all) {
		if r.isFromOtherTest() {
			externalRows = append(externalRows, r)
		} else {
			rows = append(rows, r)
		}
	}
	var page strings.Builder
	page.WriteString(pageHead)
	page.WriteString("\n## Fault × invariant × runs × violations\n\n")
	writeFaultTable(&page, rows)
	writeMeasurementTable(&page, rows)
	writeFailoverTimes(&page, rows)
	writeCrashPointTable(&page, rows, points)
	writeSimulationTable(&page, externalRows)
	writeDamageTable(&page, externalRows)
	writeNotes(&page, rows)
	return page.String()
}

// writeFaultTable writes the number of violations for each fault and invariant.
func writeFaultTable(page *strings.Builder, rows []Result) {
	page.WriteString("| fault | nodes | runs |")
	for _, i := range Invariants {
		fmt.Fprintf(page, " %s |", i)
	}
	page.WriteString("\n|---|---|---|" + strings.Repeat("---|", len(Invariants)) + "\n")
	total, runs := 0, 0
	for i := range rows {
		r := &rows[i]
		if r.Skipped != "" {
			fmt.Fprintf(page, "| %s | %d | not run |%s\n", r.What, r.Nodes, strings.Repeat(" – |", len(Invariants)))
			continue
		}
		fmt.Fprintf(page, "| %s | %d | %d |", r.What, r.Nodes, r.Runs)
		for _, i := range Invariants {
			fmt.Fprintf(page, " %d |", r.Broken[i])
			total += r.Broken[i]
		}
		page.WriteString("\n")
		runs += r.Runs
	}
	fmt.Fprintf(page, "\n%d runs, %d violations.\n", runs, total)
}

// writeMeasurementTable writes the amount of load, the recovery times and the peak resource use.
func writeMeasurementTable(page *strings.Builder, rows []Result) {
	page.WriteString("\n## Load, recovery time and resource use\n\n| fault | acknowledged changes | answers verified | operations tested for linearizability | healthy after p50 / max | resident MiB | goroutines | descriptors | disk MiB |\n|---|---|---|---|---|---|---|---|---|\n")
	for i := range rows {
		r := &rows[i]
		if r.Skipped != "" {
			continue
		}
		fmt.Fprintf(page, "| %s | %d | %d | %d | %s / %s | %d | %d | %d | %d |\n", r.What, r.Acked, r.Answers, r.Operations,
			formatMillis(Percentile(r.HealMillis, 0.5)), formatMillis(Percentile(r.HealMillis, 1)), r.Peaks.ResidentMiB, r.Peaks.Goroutines, r.Peaks.Descriptors, r.Peaks.DiskMiB)
	}
	page.WriteString("\nMemory, goroutines, descriptors and disk are the peak values across all processes.\n")
}

func formatMillis(millis int64) string {
	return (time.Duration(millis) * time.Millisecond).Round(10 * time.Millisecond).String()
}

// writeFailoverTimes writes how long writes were interrupted after a leader was killed.
func writeFailoverTimes(page *strings.Builder, rows []Result) {
	var list []int64
	for i := range rows {
		list = append(list, rows[i].Failover...)
	}
	if len(list) == 0 {
		return
	}
	fmt.Fprintf(page, "\n## A leader is killed under load\n\nTime from the kill until a newly started write is acknowledged, over %d kills: p50 %s, p99 %s, longest %s (the aim is p99 ≤ 3 s). The other nodes kept answering checks (AVA).\n",
		len(list), formatMillis(Percentile(list, 0.5)), formatMillis(Percentile(list, 0.99)), formatMillis(Percentile(list, 1)))
}

func writeCrashPointTable(page *strings.Builder, rows []Result, points []string) {
	hits, unreachedReasons := map[string]int{}, map[string]string{}
	for i := range rows {
		hits = addCounts(hits, rows[i].Hits)
		maps.Copy(unreachedReasons, rows[i].Unreached)
	}
	page.WriteString("\n## Crash points\n\nEach crash point appears once in the source, just before or after a durable step. A hit means that a process killed itself there with SIGKILL. Runs with hits are verified like all other runs.\n\n| crash point | hits | |\n|---|---|---|\n")
	for _, point := range points {
		note := unreachedReasons[point]
		if hits[point] > 0 {
			note = ""
		}
		fmt.Fprintf(page, "| %s | %d | %s |\n", point, hits[point], note)
	}
	if len(points) == 0 {
		page.WriteString("| none in this source | | |\n")
	}
}

func writeNotes(page *strings.Builder, rows []Result) {
	page.WriteString("\n## Notes\n\n")
	for i := range rows {
		r := &rows[i]
		if r.Skipped != "" {
			fmt.Fprintf(page, "- **%s** was not run here: %s.\n", r.What, r.Skipped)
		}
		for _, note := range r.Notes[:min(1, len(r.Notes))] {
			fmt.Fprintf(page, "- **%s**: %s.\n", r.What, note)
		}
		for _, v := range firstPerInvariant(r.Violations) {
			fmt.Fprintf(page, "- **%s**: violation of %s on %s: %s.\n", r.What, v.Invariant, v.Node, v.Text)
		}
	}
	fmt.Fprintf(page, "- Linux, all processes on one machine with %d cores; the seeds are in the results file.\n", runtime.NumCPU())
}

// firstPerInvariant returns the first violation of each invariant. The page shows only these. The
// results file has more, up to violationCap for each invariant and network.
func firstPerInvariant(list []Violation) []Violation {
	var first []Violation
	for _, v := range list {
		if !slices.ContainsFunc(first, func(o Violation) bool { return o.Invariant == v.Invariant }) {
			first = append(first, v)
		}
	}
	return first
}
