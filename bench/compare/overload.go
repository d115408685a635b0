package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/client/load"
)

// overloadTrials ask for twice of what the node answers at most, at a rate that does
// not wait for answers. The generator has the same cores and cannot send all of it in
// time; how long an accepted check takes is seen by somebody else, who asks one after
// the other meanwhile, and beside the peak as well.
func (n *network) overloadTrials(o options) []trial {
	var trials []trial
	for _, mode := range []string{"unary", "stream"} {
		goodput := row{name: "overload-" + mode, peer: "own peak", unit: "checks/s"}
		p99 := row{name: "overload-" + mode + "-p99", unit: "ms"}
		trials = append(trials, trial{rows: []row{goodput, p99}, measure: func(ctx context.Context) (valuesByRow, valuesByRow, error) {
			peak, _, err := n.besideCaller(ctx, o, mode)
			if err != nil {
				return nil, nil, err
			}
			flood, caller, err := n.besideCaller(ctx, o, mode, "--rate", strconv.Itoa(int(2*peak.Goodput)))
			return valuesByRow{goodput.name: peak.Goodput}, valuesByRow{goodput.name: flood.Goodput, p99.name: caller.Seen.P99 / 1000}, err
		}})
	}
	return trials
}

// crowdOfCallers is more than a node can answer within limits.check_wait.
const crowdOfCallers = 1000

// manyConnections lets one certificate stand for the whole crowd.
var manyConnections = []string{"RISKNET_NODE_LIMITS_CONNECTIONS_EACH=2000"}

// jsonOverloadTrial compares a crowd of callers, who honor the retry delay of a refusal, with the usual fifty.
func (n *network) jsonOverloadTrial(o options) trial {
	answers := row{name: "overload-json", peer: "own peak", unit: "checks/s"}
	refusals, p99 := row{name: "overload-json-refused", unit: "checks/s"}, row{name: "overload-json-p99", unit: "ms"}
	return trial{rows: []row{answers, refusals, p99}, measure: func(ctx context.Context) (theirs, ours valuesByRow, err error) {
		peak, err := n.sendJSON(ctx, o.runDuration, 50)
		if err != nil {
			return nil, nil, err
		}
		if peak.refusals > 0 {
			return nil, nil, errors.New("the node refused checks of fifty callers")
		}
		crowd, err := n.sendJSON(ctx, o.runDuration, crowdOfCallers)
		ours = valuesByRow{answers.name: crowd.answers, refusals.name: crowd.refusals, p99.name: crowd.p99Millis}
		return valuesByRow{answers.name: peak.answers}, ours, err
	}}
}

// jsonRun has the answers and refusals per second, and the p99 of the answers.
type jsonRun struct{ answers, refusals, p99Millis float64 }

func (n *network) sendJSON(ctx context.Context, duration time.Duration, callers int) (jsonRun, error) {
	r, err := n.sendLoad(ctx, load.Config{Mode: "json", Duration: duration, Callers: callers, Subjects: subjectsPerCheck, Raw: true})
	if err != nil {
		return jsonRun{}, err
	}
	return jsonRun{float64(r.Checks) / r.Seconds, float64(r.Refused) / r.Seconds, r.Percentile(99).Seconds() * 1000}, nil
}

// besideCaller is a load, and what one caller meets with who asks meanwhile.
func (n *network) besideCaller(ctx context.Context, o options, mode string, more ...string) (load, caller loaded, err error) {
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() (err error) {
		load, err = n.benchCheck(ctx, o, mode, more...)
		return err
	})
	group.Go(func() (err error) {
		caller, err = n.benchCheck(ctx, o, "unary", "--callers", "1")
		return err
	})
	return load, caller, group.Wait()
}

// loaded is what a load from outside has met with.
type loaded struct {
	Goodput float64 `json:"goodput_per_s"`
	Errors  int64   `json:"errors"`
	Seen    struct {
		P99 float64 `json:"p99_us"`
	} `json:"uncorrected"`
}

// benchCheck asks from a process of its own, as fast as answers come if no rate is given.
func (n *network) benchCheck(ctx context.Context, o options, mode string, more ...string) (out loaded, err error) {
	args := []string{"bench", "check", "--mode", mode, "--hits", "0", "--subjects", strconv.Itoa(subjectsPerCheck), "--duration", o.runDuration.String()}
	err = n.risknet(ctx, &out, append(args, more...)...)
	if err == nil && out.Errors > 0 {
		err = fmt.Errorf("%d checks failed", out.Errors)
	}
	return out, err
}
