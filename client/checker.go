package client

import (
	"cmp"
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
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/client/tally"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
)

// Checker runs a check for every record in a file. It sends the checks in batches over one stream,
// and delivers the answers in the order of the file.
//
// If the stream breaks, the unanswered checks are sent again. If the caller specified a node, they
// go to the same node. Otherwise they go to the institution's other nodes, or to those of a guest's
// host. They never go to another institution's node, which lacks this institution's own lists and rules.
//
// Listings can cover ranges, such as IP prefixes, and a check needs one token for each prefix
// length in use. If a node reports that a token is missing, the Checker refetches the keyring and
// recomputes the tokens.
type Checker struct {
	Client *Client
	// Template holds the values that all questions have in common.
	Template Question
	// Rows says which rows are history, if Template.IsPast is set.
	Rows RowsAre
	// Load, if set, gets the numbers of such rows.
	Load *Load
	// Answer is called with each answer, one at a time. If it returns an error, the run ends.
	Answer func(Answer) error
	// Progress, if set, is called after each batch with the number of records answered so far.
	Progress func(answered int)
	// Warn, if set, is called at the end for each column with values that the node did not know, such
	// as a misspelt channel. The warning names the most frequent values, with count and sum. If
	// Template.IsPast is set, it is also called with the number of rows that were too old to count.
	Warn func(warning string)
	// WarnText is like Warn, but its text can also be shown in Chinese.
	WarnText func(warning i18n.Text)
	// Patience is how long the run continues while no node answers. Zero means a minute.
	Patience time.Duration
}

// Answer is the result for one record. It holds a response or an error.
type Answer struct {
	Line     int
	Error    string
	Response *apiv1.CheckResponse
}

const (
	// batchRows is the number of rows in a batch. It is large enough for good throughput. It is
	// small enough for a node's message size limit, even if each question has risk.MaxTokenLookups
	// tokens.
	batchRows = 128
	// batchWindow is the limit on unanswered batches. With more, a busy node could refuse one and answer
	// the next, which would then be sent, counted and recorded again.
	batchWindow = 2
	// preparedBatches is how far reading and hashing may be ahead of sending.
	preparedBatches = 16
	defaultPatience = time.Minute
)

// batch holds consecutive rows of the file, with their questions and answers.
type batch struct {
	rows        []Row
	loaded      []loadedRow // one for each row
	questions   []Question  // one for each valid row
	answers     []Answer    // one for each row; Response is nil until it arrives
	answerIndex []int       // for each question, its index in answers
	lacksPayee  []bool      // for each question, whether an expected payee is missing
	fatalErr    error       // if set, ends the run after this batch

	keys    *Keyring // the keyring that made the tokens in request
	request *apiv1.CheckBatchRequest
	ready   chan struct{} // closed when prepare has finished
	// recorded is nil unless the last row has a finding. The next rows wait for it, because their counters may include it.
	recorded chan struct{}
}

// checkRun is the state of one call of Checker.Run.
type checkRun struct {
	*Checker
	Load               *Load // never nil
	columns            []Column
	sameFieldPairs     [][2]int // see columnsSharingField
	hasPayeeColumn     bool
	isOwnNode          bool // the current stream leads to a node of our institution
	keys               atomic.Pointer[Keyring]
	batchesInFileOrder chan *batch
	unanswered         []*batch // left over from a broken stream; to be sent again
	answered           int
	unknownWords       tally.Values
	tooOldRows         int       // see countTooOldRows
	lastAnswerAt       time.Time // when the last answer arrived
}

// Run checks all rows. It returns the number of answered records, including records with errors.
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
	if !c.Client.pinned {
		if _, err := c.Client.Network(ctx); err != nil { // finds the nodes for a failover
			return 0, err
		}
	}
	run := &checkRun{
		Checker:            c,
		columns:            rows.Columns,
		sameFieldPairs:     columnsSharingField(rows.Columns),
		hasPayeeColumn:     slices.ContainsFunc(rows.Columns, isPayeeColumn),
		batchesInFileOrder: make(chan *batch, preparedBatches),
		lastAnswerAt:       time.Now(),
	}
	run.Load = cmp.Or(c.Load, &Load{})
	run.keys.Store(keys)
	work := make(chan *batch, preparedBatches)
	var group errgroup.Group
	group.Go(func() error { return run.readBatches(ctx, rows, work) })
	for range runtime.GOMAXPROCS(0) {
		group.Go(func() error {
			for b := range work {
				run.prepare(b)
			}
			return nil
		})
	}
	err = run.sendWithRetries(ctx)
	cancel()
	if readErr := group.Wait(); err == nil {
		err = readErr
	}
	run.warnAboutUnknownWords()
	run.warnAboutTooOldRows()
	return run.answered, err
}

