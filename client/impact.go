package client

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// ImportForecast estimates the impact of an import before it is sent, by counting how many of its
// subjects our institution has recently paid.
//
// A record with several identifiers counts as one subject. Subjects that our institution has
// already listed are not counted in PaidSubjects. Listings that cannot stop payments, such as
// those of victims, are ignored.
type ImportForecast struct {
	Subjects, PaidSubjects uint64
	Kind                   risk.Kind // kind of the subjects; zero if there are several kinds
	Since                  time.Time // time of the oldest payment still on record

	// IsUnusual is set if PaidSubjects is at least 20 and has grown tenfold since earlier imports
	// of the list. The growth may be in the count itself or in its ratio to Subjects.
	IsUnusual bool
	// BlocksUnattendedImports is set if the institution is configured to abort unusual imports
	// that run unattended.
	BlocksUnattendedImports bool
	// LargestImport is the number of subjects in the largest earlier import, or zero.
	LargestImport uint64

	UnreachableNodes    []string // our nodes that did not respond
	NodesWithoutJournal []string // our nodes that keep no payment history

	listKey string
}

var (
	errHubHasNoPayments = problem.Errorf("the hub's nodes do not check payments")
	errCannotCompare    = problem.Errorf("this node cannot compare a list with past payments; upgrade the node, or use one of your institution's nodes")
	errNoPaymentHistory = problem.Errorf("your nodes have recorded no payments yet")
)

// ForecastImport reads a list as the import would, and looks up the hashes of its subjects in our
// nodes' payment history. It publishes nothing. open is called only if there is a history to
// compare with.
func (c *Client) ForecastImport(ctx context.Context, im *Importer, open func() (*RowReader, error)) (*ImportForecast, error) {
	if c.profile.Role() == identity.RoleHub {
		return nil, errHubHasNoPayments
	}
	s := newForecastSearch(im, func(ctx context.Context, req *apiv1.FindPaidRequest) (*apiv1.FindPaidResponse, error) {
		return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.FindPaidResponse, error) {
			return apiv1.NewImportsClient(conn).FindPaid(ctx, req)
		})
	})
	if err := s.sendBatch(ctx, &tokenBatch{}); err != nil {
		return nil, err
	}
	if s.forecast.Since.IsZero() {
		if len(s.forecast.NodesWithoutJournal) > 0 {
			return nil, problem.Errorf("%s: the journal is disabled; set journal.keep and journal.bytes", strings.Join(s.forecast.NodesWithoutJournal, ", "))
		}
		return nil, errNoPaymentHistory
	}
	rows, err := open()
	if err != nil {
		return nil, err
	}
	if err := s.readList(ctx, im, rows); err != nil {
		return nil, err
	}
	forecast := s.finish()
	forecast.listKey = im.listName()
	response, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.JudgeImportResponse, error) {
		return apiv1.NewImportsClient(conn).JudgeImport(ctx, forecast.toAPICounts())
	})
	forecast.IsUnusual, forecast.BlocksUnattendedImports, forecast.LargestImport = response.GetUnusual(), response.GetStop(), response.GetLargest()
	return forecast, err
}

// RecordImport stores a forecast as the baseline for later imports of the list. [from, to) is the
// range of ledger entries that the import wrote.
//
// confirmed means that a person approved the import. If an unusual import was not approved, the
// node creates an inbox entry, and RecordImport returns its ID.
func (c *Client) RecordImport(ctx context.Context, forecast *ImportForecast, from, to uint64, confirmed bool) (entry string, err error) {
	req := &apiv1.NoteImportRequest{Share: forecast.toAPICounts(), SinceMs: forecast.Since.UnixMilli(), Confirmed: confirmed, From: from, To: to}
	if forecast.Kind != 0 {
		req.Kind = forecast.Kind.String()
	}
	response, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.NoteImportResponse, error) {
		return apiv1.NewImportsClient(conn).NoteImport(ctx, req)
	})
	return response.GetEntry(), err
}

// toAPICounts returns the list's total and paid subject counts as an API message.
func (f *ImportForecast) toAPICounts() *apiv1.ImportShare {
	return &apiv1.ImportShare{List: f.listKey, Subjects: f.Subjects, Paid: f.PaidSubjects}
}

// listName returns the key under which nodes group the imports of a list, or "" for an unnamed
// list. The key does not reveal the file name.
func (im *Importer) listName() string {
	clone := *im
	run := &importRun{Importer: &clone}
	run.markSource()
	item := &run.Template.Item
	if item.Origin == unnamedOrigin {
		return ""
	}
	return fmt.Sprintf("%s-%s-%s", item.List, item.Origin.Kind, item.Origin.Ref)
}

// forecastSearch reads a list, and sends its subjects to the nodes in batches.
type forecastSearch struct {
	findPaid func(context.Context, *apiv1.FindPaidRequest) (*apiv1.FindPaidResponse, error)
	keys     *Keyring
	reporter string
	batches  map[risk.Kind]*tokenBatch

	forecast    ImportForecast
	seenRecords map[recordIdentity]bool // for skipping duplicate records

	mu                sync.Mutex
	isPaidAndUnlisted map[uint64]bool // has a key for each paid subject's number; true unless we already list it
}

func newForecastSearch(im *Importer, find func(context.Context, *apiv1.FindPaidRequest) (*apiv1.FindPaidResponse, error)) *forecastSearch {
	return &forecastSearch{findPaid: find, keys: im.Keys, reporter: im.Reporter.String(), batches: map[risk.Kind]*tokenBatch{}, seenRecords: map[recordIdentity]bool{}, isPaidAndUnlisted: map[uint64]bool{}}
}

