package load

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// metricsTimeout bounds one reading of a node's metrics.
const metricsTimeout = 10 * time.Second

// ServerUse is what a node says of itself since it started.
type ServerUse struct {
	Checks int64   // answered
	CPU    float64 // seconds of all its processors; 0 where its system does not tell
	// AllowsNotStored is the number of "allow" answers that the node did not store as decisions.
	AllowsNotStored int64
	// NotInJournal is the number of checks that can get no look-back alert, because they were not recorded.
	NotInJournal int64
	// Uncounted is the number of payments that the velocity counters have missed.
	Uncounted int64
}

// ReadServerUse reads the metrics of the asked node. At another institution's node, all values are zero.
func ReadServerUse(ctx context.Context, c *client.Client) (use ServerUse, err error) {
	text, err := metrics(ctx, c)
	if err != nil {
		return use, err
	}
	if cpu, err := sumMetric(bytes.NewReader(text), "process_cpu_seconds_total"); err == nil {
		use.CPU = cpu
	}
	for name, count := range map[string]*int64{
		"risknet_checks_total":             &use.Checks,
		"risknet_decisions_left_out_total": &use.AllowsNotStored,
		"risknet_journal_dropped_total":    &use.NotInJournal,
		"risknet_dynamics_lost_total":      &use.Uncounted,
	} {
		sum, _ := sumMetric(bytes.NewReader(text), name) // a missing metric counts as 0
		*count = int64(sum)
	}
	return use, nil
}

// maxMetricsBytes is more than a node has to say.
const maxMetricsBytes = 16 << 20

func metrics(ctx context.Context, c *client.Client) ([]byte, error) {
	address, err := c.HTTPAddress(ctx)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, metricsTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+address+"/metrics", nil)
	if err != nil {
		return nil, fmt.Errorf("http: %q: %w", address, err)
	}
	transport := &http.Transport{TLSClientConfig: c.TLSConfig().Clone(), TLSHandshakeTimeout: 10 * time.Second, ResponseHeaderTimeout: 10 * time.Second}
	defer transport.CloseIdleConnections()
	response, err := (&http.Client{Transport: transport}).Do(request)
	if err != nil {
		return nil, problem.Errorf("http: no metrics from %s: %w", address, err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, problem.Errorf("http: %s/metrics returned %s", address, response.Status)
	}
	text, err := io.ReadAll(io.LimitReader(response.Body, maxMetricsBytes))
	if err != nil {
		return nil, problem.Errorf("http: metrics from %s: %w", address, err)
	}
	return text, nil
}

// sumMetric adds up a counter over all its labels (Prometheus text format).
func sumMetric(text io.Reader, name string) (float64, error) {
	var sum float64
	found := false
	lines := bufio.NewScanner(text)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		rest, ok := strings.CutPrefix(lines.Text(), name)
		if !ok || rest == "" || rest[0] != ' ' && rest[0] != '{' {
			continue
		}
		fields := strings.Fields(rest[strings.LastIndexByte(rest, '}')+1:])
		if len(fields) == 0 {
			continue
		}
		value, err := strconv.ParseFloat(fields[0], 64)
		if err != nil {
			return 0, fmt.Errorf("metrics: %s: %w", name, err)
		}
		sum, found = sum+value, true
	}
	if err := lines.Err(); err != nil {
		return 0, fmt.Errorf("metrics: %w", err)
	}
	if !found {
		return 0, problem.Errorf("metrics: the node does not export %s", name)
	}
	return sum, nil
}

// Spread is the result of MeasurePublish: how fast commands take effect in the network. All times
// are measured from the sending of a command.
//
// The histograms are in microseconds:
//   - Own: until our own node returns the receipt for a report.
//   - All: until all nodes have answered a check with the reported listing.
//   - OwnLift, AllLift: the same for lifts, which end a listing.
type Spread struct {
	Own, All         *hdrhistogram.Histogram
	OwnLift, AllLift *hdrhistogram.Histogram
	Nodes            int
	Failures         int // commands that are missing from All or AllLift
}

// Pace sets how many reports MeasurePublish sends, and how often.
type Pace struct {
	Count int
	// Every is the interval between two reports. Each listing is lifted half an interval after its
	// report. If a command is late because the previous one was slow, its latency is measured from
	// its scheduled time. If Every is zero, the commands are sent back to back.
	Every time.Duration
	Done  func(count int) // if set, called after each lift
}

