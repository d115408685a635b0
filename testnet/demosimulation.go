package testnet

import (
	"context"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/jobs/demostory"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

// The intervals of the events while the demo keeps running.
const (
	paymentInterval = 2 * time.Second
	holdInterval    = 15 * time.Minute
	failureInterval = 10 * time.Minute
	outageDuration  = 20 * time.Second
)

// tune adapts a node's settings for the demo: longer timeouts on a slow machine, and less disk
// space.
func (d *Demo) tune(cfg *config.Config) {
	d.setTimeouts(cfg)
	// Subjects is the size of the table of payment counters. Habits is the size of the table of
	// typical amounts.
	cfg.Decisions.Bytes, cfg.Journal.Bytes, cfg.Dynamics.Subjects, cfg.Dynamics.Habits = 64<<20, 16<<20, 8192, 131_072
	if d.Stay { // in the past, days go by between two heartbeats
		cfg.Stale.MaxAge = 7 * 24 * time.Hour
	}
}

// keepRunning keeps the demo running, with simulated traffic, until ctx is done.
func (d *Demo) keepRunning(ctx context.Context) error {
	sim, err := d.newSimulation()
	if err != nil {
		return err
	}
	defer sim.close()
	if err := sim.createConsoleTasks(ctx); err != nil {
		if ctx.Err() != nil {
			return nil
		}
		return err
	}
	group, groupCtx := errgroup.WithContext(ctx)
	if d.Open != nil {
		group.Go(func() error { return d.Open(groupCtx, d.net.Plan.Profiles) })
	}
	group.Go(func() error { return sim.run(groupCtx) })
	group.Go(func() error { return sim.answerHolds(groupCtx) })
	if err := group.Wait(); ctx.Err() == nil {
		return err
	}
	return nil
}

// simulation plays the story at the nodes, and lets them fail.
type simulation struct {
	*Demo
	clients    map[string]*client.Client // by profile
	failedNode string                    // empty if all nodes are running
}

// newSimulation connects the story's members to their nodes. The caller must call close.
func (d *Demo) newSimulation() (*simulation, error) {
	sim := &simulation{Demo: d, clients: map[string]*client.Client{}}
	for _, name := range storyMembers {
		c, err := d.net.Client(name, "")
		if err != nil {
			sim.close()
			return nil, err
		}
		sim.clients[name] = c
	}
	return sim, nil
}

func (sim *simulation) close() {
	for _, c := range sim.clients {
		c.Close()
	}
}

// run simulates payments, holds and failures until the context ends. It logs errors and continues.
func (sim *simulation) run(ctx context.Context) error {
	payments, holds, failures := time.NewTicker(paymentInterval), time.NewTicker(holdInterval), time.NewTimer(failureInterval/5)
	defer payments.Stop()
	defer holds.Stop()
	defer failures.Stop()
	for {
		var err error
		select {
		case <-ctx.Done():
			return nil
		case <-payments.C:
			err = sim.playUntil(ctx, time.Now())
		case <-holds.C:
			err = sim.askHold(ctx)
		case <-failures.C:
			err = sim.toggleNode(ctx)
			failures.Reset(failureInterval)
			if sim.failedNode != "" {
				failures.Reset(outageDuration)
			}
		}
		if err != nil && ctx.Err() == nil {
			sim.Log.Warn("a simulated action failed", "err", err)
		}
	}
}

// watchMerchants subscribes the acquirer to its merchants, so that its inbox shows when one of them
// is blacklisted.
func (sim *simulation) watchMerchants(ctx context.Context) error {
	if !sim.hasNode(acquirer) {
		return nil
	}
	var merchants []string
	for _, merchant := range demostory.Merchants() {
		merchants = append(merchants, merchant.Number())
	}
	rows, err := client.SubjectRows(strings.NewReader(strings.Join(merchants, "\n")), risk.KindMerchant, client.RowOptions{Format: client.FormatValues})
	if err != nil {
		return err
	}
	c := sim.clients[acquirer]
	tokens, err := c.ReadTokens(ctx, risk.KindMerchant, rows, false, func(int, error) {})
	if err != nil {
		return err
	}
	_, err = c.WatchTokens(ctx, risk.KindMerchant, tokens)
	return err
}

// nodeOfInstitution returns the node of an institution, or the first node if the institution has none.
func (d *Demo) nodeOfInstitution(institution string) *PlannedNode {
	i := slices.IndexFunc(d.net.Plan.Nodes, func(n PlannedNode) bool { return n.Institution == institution })
	return &d.net.Plan.Nodes[max(0, i)]
}

func (sim *simulation) isDown(institution string) bool {
	return sim.nodeOfInstitution(institution).Name == sim.failedNode
}

// hasNode reports whether an institution has a node of its own. A guest has no inbox, holds or closed days.
func (d *Demo) hasNode(institution string) bool {
	return d.nodeOfInstitution(institution).Institution == institution
}

// askHold has the wallet ask the acquirer to hold the money of the newest fraud that has passed.
func (sim *simulation) askHold(ctx context.Context) error {
	cheated := sim.story.cheatedAtWallet
	if len(cheated) == 0 || sim.failedNode != "" || !sim.hasNode(wallet) {
		return nil
	}
	p := cheated[len(cheated)-1]
	_, err := sim.clients[wallet].AskHold(ctx, &apiv1.AskHoldRequest{
		Partner: sim.nameOf(acquirer), Order: p.Order, Amount: p.Amount, Currency: "CNY",
		Code: cheatingCode, Words: sim.localize(demostory.NothingArrived),
	})
	if err == nil {
		sim.story.cheatedAtWallet = cheated[:len(cheated)-1]
	}
	return err
}

// toggleNode kills or restarts the last node. It does nothing with fewer than three nodes, because
// the remaining nodes would have no majority.
func (sim *simulation) toggleNode(ctx context.Context) error {
	if sim.Nodes < 3 {
		return nil
	}
	if sim.failedNode != "" {
		err := sim.net.start(ctx, sim.failedNode)
		if err == nil {
			sim.failedNode = ""
		}
		return err
	}
	sim.failedNode = sim.net.Plan.Nodes[sim.Nodes-1].Name
	return sim.net.Kill(sim.failedNode)
}
