package trials

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/risk"
)

// The hub asks the members for counts by sending them a signed request, called a question. Members
// anonymize their counts. In place of a small count, they report only "few".

// Inbox holds notifications for the institution's staff.
type Inbox interface {
	Put(id string, change func(*apiv1.InboxEntry) (needsAction bool)) error
	After(cursor uint64, limit int, states []string) (list []*apiv1.InboxEntry, more bool)
}

// memberRefusalCollector collects the member institutions' counts of refused payments. It is used
// at the hub, which publishes the rules. Its records are shared among the hub's nodes.
type memberRefusalCollector struct {
	inbox    Inbox
	records  *shared.Set
	requests chan chan struct{} // one channel per waiting caller; closed after the update

	mu       sync.Mutex
	failures map[string]memberFailure // by institution
}

// memberFailure records why a member did not respond and when to retry.
type memberFailure struct {
	reason  i18n.Text
	retryAt time.Time
}

const (
	// questionRecordID identifies the record that holds the hub's latest signed question.
	questionRecordID = "question"
	// memberAnswerPrefix is the ID prefix of the records that hold each member's latest answer.
	memberAnswerPrefix = "member/"

	// memberPollInterval is how often each member is polled.
	memberPollInterval = 24 * time.Hour
	memberRetryDelay   = time.Hour
	// memberAnswerRetention is how long a member's latest answer stays in the sum.
	memberAnswerRetention = 7 * 24 * time.Hour
	// pollCheckInterval is how often a hub node looks for members that are due to be polled.
	pollCheckInterval = 10 * time.Minute
	// maxUpdateWait is how long refreshAndSumMembers waits for an update to finish.
	maxUpdateWait = 10 * time.Second
	// maxSavedQuestionBytes is the size limit for a stored question. Questions that include a large rule
	// set exceed it and are not stored.
	maxSavedQuestionBytes = 256 << 10
)

// OpenMemberRefusals opens the shared records that store the members' refusal counts. The records are
// empty except on hub nodes. Call it before [Service.Run].
func (s *Service) OpenMemberRefusals(records *shared.Store, inbox Inbox) (err error) {
	collector := &memberRefusalCollector{inbox: inbox, requests: make(chan chan struct{}), failures: map[string]memberFailure{}}
	if collector.records, err = records.Open(shared.Kind{Name: "refusals", MaxRecords: 10_000, MaxBytes: 256 << 20, TombstoneRetention: 2 * memberAnswerRetention}); err == nil {
		s.memberRefusals = collector
	}
	return err
}

// saveQuestion stores a question signed by the hub. Hub nodes later present it to members as proof
// that they act for the hub.
func (s *Service) saveQuestion(question *apiv1.HubQuestion) error {
	if s.memberRefusals == nil || len(question.Call) > maxSavedQuestionBytes {
		return nil
	}
	data, err := question.MarshalVT()
	if err != nil {
		return env.InternalError(err)
	}
	return s.memberRefusals.records.Put(shared.Record{ID: questionRecordID, Value: string(data), EndsAt: s.Now().Add(maxProofAge).UnixMilli()})
}

// savedQuestion returns the latest signed question. It returns nil if this is not a hub node, or if
// the hub has not asked a question yet.
func (s *Service) savedQuestion() *apiv1.HubQuestion {
	if s.memberRefusals == nil {
		return nil
	}
	question := &apiv1.HubQuestion{}
	if r, ok := s.memberRefusals.records.Get(questionRecordID); !ok || question.UnmarshalVT([]byte(r.Value)) != nil {
		return nil
	}
	return question
}

// pollMembers polls each member once a day until ctx is done.
func (s *Service) pollMembers(ctx context.Context) {
	if s.memberRefusals == nil {
		return
	}
	tick := time.NewTicker(pollCheckInterval)
	defer tick.Stop()
	var updateDone chan struct{}
	lastError := ""
	for {
		if err := s.pollDueMembers(ctx); err != nil && ctx.Err() == nil && err.Error() != lastError {
			lastError = err.Error()
			s.Log.Warn("failed to sum the members' refusal counts", "error", err)
		}
		if updateDone != nil {
			close(updateDone)
			updateDone = nil
		}
		select {
		case <-tick.C:
		case updateDone = <-s.memberRefusals.requests:
			s.memberRefusals.retryUnreachable()
		case <-ctx.Done():
			return
		}
	}
}

