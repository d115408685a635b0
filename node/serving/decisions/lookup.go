package decisions

import (
	"cmp"
	"context"
	"encoding/binary"
	"math"
	"slices"
	"strings"
	"sync"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/sys/cores"
	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/risk/payment"
)

// Archive searches the decisions that a node has made or copied. A decision is the answer to a check, together
// with its inputs. Every lookup is restricted to one institution.
//
// Decisions are kept in two logs. Allowed holds the "allow" answers, and Advised holds the stricter
// answers. Both logs also contain gaps. A gap is a record that counts answers that could not be
// stored.
type Archive struct {
	logs *Logs
	node string // name of the node
	now  func() int64
	// containsPersonalData reports whether a text contains a phone number, a card number or the
	// like.
	containsPersonalData func(string) bool
	// Siblings may be nil if the institution has no other nodes.
	Siblings Siblings

	// OnFinding, if not nil, is called when a finding is reported. A finding is a later verdict on
	// a payment, such as confirmed_fraud; approved and declined are not findings. The argument d is
	// the payment's last answer. Its Outcomes do not include the new finding yet. OnFinding is not
	// called if another finding takes precedence.
	OnFinding func(d *apiv1.Decision, result string)
	// OnPaymentFinding, if not nil, is called like OnFinding, but for the payment as a whole. last is the
	// payment's last answer. oldResult is the latest finding of any
	// of its answers before this one, or "".
	OnPaymentFinding func(last *apiv1.Decision, oldResult, newResult string)
	// OnAuthorization, if not nil, is called like OnFinding for approved and declined, but with each
	// answer about the payment. Its AtMs is the time of the payment's first check, by which the counters
	// tell the attempts of an order apart. An approval is always passed on, and ends its attempt: a later
	// check keeps its own AtMs, and only such a check can still be declined. An approval skips an answer
	// that the last one merely repeats, here and in OnNewOutcomes. The callback must not change d.
	OnAuthorization func(d *apiv1.Decision, result string, before payment.Counted)
	// OnReport, if not nil, is called for a new decline or fraud, and for the withdrawal of a fraud.
	OnReport func(d *apiv1.Decision, report check.Report)
	// OnNewOutcomes, if not nil, is called after a batch of outcomes, with the decisions that the batch has
	// marked as approved or as frauds. It does not block other batches.
	OnNewOutcomes func(ctx context.Context, approved, frauds []*apiv1.Decision)

	orderLocks   keyLocks      // by transaction id; they prevent recording an outcome twice
	countersLock sync.Mutex    // serializes the callbacks that change counters
	searchSlots  chan struct{} // semaphore that limits concurrent searches
	walkSlot     chan struct{} // semaphore that allows one Walk at a time
}

// NewArchive returns an archive for the logs of a node. now returns the time in Unix milliseconds.
func NewArchive(logs *Logs, node string, now func() int64, containsPersonalData func(string) bool) *Archive {
	return &Archive{logs: logs, node: node, now: now, containsPersonalData: containsPersonalData, walkSlot: make(chan struct{}, 1),
		searchSlots: make(chan struct{}, max(1, cores.Count()/2))} // leave half of the CPUs free for checks
}

// NotFoundError reports that a decision was not found. Its text includes the likely reason.
type NotFoundError struct{ text, chinese string }

func (e *NotFoundError) Error() string { return e.text }

// newNotFoundError returns a [NotFoundError] whose text consists of the clauses.
func newNotFoundError(clauses ...i18n.Text) error {
	return &NotFoundError{joinClauses(clauses, i18n.Text.String, "; "), joinClauses(clauses, i18n.Text.Chinese, "；")}
}

// With returns the error with one more clause.
func (e *NotFoundError) With(clause i18n.Text) error {
	return newNotFoundError(i18n.Pair("%[1]s", "%[2]s", e.text, e.chinese), clause)
}

// Chinese is like Error, but in Chinese.
func (e *NotFoundError) Chinese() string { return e.chinese }

func joinClauses(clauses []i18n.Text, render func(i18n.Text) string, separator string) string {
	texts := make([]string, len(clauses))
	for i, clause := range clauses {
		texts[i] = render(clause)
	}
	return strings.Join(texts, separator)
}

const (
	// maxWork is the work budget of one List call. It corresponds to tens of milliseconds. Skipping
	// a record that cannot match costs one unit.
	maxWork = 100_000
	// decodeCost is the cost of decoding a record.
	decodeCost = 20
	// A search by time proceeds in short windows. maxWindowWork is the work budget of one window.
	maxWindowWork           = 20_000
	firstSearchWindowMillis = int64(16)
	// maxRecordsPerKey is the maximum number of records to read for one key. Beyond that, the
	// search falls back to scanning by time.
	maxRecordsPerKey = 2_000
	// maxLookupsPerPage limits the decisions that a search by outcome looks up for one page. Each page
	// first reads up to maxWindowWork outcomes, so smaller pages would mostly repeat that work.
	maxLookupsPerPage = maxWindowWork / 10
)

