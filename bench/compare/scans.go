package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"
)

// These rows compare a node's rate during its background scans with its usual rate. The two are measured minutes
// apart, and a shared machine's speed drifts by more than their difference. So each second of load is paired with a
// second on a reference node with an empty list, and only the ratios are compared. The node that is not under load
// is frozen, because an idle node scans at full speed.

const (
	restartRateRow, verifyRateRow = "restart-rate", "verify-rate"

	scanPairs = 9
	// restartGrace is the time after a restart from which the rate counts.
	restartGrace = 30 * time.Second
	// The verification begins verifyDelayFactor times --for after the restart. By then, the scans after the restart
	// must have finished, and the usual rate must have been measured.
	verifyDelayFactor = 32
	// gapPerListing sets the time between two pairs during the verification, which takes 9 to 27 µs per listing.
	gapPerListing = 700 * time.Nanosecond
	// minScanningCores separates a node that scans without load from an idle one.
	minScanningCores = 0.08
)

// scanSuite is one node with the largest list.
func scanSuite(o options) suite {
	n := &network{size: 1}
	return suite{network: n, trials: n.having(o.largeListingCount, n.scanTrial(o))}
}

func (n *network) scanTrial(o options) trial {
	rows := []row{{name: restartRateRow, unit: "%"}, {name: verifyRateRow, unit: "%"}}
	return trial{maxRuns: slowTrialRuns, rows: rows, measure: func(ctx context.Context) (_, ours valuesByRow, err error) {
		reference := &network{size: 1}
		if err := reference.start(ctx, n.program); err != nil {
			return nil, nil, err
		}
		defer reference.close()
		ours, err = n.measureScans(ctx, o, reference)
		return nil, ours, err
	}}
}

func (n *network) measureScans(ctx context.Context, o options, reference *network) (valuesByRow, error) {
	if err := errors.Join(reference.keepBusy(ctx, time.Now().Add(3*time.Second)), n.testnet(ctx, "down")); err != nil {
		return nil, err
	}
	verifyDelay, restartedAt := verifyDelayFactor*o.runDuration, time.Now()
	n.environment = []string{
		"RISKNET_NODE_DISK_VERIFY_EVERY=" + verifyDelay.String(),
		"RISKNET_NODE_LISTEN_REDIS=", "RISKNET_NODE_REDIS_PLAIN=false", // the defaults, which a test network changes
	}
	if err := errors.Join(n.testnet(ctx, "restart"), n.load()); err != nil {
		return nil, err
	}
	verifyingBy := time.Now().Add(verifyDelay)
	if err := n.keepBusy(ctx, restartedAt.Add(restartGrace)); err != nil {
		return nil, err
	}
	restarted, err := n.relativeRate(ctx, reference, restartRateRow, nil)
	if err != nil {
		return nil, err
	}
	usual, err := n.usualRate(ctx, reference, restartedAt.Add(verifyDelay))
	if err != nil {
		return nil, err
	}
	pause(ctx, time.Until(verifyingBy))
	// Between two pairs, the verification advances at full speed, so that the pairs sample several of its phases.
	verifying, err := n.relativeRate(ctx, reference, verifyRateRow, func() error {
		used, err := n.share(ctx, time.Duration(o.largeListingCount)*gapPerListing)
		if err == nil && used < minScanningCores {
			return errors.New("the verification ended before the last pair; raise --many")
		}
		return err
	})
	return valuesByRow{restartRateRow: 100 * restarted / usual, verifyRateRow: 100 * verifying / usual}, err
}

func (n *network) keepBusy(ctx context.Context, until time.Time) (err error) {
	for err == nil && time.Now().Before(until) {
		_, err = n.speedOf(ctx, n.nodes[0])
	}
	return err
}

// usualRate waits until the node has finished its scans, and returns its relative rate.
func (n *network) usualRate(ctx context.Context, reference *network, verifyAt time.Time) (float64, error) {
	for time.Now().Before(verifyAt) {
		used, err := n.share(ctx, 2*time.Second)
		if err != nil {
			return 0, err
		}
		if used >= minScanningCores {
			continue
		}
		if rate, err := n.relativeRate(ctx, reference, "usual", nil); err != nil || time.Now().Before(verifyAt) {
			return rate, err
		}
	}
	return 0, errors.New("the verification began before the usual rate was measured; raise --for")
}

// relativeRate returns the node's rate as a multiple of the reference's. It divides totals, because a median would
// hide a scan that slows only some pairs. afterPair may be nil.
func (n *network) relativeRate(ctx context.Context, reference *network, phase string, afterPair func() error) (float64, error) {
	sides := [2]*network{n, reference}
	var totals, rates [2]float64
	for pair := range scanPairs {
		for _, side := range []int{pair % 2, 1 - pair%2} {
			rate, err := sides[side].speedWithout(ctx, sides[1-side])
			if err != nil {
				return 0, err
			}
			rates[side] = rate
			totals[side] += rate
		}
		fmt.Fprintf(os.Stderr, "%s %s: %.0f checks/s, reference %.0f\n", time.Now().Format(time.TimeOnly), phase, rates[0], rates[1])
		if afterPair != nil {
			if err := afterPair(); err != nil {
				return 0, err
			}
		}
	}
	return totals[0] / totals[1], nil
}

// speedWithout measures the node's rate while the other network's node is frozen.
func (n *network) speedWithout(ctx context.Context, other *network) (float64, error) {
	if err := other.testnet(ctx, "pause", "--node", other.nodes[0].Name); err != nil {
		return 0, err
	}
	rate, err := n.speedOf(ctx, n.nodes[0])
	return rate, errors.Join(err, other.testnet(context.WithoutCancel(ctx), "resume", "--node", other.nodes[0].Name))
}