// retryUnreachable makes the next update retry unreachable members immediately. It is called when a
// user is waiting for the sum.
func (collector *memberRefusalCollector) retryUnreachable() {
	collector.mu.Lock()
	defer collector.mu.Unlock()
	for name, failure := range collector.failures {
		if failure.reason.String() == unreachableReason {
			collector.failures[name] = memberFailure{reason: failure.reason}
		}
	}
}

// pollDueMembers polls the members that are due and updates the inbox.
func (s *Service) pollDueMembers(ctx context.Context) error {
	question := s.savedQuestion()
	if question == nil {
		return nil
	}
	members, err := s.nodesByMember()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, maxTrialSeconds*time.Second)
	defer cancel()
	errs := make([]error, len(members))
	var group sync.WaitGroup
	for i, nodes := range members {
		if s.isDue(nodes[0].Institution) {
			group.Go(func() { errs[i] = s.updateMember(ctx, nodes, question) })
		}
	}
	group.Wait()
	return errors.Join(append(errs, s.updateInbox(s.sumMembers(members)))...)
}

// isDue reports whether a member should be polled now.
func (s *Service) isDue(institution string) bool {
	record, ok := s.memberRefusals.records.Get(memberAnswerPrefix + institution)
	s.memberRefusals.mu.Lock()
	defer s.memberRefusals.mu.Unlock()
	isFresh := ok && s.Now().Sub(time.UnixMilli(record.ChangedAt)) < memberPollInterval
	return !isFresh && !s.Now().Before(s.memberRefusals.failures[institution].retryAt)
}

// updateMember fetches and stores a member's refusal counts.
func (s *Service) updateMember(ctx context.Context, nodes []*risk.NodeRecord, question *apiv1.HubQuestion) error {
	collector, name := s.memberRefusals, nodes[0].Institution
	answer, err := askMember(ctx, s, nodes, func(node apiv1.TrialsClient) (*apiv1.RefusalsResult, error) {
		return node.AnswerHubDaily(ctx, question)
	})
	collector.mu.Lock()
	if err != nil {
		collector.failures[name] = memberFailure{missingReason(err), s.Now().Add(memberRetryDelay)}
	} else {
		delete(collector.failures, name)
	}
	collector.mu.Unlock()
	if err != nil {
		return nil // sumMembers reports the failure
	}
	data, err := answer.MarshalVT()
	if err != nil {
		return env.InternalError(err)
	}
	return collector.records.Put(shared.Record{ID: memberAnswerPrefix + name, Value: string(data), EndsAt: s.Now().Add(memberAnswerRetention).UnixMilli()})
}

// refreshAndSumMembers returns the refusal counts summed over all members, or nil if there is no
// saved question. It first triggers an update and waits up to maxUpdateWait for it.
func (s *Service) refreshAndSumMembers(ctx context.Context) (*apiv1.RefusalsResult, error) {
	if s.savedQuestion() == nil {
		return nil, nil
	}
	waitCtx, cancel := context.WithTimeout(ctx, capToDeadline(ctx, maxUpdateWait))
	defer cancel()
	updated := make(chan struct{})
	select {
	case s.memberRefusals.requests <- updated:
		select {
		case <-updated:
		case <-waitCtx.Done():
		}
	case <-waitCtx.Done():
	}
	members, err := s.nodesByMember()
	if err != nil {
		return nil, err
	}
	return s.sumMembers(members), nil
}