type recordIdentity struct {
	kind  risk.Kind
	token risk.Token
}

// tokenBatch holds tokens (keyed hashes) of one kind, and the subject number of each.
type tokenBatch struct {
	kind     risk.Kind
	tokens   []byte
	subjects []uint64
}

const (
	maxBatchTokens        = 1 << 13 // tokens per request
	maxConcurrentRequests = 2
)

func (s *forecastSearch) readList(ctx context.Context, im *Importer, rows *RowReader) error {
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(maxConcurrentRequests)
	send := func(batch *tokenBatch) {
		delete(s.batches, batch.kind)
		group.Go(func() error { return s.sendBatch(groupCtx, batch) })
	}
	if im.AskCodeTable != nil {
		im.AskCodeTable = promptOnce(im.AskCodeTable) // do not prompt again in the real import
	}
	dryRun := *im // a copy that sends and lifts nothing, sets no exceptions and shows no progress
	dryRun.To, dryRun.Standing, dryRun.Sync, dryRun.Own, dryRun.Reject, dryRun.Progress, dryRun.Stage = nil, nil, false, nil, nil, nil, nil
	dryRun.onRecord = func(report *Report, subjects []token.Subject) error {
		if !report.canStopPayments() {
			return nil
		}
		for _, batch := range s.add(subjects) {
			send(batch)
		}
		return groupCtx.Err()
	}
	_, err := dryRun.Run(ctx, rows)
	for _, batch := range s.batches {
		send(batch)
	}
	if requestErr := group.Wait(); requestErr != nil {
		return requestErr // the cause of Run's cancellation
	}
	return err
}

// canStopPayments reports whether a listing with these fields can stop payments.
func (r *Report) canStopPayments() bool {
	return r.Item.List != risk.ListWatch && r.Body.Part != risk.CaseRoleVictim && !risk.IsVictimType(r.Item.Code) &&
		(r.Body.Action == 0 || r.Body.Action > risk.Observe)
}

// add appends a record's identifiers to the batches, and returns any batches that are now full.
func (s *forecastSearch) add(subjects []token.Subject) (full []*tokenBatch) {
	tokens := s.keys.findingTokens(subjects[0]) // includes older keys, to match older payments
	first := recordIdentity{subjects[0].Kind, tokens[0].Token}
	if s.seenRecords[first] {
		return nil
	}
	s.seenRecords[first] = true
	if s.forecast.Subjects == 0 {
		s.forecast.Kind = subjects[0].Kind
	} else if s.forecast.Kind != subjects[0].Kind {
		s.forecast.Kind = 0
	}
	s.forecast.Subjects++
	subjectNumber := s.forecast.Subjects
	for i, subject := range subjects {
		if i > 0 {
			tokens = s.keys.findingTokens(subject)
		}
		batch := s.batches[subject.Kind]
		if batch == nil {
			batch = &tokenBatch{kind: subject.Kind, tokens: make([]byte, 0, maxBatchTokens*len(risk.Token{}))}
			s.batches[subject.Kind] = batch
		}
		for _, lookup := range tokens {
			batch.tokens = append(batch.tokens, lookup.Token[:]...)
			batch.subjects = append(batch.subjects, subjectNumber)
		}
		if len(batch.subjects) >= maxBatchTokens {
			full = append(full, batch)
		}
	}
	return full
}

// sendBatch queries the nodes for one batch and records the response.
func (s *forecastSearch) sendBatch(ctx context.Context, batch *tokenBatch) error {
	req := &apiv1.FindPaidRequest{Tokens: batch.tokens, Reporter: s.reporter}
	if len(batch.tokens) > 0 {
		req.Kind = batch.kind.String()
	}
	response, err := s.findPaid(ctx, req)
	if isOldNodeError(err) {
		return errCannotCompare
	}
	if err != nil {
		return err
	}
	s.recordResponse(batch, response)
	return nil
}

func (s *forecastSearch) recordResponse(batch *tokenBatch, response *apiv1.FindPaidResponse) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, index := range response.Paid {
		if int(index) >= len(batch.subjects) {
			continue
		}
		subjectNumber := batch.subjects[index]
		wasPaid, isKnown := s.isPaidAndUnlisted[subjectNumber]
		s.isPaidAndUnlisted[subjectNumber] = (wasPaid || !isKnown) && !slices.Contains(response.Listed, index)
	}
	if response.SinceMs != 0 {
		if since := time.UnixMilli(response.SinceMs); s.forecast.Since.IsZero() || since.Before(s.forecast.Since) {
			s.forecast.Since = since
		}
	}
	s.forecast.UnreachableNodes = union(s.forecast.UnreachableNodes, response.Silent)
	s.forecast.NodesWithoutJournal = union(s.forecast.NodesWithoutJournal, response.WithoutJournal)
}

func union(a, b []string) []string {
	a = append(a, b...)
	slices.Sort(a)
	return slices.Compact(a)
}

// finish counts the paid subjects and returns the forecast. Call it after the last response.
func (s *forecastSearch) finish() *ImportForecast {
	for _, isPaid := range s.isPaidAndUnlisted {
		if isPaid {
			s.forecast.PaidSubjects++
		}
	}
	return &s.forecast
}

// promptOnce wraps prompt so that it runs at most once.
func promptOnce(prompt func(*AmbiguousTypeError) (risk.CodeTable, error)) func(*AmbiguousTypeError) (risk.CodeTable, error) {
	var once sync.Once
	var table risk.CodeTable
	var err error
	return func(ambiguity *AmbiguousTypeError) (risk.CodeTable, error) {
		once.Do(func() { table, err = prompt(ambiguity) })
		return table, err
	}
}
