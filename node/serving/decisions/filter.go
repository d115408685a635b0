package decisions

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// MaxPageSize is the maximum number of decisions on a page, unless the request has a higher limit.
const MaxPageSize = 100

// maxRequestedPageSize is about as many answers as a search decodes in one time window. With smaller
// pages, a reader of all answers makes the node decode each answer up to ten times.
const maxRequestedPageSize = 1_000

// Limit returns the page size for a request.
func Limit(req *apiv1.ListDecisionsRequest) int {
	if req.Limit == 0 {
		return MaxPageSize
	}
	return int(min(req.Limit, maxRequestedPageSize))
}

// Filter is a parsed request for decisions, the stored answers to checks. Results are paged in
// descending order of id, which is newest first. A page's cursor is an id, and the next page
// contains only lower ids.
type Filter struct {
	req           *apiv1.ListDecisionsRequest
	institution   string
	transactionID string // transaction id, truncated like the stored ids
	from, to      int64  // Unix ms: from <= time < to
	belowID       string // exclusive upper bound on ids; empty if none
	advice        risk.Advice
	limit         int
	requiredTexts [][]byte // substrings that every matching record contains
	tokens        tokenSet // hashes of the subject; a record must contain one
	keys          searchedKeys
	facts         []risk.Fact
}

// RequireFact limits the filter to the decisions with one value of an own fact.
func (f *Filter) RequireFact(fact risk.Fact) {
	f.facts, f.requiredTexts = append(f.facts, fact), append(f.requiredTexts, []byte(fact.Value))
}

// noOutcome is the filter's value for payments without a reported outcome.
const noOutcome = "none"

// ParseFilter parses a request for an institution's decisions. A subject in the request must be
// given as tokens (keyed hashes).
func ParseFilter(req *apiv1.ListDecisionsRequest, institution string) (*Filter, error) {
	f := &Filter{req: req, transactionID: truncate(req.TransactionId), institution: institution, from: req.FromMs, to: cmp.Or(req.ToMs, math.MaxInt64), belowID: req.After, limit: Limit(req)}
	if err := f.parseCriteria(); err != nil {
		return nil, err
	}
	if f.belowID != "" {
		id, err := ParseID(f.belowID)
		if err != nil || id.String() != f.belowID {
			return nil, problem.Errorf("after: the value is not a complete cursor; copy the whole cursor of the previous page, or leave it out to start from the beginning")
		}
		f.to = min(f.to, id.Time()+1)
	}
	if f.from >= f.to && f.belowID == "" {
		return nil, problem.Errorf("to_ms: must be later than from_ms")
	}
	for _, text := range []string{institution, f.transactionID, req.Rule, req.Listing} {
		if text != "" {
			f.requiredTexts = append(f.requiredTexts, []byte(text))
		}
	}
	f.tokens = newTokenSet(req.Subject.GetTokens())
	f.keys = searchedKeysOf(req.Subject)
	return f, nil
}

func (f *Filter) parseCriteria() (err error) {
	if f.req.Advice != "" {
		if f.advice, err = risk.ParseAdvice(f.req.Advice); err != nil {
			return err
		}
	}
	if f.req.Phase != "" {
		if _, err := risk.ParsePhase(f.req.Phase); err != nil {
			return err
		}
	}
	if outcome := f.req.Outcome; outcome != "" && outcome != noOutcome && outcome != stored.WithdrawnFraud {
		if err := validateResult("outcome", outcome); err != nil {
			return problem.Errorf("%w, or none", err)
		}
	}
	if f.req.Subject == nil {
		return nil
	}
	return validateSubject(f.req.Subject)
}

// validateSubject returns an error if a subject has no tokens, or an unknown kind or role.
func validateSubject(subject *apiv1.Subject) error {
	if _, err := risk.ParseKind(subject.Kind); err != nil {
		return fmt.Errorf("subject.%w", err)
	}
	if subject.Role != "" {
		if _, err := risk.ParseRole(subject.Role); err != nil {
			return fmt.Errorf("subject.%w", err)
		}
	}
	if len(subject.Tokens) == 0 {
		return problem.Errorf("subject.value: an identifier or its tokens are required")
	}
	for i, t := range subject.Tokens {
		if len(t.Token) != len(risk.Token{}) {
			return problem.Errorf("subject.tokens[%d].token: the token has %d bytes, but must have %d", i, len(t.Token), len(risk.Token{}))
		}
	}
	return nil
}

