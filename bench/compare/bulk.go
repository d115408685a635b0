package main

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// badgerPeerName is the peer of what ends in badger: one store that nobody shares, with as
// many entries of 100 bytes, and nothing of the law, the ledger and the filter.
const badgerPeerName = "Badger"

// cuts are settings by which a small network sends images and not its log, as one does
// that has lived for long.
var cuts = []string{"RISKNET_NODE_RAFT_TRAILING_LOGS=64", "RISKNET_NODE_RAFT_SNAPSHOT_THRESHOLD=256", "RISKNET_NODE_RAFT_SNAPSHOT_INTERVAL=1s"}

// taken is an import as it was seen: from its first byte until all nodes had it.
type taken struct{ seconds, anon float64 }

func (n *network) takeIn(ctx context.Context, until int) (taken, error) {
	highest := n.peak(ctx)
	began := time.Now()
	err := n.list(ctx, until)
	if err == nil {
		err = n.together(ctx)
	}
	return taken{time.Since(began).Seconds(), highest()}, err
}

// importTrial imports a million through consensus, each time into a new network of three.
func importTrial(o options) trial {
	return trial{maxRuns: slowTrialRuns, rows: []row{
		{name: "import-1m", peer: badgerPeerName, unit: "s"},
		{name: "import-1m-anon", unit: "MiB"},
		{name: "import-1m-floor", peer: "three Badgers", unit: "s"},
		{name: "import-1m-floor-one", peer: "three Badgers", unit: "s"},
	}, measure: func(ctx context.Context) (valuesByRow, valuesByRow, error) {
		theirs, err := measureImportPeers(ctx, o.importListingCount)
		if err != nil {
			return nil, nil, err
		}
		n, program, err := fresh(ctx, o, &network{size: 3})
		if err != nil {
			return nil, nil, err
		}
		defer program.remove()
		defer n.close()
		t, err := n.takeIn(ctx, o.importListingCount)
		ours := valuesByRow{"import-1m-anon": t.anon}
		for name := range theirs {
			ours[name] = t.seconds
		}
		return theirs, ours, err
	}}
}

// millionTrials are of three nodes with a million listings.
func (n *network) millionTrials(o options) []trial {
	join := joinTrial(n, o.importListingCount, "image-1m", measureBadger)
	join.maxRuns = slowTrialRuns
	return n.having(o.importListingCount, n.restTrial("rest-1m"), join)
}

// fresh starts a network of its own.
func fresh(ctx context.Context, o options, n *network) (*network, *program, error) {
	program, err := o.programs.current(ctx)
	if err != nil {
		return nil, nil, err
	}
	if err := n.start(ctx, program); err != nil {
		program.remove()
		return nil, nil, err
	}
	return n, program, nil
}

// joinTrial lets a new node into a network of so many listings, while all others are
// asked and judged.
func joinTrial(n *network, count int, name string, measurePeer func(context.Context, int) (badgerTimes, error)) trial {
	seconds := row{name: name, peer: badgerPeerName, unit: "s"}
	anon := row{name: name + "-anon", unit: "MiB"}
	return trial{rows: []row{seconds, anon},
		measure: func(ctx context.Context) (valuesByRow, valuesByRow, error) {
			theirs, err := measurePeer(ctx, count)
			if err != nil {
				return nil, nil, err
			}
			judge := newJudge(n, count)
			asking := judge.ask(ctx, pausing)
			highest := n.peak(ctx)
			began := time.Now()
			err = n.testnet(ctx, "add", "--timeout", "10m")
			took := time.Since(began).Seconds()
			if wrong := asking.stop(); err == nil {
				err = wrong
			}
			if err == nil && judge.right.Load() == 0 {
				err = errors.New("no check was answered meanwhile")
			}
			if err == nil {
				err = n.meet()
			}
			if err == nil {
				err = n.gotImage(ctx)
			}
			ours := valuesByRow{seconds.name: took, anon.name: highest()}
			if err == nil {
				err = n.lose(ctx)
			}
			return valuesByRow{seconds.name: theirs.Copy}, ours, err
		}}
}

// meet counts the newest node in; those that were lost stay in the plan of the network.
func (n *network) meet() error {
	planned, err := n.planned()
	if err == nil {
		n.nodes = append(n.nodes, planned[len(planned)-1])
	}
	return err
}

// lose takes the newest node out again, so that the next one meets the same network.
func (n *network) lose(ctx context.Context) error {
	last := len(n.nodes) - 1
	var removed struct{ Size uint64 }
	if err := n.risknet(ctx, &removed, "cluster", "remove", "--node", n.nodes[last].Name, "--yes"); err != nil {
		return err
	}
	if err := n.testnet(ctx, "stop", "--node", n.nodes[last].Name); err != nil {
		return err
	}
	n.nodes = n.nodes[:last]
	return n.idle(ctx)
}

// gotImage: the newest node was sent an image, and not the log.
func (n *network) gotImage(ctx context.Context) error {
	last := n.nodes[len(n.nodes)-1]
	images, err := n.metric(ctx, last, "risknet_raft_images_received_total")
	if err == nil && images == 0 {
		err = fmt.Errorf("%s came in by the log and not by an image", last.Name)
	}
	return err
}

// besideBadger measures the peer once for a network: it takes minutes.
func (n *network) besideBadger(ctx context.Context, count int) (a badgerTimes, err error) {
	if n.beside == nil {
		if a, err = measureBadger(ctx, count); err != nil {
			return a, err
		}
		n.beside = &a
	}
	return *n.beside, nil
}