// Get returns a decision by its id.
func (a *Archive) Get(ctx context.Context, id ID, institution string) (*apiv1.Decision, error) {
	d, err := a.findByID(ctx, id, institution)
	if err == nil && d == nil {
		err = a.notFoundError(ctx, gapReader{}, id.Time(), i18n.Textf("id: no decision was found with this id"))
	}
	if err != nil {
		return nil, err
	}
	return d, a.addOutcomes(ctx, d)
}

func (a *Archive) findByID(ctx context.Context, id ID, institution string) (*apiv1.Decision, error) {
	d, err := a.findOfAnyInstitution(ctx, id)
	if d.GetInstitution() != institution {
		return nil, err
	}
	return d, err
}

func (a *Archive) findOfAnyInstitution(ctx context.Context, id ID) (found *apiv1.Decision, err error) {
	idText := id.String()
	for _, log := range []*recordlog.Log{a.logs.Advised, a.logs.Allowed, a.logs.Findings} {
		from, to := id.Time(), id.Time()+1
		if log == a.logs.Findings { // a copy has the time of its finding
			from, to = from-dayMillis, math.MaxInt64
		}
		err := log.FindBetween(ctx, id.Key(), from, to, func(origin string, _ int64, record []byte) bool {
			if d := a.decodeAnyCheck(record); d != nil && d.Id == idText {
				found, d.Node = d, cmp.Or(d.Node, origin, a.node)
			}
			return found == nil
		})
		if err != nil || found != nil {
			return found, err
		}
	}
	return nil, nil
}

// notFoundError returns the error for a missing answer from time answeredAt. It appends the likely
// reason to message.
func (a *Archive) notFoundError(ctx context.Context, gaps gapReader, answeredAt int64, message i18n.Text) error {
	lost, err := gaps.countMissing(ctx, a.logs.Advised, answeredAt, answeredAt+1)
	if err != nil {
		return err
	}
	switch skipped, err := gaps.countMissing(ctx, a.logs.Allowed, answeredAt, answeredAt+1); {
	case err != nil:
		return err
	case lost > 0:
		return newNotFoundError(message, i18n.Textf("the decision may have been lost because this node's disk was full or too slow at the time"))
	case skipped > 0:
		return newNotFoundError(message, i18n.Textf("a node was too busy at the time to store every \"allow\" decision, or reached its decisions.allowed, so it may have skipped this one"))
	default:
		retention := &apiv1.ListDecisionsResponse{AllowedFromMs: a.logs.Allowed.CompleteSince(), AdvisedFromMs: a.logs.Advised.CompleteSince()}
		if answeredAt < a.CompleteSince() {
			keptSince := retention.KeptSince(apiv1.FormatMillis)
			return newNotFoundError(message, i18n.Textf("the decision may be too old: %[1]s", keptSince, apiv1.FormatMillis(a.CompleteSince())))
		}
	}
	return newNotFoundError(message)
}

// decodeDecision decodes a decision and restores the fields that are not stored. It returns nil for
// other records.
func (a *Archive) decodeDecision(record []byte) *apiv1.Decision {
	d, err := ReadDecision(record)
	if err != nil || d == nil {
		return nil // another kind of record, or a newer format
	}
	return a.restoreFields(d)
}

// decodeWithoutFacts is like decodeDecision, but may leave out what only the rules have read.
func (a *Archive) decodeWithoutFacts(decoder *checklog.Decoder, record []byte) *apiv1.Decision {
	if !checklog.IsFor(checklog.Decisions, record) {
		return a.decodeDecision(record)
	}
	d, err := decoder.ReadWithoutFacts(record)
	if err != nil {
		return nil
	}
	return a.restoreFields(d)
}

// decodeAnyCheck is like decodeDecision, but also decodes the record of a look-up or a refund.
func (a *Archive) decodeAnyCheck(record []byte) *apiv1.Decision {
	if !checklog.IsFor(checklog.LookUps|checklog.Refunds, record) {
		return a.decodeDecision(record)
	}
	d, err := checklog.ReadDecision(record)
	if err != nil {
		return nil
	}
	return a.restoreFields(d)
}

func (a *Archive) restoreFields(d *apiv1.Decision) *apiv1.Decision {
	id, err := ParseID(d.Answer.GetDecisionId())
	if err != nil {
		return nil
	}
	d.Id, d.AtMs = d.Answer.DecisionId, id.Time()
	return d
}

func (a *Archive) countMissing(ctx context.Context, log *recordlog.Log, from, to int64) (uint64, error) {
	return gapReader{}.countMissing(ctx, log, from, to)
}

