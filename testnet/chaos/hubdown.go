//go:build chaos

package chaos

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/ask"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem/readiness"
)

// hubDownOptions gives the hub all three voters, and one member two nodes with the default settings.
var hubDownOptions = networkOptions{
	nodes: 5, voters: 3, hasDefaultMaxAge: true,
	institutions: []string{"hub", "hub", "hub", "member-1", "member-1"},
}

// stopAllVoters keeps the voters down for longer than stale.max_age. The member's payments go through the
// library from before the outage until the network is back.
func stopAllVoters(ctx context.Context, r *rig) error {
	listedDevice := fmt.Sprintf("stolen-%d", r.run)
	if err := r.listAtAllNodes(ctx, listedDevice); err != nil {
		return err
	}
	library, err := r.openLibrary("member-1", r.Nodes[3].HTTP, r.Nodes[4].HTTP)
	if err != nil {
		return err
	}
	defer library.Close()
	paying, stopPaying := context.WithCancel(ctx)
	var group errgroup.Group
	group.Go(func() error {
		defer stopPaying()
		return r.restartMemberWithoutVoters(ctx)
	})
	payments := 0
	for ; wait(paying, readerPause); payments += 2 {
		r.pay(ctx, library, fmt.Sprintf("ordinary-%d-%d", r.run, payments), false)
		r.pay(ctx, library, listedDevice, true)
	}
	r.logf("hub-down: %d payments went through the library", payments)
	return group.Wait()
}

// listAtAllNodes reports as a member that takes no part in the load. The load withdraws so many reports
// that its reporters' listings may stop no payment.
func (r *rig) listAtAllNodes(ctx context.Context, device string) error {
	if output, err := r.runRisknet("list", "add", "--profile", r.Profiles["member-2"], "--kind", "device", device, "--yes"); err != nil {
		return fmt.Errorf("list the device: %w: %s", err, output)
	}
	// A node that has a later command also has the listing.
	if _, err := r.load.awaitWriteStartedAfter(ctx, time.Now()); err != nil {
		return err
	}
	return r.healthy(ctx, r.load)
}

// restartMemberWithoutVoters ends with a period in which the restarted node is the only one that runs.
func (r *rig) restartMemberWithoutVoters(ctx context.Context) error {
	voters, restarted, sibling := r.names()[:r.voters], r.Nodes[3].Name, r.Nodes[4].Name
	if err := r.kill(voters...); err != nil {
		return err
	}
	wait(ctx, readiness.DefaultMaxAge+2*time.Second)
	stop := r.Kill
	if r.isSecondVariant() {
		stop = r.Stop
	}
	r.expectFailures(restarted)
	if err := errors.Join(stop(restarted), r.startProcess(restarted)); err != nil {
		return err
	}
	startCtx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	err := retryUntilOK(startCtx, 50*time.Millisecond, func() error {
		_, err := r.nodeStatus(startCtx, restarted)
		return err
	})
	if err != nil {
		return err
	}
	wait(ctx, 2*time.Second)
	if err := r.kill(sibling); err != nil {
		return err
	}
	wait(ctx, 2*time.Second)
	return r.startNodes(ctx, append(voters, sibling)...)
}

func (r *rig) openLibrary(institution string, nodes ...string) (*ask.Client, error) {
	profile, err := client.LoadProfile(r.Profiles[institution])
	if err != nil {
		return nil, err
	}
	return ask.New(ask.Config{
		Nodes: nodes, CA: profile.CA, Certificate: profile.Certificate, Key: profile.Key,
		Mode: ask.Enforce, Deadline: 2 * time.Second,
	})
}

// pay requires that a payment is stopped if its device is listed, and that it passes otherwise.
func (r *rig) pay(ctx context.Context, library *ask.Client, device string, isListed bool) {
	result := library.Decide(ctx, ask.Payment{
		Amount: 9900, Currency: "CNY", Subjects: []ask.Subject{ask.Payer("device", device)},
	})
	switch {
	case ctx.Err() != nil:
	case isListed && (result.Answer.Authorize() || result.Err == nil && !result.Answer.Listed):
		r.witness.Violate(NeverClear, "", "a payment from the listed device got %s", result.Action)
	case !isListed && result.Action != ask.Allow:
		r.witness.Violate(Uninterrupt, "", "an ordinary payment got %s (stale: %t, error: %v)", result.Action, result.Answer.Stale, result.Err)
	}
}
