// Package load measures a network: the rate and latency of checks, and how fast a listing reaches all nodes.
package load

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/loop"
)

const (
	reopenPause       = 50 * time.Millisecond // after a stream broke
	askerStartTimeout = 5 * time.Second
)

// Config configures a load test. The test sends checks to one node over the node's API, as the
// systems of an institution would. Unless Rate is set, it sends as fast as the node answers.
type Config struct {
	// Mode is one of:
	// - "unary": one call for each check;
	// - "stream": streams with one check in each message;
	// - "batch": streams with 64 checks in each message;
	// - "client": one [client.Asker] that many goroutines share;
	// - "json": one HTTPS request for each check.
	Mode     string
	Duration time.Duration
	Subjects int     // number of subjects in each check
	Hits     float64 // fraction of subjects that are listed
	// Raw sends identifiers instead of tokens (keyed hashes), so the node has to make the tokens.
	Raw bool
	// Address, if set, is the node to test instead of the client's own node. That node's certificate
	// must be valid for this network.
	Address string
	// Callers is the number of calling goroutines in the modes "unary" and "client". In the other
	// modes, it is the number of messages in flight on each stream. Zero selects a default for the
	// mode.
	Callers int
	// Streams is the number of streams, each with its own connection. In the mode "unary", it is
	// the number of connections that the callers share. Zero means 4, or the Asker's default in the
	// mode "client".
	Streams int
	// Rate is the number of checks that are scheduled per second, regardless of the node's speed.
	// If it is zero, each caller sends its next check as soon as it has an answer.
	Rate float64
	// Asker configures the Asker in the mode "client".
	Asker client.AskerConfig
	// Customers, if not zero, selects the realistic load: distinct payments of this many customers, each
	// with a transaction id and six raw identifiers. Hits is then the fraction of payments whose device is
	// listed, and Subjects and Raw are ignored. The mode "client" does not support it.
	Customers int
}

// Result is the result of a load test. Latency has one sample for each call or message,
// measured from the time of sending. If the test has a Rate, it is measured from the scheduled time
// instead, less up to a millisecond by which the test's own timer was late.
type Result struct {
	Checks  int64
	Errors  int64
	Refused int64 // checks shed with RESOURCE_EXHAUSTED; not in Errors
	Unsent  int64 // scheduled checks that were not sent before the end
	Seconds float64
	Latency *hdrhistogram.Histogram // microseconds
}

// Percentile returns the latency at percentile p, which is from 0 to 100.
func (r *Result) Percentile(p float64) time.Duration {
	return time.Duration(r.Latency.ValueAtPercentile(p)) * time.Microsecond
}

const (
	loadPoolSize        = 2048 // number of different questions
	loadBatchSize       = 64
	defaultLoadStreams  = 4
	defaultUnaryCallers = 50
	drainTime           = 5 * time.Second // wait for outstanding answers after the test ends
	benchListedCount    = 512             // number of devices in BenchListed
)

// Modes are the values of Config.Mode that use gRPC.
var Modes = []string{"unary", "stream", "batch", "client"}

// Run runs a load test for l.Duration.
func Run(ctx context.Context, c *client.Client, l Config) (Result, error) {
	if l.Mode == "client" {
		return runAskerLoadTest(ctx, c, l)
	}
	keys, err := c.FreshKeyring(ctx)
	if err != nil {
		return Result{}, err
	}
	newSource, err := l.sources(keys)
	if err != nil {
		return Result{}, err
	}
	if l.Mode == "json" {
		return runJSONLoadTest(ctx, c, l, newSource)
	}
	streams := cmp.Or(l.Streams, defaultLoadStreams)
	callers, runMode := streams, sendStreamLoad
	if l.Mode == "unary" {
		callers, runMode = cmp.Or(l.Callers, l.defaultCallers(defaultUnaryCallers)), sendUnaryLoad
	}
	var conns []*grpc.ClientConn
	for range min(callers, streams) {
		conn, err := c.DialNode(cmp.Or(l.Address, c.Endpoint()), c.TLSConfig())
		if err != nil {
			return Result{}, err
		}
		defer conn.Close()
		conns = append(conns, conn)
	}
	return l.measure(ctx, callers, l.batchSize(), func(ctx context.Context, i int, p *pace, stats *loadStats) {
		runMode(ctx, p, &loadCaller{conn: conns[i%len(conns)], next: newSource(i), window: l.window(), loadStats: stats})
	})
}

