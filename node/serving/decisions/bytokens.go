package decisions

import (
	"bytes"
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/risknet/risknet/api/activity"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/cores"
	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/risk"
)

// FindByTokens returns the newest answers about some subjects, whose tokens must be valid. It reads the index of
// tokens, which has only the checks that the journal wanted.
func (a *Archive) FindByTokens(ctx context.Context, req *apiv1.FindAnswersRequest, institution string) (*apiv1.FindAnswersResponse, error) {
	select {
	case a.searchSlots <- struct{}{}:
		defer func() { <-a.searchSlots }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	cores.BeginWork()
	defer cores.EndWork()
	outcomes, err := a.logs.Outcomes.NewFinder()
	if err != nil {
		return nil, err
	}
	defer outcomes.Close()
	response := &apiv1.FindAnswersResponse{Coverage: &apiv1.Coverage{}}
	response.Total = uint64(a.logs.Allowed.Stats().Records + a.logs.Advised.Stats().Records)
	for i, subject := range req.Subjects {
		records, err := a.newestRecordsOf(ctx, subject, int(min(req.Limits[i], activity.MaxAnswers+1)))
		if err != nil {
			return nil, err
		}
		found := &apiv1.FoundAnswers{Count: uint32(len(records))}
		if !req.OnlyCount {
			if found.Answers, err = a.decodeBriefly(ctx, records, outcomes); err != nil {
				return nil, err
			}
		}
		response.Found = append(response.Found, found)
	}
	if req.WithCoverage && len(req.Subjects) > 0 {
		response.Coverage, err = a.coverage(ctx, req.Subjects[0], institution)
	}
	return response, err
}

// timedRecord is the record of a check without its facts.
type timedRecord struct {
	at   int64
	data []byte
}

func (a *Archive) newestRecordsOf(ctx context.Context, subject *apiv1.Subject, limit int) (records []timedRecord, err error) {
	kind, _ := risk.ParseKind(subject.Kind) // the caller has validated it
	isFound := map[[16]byte]bool{}
	for _, log := range []*recordlog.Log{a.logs.Advised, a.logs.Allowed} {
		for _, asked := range subject.Tokens {
			token, count := risk.Token(asked.Token), 0
			err := log.Find(ctx, checklog.TokenKey(token), func(_ string, at int64, record []byte) bool {
				if !checklog.IsFor(checklog.Decisions, record) {
					return true
				}
				if !checklog.HasToken(record, kind, token) {
					return false // it is of another kind, such as the domain of a mailbox
				}
				if id := checklog.IDOf(record); !isFound[id] {
					isFound[id] = true
					records = append(records, timedRecord{at, bytes.Clone(checklog.WithoutFacts(record))})
				}
				count++
				return count < limit
			})
			if err != nil {
				return nil, err
			}
		}
	}
	slices.SortStableFunc(records, func(a, b timedRecord) int { return cmp.Compare(b.at, a.at) })
	return records[:min(len(records), limit)], nil
}

// decodeBriefly keeps only what package activity reads.
func (a *Archive) decodeBriefly(ctx context.Context, records []timedRecord, outcomes *recordlog.Finder) (answers []*apiv1.Decision, err error) {
	for _, record := range records {
		d := a.decodeDecision(record.data)
		if d == nil {
			continue
		}
		brief := activity.Brief(d)
		err := outcomes.Find(ID(checklog.IDOf(record.data)).Key(), d.AtMs-dayMillis, math.MaxInt64, func(_ int64, record []byte) bool {
			if o := readOutcome(record); o.GetDecisionId() == d.Id {
				brief.Outcomes = append(brief.Outcomes, &apiv1.PaymentOutcome{Result: o.Result, AtMs: o.AtMs})
			}
			return true
		})
		if err == nil && d.AtMs < a.OutcomesSince() {
			err = a.addOutcomes(ctx, brief) // slower, but it reads the findings too
		}
		if err != nil {
			return nil, err
		}
		slices.SortStableFunc(brief.Outcomes, func(a, b *apiv1.PaymentOutcome) int { return cmp.Compare(a.AtMs, b.AtMs) })
		answers = append(answers, brief)
	}
	return answers, nil
}

func (a *Archive) coverage(ctx context.Context, subject *apiv1.Subject, institution string) (c *apiv1.Coverage, err error) {
	c = &apiv1.Coverage{KeptFromMs: a.CompleteSince(), OutcomesFromMs: a.OutcomesSince()}
	if oldest := a.OldestTime(); oldest != math.MaxInt64 {
		c.OldestMs = oldest
	}
	probe := blindSpot{epochs: searchedKeysOf(subject).epochs, institution: []byte(institution)}
	for _, log := range []*recordlog.Log{a.logs.Advised, a.logs.Allowed} {
		c.SearchedFromMs = max(c.SearchedFromMs, probe.end(ctx, log, a.now()+1))
	}
	c.LeftOut, err = a.CountMissing(ctx, 0, math.MaxInt64)
	return c, err
}

// blindSpot is the answers that a search in the index cannot find: those under other token keys, and those that
// were recorded without the journal.
type blindSpot struct {
	epochs      []risk.Epoch
	institution []byte
}

// end returns the time after the spot's last answer in a log, or zero. It assumes that the spot reaches one of the
// log's ends.
func (b blindSpot) end(ctx context.Context, log *recordlog.Log, now int64) int64 {
	if at := b.lastAnswerBefore(ctx, log, now); at != 0 {
		return at + 1
	}
	blind, seen := log.Stats().Oldest+1, now
	if b.lastAnswerBefore(ctx, log, blind) == 0 {
		return 0
	}
	for seen-blind > 1 {
		if middle := blind + (seen-blind)/2; b.lastAnswerBefore(ctx, log, middle) != 0 {
			blind = middle
		} else {
			seen = middle
		}
	}
	return blind
}

// maxProbedRecords bounds the search for an own answer among those of guests.
const maxProbedRecords = 1000

// lastAnswerBefore returns the time of the last answer before a time if it is in the spot, and else zero.
func (b blindSpot) lastAnswerBefore(ctx context.Context, log *recordlog.Log, before int64) (last int64) {
	count, isBlind := 0, false
	// The search in the index has already met any error.
	_ = log.Scan(ctx, 0, before, func(_ string, at int64, record []byte) bool {
		count, last = count+1, at
		switch {
		case !isDecision(record):
		case checklog.IsFor(checklog.Journal, record):
			isBlind = len(b.epochs) > 0 && checklog.HasOnlyOtherEpochs(record, 0, b.epochs)
			return false
		case bytes.Contains(record, b.institution):
			d, _ := ReadDecision(record) // a search skips what it cannot decode
			isBlind = d.GetInstitution() == string(b.institution)
		}
		return !isBlind && count < maxProbedRecords
	})
	if !isBlind {
		return 0
	}
	return last
}