// readBatches splits the file into batches. It sends each batch on two channels: work feeds the
// goroutines that prepare batches, and run.batchesInFileOrder preserves the file order.
func (run *checkRun) readBatches(ctx context.Context, rows *RowReader, work chan<- *batch) error {
	defer close(work)
	defer close(run.batchesInFileOrder)
	for {
		b := &batch{ready: make(chan struct{})}
		var readErr error
		for len(b.rows) < batchRows && readErr == nil && b.recorded == nil {
			var row Row
			if row, readErr = rows.Next(); readErr == nil {
				b.rows, b.loaded = append(b.rows, row), append(b.loaded, run.Load.readRow(rows.Columns, &row))
				if b.loaded[len(b.loaded)-1].hasFinding() && run.Rows != RowsArePending {
					b.recorded = make(chan struct{}, 1)
				}
			}
		}
		if len(b.rows) > 0 {
			select {
			case work <- b:
			case <-ctx.Done():
				return nil
			}
			select {
			case run.batchesInFileOrder <- b:
			case <-ctx.Done():
				return nil
			}
		}
		if isEOF(readErr) {
			return nil
		}
		if readErr != nil {
			return problem.Errorf("read line %d: %w", rows.LineOf(Row{}), readErr)
		}
	}
}

// prepare builds a batch's questions and computes their tokens.
func (run *checkRun) prepare(b *batch) {
	defer close(b.ready)
	b.answers = make([]Answer, len(b.rows))
	b.questions = make([]Question, 0, len(b.rows))
	now := wallclock.Now()
	for i := range b.rows {
		row := &b.rows[i]
		b.answers[i] = Answer{Line: row.Line, Error: row.Fault}
		if row.Fault != "" {
			continue
		}
		q, err := run.makeQuestion(row, &b.loaded[i].rowResult)
		if errors.Is(err, ErrNoUnit) {
			b.answers, b.fatalErr = b.answers[:i], ambiguousUnitAfterRowsError(row.Line, err)
			break
		}
		if err == nil && len(q.subjects) == 0 && !q.NoSubjects {
			err = errNoSubject
		}
		if p := q.Payment; err == nil && p.GetCurrency() == "" && (p.GetAmount() != 0 || p.GetAmountDecimal() != "") {
			err = errNoCurrency
		}
		if err == nil {
			err = run.markHistory(&q, &b.loaded[i], now)
		}
		if err != nil {
			b.answers[i].Error = err.Error()
			continue
		}
		b.questions = append(b.questions, q)
		b.answerIndex = append(b.answerIndex, i)
		b.lacksPayee = append(b.lacksPayee, run.hasPayeeColumn && !q.NoSubjects && !q.hasPayee())
	}
	b.rows = nil
	b.tokenise(run.keys.Load())
}

var errNoCurrency = problem.Errorf("currency: required with an amount; %s",
	problem.Remedy("add a column of currencies, or pass --currency CNY to risknet check", "add a column of currencies"))

func (run *checkRun) makeQuestion(row *Row, result *rowResult) (Question, error) {
	q := run.Template
	q.subjects = slices.Clip(q.subjects)
	if q.Payment != nil {
		q.Payment = proto.CloneOf(q.Payment)
	}
	for _, pair := range run.sameFieldPairs {
		if a, b := row.Cells[pair[0]], row.Cells[pair[1]]; a != "" && b != "" && a != b {
			return q, problem.Errorf("%s: found %q in column %q but %q in column %q; fill in only one of these columns",
				run.columns[pair[0]].Field, a, run.columns[pair[0]].Name, b, run.columns[pair[1]].Name)
		}
	}
	if err := q.setCells(run.columns, row, result.takesMoneyBack()); err != nil {
		return q, err
	}
	return q, cmp.Or(refuseYuanInOtherCurrency(run.columns, row, q.Payment.GetCurrency()), q.Validate())
}