// loadCaller is the state of one calling goroutine, or of one stream, in a load test.
type loadCaller struct {
	conn   *grpc.ClientConn
	next   loadSource
	window int
	*loadStats
}

// measure calls runCaller in the given number of goroutines, waits for them, and merges their
// statistics. The context passed to runCaller ends after l.Duration.
func (l Config) measure(
	ctx context.Context, callers, batchSize int, runCaller func(ctx context.Context, i int, p *pace, stats *loadStats),
) (Result, error) {
	allStats := make([]*loadStats, min(callers, maxLoadStats))
	for i := range allStats {
		allStats[i] = &loadStats{histogram: newHistogram()}
	}
	start := time.Now()
	deadline, cancel := context.WithDeadline(ctx, start.Add(l.Duration))
	defer cancel()
	p := newPace(start, l.Duration, l.Rate/float64(batchSize))
	var group sync.WaitGroup
	for i := range callers {
		group.Go(func() { runCaller(deadline, i, p, allStats[i%len(allStats)]) })
	}
	group.Wait()
	p.recordUnsent(allStats[0], batchSize)
	return mergeLoadStats(allStats, time.Since(start)), ctx.Err()
}

// window returns the number of messages to keep in flight on each stream.
func (l Config) window() int {
	switch {
	case l.Callers > 0:
		return l.Callers
	case l.Mode == "batch" && l.Customers > 0:
		return 1 // more would wait longer than limits.check_wait, and be refused
	case l.Mode == "batch":
		return 4
	default:
		return 32
	}
}

// newHistogram returns a histogram for 1 to 60 million microseconds, with 3 significant digits.
func newHistogram() *hdrhistogram.Histogram { return hdrhistogram.New(1, 60_000_000, 3) }

// maxLoadStats limits the number of loadStats in a test, because each histogram takes about 200 kB.
// Beyond this limit, several callers share one loadStats.
const maxLoadStats = 64

// loadStats collects the counts and latencies of one or more callers.
type loadStats struct {
	mu                              sync.Mutex
	checks, errors, refused, unsent int64
	histogram                       *hdrhistogram.Histogram
}

// recordAnswer records the response to one message. It expects one answer per check, and counts
// any difference as errors. It skips this comparison if the response is empty or has only refusals.
func (stats *loadStats) recordAnswer(started time.Time, asked *loadQuestion, out *loadResponseCounts) {
	if out.refused > 0 {
		stats.mu.Lock()
		stats.refused += int64(out.refused)
		stats.mu.Unlock()
	}
	if answered := out.checks - out.refused; answered > 0 {
		stats.recordLatency(started, int64(answered), int64(out.errs+max(asked.checks-out.checks, out.checks-asked.checks)))
	}
}

func (stats *loadStats) recordLatency(started time.Time, checks, errors int64) {
	stats.mu.Lock()
	defer stats.mu.Unlock()
	_ = stats.histogram.RecordValue(max(1, time.Since(started).Microseconds()))
	stats.checks += checks
	stats.errors += errors
}

// recordFailure counts checks that got no answer because of err.
func (stats *loadStats) recordFailure(err error, checks int) {
	stats.mu.Lock()
	defer stats.mu.Unlock()
	if status.Code(err) == codes.ResourceExhausted {
		stats.refused += int64(checks)
	} else {
		stats.errors += int64(checks)
	}
}

func mergeLoadStats(allStats []*loadStats, elapsed time.Duration) Result {
	r := Result{Seconds: elapsed.Seconds(), Latency: newHistogram()}
	for _, stats := range allStats {
		r.Checks += stats.checks
		r.Errors += stats.errors
		r.Refused += stats.refused
		r.Unsent += stats.unsent
		r.Latency.Merge(stats.histogram)
	}
	return r
}