// MeasurePublish measures how fast commands reach all nodes. It reports pace.Count made-up
// subjects, and lifts each listing before it reports the next subject.
//
// Before it sends a command, it sends each node a check whose MinSize is above the current size of
// the ledger. The node holds this check, and answers as soon as it has applied the command. So
// sending the check adds nothing to the measured time.
func MeasurePublish(ctx context.Context, c *client.Client, author *client.Author, pace Pace) (Spread, error) {
	p := &publishRun{client: c, author: author, due: time.Now(), commandInterval: pace.Every / 2,
		spread: Spread{Own: newHistogram(), All: newHistogram(), OwnLift: newHistogram(), AllLift: newHistogram()}}
	network, err := c.Network(ctx)
	if err != nil {
		return p.spread, err
	}
	for _, n := range network.Nodes {
		p.nodes = append(p.nodes, n.Api)
	}
	if len(p.nodes) == 0 {
		p.nodes = []string{c.Endpoint()}
	}
	p.spread.Nodes = len(p.nodes)
	if p.keys, err = c.FreshKeyring(ctx); err != nil {
		return p.spread, err
	}
	for i := range pace.Count {
		if err := p.reportAndLift(ctx, fmt.Sprintf("risknet-bench-publish-%d-%d", time.Now().UnixNano(), i)); err != nil {
			return p.spread, err
		}
		if pace.Done != nil {
			pace.Done(i + 1)
		}
	}
	return p.spread, ctx.Err()
}

// publishRun is the state of one call of MeasurePublish.
type publishRun struct {
	client          *client.Client
	author          *client.Author
	keys            *client.Keyring
	nodes           []string
	size            uint64    // the largest known size of the ledger
	due             time.Time // scheduled time of the next command
	commandInterval time.Duration
	spread          Spread
}

// reportAndLift reports one subject and then lifts its listing.
func (p *publishRun) reportAndLift(ctx context.Context, value string) error {
	report := client.NewReport(risk.KindDevice, wallclock.Now())
	_ = report.Set("expires", "1h")
	report.Value = value
	item, body, err := report.Listing(p.keys)
	if err != nil {
		return err
	}
	var q client.Question
	if err := q.Set("device", value); err != nil {
		return err
	}
	in, _ := q.Request(p.keys, nil)
	reported, err := p.measureCommand(ctx, in, true, item, body)
	if err != nil {
		return err
	}
	lift := risk.Item{Op: risk.ItemLift, Target: risk.ItemID{Leaf: reported.Leaf}, Reason: risk.LiftWithdrawn}
	emptyBody := risk.NewBody([]byte{})
	lift.Commitment = emptyBody.Commit()
	_, err = p.measureCommand(ctx, in, false, lift, emptyBody)
	return err
}

// measureCommand sends one command at its scheduled time, and measures how long it takes until the
// answers of all nodes reflect it. wantListed is true for a report and false for a lift.
func (p *publishRun) measureCommand(ctx context.Context, in *apiv1.CheckRequest, wantListed bool, item risk.Item, body risk.Body) (*apiv1.Receipt, error) {
	watchCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	waitForNodes := p.watchNodes(watchCtx, in, wantListed)
	start := p.due
	if wait := time.Until(p.due); wait > 0 {
		if !loop.Pause(ctx, wait) {
			return nil, ctx.Err()
		}
		start = time.Now()
	} else if p.commandInterval == 0 {
		start = time.Now()
	}
	p.due = p.due.Add(p.commandInterval)
	receipt, err := p.author.Do(ctx, &risk.Listings{}, []risk.Item{item}, []risk.Body{body})
	if err != nil {
		return nil, err
	}
	own, all := p.spread.Own, p.spread.All
	if !wantListed {
		own, all = p.spread.OwnLift, p.spread.AllLift
	}
	_ = own.RecordValue(max(1, time.Since(start).Microseconds()))
	p.size = max(p.size, receipt.Leaf+1)
	timeout := time.AfterFunc(metricsTimeout, cancel)
	defer timeout.Stop()
	last, err := waitForNodes()
	if err != nil {
		p.spread.Failures++
		return receipt, ctx.Err()
	}
	_ = all.RecordValue(max(1, last.Sub(start).Microseconds()))
	return receipt, nil
}

// watchNodes starts a goroutine for each node. The goroutine repeats the check until the node's
// ledger has grown beyond p.size and the answer's Listed equals wantListed. The returned function
// waits for all nodes, and returns the time of the last answer.
func (p *publishRun) watchNodes(ctx context.Context, in *apiv1.CheckRequest, wantListed bool) (waitForNodes func() (last time.Time, err error)) {
	var group sync.WaitGroup
	answeredAt, errs := make([]time.Time, len(p.nodes)), make([]error, len(p.nodes))
	for i, address := range p.nodes {
		question := proto.CloneOf(in)
		question.MinSize = p.size + 1
		group.Go(func() { answeredAt[i], errs[i] = p.client.WaitForListedState(ctx, address, question, wantListed) })
	}
	return func() (last time.Time, err error) {
		group.Wait()
		for _, t := range answeredAt {
			if t.After(last) {
				last = t
			}
		}
		return last, errors.Join(errs...)
	}
}