// List returns a page of an institution's decisions.
func (a *Archive) List(ctx context.Context, f *Filter) (*apiv1.ListDecisionsResponse, error) {
	select {
	case a.searchSlots <- struct{}{}:
		defer func() { <-a.searchSlots }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	s := &search{Filter: f, archive: a, logs: []*recordlog.Log{a.logs.Advised}, budget: maxWork}
	if f.includesAllowed() {
		s.logs = append(s.logs, a.logs.Allowed)
	}
	if err := s.findPage(ctx); err != nil {
		return nil, err
	}
	response := &apiv1.ListDecisionsResponse{Decisions: s.found, Next: s.next, AdvisedFromMs: a.logs.Advised.CompleteSince()}
	if f.includesAllowed() {
		response.AllowedFromMs = a.logs.Allowed.CompleteSince()
	}
	response.KeptFromMs = max(response.AllowedFromMs, response.AdvisedFromMs)
	response.SearchedFromMs = s.searchedFrom
	response.OutcomesFromMs = a.OutcomesSince()
	cutPage(response, f.limit)
	for _, d := range response.Decisions {
		if err := a.addOutcomes(ctx, d); err != nil {
			return nil, err
		}
	}
	for _, log := range s.logs {
		missing, err := a.countMissing(ctx, log, f.from, cmp.Or(f.req.ToMs, math.MaxInt64))
		if err != nil {
			return nil, err
		}
		response.LeftOut += missing
	}
	return response, nil
}

// search collects the decisions for one page.
type search struct {
	*Filter
	archive *Archive
	logs    []*recordlog.Log
	budget  int // remaining work budget
	found   []*apiv1.Decision
	next    string // cursor of the next page
	err     error  // error from add

	skipsFacts   bool
	searchedFrom int64 // an answer just before this time was recorded under another token key
	lastCopy     ID    // the decision that addCopiesOf has read last
}

// findPage sets s.found and s.next.
func (s *search) findPage(ctx context.Context) (err error) {
	isComplete, result := false, s.storedResult()
	switch {
	case s.transactionID != "":
		isComplete, err = s.findByTransactionID(ctx)
		s.sort()
	case result.IsFraud() && s.archive.logs.hasAllFrauds.Load():
		isComplete = true
	case s.req.Outcome != "" && s.req.Outcome != noOutcome:
		isComplete, err = s.findByOutcome(ctx)
	}
	if !isComplete && err == nil {
		s.found, s.next, s.budget = nil, "", maxWork
		err = s.findNewestFirst(ctx)
	}
	if err == nil && result.IsFinding() && (s.transactionID == "" || !isComplete) {
		err = s.addFindings(ctx)
	}
	return err
}

func (s *search) findByTransactionID(ctx context.Context) (isComplete bool, err error) {
	key := TransactionKey(s.transactionID)
	if isComplete, err = s.findByKey(ctx, key, s.from, s.to); err != nil || !isComplete {
		return false, err
	}
	return true, s.addCopies(ctx, key, s.from, math.MaxInt64)
}

// add appends the record's decision to s.found if the decision matches the filter.
func (s *search) add(ctx context.Context, origin string, recordTime int64, record []byte) {
	s.budget--
	if !s.hasRequiredTexts(record) {
		return
	}
	if !s.mayHaveSubject(record) {
		if recordTime >= s.searchedFrom && s.keys.cannotMatch(record) {
			s.searchedFrom = recordTime + 1
		}
		return
	}
	s.budget -= decodeCost
	d := s.decode(record)
	if d == nil || !s.matches(d) {
		return
	}
	if s.req.Outcome != "" {
		s.budget -= decodeCost
		if s.err = s.archive.addOutcomes(ctx, d); s.err != nil || !s.matchesOutcome(d) {
			return
		}
	}
	d.Node = cmp.Or(d.Node, origin, s.archive.node)
	s.found = append(s.found, d)
}

// decode returns nil for a record that the search does not want. A refund has no outcome to search by.
func (s *search) decode(record []byte) *apiv1.Decision {
	if s.req.WithRefunds && s.req.Outcome == "" && checklog.IsFor(checklog.Refunds, record) {
		return s.archive.decodeAnyCheck(record)
	}
	if s.skipsFacts {
		return s.archive.decodeWithoutFacts(new(checklog.Decoder), record)
	}
	return s.archive.decodeDecision(record)
}

// matchesOutcome reports whether the payment has the outcome of the filter.
func (s *search) matchesOutcome(d *apiv1.Decision) bool {
	switch s.req.Outcome {
	case noOutcome:
		return len(d.Outcomes) == 0
	case stored.WithdrawnFraud:
		return stored.IsWithdrawnFraud(d)
	}
	return d.HasOutcome(s.req.Outcome)
}

func (s *search) sort() { slices.SortFunc(s.found, newestFirst) }

func newestFirst(a, b *apiv1.Decision) int { return strings.Compare(b.Id, a.Id) }

// findByKey adds the decisions in [from, to) that are indexed under key. It returns false if it
// reached maxRecordsPerKey.
func (s *search) findByKey(ctx context.Context, key uint64, from, to int64) (isComplete bool, err error) {
	recordCount := 0
	for _, log := range s.logs {
		err := log.FindBetween(ctx, key, from, to, func(origin string, recordTime int64, record []byte) bool {
			recordCount++
			s.add(ctx, origin, recordTime, record)
			return s.err == nil && recordCount < maxRecordsPerKey
		})
		if err = cmp.Or(err, s.err); err != nil {
			return false, err
		}
	}
	return recordCount < maxRecordsPerKey, nil
}

// findByOutcome looks up the matching outcomes first, and then their decisions. That is fast for a
// rare outcome such as fraud. If too many outcomes match, it returns false and the caller must scan
// by time instead. With so many matches, a scan soon fills a page.
func (s *search) findByOutcome(ctx context.Context) (isComplete bool, err error) {
	ids, isComplete, err := s.findIDs(ctx, s.archive.logs.Outcomes, resultKey(s.storedResult().String()), maxWindowWork)
	if err != nil || !isComplete {
		return false, err
	}
	for i, id := range ids {
		if _, err := s.findByKey(ctx, id.Key(), id.Time(), id.Time()+1); err != nil {
			return false, err
		}
		if hasMore := i+1 < len(ids); hasMore && (len(s.found) >= s.limit || i+1 >= maxLookupsPerPage) {
			s.next = id.String()
			return true, nil
		}
	}
	return true, nil
}

// findNewestFirst scans the logs backwards, one time window after another. The logs are only
// roughly ordered by id, so it sorts the answers of each window.
func (s *search) findNewestFirst(ctx context.Context) error {
	// Look up to a day into the future, in case the clock was set back.
	now, oldest := s.archive.now()+1, s.oldestTime()
	to := min(s.to, now+dayMillis)
	for windowMillis := max(firstSearchWindowMillis, to-now); to > oldest; {
		from := max(oldest, to-windowMillis)
		window, stoppedAt, err := s.readWindow(ctx, from, to)
		if err != nil {
			return err
		}
		if stoppedAt > from { // too much work, so try a shorter window
			windowMillis = max(1, (to-stoppedAt)/2)
			continue
		}
		s.found = append(s.found, window.found...)
		s.searchedFrom = window.searchedFrom
		to = from
		switch {
		case to <= oldest:
			return nil
		case len(s.found) >= s.limit, s.budget <= 0:
			s.next = firstIDAt(to)
			return nil
		case to == now:
			windowMillis = firstSearchWindowMillis
		case window.budget > maxWindowWork*9/10:
			windowMillis *= 4
		}
	}
	return nil
}

// oldestTime returns a time before which no stored answer can match.
func (s *search) oldestTime() int64 {
	oldest := int64(0)
	for _, log := range s.logs {
		_ = log.Flush() // after an error, older records can still be read
		if first := log.Stats().Oldest; first != 0 && (oldest == 0 || first < oldest) {
			oldest = first
		}
	}
	if oldest == 0 {
		return s.to
	}
	return max(s.from, oldest)
}

// readWindow reads and sorts the matching answers in [from, to). It reads backwards, so on success
// stoppedAt equals from. If the work budget runs out, stoppedAt is later than from, and the window
// must be discarded.
func (s *search) readWindow(ctx context.Context, from, to int64) (window *search, stoppedAt int64, err error) {
	window = &search{Filter: s.Filter, archive: s.archive, budget: maxWindowWork, searchedFrom: s.searchedFrom}
	stoppedAt = from
	for _, log := range s.logs {
		err := log.ScanWith(ctx, window.shortcut(to), from, to, func(origin string, recordTime int64, record []byte) bool {
			window.add(ctx, origin, recordTime, record)
			if window.budget <= 0 && to-from > 1 {
				stoppedAt = max(from+1, min(recordTime, to-1))
			}
			return window.err == nil && stoppedAt == from
		})
		if err = cmp.Or(err, window.err); err != nil || stoppedAt > from {
			return window, stoppedAt, err
		}
	}
	s.budget -= maxWindowWork - window.budget
	window.sort()
	return window, stoppedAt, nil
}

// firstIDAt returns the lowest possible id for a time. Used as a cursor, it selects the answers
// before that time.
func firstIDAt(millis int64) string {
	var id ID
	binary.BigEndian.PutUint16(id[:2], uint16(millis>>32))
	binary.BigEndian.PutUint32(id[2:6], uint32(millis))
	return id.String()
}