// sendUnaryLoad makes one call after another until the test ends. p schedules the calls, and is nil if
// the test has no Rate.
func sendUnaryLoad(ctx context.Context, p *pace, c *loadCaller) {
	drainCtx, cancel := withDrainTime(ctx)
	defer cancel()
	answer := &loadResponseCounts{unary: true}
	for {
		started, ok := p.next(ctx)
		if !ok {
			return
		}
		question := c.next()
		if err := c.conn.Invoke(drainCtx, apiv1.Checks_Check_FullMethodName, question, answer); err == nil {
			c.recordAnswer(started, question, answer)
		} else {
			c.recordFailure(err, 1)
			if p == nil {
				loop.Pause(ctx, time.Millisecond)
			}
		}
	}
}

// withDrainTime returns a context that ends drainTime after the deadline of ctx. So a check that
// was sent just before the deadline can still be answered, and does not count as an error.
func withDrainTime(ctx context.Context) (context.Context, context.CancelFunc) {
	until, _ := ctx.Deadline()
	return context.WithDeadline(context.WithoutCancel(ctx), until.Add(drainTime))
}

// sendStreamLoad sends over a stream until the test ends, and opens a new stream whenever one breaks.
func sendStreamLoad(ctx context.Context, p *pace, c *loadCaller) {
	for runLoadStream(ctx, p, c) != nil && loop.Pause(ctx, reopenPause) {
	}
}

// runLoadStream keeps about c.window messages in flight until the test ends or the stream breaks.
// If the stream breaks, the messages in flight count as failed.
func runLoadStream(ctx context.Context, p *pace, c *loadCaller) error {
	drainCtx, cancel := withDrainTime(ctx)
	defer cancel()
	stream, err := c.conn.NewStream(
		metadata.AppendToOutgoingContext(drainCtx, apiv1.ShortAnswersHeader, "1"),
		&apiv1.Checks_ServiceDesc.Streams[0],
		apiv1.Checks_CheckStream_FullMethodName,
	)
	if err != nil {
		c.recordFailure(err, 1)
		return err
	}
	type sentMessage struct {
		started  time.Time
		question *loadQuestion
	}
	inFlight := make(chan sentMessage, c.window)
	var sender sync.WaitGroup
	sender.Go(func() {
		defer close(inFlight)
		for drainCtx.Err() == nil {
			started, ok := p.next(ctx)
			if !ok {
				break
			}
			question := c.next()
			inFlight <- sentMessage{started, question}
			if stream.SendMsg(question) != nil {
				return
			}
		}
		_ = stream.CloseSend()
	})
	answer := &loadResponseCounts{}
	for sent := range inFlight {
		if err == nil {
			if err = stream.RecvMsg(answer); err == nil {
				c.recordAnswer(sent.started, sent.question, answer)
				continue
			}
			cancel()
		}
		c.recordFailure(err, sent.question.checks)
	}
	sender.Wait()
	return err
}

// BenchListed returns the device ids that must be listed before a benchmark, one per line.
func BenchListed() string {
	var text strings.Builder
	for i := range benchListedCount {
		fmt.Fprintf(&text, "risknet-bench-listed-%d\n", i)
	}
	return text.String()
}

// BenchValues returns a file of count made-up device ids. The ids contain the start time, so they
// differ from the ids of other runs.
func BenchValues(count int, start time.Time) io.Reader {
	return &benchValues{remaining: count, runID: start.UnixNano()}
}

type benchValues struct {
	remaining int
	runID     int64
	unread    []byte
}

func (v *benchValues) Read(p []byte) (int, error) {
	if len(v.unread) == 0 {
		if v.remaining == 0 {
			return 0, io.EOF
		}
		v.unread = fmt.Appendf(nil, "risknet-bench-%d-%d\n", v.runID, v.remaining)
		v.remaining--
	}
	n := copy(p, v.unread)
	v.unread = v.unread[n:]
	return n, nil
}

func (l Config) question(random *rand.Rand) (q client.Question, err error) {
	q.Payment = &apiv1.Payment{Amount: random.Int64N(1_000_000), Currency: "CNY",
		Mcc: fmt.Sprint(5000 + random.IntN(1000)), Channel: "netsunion", Country: "CN", PayerCountry: "CN", Phase: "in"}
	q.NoSubjects = l.Subjects == 0
	for s := 0; s < l.Subjects && err == nil; s++ {
		err = q.Set(randomLoadSubject(random, s, l.Hits))
	}
	return q, err
}

