// Command busy measures how far a busy node falls behind while another institution imports a long
// list. The busy node has answered many payments, and has a queue of requests for a partner
// institution whose node is down. All nodes run on this machine.
//
//	go build ./cmd/risknet && go run ./bench/busy ./risknet
package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/client"
)

// The institutions and their nodes, as named by `risknet testnet up`.
const (
	importer             = "member-1"
	busyMember, busyNode = "member-2", "n3"
	partner, partnerNode = "member-3", "n4"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "busy:", err)
		os.Exit(1)
	}
}

// network is a test network. The directory dir holds the network and its input files.
type network struct{ program, dir string }

func run(ctx context.Context, args []string, out io.Writer) (err error) {
	flags := flag.NewFlagSet("busy", flag.ContinueOnError)
	addresses := flags.Int("addresses", 1_000_000, "number of addresses in the list, at most 16 million")
	payments := flags.Int("payments", 1_100_000, "number of payments that the busy node has answered")
	holds := flags.Int("holds", 4_000, "number of hold requests queued for the partner")
	if err := flags.Parse(args); err != nil {
		return err
	}
	if flags.NArg() != 1 {
		return errors.New("specify exactly one risknet binary")
	}
	n := &network{program: flags.Arg(0)}
	if n.dir, err = os.MkdirTemp("", "busy-"); err != nil {
		return err
	}
	defer os.RemoveAll(n.dir)
	defer func() { err = errors.Join(err, n.testnet(context.Background(), "down")) }()
	if err := n.testnet(ctx, "up", "--nodes", "4"); err != nil {
		return err
	}
	if err := errors.Join(n.answerPayments(ctx, *payments), n.requestHolds(ctx, *holds)); err != nil {
		return err
	}
	return n.measure(ctx, *addresses, out)
}

// measure imports a list and reports the maximum age of the busy node's data during the import. It
// polls the node until the last address is listed.
func (n *network) measure(ctx context.Context, addresses int, out io.Writer) error {
	list, err := n.writeLines("list.txt", "", addresses, func(i int) string { return address(45, i) })
	if err != nil {
		return err
	}
	profile, err := client.LoadProfile(n.profile(busyMember))
	if err != nil {
		return err
	}
	busy, err := client.Dial(profile, "")
	if err != nil {
		return err
	}
	defer busy.Close()
	query := &client.Question{}
	if err := query.Set("ip", address(45, addresses-1)); err != nil {
		return err
	}
	start, maxAge := time.Now(), time.Duration(0)
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return n.runAs(ctx, importer, "list", "import", "--kind", "ip", "--yes", list) })
	group.Go(func() error {
		for range time.Tick(50 * time.Millisecond) {
			answer, err := busy.Check(ctx, query)
			if maxAge = max(maxAge, time.Duration(answer.GetAgeMs())*time.Millisecond); err != nil || answer.Listed {
				return err
			}
		}
		return nil
	})
	if err := group.Wait(); err != nil {
		return err
	}
	_, err = fmt.Fprintf(out, "the import took %.1f s; the busy node's data was at most %.2f s old\n", time.Since(start).Seconds(), maxAge.Seconds())
	return err
}

func (n *network) profile(institution string) string {
	return filepath.Join(n.dir, "net", "profiles", institution+".yaml")
}

// runAs runs a risknet command with the profile of the given institution.
func (n *network) runAs(ctx context.Context, institution string, args ...string) error {
	return n.risknet(ctx, append(args, "--profile", n.profile(institution))...)
}

func (n *network) testnet(ctx context.Context, verb string, args ...string) error {
	return n.risknet(ctx, append([]string{"testnet", verb, "--dir", filepath.Join(n.dir, "net")}, args...)...)
}

func (n *network) risknet(ctx context.Context, args ...string) error {
	cmd := exec.CommandContext(ctx, n.program, args...)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s %v: %w: %s", n.program, args, err, &stderr)
	}
	return nil
}