// columnsSharingField returns the pairs of columns that the caller has mapped to the same field of the
// payment. A row may fill either column of a pair. For example, a table may have one column for
// credits and one for debits.
func columnsSharingField(columns []Column) (pairs [][2]int) {
	for i, c := range columns {
		first := slices.IndexFunc(columns, func(other Column) bool { return other.Field == c.Field })
		if _, isSubject := listfile.SubjectFields[c.Field]; first < i && !isSubject && !listfile.IsTypeField(c.Field) && !isResultField(c.Field) {
			pairs = append(pairs, [2]int{first, i})
		}
	}
	return pairs
}

func (b *batch) tokenise(keys *Keyring) {
	b.keys = keys
	b.request = &apiv1.CheckBatchRequest{Checks: make([]*apiv1.CheckRequest, len(b.questions))}
	var scratch []risk.TokenLookup
	for i := range b.questions {
		b.request.Checks[i], scratch = b.questions[i].Request(keys, scratch)
	}
}

// sendWithRetries sends all batches, and opens a new stream whenever one breaks. It stops at a
// permanent error, or if no answer arrives within run.Patience.
func (run *checkRun) sendWithRetries(ctx context.Context) error {
	limit := run.Patience
	if limit == 0 {
		limit = defaultPatience
	}
	for wait := minRetryPause; ; wait = nextWait(wait) {
		before := run.lastAnswerAt
		address, err := run.Client.attempt(ctx, !run.Client.pinned, run.runStream)
		if err == nil {
			return nil
		}
		if run.lastAnswerAt != before {
			wait = minRetryPause
		}
		keyringOutdated := status.Code(err) == codes.FailedPrecondition
		nodeBusy := errors.Is(err, errNodeBusy)
		if !keyringOutdated && !nodeBusy && !retryable(err) ||
			time.Since(run.lastAnswerAt) > limit ||
			!loop.Pause(ctx, wait) {
			return wrapCallError(address, err)
		}
		if keyringOutdated {
			keys, err := run.Client.FreshKeyring(ctx)
			if err != nil {
				return err
			}
			run.keys.Store(keys)
		}
	}
}

// errNodeBusy means that the node cannot answer the batches of this run in time.
var errNodeBusy = problem.Errorf("the node is too busy to process the checks in time; try again later")

// runStream sends batches over one stream until all are answered or the stream breaks. Afterwards,
// run.unanswered holds the batches that must be sent again.
func (run *checkRun) runStream(ctx context.Context, conn grpc.ClientConnInterface) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := apiv1.NewChecksClient(conn).CheckStream(withShortAnswers(ctx))
	if err != nil {
		return err
	}
	run.isOwnNode = run.Client.isOwnNode(stream)
	inFlight := make(chan *batch, batchWindow-1) // -1 for the batch that is being received
	var sender sync.WaitGroup
	resend := run.unanswered
	sender.Go(func() { run.send(ctx, stream, resend, inFlight) })
	run.unanswered = nil
	var restorer apiv1.AnswerRestorer
	for b := range inFlight {
		if err == nil {
			err = run.receive(ctx, stream, &restorer, b)
		}
		if err != nil {
			cancel() // stops the sender, which then closes inFlight
			run.unanswered = append(run.unanswered, b)
		}
	}
	sender.Wait()
	if err == nil {
		err = ctx.Err()
	}
	return err
}

// send sends the batches in resend, and then new batches. Each batch is added to inFlight before it
// is written, so that no batch is lost if the stream breaks. For the same reason, all batches in
// resend are added even after ctx is done.
func (run *checkRun) send(ctx context.Context, stream apiv1.Checks_CheckStreamClient, resend []*batch, inFlight chan<- *batch) {
	defer close(inFlight)
	for _, b := range resend {
		inFlight <- b
		if ctx.Err() == nil {
			run.sendOne(ctx, stream, b)
		}
	}
	for {
		select {
		case <-ctx.Done():
			return
		case b, ok := <-run.batchesInFileOrder:
			if !ok {
				_ = stream.CloseSend()
				return
			}
			<-b.ready
			inFlight <- b
			run.sendOne(ctx, stream, b)
		}
	}
}

// sendOne sends one batch, with new tokens if the keyring has changed. It ignores errors, because
// receive reports why the stream ended.
func (run *checkRun) sendOne(ctx context.Context, stream apiv1.Checks_CheckStreamClient, b *batch) {
	if keys := run.keys.Load(); b.keys != keys {
		b.tokenise(keys)
	}
	if len(b.questions) > 0 && ctx.Err() == nil {
		for i, request := range b.request.Checks {
			request.Facts = b.questions[i].factsFor(run.isOwnNode)
		}
		_ = stream.Send(b.request)
		if b.recorded != nil {
			select {
			case <-b.recorded:
			case <-ctx.Done():
			}
		}
	}
}

