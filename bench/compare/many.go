package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/load"
)

// manyTrials are of three nodes with ten million listings.
func (n *network) manyTrials(o options) []trial {
	imports := trial{maxRuns: 1, rows: []row{
		{name: "import-10m", peer: badgerPeerName, unit: "s"},
		{name: "import-10m-anon", unit: "MiB"},
	}, measure: func(ctx context.Context) (valuesByRow, valuesByRow, error) {
		theirs, err := n.besideBadger(ctx, o.largeListingCount)
		if err != nil {
			return nil, nil, err
		}
		t, err := n.takeIn(ctx, o.largeListingCount)
		return valuesByRow{"import-10m": theirs.Load}, valuesByRow{"import-10m": t.seconds, "import-10m-anon": t.anon}, err
	}}
	join := joinTrial(n, o.largeListingCount, "image-10m", n.besideBadger)
	join.maxRuns = 1
	return append([]trial{imports}, n.having(o.largeListingCount, n.restTrial("rest"), n.filterTrial(), n.restartTrial(o), join)...)
}

// having lets each trial find idle nodes with so many listings.
func (n *network) having(listings int, trials ...trial) []trial {
	for i := range trials {
		trials[i].prepare = func(ctx context.Context) (func(), error) {
			if err := n.list(ctx, listings); err != nil {
				return nil, err
			}
			return func() {}, n.idle(ctx)
		}
	}
	return trials
}

// restTrial is the memory and disk of nodes that do nothing else, once they have given back what
// the work before it took.
func (n *network) restTrial(name string) trial {
	memory, disk := row{name: name + "-anon", unit: "MiB"}, row{name: name + "-disk", unit: "MiB"}
	return trial{maxRuns: 1, rows: []row{memory, disk}, measure: func(ctx context.Context) (valuesByRow, valuesByRow, error) {
		anon, err := n.settled(ctx)
		if err != nil {
			return nil, nil, err
		}
		state, err := n.stateSize(ctx)
		return nil, valuesByRow{memory.name: anon, disk.name: state}, err
	}}
}

// filterTrial is the memory of the filter and the fingerprints, for one listing.
func (n *network) filterTrial() trial {
	return trial{maxRuns: 1, rows: []row{{name: "filter-bytes", unit: "bytes"}}, measure: func(ctx context.Context) (valuesByRow, valuesByRow, error) {
		ours := valuesByRow{}
		for _, node := range n.nodes {
			bytes, err := n.metric(ctx, node, "risknet_filter_bytes")
			if err != nil {
				return nil, nil, err
			}
			tokens, err := n.metric(ctx, node, "risknet_filter_listings")
			if err != nil {
				return nil, nil, err
			}
			ours["filter-bytes"] = max(ours["filter-bytes"], bytes/max(1, tokens))
		}
		return nil, ours, nil
	}}
}

// restartTrial kills a node and starts it again, and measures how soon it answers.
func (n *network) restartTrial(o options) trial {
	return trial{maxRuns: slowTrialRuns, rows: []row{
		{name: "restart-right", peer: badgerPeerName, unit: "s"},
	}, measure: func(ctx context.Context) (valuesByRow, valuesByRow, error) {
		theirs, err := n.besideBadger(ctx, o.largeListingCount)
		if err != nil {
			return nil, nil, err
		}
		node := n.nodes[len(n.nodes)-1]
		if err := n.testnet(ctx, "kill", "--node", node.Name); err != nil {
			return nil, nil, err
		}
		began := time.Now()
		restarted := make(chan error, 1)
		go func() { restarted <- n.testnet(ctx, "restart", "--node", node.Name) }()
		right, err := n.firstRight(ctx, node)
		if err != nil {
			return nil, nil, err
		}
		ours := valuesByRow{"restart-right": right.Sub(began).Seconds()}
		if err := <-restarted; err != nil {
			return nil, nil, err
		}
		if err := n.load(); err != nil { // the process is another
			return nil, nil, err
		}
		return valuesByRow{"restart-right": theirs.Scan}, ours, n.idle(ctx)
	}}
}

// firstRight asks a node until it knows a listed subject and a clear one.
func (n *network) firstRight(ctx context.Context, node plannedNode) (time.Time, error) {
	c, err := client.Dial(n.client.Profile(), node.API)
	if err != nil {
		return time.Time{}, err
	}
	defer c.Close()
	for {
		var listed, clear client.Question
		if err := listed.Set("payee.device", member(0)); err != nil {
			return time.Time{}, err
		}
		if err := clear.Set("payee.device", member(-1)); err != nil {
			return time.Time{}, err
		}
		yes, err := c.Check(ctx, &listed)
		no, err2 := c.Check(ctx, &clear)
		switch {
		case ctx.Err() != nil:
			return time.Time{}, ctx.Err()
		case err == nil && err2 == nil && (!yes.Listed || no.Listed):
			return time.Time{}, fmt.Errorf("%s answers listed %t and %t for what is listed and what is not", node.Name, yes.Listed, no.Listed)
		case err == nil && err2 == nil && !yes.Stale && !no.Stale:
			return time.Now(), nil
		}
		pause(ctx, 5*time.Millisecond)
	}
}

// speedOf is what a node answers in a second of batches.
func (n *network) speedOf(ctx context.Context, node plannedNode) (float64, error) {
	result, err := load.Run(ctx, n.client, load.Config{Mode: "batch", Duration: time.Second, Subjects: subjectsPerCheck, Address: node.API})
	if err == nil && result.Errors > 0 {
		err = fmt.Errorf("%d checks failed", result.Errors)
	}
	return float64(result.Checks) / max(result.Seconds, 1e-9), err
}

// metric reads one that has no labels from a node.
func (n *network) metric(ctx context.Context, node plannedNode, name string) (float64, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+node.HTTP+"/metrics", nil)
	if err != nil {
		return 0, err
	}
	transport := &http.Transport{TLSClientConfig: n.client.TLSConfig().Clone()}
	defer transport.CloseIdleConnections()
	response, err := (&http.Client{Transport: transport, Timeout: 10 * time.Second}).Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	return metricIn(response.Body, name)
}

func metricIn(text io.Reader, name string) (float64, error) {
	for lines := bufio.NewScanner(text); lines.Scan(); {
		if value, found := strings.CutPrefix(lines.Text(), name+" "); found {
			return strconv.ParseFloat(value, 64)
		}
	}
	return 0, fmt.Errorf("metrics: there is no %s", name)
}