// randomLoadSubject makes up a subject. index is its position in the question, and selects its role and
// kind. hits is the probability that the subject is a listed device.
func randomLoadSubject(random *rand.Rand, index int, hits float64) (field, value string) {
	roles := []string{"payer.", "payee.", ""}
	role := roles[index%len(roles)]
	if random.Float64() < hits {
		return role + "device", fmt.Sprintf("risknet-bench-listed-%d", random.IntN(benchListedCount))
	}
	name := fmt.Sprintf("%012x", random.Uint64()>>16)
	switch index % 6 {
	case 0:
		return role + "account", "0102/" + name
	case 1:
		return role + "merchant", "bench/" + name
	case 2:
		return "ip", fmt.Sprintf("203.0.%d.%d", random.IntN(256), random.IntN(256))
	case 3:
		return role + "device", "bench-" + name
	case 4:
		return role + "terminal", "bench/" + name
	default:
		return "mini_program", "bench-" + name
	}
}

// BenchRules returns a rule set with n rules that resemble the rules of real institutions.
func BenchRules(n int) []byte {
	var text strings.Builder
	fmt.Fprintf(&text, "name: risknet-bench-%d\non_error: {pre: step_up, in: step_up, post: observe}\nrules:\n", n)
	for i := range n {
		when := fmt.Sprintf(`payment.mcc == "%d" && payment.amount > %d`, 5000+i%1000, 900_000+i)
		switch i % 4 {
		case 1:
			when = fmt.Sprintf(`payee.listed && payment.amount > %d`, 900_000+i)
		case 2:
			when = fmt.Sprintf(`any.reporters >= 2 && payment.country != "C%c"`, 'A'+rune(i%26))
		case 3:
			when = fmt.Sprintf(`payment.channel == "c%d" && payer.level == 1`, i)
		}
		fmt.Fprintf(&text, "- {id: b-%d, phase: in, when: '%s', advice: observe, reason: {en: b, zh: b}}\n", i, when)
	}
	return []byte(text.String())
}

const (
	// defaultAskerCallers is the default number of goroutines that share the Asker in a load test.
	defaultAskerCallers = 256
	// fixedRateCallers is the default number of goroutines if Config.Rate is set. A scheduled check
	// waits until one of them is free.
	fixedRateCallers = 512
)

// defaultCallers returns the number of goroutines to use if Config.Callers is zero.
func (l Config) defaultCallers(withoutRate int) int {
	if l.Rate > 0 {
		return fixedRateCallers
	}
	return withoutRate
}

// runAskerLoadTest runs a load test through an [client.Asker]. Unlike the other modes, it hashes the identifiers
// and decodes the answers during the test, as a payment system does.
func runAskerLoadTest(ctx context.Context, c *client.Client, l Config) (Result, error) {
	if l.Raw || l.Address != "" {
		return Result{}, problem.Errorf("load: the raw and address options are not supported in client mode, which hashes identifiers locally and uses the client's nodes")
	}
	l.Asker.Streams = cmp.Or(l.Asker.Streams, l.Streams)
	a, err := client.NewAsker(ctx, c, l.Asker)
	if err != nil {
		return Result{}, err
	}
	defer a.Close()
	awaitCtx, cancel := context.WithTimeout(ctx, askerStartTimeout)
	defer cancel()
	if err := a.Await(awaitCtx); err != nil {
		return Result{}, err
	}
	random := rand.New(rand.NewPCG(1, 2))
	pool := make([]client.Question, loadPoolSize)
	for i := range pool {
		if pool[i], err = l.question(random); err != nil {
			return Result{}, err
		}
	}
	callers := cmp.Or(l.Callers, l.defaultCallers(defaultAskerCallers))
	return l.measure(ctx, callers, 1, func(ctx context.Context, i int, p *pace, stats *loadStats) {
		drainCtx, cancel := withDrainTime(ctx)
		defer cancel()
		for ; ; i++ {
			started, ok := p.next(ctx)
			if !ok {
				return
			}
			if _, err := a.Check(drainCtx, &pool[i%len(pool)]); err == nil {
				stats.recordLatency(started, 1, 0)
			} else {
				stats.recordFailure(err, 1)
			}
		}
	})
}