// receive reads the answers of one batch and passes them to Answer.
func (run *checkRun) receive(ctx context.Context, stream apiv1.Checks_CheckStreamClient, restorer *apiv1.AnswerRestorer, b *batch) error {
	if len(b.questions) > 0 {
		out, err := stream.Recv()
		if err != nil {
			return streamEndError(err)
		}
		restorer.Restore(out)
		if len(out.Checks) != len(b.questions) {
			return status.Errorf(codes.Internal, "the node sent %d answers to %d requests; use the same version for client and node",
				len(out.Checks), len(b.questions))
		}
		for _, response := range out.Checks {
			if codes.Code(response.ErrorCode) == codes.ResourceExhausted {
				return errNodeBusy
			}
		}
		for i, response := range out.Checks {
			answer := &b.answers[b.answerIndex[i]]
			answer.Response, answer.Error = response, response.Error
			if err := b.questions[i].unreadableError(); err != nil && response.Error != "" {
				answer.Response = nil
				answer.Error = err.Error()
				continue
			}
			b.questions[i].markAnswer(response, run.isOwnNode)
			b.questions[i].addReasonsForDummyValues(response)
			b.questions[i].addReasonsForUnknownCodes(b.keys, response)
			if b.lacksPayee[i] && isPaymentAllowed(response) {
				answer.Response = nil
				answer.Error = errNoPayee.Error()
			}
		}
		if err := run.reportResults(ctx, b); err != nil {
			return err
		}
		if b.recorded != nil {
			b.recorded <- struct{}{}
		}
	}
	for _, answer := range b.answers {
		if err := run.Answer(answer); err != nil {
			return err
		}
	}
	run.recordUnknownWords(b)
	run.countTooOldRows(b)
	run.answered += len(b.answers)
	run.lastAnswerAt = time.Now()
	if run.Progress != nil {
		run.Progress(run.answered)
	}
	return b.fatalErr
}

// streamEndError converts io.EOF into a retryable error. Here, io.EOF means that the node has
// closed the stream before it sent all answers. Other errors are returned unchanged.
func streamEndError(err error) error {
	if isEOF(err) {
		return status.Error(codes.Unavailable, "the node ended the stream")
	}
	return err
}

// PaymentRowOptions returns a copy of o that accepts the fields of a check. For a file without
// columns, the caller must set o.Identity to the kind of the file's identifiers.
func PaymentRowOptions(o RowOptions) RowOptions {
	o.Fields, o.Repeat = QuestionFields(), true
	o.HasFacts = true
	return withTypeFields(o)
}

// answeringInstitution returns the institution of the node that has answered a call.
func answeringInstitution(ctx context.Context) string {
	if p, ok := peer.FromContext(ctx); ok {
		if info, ok := p.AuthInfo.(credentials.TLSInfo); ok && len(info.State.PeerCertificates) > 0 {
			return institutionOf(info.State.PeerCertificates[0])
		}
	}
	return ""
}

// withShortAnswers returns a context that asks the node to omit unchanged hashes from the answers
// on a CheckStream call; see [apiv1.ShortAnswersHeader].
func withShortAnswers(ctx context.Context) context.Context {
	return metadata.AppendToOutgoingContext(ctx, apiv1.ShortAnswersHeader, "1")
}

// recordUnknownWords counts the channels and scenes of a batch that the node did not know. Only the
// node can tell, because rules and its configuration add words. It says so in a reason.
func (run *checkRun) recordUnknownWords(b *batch) {
	for i := range b.questions {
		payment := b.questions[i].Payment
		for _, reason := range b.answers[b.answerIndex[i]].Response.GetReasons() {
			switch {
			case reason.Rule != "input":
			case strings.HasPrefix(reason.Text, "payment.channel: "):
				run.recordUnknownWord("channel", payment.GetChannel(), payment)
			case strings.HasPrefix(reason.Text, "payment.scene: "):
				run.recordUnknownWord("scene", payment.GetScene(), payment)
			}
		}
	}
}

