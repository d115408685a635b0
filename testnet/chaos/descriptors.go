//go:build chaos

package chaos

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"
)

// lowDescriptorLimit is about five times what a node of this harness uses.
const lowDescriptorLimit = 256

func canLimitDescriptors() error { return runProgram("prlimit", "--version") }

// limitDescriptors sets the soft limit on a process's open files.
func limitDescriptors(pid, limit int) error {
	return runProgram("prlimit", "--pid", strconv.Itoa(pid), fmt.Sprintf("--nofile=%d:", limit))
}

// exhaustDescriptors first opens more connections to a node than it has file descriptors. Its storage
// must not notice that. Then it takes away all of the node's descriptors for a moment. The node may
// end, but must not take its data for damaged.
func exhaustDescriptors(ctx context.Context, r *rig) error {
	name := r.randomNode()
	pid, log := r.pid(name), r.logs[name]
	logStart := len(log.readAll())
	if err := limitDescriptors(pid, lowDescriptorLimit); err != nil {
		return err
	}
	wait(ctx, 1500*time.Millisecond) // a node reads its limit once a second
	if err := r.flood(ctx, name); err != nil {
		return err
	}
	if strings.Contains(log.readAll()[logStart:], "too many open files") {
		return fmt.Errorf("connections took the last descriptors of %s: %s", name, log.lastLines())
	}

	r.expectFailures(name)
	if err := limitDescriptors(pid, 0); err != nil {
		return err
	}
	if !r.gone(ctx, name, r.randomDuration(100*time.Millisecond, 2*time.Second)) {
		_ = limitDescriptors(pid, bounds.Descriptors) // it may have ended meanwhile
	}
	if r.gone(ctx, name, 3*time.Second) {
		r.result.note("without any descriptor, the node ended: %s", shorten(log.errorLine()))
		if err := r.startProcess(name); err != nil {
			return err
		}
	}
	if err := r.awaitReady(ctx, name); err != nil {
		return err
	}
	if text := log.readAll()[logStart:]; strings.Contains(text, "damaged") || strings.Contains(text, "rebuilt") {
		return fmt.Errorf("%s took a lack of descriptors for damage", name)
	}
	return nil
}

// flood keeps twice as many connections open to each port of a node as the node has descriptors,
// while a list is reported.
func (r *rig) flood(ctx context.Context, name string) error {
	node, err := r.Node(name)
	if err != nil {
		return err
	}
	var dialer net.Dialer
	for range 2 * lowDescriptorLimit {
		for _, address := range []string{node.API, node.HTTP, node.Resp} {
			conn, err := dialer.DialContext(ctx, "tcp", address)
			if err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			defer conn.Close() //nolint:errcheck // the node has closed most of them
		}
	}
	return r.load.publishMany(1000, 20)
}