// A load test runs on the same machine as the node that it measures. Any CPU time that the test
// spends on encoding and decoding is unavailable to the node. So the answers are inspected
// in their wire format, without decoding them into structs.

// loadResponseCounts counts the answers in one response message. checks is the total.
// refused counts the checks that the node shed because it was overloaded. errs counts the answers
// that have another error, or that lack the advice or the ledger's root hash.
type loadResponseCounts struct {
	unary                 bool
	checks, errs, refused int
	hasRoot               bool // persists across messages, since a stream may omit an unchanged root
}

func (a *loadResponseCounts) read(data []byte) error {
	a.checks = 0
	a.errs = 0
	a.refused = 0
	if a.unary {
		a.hasRoot = false
		return a.countResponse(data)
	}
	return eachField(data, func(number protowire.Number, value []byte) error {
		if number == 1 { // CheckBatchResponse.checks
			return a.countResponse(value)
		}
		return nil
	})
}

// errSkipRemainingFields makes eachField stop early.
var errSkipRemainingFields = errors.New("skip the remaining fields")

// countResponse counts one encoded CheckResponse. The field numbers are from check.proto. A node
// writes the fields in the order of their numbers, so the scan can stop after field 17.
func (a *loadResponseCounts) countResponse(data []byte) error {
	var hasAdvice, failed, refused bool
	err := eachField(data, func(number protowire.Number, value []byte) error {
		switch number {
		case 1: // advice
			hasAdvice = len(value) > 0
		case 8: // root, a hash of 32 bytes
			a.hasRoot = len(value) == 32
		case 13: // error
			failed = len(value) > 0
		case 17: // retry_after_ms
			refused = true
		}
		if number > 17 {
			return errSkipRemainingFields
		}
		return nil
	})
	if errors.Is(err, errSkipRemainingFields) {
		err = nil
	}
	a.checks++
	switch {
	case failed && refused:
		a.refused++
	case failed || !hasAdvice || !a.hasRoot:
		a.errs++
	}
	return err
}

// eachField calls visit for each field of an encoded message. The value is nil unless the field is
// length-delimited.
func eachField(data []byte, visit func(protowire.Number, []byte) error) error {
	for len(data) > 0 {
		number, kind, n := protowire.ConsumeTag(data)
		if n < 0 {
			return protowire.ParseError(n)
		}
		data = data[n:]
		var value []byte
		if kind == protowire.BytesType {
			value, n = protowire.ConsumeBytes(data)
		} else {
			n = protowire.ConsumeFieldValue(number, kind, data)
		}
		if n < 0 {
			return protowire.ParseError(n)
		}
		if err := visit(number, value); err != nil {
			return err
		}
		data = data[n:]
	}
	return nil
}

var (
	_ apiv1.RawEncoder = (*loadQuestion)(nil)
	_ apiv1.RawDecoder = (*loadResponseCounts)(nil)
)

func (q *loadQuestion) EncodeRaw() mem.BufferSlice { return q.wire }

func (a *loadResponseCounts) DecodeRaw(data mem.BufferSlice) error {
	buffer := data.MaterializeToBuffer(mem.DefaultBufferPool())
	defer buffer.Free()
	return a.read(buffer.ReadOnlyData())
}

// Corrected adds to the latencies of a load without a rate what callers would have met
// that had not waited for each other: behind one that took long there are others, each
// later by as long as half of all took (HdrHistogram's correction by an expected
// interval, which here is the median).
func (r *Result) Corrected() *hdrhistogram.Histogram {
	expected, corrected := r.Latency.ValueAtPercentile(50), newHistogram()
	for _, bar := range r.Latency.Distribution() {
		if bar.Count == 0 {
			continue
		}
		_ = corrected.RecordValues(bar.To, bar.Count)
		for missing := bar.To - expected; expected > 0 && missing >= expected; missing -= expected {
			_ = corrected.RecordValues(missing, bar.Count)
		}
	}
	return corrected
}