func (run *checkRun) recordUnknownWord(field, word string, payment *apiv1.Payment) {
	title := field // the word may come from a flag
	if i := slices.IndexFunc(run.columns, func(c Column) bool { return c.Field == field }); i >= 0 {
		title = run.columns[i].Name
	}
	amount := payment.GetAmount()
	currency := payment.GetCurrency()
	if decimal, err := risk.ParseAmount(payment.GetAmountDecimal(), currency); err == nil {
		amount = decimal
	}
	run.unknownWords.Add(title, word, 1, currency, amount)
}

func (run *checkRun) warnAboutUnknownWords() {
	effect := i18n.Textf("no rule recognizes these values; correct them, or leave the column out with --column NAME=-")
	for _, warning := range run.unknownWords.Describe(effect) {
		run.warn(warning)
	}
}

func (run *checkRun) warn(warning i18n.Text) {
	if run.Warn != nil {
		run.Warn(warning.String())
	}
	if run.WarnText != nil {
		run.WarnText(warning)
	}
}

// countedDays is the longest window of the counters.
const countedDays = 30

// countTooOldRows counts the answered payments of a batch that lie before all windows of the counters.
func (run *checkRun) countTooOldRows(b *batch) {
	oldest := wallclock.Now().Add(-countedDays * 24 * time.Hour).UnixMilli()
	for i, request := range b.request.Checks {
		paidAt := request.Payment.GetTimeMs()
		isAnswered := b.answers[b.answerIndex[i]].Error == ""
		if request.Past && paidAt != 0 && paidAt <= oldest && isAnswered && countsAsPayment(request) {
			run.tooOldRows++
		}
	}
}

// countsAsPayment reports whether a node counts a check.
func countsAsPayment(request *apiv1.CheckRequest) bool {
	p := request.Payment
	hasAmountOrID := p.GetAmount() != 0 || p.GetAmountDecimal() != "" || p.GetTransactionId() != ""
	return !request.LookUp && (p.GetRefund() || payment.IsCountedByName(p.GetPhase(), p.GetPurpose(), hasAmountOrID))
}

func (run *checkRun) warnAboutTooOldRows() {
	if run.tooOldRows > 0 {
		run.warn(i18n.Textf("%s older than %d days, too old for the built-in counters; only habits (usual amounts) and declared counters with a longer window can change",
			i18n.Count(run.tooOldRows, "row"), countedDays))
	}
}

// RunOffline checks every record in a file without contacting a node. It calls ask for one record at a time,
// in file order, and returns the number of records answered. c.Client is not used.
func (c *Checker) RunOffline(ctx context.Context, rows *RowReader, keys *Keyring, ask func(context.Context, *apiv1.CheckRequest) (*apiv1.CheckResponse, error)) (int, error) {
	c, err := c.withAmountUnit(rows)
	if err != nil {
		return 0, err
	}
	run := &checkRun{Checker: c, columns: rows.Columns, sameFieldPairs: columnsSharingField(rows.Columns)}
	for answered := 0; ; answered++ {
		row, err := rows.Next()
		if isEOF(err) {
			return answered, nil
		}
		if err != nil {
			return answered, problem.Errorf("read line %d: %w", rows.LineOf(Row{}), err)
		}
		answer := Answer{Line: row.Line, Error: row.Fault}
		if row.Fault == "" {
			q, err := run.makeQuestion(&row, &rowResult{})
			if errors.Is(err, ErrNoUnit) {
				return answered, ambiguousUnitAfterRowsError(row.Line, err)
			}
			if err == nil {
				request, _ := q.Request(keys, nil)
				answer.Response, err = ask(ctx, request)
			}
			if err != nil {
				answer.Error = status.Convert(AsFieldError(err)).Message()
			}
		}
		if err := c.Answer(answer); err != nil {
			return answered, err
		}
	}
}

// AskOffline is like [Client.Check], but calls ask instead of a node. keys is the keyring for
// hashing identifiers. To query old data, pass the keyring that was in use at the time.
func (q *Question) AskOffline(
	ctx context.Context, keys *Keyring, ask func(context.Context, *apiv1.CheckRequest) (*apiv1.CheckResponse, error),
) (*apiv1.CheckResponse, error) {
	if err := q.Validate(); err != nil {
		return nil, err
	}
	request, _ := q.Request(keys, nil)
	answer, err := ask(ctx, request)
	if err != nil {
		return nil, AsFieldError(q.explainRefusal(err))
	}
	q.addReasonsForDummyValues(answer)
	q.addReasonsForUnknownCodes(keys, answer)
	return answer, nil
}