// sumMembers sums the members' latest answers, omitting rules that are no longer active.
func (s *Service) sumMembers(members [][]*risk.NodeRecord) *apiv1.RefusalsResult {
	sum := &apiv1.RefusalsResult{Reach: &apiv1.Reach{}}
	membersByCode := map[uint32]uint32{} // number of members that reported each risk code
	for _, nodes := range members {
		name, memberResult := nodes[0].Institution, &apiv1.RefusalsResult{}
		r, ok := s.memberRefusals.records.Get(memberAnswerPrefix + name)
		if !ok || memberResult.UnmarshalVT([]byte(r.Value)) != nil {
			s.memberRefusals.mu.Lock()
			failure, hasFailed := s.memberRefusals.failures[name]
			s.memberRefusals.mu.Unlock()
			reason := failure.reason
			if !hasFailed {
				reason = i18n.Textf("has not answered yet")
			}
			sum.Reach.Missing = append(sum.Reach.Missing, newMissing(name, reason))
			continue
		}
		for _, missing := range memberResult.Reach.GetMissing() {
			missing.Name += " of " + name
		}
		if memberResult.Reach.GetPayments().GetPayments() == 0 { // the member has hardly any payments; see addMember
			sum.Reach.Quiet++
			sum.Reach.Missing = append(sum.Reach.Missing, memberResult.Reach.GetMissing()...)
			continue
		}
		for _, row := range memberResult.Refusals {
			if row.Rule == "" {
				membersByCode[row.Code]++
			}
		}
		mergeRefusals(sum, memberResult)
	}
	for _, row := range sum.Refusals {
		if row.Rule == "" { // a member that sent no row for this code counts as "few"
			row.Payments.Few += sum.Reach.Institutions - membersByCode[row.Code]
		}
	}
	filterRefusals(sum, s.activeRulesFilter())
	formatRefusalsForUsers(sum)
	return sum
}

// refusesGoodCustomersKind is the inbox entry kind for a rule that mostly refuses legitimate customers.
const refusesGoodCustomersKind = "rule_refuses_good_customers"

// updateInbox creates an inbox entry for each rule that mostly refuses legitimate customers, and
// closes the entries that no longer apply.
func (s *Service) updateInbox(sum *apiv1.RefusalsResult) error {
	prefix, flaggedIDs := strings.ReplaceAll(refusesGoodCustomersKind, "_", "-")+"-", map[string]bool{}
	for _, row := range sum.Refusals {
		if row.Rule == "" || !row.IsMostlyWrong() {
			continue
		}
		flaggedIDs[prefix+row.Rule] = true
		if err := s.memberRefusals.inbox.Put(prefix+row.Rule, func(e *apiv1.InboxEntry) (needsAction bool) {
			needsAction = e.What == "" || e.Outcome == endedOutcome
			e.What, e.Rules, e.Refusals, e.Outcome = refusesGoodCustomersKind, []string{row.Rule}, row, ""
			return needsAction
		}); err != nil {
			return err
		}
	}
	entries, _ := s.memberRefusals.inbox.After(0, inboxPageSize, nil)
	for _, e := range entries {
		if e.What != refusesGoodCustomersKind || e.Outcome == endedOutcome || flaggedIDs[e.Id] {
			continue
		}
		if err := s.memberRefusals.inbox.Put(e.Id, func(entry *apiv1.InboxEntry) bool {
			entry.State, entry.Outcome = "done", endedOutcome
			return false
		}); err != nil {
			return fmt.Errorf("%s: %w", e.Id, err)
		}
	}
	return nil
}

const (
	// endedOutcome marks an entry whose rule has been changed or has become accurate again.
	endedOutcome = "ended"
	// inboxPageSize is a page size large enough to list the whole inbox.
	inboxPageSize = 1 << 20
)

// askMember tries an institution's nodes in turn until a call succeeds. It gives up early if the
// other nodes would return the same error. On failure it returns the first error.
func askMember[Out any](ctx context.Context, s *Service, nodes []*risk.NodeRecord, call func(apiv1.TrialsClient) (Out, error)) (answer Out, err error) {
	for _, node := range nodes {
		conn, nodeErr := s.Dial(node)
		if nodeErr == nil {
			answer, nodeErr = call(apiv1.NewTrialsClient(conn))
		}
		if nodeErr == nil {
			return answer, nil
		}
		if err == nil {
			err = nodeErr
		}
		if code := status.Code(nodeErr); ctx.Err() != nil || code != codes.Unavailable && code != codes.FailedPrecondition {
			break
		}
	}
	return answer, err
}
