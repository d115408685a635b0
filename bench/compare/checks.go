package main

import (
	"context"
	"fmt"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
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

// checkTrials returns the benchmarks of payment checks over gRPC with TLS. Each check has six
// unlisted subjects, and the node has 100 rules.
func (n *network) checkTrials(opts options) []trial {
	streamLatency := row{name: "stream-p99", what: "the same, p99 of a message", peer: echoPeerName, unit: "ms", maxResult: 5}
	return []trial{
		n.checkTrial(opts, checkLoads["unary"], row{name: "unary", what: "one call a check, 50 callers", minRatio: 0.8}),
		n.checkTrial(opts, checkLoads["stream"], row{name: "stream", what: "one message a check, 64 in flight", minResult: 172_000}, streamLatency),
		n.checkTrial(opts, checkLoads["batch"], row{name: "batch", what: "64 checks a message, tokens given", minResult: 450_000}),
		n.checkTrial(opts, checkLoads["raw"], row{name: "raw", what: "64 checks a message, raw identifiers", minResult: 200_000}),
		n.jsonTrial(opts),
	}
}

// checkLoads maps the name of a report row to the load generator's settings.
var checkLoads = map[string]client.Load{
	"unary": {Mode: "unary"}, "stream": {Mode: "stream", Callers: 16}, "batch": {Mode: "batch"}, "raw": {Mode: "batch", Raw: true},
}

const echoPeerName = "a bare gRPC echo"

// checkTrial returns a benchmark that sends the same load first to an echo server and then to the
// node. The throughput row reports checks per second. The optional latency row reports the 99th
// percentile of a message's round-trip time.
func (n *network) checkTrial(opts options, baseLoad client.Load, throughput row, latency ...row) trial {
	throughput.peer, throughput.unit = echoPeerName, "checks/s"
	baseLoad.Duration, baseLoad.Subjects = opts.runDuration, subjectsPerCheck
	address := ""
	measureAt := func(ctx context.Context, target string) (valuesByRow, error) {
		load := baseLoad
		load.Address = target
		result, err := n.client.Load(ctx, load)
		if err == nil && result.Errors > 0 {
			err = fmt.Errorf("%d of %d checks failed", result.Errors, result.Checks)
		}
		results := valuesByRow{throughput.name: float64(result.Checks) / result.Seconds}
		for _, p99 := range latency {
			results[p99.name] = float64(result.Percentile(99).Microseconds()) / 1000
		}
		return results, err
	}
	return trial{rows: append([]row{throughput}, latency...),
		prepare: func(ctx context.Context) (stop func(), err error) {
			address, stop, err = n.startEcho(ctx)
			return stop, err
		},
		measure: func(ctx context.Context) (theirs, ours valuesByRow, err error) {
			if theirs, err = measureAt(ctx, address); err != nil {
				return nil, nil, fmt.Errorf("%s: %w", echoPeerName, err)
			}
			ours, err = measureAt(ctx, "")
			return theirs, ours, err
		}}
}
