package client

import (
	"context"
	"errors"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// Checker makes a check for every record of a file, in batches over one stream, and returns the answers in the order of
// the file.
//
// If the stream breaks, the checks without an answer are sent again. If the caller has named a node, they go to the
// same node. Otherwise they go to the other nodes of the institution, and then to nodes of other institutions. The own
// institution's exceptions are applied to the answers of such nodes, and CheckResponse.OtherInstitution names their
// institution. If a node reports that the tokens lack a range that is now in use, the keyring is fetched and the tokens
// are made again.
type Checker struct {
	Client *Client
	// Template has the values that all questions have in common.
	Template Question
	// Answer is called with each answer, one at a time. An error from it ends the run.
	Answer func(Answer) error
	// Progress, if set, is called now and then with the number of answered records.
	Progress func(answered int)
	// Patience is how long the run continues while no node answers. Zero means a minute.
	Patience time.Duration
}

// Answer is the result for one record. It has a response or an error.
type Answer struct {
	Line     int
	Error    string
	Response *apiv1.CheckResponse
}

const (
	// batchRows is large enough for throughput and, with risk.MaxTokenLookups tokens a
	// question, small enough for a node's limit on messages.
	batchRows = 128
	// batchWindow is the largest number of batches that wait for an answer. If the node refuses the last ones because
	// they have waited too long, the number is halved, down to leastWindow.
	batchWindow     = 16
	leastWindow     = 2
	defaultPatience = time.Minute
)

// batch is some records in a row, from the file to their answers.
type batch struct {
	rows      []Row
	questions []Question // of the rows that can be asked
	answers   []Answer   // of all rows; Response is missing until it comes
	asked     []int      // index in answers of each question
	payeeless []bool     // questions that lack a payee which they should name
	end       error      // the error that ends the run after these answers

	keys    *Keyring // with which the request was made
	request *apiv1.CheckBatchRequest
	ready   chan struct{} // closed when the questions are made
}

// checkRun is one run of a checker.
type checkRun struct {
	*Checker
	columns    []Column
	doubled    [][2]int           // see doubledColumns
	exceptions *checkerExceptions // nil if the caller named a node
	payees     bool               // the file has a column with payees
	keys       atomic.Pointer[Keyring]
	inOrder    chan *batch
	window     int      // batches on their way
	left       []*batch // sent, but not answered before the stream broke
	answered   int
	moved      time.Time // when the last answer came
}

// Run makes all checks, and returns the number of records that were answered. Records with errors are included.
func (c *Checker) Run(ctx context.Context, rows *RowReader) (int, error) {
	c, err := c.withAmountUnit(rows)
	if err != nil {
		return 0, err
	}
	keys, err := c.Client.Keyring(ctx)
	if err != nil {
		return 0, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var home *checkerExceptions
	if !c.Client.pinned {
		network, err := c.Client.Network(ctx)
		if err != nil {
			return 0, err
		}
		home = c.Client.startExceptionDownload(ctx, network)
		defer home.wait()
		defer cancel()
	}
	run := &checkRun{Checker: c, columns: rows.Columns, doubled: doubledColumns(rows.Columns), exceptions: home, payees: slices.ContainsFunc(rows.Columns, isPayeeColumn), inOrder: make(chan *batch, batchWindow), window: batchWindow, moved: time.Now()}
	run.keys.Store(keys)
	work := make(chan *batch, batchWindow)
	var group errgroup.Group
	group.Go(func() error { return run.read(ctx, rows, work) })
	for range runtime.GOMAXPROCS(0) {
		group.Go(func() error {
			for b := range work {
				run.prepare(b)
			}
			return nil
		})
	}
	err = run.ask(ctx)
	cancel()
	if read := group.Wait(); err == nil {
		err = read
	}
	return run.answered, err
}

// read cuts the file into batches.
func (run *checkRun) read(ctx context.Context, rows *RowReader, work chan<- *batch) error {
	defer close(work)
	defer close(run.inOrder)
	for {
		b := &batch{ready: make(chan struct{})}
		var fault error
		for len(b.rows) < batchRows && fault == nil {
			var row Row
			if row, fault = rows.Next(); fault == nil {
				b.rows = append(b.rows, row)
			}
		}
		if len(b.rows) > 0 {
			select {
			case work <- b:
			case <-ctx.Done():
				return nil
			}
			select {
			case run.inOrder <- b:
			case <-ctx.Done():
				return nil
			}
		}
		if isEnd(fault) {
			return nil
		}
		if fault != nil {
			return bilingual.Errorf("第 %d 行：%v", "read line %d: %w", rows.LineOf(Row{}), fault)
		}
	}
}

// prepare makes the questions of a batch and their tokens.
func (run *checkRun) prepare(b *batch) {
	defer close(b.ready)
	b.answers = make([]Answer, len(b.rows))
	b.questions = make([]Question, 0, len(b.rows))
	for i := range b.rows {
		row := &b.rows[i]
		b.answers[i] = Answer{Line: row.Line, Error: row.Fault}
		if row.Fault != "" {
			continue
		}
		q, err := run.question(row)
		if errors.Is(err, errNoUnit) {
			b.answers, b.end = b.answers[:i], lateUnitError(row.Line, err)
			break
		}
		if err == nil && len(q.subjects) == 0 && !q.NoSubjects {
			err = errNoSubject
		}
		if err != nil {
			b.answers[i].Error = err.Error()
			continue
		}
		b.questions = append(b.questions, q)
		b.asked = append(b.asked, i)
		b.payeeless = append(b.payeeless, run.payees && !q.NoSubjects && !q.hasPayee())
	}
	b.rows = nil
	b.tokenise(run.keys.Load())
}

func (run *checkRun) question(row *Row) (Question, error) {
	q := run.Template
	q.subjects = slices.Clip(q.subjects)
	if q.Payment != nil {
		q.Payment = proto.CloneOf(q.Payment)
	}
	for _, pair := range run.doubled {
		if a, b := row.Cells[pair[0]], row.Cells[pair[1]]; a != "" && b != "" && a != b {
			return q, bilingual.Errorf("%s：列 %[3]q 为 %[2]q，而列 %[5]q 为 %[4]q，请只使用其中一列",
				"%s: is %q in the column %q and %q in %q; use one of them", run.columns[pair[0]].Field, a, run.columns[pair[0]].Name, b, run.columns[pair[1]].Name)
		}
	}
	for i, c := range run.columns {
		if row.Cells[i] == "" {
			continue
		}
		if strings.HasPrefix(c.Field, "amount") && token.IsMissing(row.Cells[i]) {
			return q, bilingual.Errorf("金额：填写为 %s，无法得知支付金额，请填写", "amount: is %s, so nobody knows how much was paid; fill it in", row.Cells[i])
		}
		if err := q.SetLenient(c.Field, row.Cells[i]); err != nil {
			return q, err
		}
	}
	return q, q.Validate()
}

// doubledColumns returns the pairs of columns that the caller has mapped to the same field of the payment. Each row may
// fill either, for example if a table has one column for credits and one for debits.
func doubledColumns(columns []Column) (pairs [][2]int) {
	for i, c := range columns {
		first := slices.IndexFunc(columns, func(other Column) bool { return other.Field == c.Field })
		if _, subject := subjectFields[c.Field]; first < i && !subject {
			pairs = append(pairs, [2]int{first, i})
		}
	}
	return pairs
}

func (b *batch) tokenise(keys *Keyring) {
	b.keys = keys
	b.request = &apiv1.CheckBatchRequest{Checks: make([]*apiv1.CheckRequest, len(b.questions))}
	var room []risk.TokenLookup
	for i := range b.questions {
		b.request.Checks[i], room = b.questions[i].request(keys, room)
	}
}

// ask opens new streams until every batch is answered.
func (run *checkRun) ask(ctx context.Context) error {
	limit := run.Patience
	if limit == 0 {
		limit = defaultPatience
	}
	for wait := minRetryPause; ; wait = nextWait(wait) {
		before := run.moved
		address, err := run.Client.attempt(ctx, !run.Client.pinned, run.session)
		if err == nil {
			return nil
		}
		if run.moved != before {
			wait = minRetryPause
		}
		stale := status.Code(err) == codes.FailedPrecondition
		tooMany := errors.Is(err, errTooMany)
		if !stale && !tooMany && !retryable(err) || time.Since(run.moved) > limit || !pause(ctx, wait) {
			return explain(address, err)
		}
		if stale {
			keys, err := run.Client.FreshKeyring(ctx)
			if err != nil {
				return err
			}
			run.keys.Store(keys)
		}
		if tooMany {
			run.window = max(leastWindow, run.window/2)
		}
	}
}

// errTooMany means that the node cannot answer the batches of this run in time.
var errTooMany = bilingual.Errorf("节点繁忙，请稍后重试", "the node has too many checks to answer them in time; ask again later")

// session sends batches over one stream until all are answered or the stream breaks. Then run.left has the batches that
// must be sent again.
func (run *checkRun) session(ctx context.Context, conn grpc.ClientConnInterface) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := apiv1.NewChecksClient(conn).CheckStream(withShortAnswers(ctx))
	if err != nil {
		return err
	}
	sent := make(chan *batch, run.window-1) // the receiver has one more
	var sender sync.WaitGroup
	again := run.left
	sender.Go(func() { run.send(ctx, stream, again, sent) })
	run.left = nil
	var restorer apiv1.AnswerRestorer
	for b := range sent {
		if err == nil {
			err = run.receive(stream, &restorer, b)
		}
		if err != nil {
			cancel() // ends the sender, which closes the queue
			run.left = append(run.left, b)
		}
	}
	sender.Wait()
	if err == nil {
		err = ctx.Err()
	}
	return err
}

// send puts each batch into the queue before it sends it, so that no batch is lost if the stream breaks in between. It
// also queues batches that can no longer be sent.
func (run *checkRun) send(ctx context.Context, stream apiv1.Checks_CheckStreamClient, again []*batch, sent chan<- *batch) {
	defer close(sent)
	for _, b := range again {
		sent <- b
		if ctx.Err() == nil {
			run.sendOne(ctx, stream, b)
		}
	}
	for {
		select {
		case <-ctx.Done():
			return
		case b, ok := <-run.inOrder:
			if !ok {
				_ = stream.CloseSend()
				return
			}
			<-b.ready
			sent <- b
			run.sendOne(ctx, stream, b)
		}
	}
}

// sendOne ignores errors, because the receiver finds out why the stream has ended.
func (run *checkRun) sendOne(ctx context.Context, stream apiv1.Checks_CheckStreamClient, b *batch) {
	if keys := run.keys.Load(); b.keys != keys {
		b.tokenise(keys)
	}
	if len(b.questions) > 0 && ctx.Err() == nil {
		_ = stream.Send(b.request)
	}
}

// receive reads the answers of one batch and passes them to Answer.
func (run *checkRun) receive(stream apiv1.Checks_CheckStreamClient, restorer *apiv1.AnswerRestorer, b *batch) error {
	if len(b.questions) > 0 {
		out, err := stream.Recv()
		if err != nil {
			return streamEndError(err)
		}
		restorer.Restore(out)
		if len(out.Checks) != len(b.questions) {
			return status.Errorf(codes.Internal, "the node has sent %d answers to %d requests; use the same version for client and node", len(out.Checks), len(b.questions))
		}
		for _, response := range out.Checks {
			if codes.Code(response.ErrorCode) != codes.ResourceExhausted {
				continue
			}
			if run.window > leastWindow {
				return errTooMany
			}
			return status.Error(codes.ResourceExhausted, response.Error)
		}
		for i, response := range out.Checks {
			answer := &b.answers[b.asked[i]]
			answer.Response, answer.Error = response, response.Error
			if err := run.exceptions.apply(stream.Context(), b, i, response); err != nil {
				return err
			}
			b.questions[i].addReasonsForDummyValues(response)
			b.questions[i].reportUnknownCodes(b.keys, response)
			if b.payeeless[i] && isPaymentAllowed(response) {
				answer.Response, answer.Error = nil, errNoPayee.Error()
			}
		}
	}
	for _, answer := range b.answers {
		if err := run.Answer(answer); err != nil {
			return err
		}
	}
	run.answered += len(b.answers)
	run.moved = time.Now()
	if run.Progress != nil {
		run.Progress(run.answered)
	}
	return b.end
}

// streamEndError returns a retryable error if the node has ended the stream without an error before all answers have come.
func streamEndError(err error) error {
	if isEnd(err) {
		return status.Error(codes.Unavailable, "the node ended the stream")
	}
	return err
}

// PaymentRowOptions sets the columns that a file of checks may have. The caller sets Identity, the kind of the identifiers
// in a file without columns.
func PaymentRowOptions(o RowOptions) RowOptions {
	o.Fields, o.Repeat = QuestionFields(), true
	return o
}
