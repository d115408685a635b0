package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/client/load"
)

// The tail is the time to an answer at a steady rate, on open connections. It counts from the moment for which a check
// was scheduled; see load.Result.

const (
	tailChecksPerSecond = 300
	// A run lasts tailFactor times --for.
	tailFactor = 2
)

// TailSeconds returns the duration of a run, for the page.
func (c conditions) TailSeconds() float64 { return tailFactor * c.Seconds }

// tailStates name the node's background work during a run. The import comes last, because it makes the list longer.
var tailStates = []string{"rest", "backup", "import"}

var tailPercentiles = []float64{50, 99, 99.9}

func tailRowName(state string, percentile float64) string {
	return fmt.Sprintf("tail-%s-p%g", state, percentile)
}

func tailValues(state string, r load.Result) valuesByRow {
	values := valuesByRow{}
	for _, p := range tailPercentiles {
		values[tailRowName(state, p)] = r.Percentile(p).Seconds() * 1000
	}
	return values
}

func (n *network) tailLoad(o options) load.Config {
	return load.Config{Mode: "json", Duration: tailFactor * o.runDuration, Rate: tailChecksPerSecond, Customers: n.customers, Hits: listedShare}
}

func (n *network) tailTrial(o options, state string) trial {
	peer := ""
	if state == "rest" {
		peer = echoPeerName
	}
	t := trial{prepare: n.warmedUp(o), measure: func(ctx context.Context) (theirs, ours valuesByRow, err error) {
		if peer != "" {
			echo, err := n.loadEcho(ctx, n.tailLoad(o))
			if err != nil {
				return nil, nil, err
			}
			theirs = tailValues(state, echo)
		}
		ours, err = n.measureTail(ctx, o, state)
		return theirs, ours, err
	}}
	for _, p := range tailPercentiles {
		t.rows = append(t.rows, row{name: tailRowName(state, p), peer: peer, unit: "ms"})
	}
	return t
}

func (n *network) measureTail(ctx context.Context, o options, state string) (valuesByRow, error) {
	if err := n.idleFor(ctx, time.Second); err != nil {
		return nil, err
	}
	var result load.Result
	send := func(ctx context.Context) (err error) {
		result, err = n.sendLoad(ctx, n.tailLoad(o))
		return err
	}
	var err error
	switch state {
	case "import":
		err = n.during(ctx, n.importMore, send)
	case "backup":
		err = n.during(ctx, n.backUp, send)
	default:
		err = send(ctx)
	}
	if err != nil {
		return nil, err
	}
	if result.Refused > 0 {
		return nil, fmt.Errorf("the node refused %d checks", result.Refused)
	}
	return tailValues(state, result), nil
}

// during repeats work from before measure begins until it has ended.
func (n *network) during(ctx context.Context, work, measure func(context.Context) error) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error {
		for {
			if err := work(ctx); ctx.Err() != nil {
				return nil //nolint:nilerr // the work was stopped
			} else if err != nil {
				return err
			}
		}
	})
	group.Go(func() error {
		defer stop()
		if err := n.awaitBusy(ctx); err != nil {
			return err
		}
		return measure(ctx)
	})
	return group.Wait()
}

// awaitBusy waits until the nodes use a fifth of a core.
func (n *network) awaitBusy(ctx context.Context) error {
	for {
		if used, err := n.share(ctx, 200*time.Millisecond); err != nil || used >= 0.2 {
			return err
		}
	}
}

// importMore lists new devices, half as many as there are customers.
func (n *network) importMore(ctx context.Context) error {
	until := n.listed + max(1, n.customers/2)
	defer func() { n.listed = until }() // also if the import was stopped
	return n.list(ctx, until)
}

func (n *network) backUp(ctx context.Context) error {
	dir, err := os.MkdirTemp(n.dir, "backup-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	return n.risknet(ctx, &struct{}{}, "node", "backup", dir)
}