// includesAllowed reports whether "allow" answers can match.
func (f *Filter) includesAllowed() bool { return f.advice <= risk.Allow }

// hasRequiredTexts and mayHaveSubject are prefilters on the encoded record, ten times as fast as decoding it.
func (f *Filter) hasRequiredTexts(record []byte) bool {
	for _, text := range f.requiredTexts {
		if !bytes.Contains(record, text) {
			return false
		}
	}
	return true
}

func (f *Filter) mayHaveSubject(record []byte) bool {
	return f.req.Subject == nil || f.tokens.occursIn(record)
}

// matches reports whether a decision matches the filter. It ignores the filter's outcome.
func (f *Filter) matches(d *apiv1.Decision) bool {
	return f.from <= d.AtMs && d.AtMs < f.to && (f.belowID == "" || d.Id < f.belowID) && f.matchesAtAnyTime(d)
}

func (f *Filter) matchesAtAnyTime(d *apiv1.Decision) bool {
	return d.Institution == f.institution && !slices.ContainsFunc(f.facts, func(fact risk.Fact) bool { return d.OwnFacts[fact.Name] != fact.Value }) &&
		(f.transactionID == "" || d.Payment.GetTransactionId() == f.transactionID) &&
		(f.req.Phase == "" || d.Payment.GetPhase() == f.req.Phase) &&
		f.matchesAdvice(d.Answer) && f.matchesReason(d.Answer) && f.matchesSubject(d.Subjects)
}

func (f *Filter) matchesAdvice(answer *apiv1.CheckResponse) bool {
	if f.includesAllowed() {
		return true
	}
	advice, err := risk.ParseAdvice(answer.GetAdvice())
	// An answer can carry separate advice on paying out the money to the payee.
	payoutAdvice, _ := risk.ParseAdvice(answer.GetSettlement()) // zero if the answer has none
	return err == nil && max(advice, payoutAdvice) >= f.advice
}

// matchesReason reports whether the answer's reasons include the filter's rule and listing. A
// reason can refer to further listings in its Matched field. A rule that matched in shadow counts too.
func (f *Filter) matchesReason(answer *apiv1.CheckResponse) bool {
	hasReason := func(matches func(*apiv1.Reason) bool) bool { return slices.ContainsFunc(answer.GetReasons(), matches) }
	hasRule := func(id string) bool {
		return slices.Contains(answer.GetShadow(), id) || hasReason(func(r *apiv1.Reason) bool { return r.Rule == id })
	}
	return (f.req.Rule == "" || hasRule(f.req.Rule)) &&
		(f.req.Listing == "" || hasReason(func(r *apiv1.Reason) bool {
			return r.Listing == f.req.Listing || slices.ContainsFunc(r.Matched, func(m *apiv1.Matched) bool { return m.Listing == f.req.Listing })
		}))
}

func (f *Filter) matchesSubject(subjects []*apiv1.Subject) bool {
	wanted := f.req.Subject
	if wanted == nil {
		return true
	}
	return slices.ContainsFunc(subjects, func(s *apiv1.Subject) bool {
		return s.Kind == wanted.Kind && (wanted.Role == "" || s.Role == wanted.Role) && slices.ContainsFunc(s.Tokens, func(t *apiv1.AskedToken) bool {
			return f.tokens.has(t.Token)
		})
	})
}

// maxPageBytes is the maximum size of a page. By default, a gRPC client accepts 4 MiB.
const maxPageBytes = 2 << 20

// cutPage truncates a page that exceeds limit decisions or maxPageBytes, and sets its cursor
// accordingly.
func cutPage(page *apiv1.ListDecisionsResponse, limit int) {
	size := 0
	for i, d := range page.Decisions {
		if size += d.SizeVT(); i > 0 && (i == limit || size > maxPageBytes) {
			page.Decisions = page.Decisions[:i]
			page.Next = page.Decisions[i-1].Id
			return
		}
	}
}
