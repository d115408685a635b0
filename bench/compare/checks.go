package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/load"
)

const subjectsPerCheck = 6

// sampleAnswer returns the node's encoded answer to a check whose subject is not on the blacklist.
func (n *network) sampleAnswer(ctx context.Context) ([]byte, error) {
	var answer *apiv1.CheckResponse
	q := client.Question{Payment: &apiv1.Payment{Amount: 100, Currency: "CNY", Phase: "in"}}
	if err := q.Set("payee.device", "nobody has this"); err != nil {
		return nil, err
	}
	answer, err := n.client.Check(ctx, &q)
	if err != nil {
		return nil, err
	}
	return answer.MarshalVT()
}

// checkTrial compares the transports, all with TLS. Each check has six unlisted subjects, and the
// node has 100 rules. One run measures them all, so that their figures can be compared.
func (n *network) checkTrial(opts options) trial {
	transports := []string{"json", "unary", "stream", "batch", "raw"}
	rows := []row{{name: "stream-p99", peer: echoPeerName, unit: "ms"}, {name: "batch-redis", peer: "Redis", unit: "checks/s"}}
	for _, name := range transports {
		rows = append(rows, row{name: name, peer: echoPeerName, unit: "checks/s"})
	}
	return trial{rows: rows, measure: func(ctx context.Context) (theirs, ours valuesByRow, err error) {
		theirs, ours = valuesByRow{}, valuesByRow{}
		for _, name := range transports {
			load := checkLoads[name]
			load.Duration, load.Subjects = opts.runDuration, subjectsPerCheck
			echo, err := n.loadEcho(ctx, load)
			if err != nil {
				return nil, nil, err
			}
			node, err := n.sendLoad(ctx, load)
			if err != nil {
				return nil, nil, err
			}
			theirs.addLoad(name, echo)
			ours.addLoad(name, node)
		}
		ours["batch-redis"] = ours["batch"]
		rate, err := redisChecksPerSecond(ctx, opts.redisSetSize)
		if _, isMissing := errors.AsType[errMissing](err); isMissing {
			return theirs, ours, nil
		}
		theirs["batch-redis"] = rate
		return theirs, ours, err
	}}
}

// checkLoads maps the name of a report row to the load generator's settings.
var checkLoads = map[string]load.Config{
	"json":   {Mode: "json", Raw: true},
	"unary":  {Mode: "unary"},
	"stream": {Mode: "stream", Callers: 16},
	"batch":  {Mode: "batch"},
	"raw":    {Mode: "batch", Raw: true},
}

const echoPeerName = "echo"

// addLoad adds the checks per second, and the 99th percentile of a message's round trip in ms.
func (v valuesByRow) addLoad(name string, result load.Result) {
	v[name] = float64(result.Checks) / result.Seconds
	v[name+"-p99"] = result.Percentile(99).Seconds() * 1000
}

// sendLoad fails if a check does.
func (n *network) sendLoad(ctx context.Context, config load.Config) (load.Result, error) {
	result, err := load.Run(ctx, n.client, config)
	if err == nil && (result.Errors > 0 || result.Checks == 0) {
		err = fmt.Errorf("%d checks failed, and %d were answered", result.Errors, result.Checks)
	}
	return result, err
}

// loadEcho sends a load to an echo server. It first lets the node finish its background work, which
// would slow the echo server down.
func (n *network) loadEcho(ctx context.Context, config load.Config) (load.Result, error) {
	if err := n.idleFor(ctx, time.Second); err != nil {
		return load.Result{}, err
	}
	address, stop, err := n.startEcho(ctx, "-json="+strconv.FormatBool(config.Mode == "json"))
	if err != nil {
		return load.Result{}, err
	}
	defer stop()
	config.Address = address
	result, err := n.sendLoad(ctx, config)
	if err != nil {
		return result, fmt.Errorf("%s: %w", echoPeerName, err)
	}
	return result, nil
}
