// Command night measures the nightly import of a blacklist in four cases: the first import, an
// import without changes, an import with a newer source date, and an import that removes every
// entry. Each risknet binary runs a separate three-node network on this machine. The binaries take
// turns at each step.
//
//	go build ./cmd/risknet && go run ./bench/night --addresses 1000000 ./risknet [OTHER-RISKNET …]
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "night:", err)
		os.Exit(1)
	}
}

// steps lists the imports in order. resultKey is a field in the import's JSON output. Its value
// must equal the number of addresses.
var steps = []struct {
	name      string
	ageDays   int
	sync      bool // import an empty file with --sync
	resultKey string
}{{"new", 2, false, "accepted"}, {"unchanged", 2, false, "unchanged"}, {"renewed", 1, false, "extended"}, {"lifted", 1, true, "lifted"}}

func run(ctx context.Context, args []string, out io.Writer) (err error) {
	flags := flag.NewFlagSet("night", flag.ContinueOnError)
	count := flags.Int("addresses", 100_000, "number of addresses in the list, at most 16 million")
	if err := flags.Parse(args); err != nil {
		return err
	}
	if flags.NArg() == 0 {
		return errors.New("specify at least one risknet binary")
	}
	dir, err := os.MkdirTemp("", "night-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := writeLists(dir, *count); err != nil {
		return err
	}
	var networks []*network
	defer func() {
		for _, n := range networks {
			_, downErr := n.risknet(context.Background(), "testnet", "down", "--dir", n.dir)
			err = errors.Join(err, downErr)
		}
	}()
	for i, program := range flags.Args() {
		n := &network{program: program, dir: filepath.Join(dir, fmt.Sprint("net", i))}
		networks = append(networks, n)
		if _, err := n.risknet(ctx, "testnet", "up", "--dir", n.dir, "--nodes", "3"); err != nil {
			return err
		}
	}
	return measure(ctx, dir, *count, networks, out)
}

func measure(ctx context.Context, dir string, count int, networks []*network, out io.Writer) error {
	table := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	fmt.Fprintln(table, "program\tlist\tseconds\tCPU seconds of the nodes")
	for _, step := range steps {
		for _, n := range networks {
			args := []string{"--profile", filepath.Join(n.dir, "profiles", "member-1.yaml"), "--output", "json",
				"list", "import", "--kind", "ip", "--yes", "--source-date", time.Now().AddDate(0, 0, -step.ageDays).Format(time.DateOnly)}
			if step.sync {
				args = append(args, "--sync", filepath.Join(dir, "empty", listName))
			} else {
				args = append(args, filepath.Join(dir, listName))
			}
			start, cpuBefore := time.Now(), n.cpuSeconds()
			output, err := n.risknet(ctx, args...)
			if err != nil {
				return fmt.Errorf("%s: %w", step.name, err)
			}
			var counts map[string]any
			if err := json.Unmarshal(output, &counts); err != nil || counts[step.resultKey] != float64(count) {
				return fmt.Errorf("%s: expected all %d addresses to be %s, but the import printed: %s", step.name, count, step.resultKey, output)
			}
			fmt.Fprintf(table, "%s\t%s\t%.1f\t%.1f\n", n.program, step.name, time.Since(start).Seconds(), n.cpuSeconds()-cpuBefore)
		}
	}
	return table.Flush()
}

// network is the test network of one risknet binary.
type network struct{ program, dir string }

func (n *network) risknet(ctx context.Context, args ...string) (output []byte, err error) {
	cmd := exec.CommandContext(ctx, n.program, args...)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	if output, err = cmd.Output(); err != nil {
		err = fmt.Errorf("%s %s: %w: %s", n.program, args[0], err, &stderr)
	}
	return output, err
}

// listName is the file name of both the full list and the empty list. The names must match, because
// --sync removes only entries that were imported under the same name.
const listName = "list.txt"

// writeLists writes the full list and the empty list. The addresses are spread over 45.0.0.0/8.
func writeLists(dir string, count int) error {
	var text strings.Builder
	for i := range uint32(count) {
		host := i * 2_654_435_761 % (1 << 24)
		fmt.Fprintf(&text, "45.%d.%d.%d\n", host>>16, host>>8&255, host&255)
	}
	return errors.Join(os.WriteFile(filepath.Join(dir, listName), []byte(text.String()), 0o600),
		os.Mkdir(filepath.Join(dir, "empty"), 0o700), os.WriteFile(filepath.Join(dir, "empty", listName), nil, 0o600))
}

// cpuSeconds returns the CPU time used by the network's nodes, or zero on systems without /proc. On
// a busy machine, CPU time is more reliable than elapsed time.
func (n *network) cpuSeconds() (seconds float64) {
	processes, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, path := range processes {
		command, err := os.ReadFile(path)
		if err != nil || !strings.Contains(string(command), filepath.Join(n.dir, "nodes")) {
			continue
		}
		stat, err := os.ReadFile(filepath.Join(filepath.Dir(path), "stat"))
		fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
		if err != nil || len(fields) < 13 {
			continue
		}
		for _, ticks := range fields[11:13] { // user and system
			used, _ := strconv.ParseFloat(ticks, 64)
			seconds += used / 100
		}
	}
	return seconds
}
