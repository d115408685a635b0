package trials

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/node/shared"
	"github.com/risknet/risknet/risk"
)

// Inbox has the entries that people of the institution read and close.
type Inbox interface {
	Put(id string, change func(*apiv1.InboxEntry) (happened bool)) error
	After(cursor uint64, limit int, states []string) (list []*apiv1.InboxEntry, more bool)
}

// networkRefusals adds up the refusals of all members at the hub. All nodes of the hub have the same records.
type networkRefusals struct {
	inbox    Inbox
	records  *shared.Set
	requests chan chan struct{} // calls that wait for an update; it closes the channel that a call has sent

	mu     sync.Mutex
	faults map[string]memberFault // by institution
}

// memberFault says why a member has not answered, and when it is asked again.
type memberFault struct {
	reason  string
	retryAt time.Time
}

const (
	// questionRecord is the id of the record with the newest question that a key of the hub has signed.
	questionRecord = "question"
	// memberPrefix is the prefix of the ids of records with the refusals of a member.
	memberPrefix = "member/"

	// memberInterval is how often a member is asked.
	memberInterval = 24 * time.Hour
	// memberRetry is the time between two attempts if a member does not answer.
	memberRetry = time.Hour
	// memberRetention is how long the last answer of a member counts if there is no newer one.
	memberRetention = 7 * 24 * time.Hour
	// networkInterval is how often a node of the hub looks for members that it has to ask.
	networkInterval = 10 * time.Minute
	// networkPatience is how long a call waits for members that are asked at that moment.
	networkPatience = 10 * time.Second
	// maxQuestionProof is the maximum size of a question that is stored. A question with a large rule set is larger.
	maxQuestionProof = 256 << 10
)

// OpenNetwork opens the refusals of the network. Only the hub's nodes have any. Call it before [Service.Run].
func (s *Service) OpenNetwork(records *shared.Store, inbox Inbox) (err error) {
	n := &networkRefusals{inbox: inbox, requests: make(chan chan struct{}), faults: map[string]memberFault{}}
	if n.records, err = records.Open(shared.Kind{Name: "refusals", MaxRecords: 10_000, MaxBytes: 256 << 20, RemovedRetention: 2 * memberRetention}); err == nil {
		s.network = n
	}
	return err
}

// saveQuestion stores a signed question. The hub's nodes send it to the members to show that they are the hub's.
func (s *Service) saveQuestion(m *apiv1.HubQuestion) error {
	if s.network == nil || len(m.Call) > maxQuestionProof {
		return nil
	}
	data, err := m.MarshalVT()
	if err != nil {
		return env.InternalError(err)
	}
	return s.network.records.Put(shared.Record{ID: questionRecord, Value: string(data), EndsAt: s.Now().Add(questionProofAge).UnixMilli()})
}

// savedQuestion returns the newest signed question. It returns nil if this node does not belong to the hub, or if
// nobody at the hub has asked the members yet.
func (s *Service) savedQuestion() *apiv1.HubQuestion {
	if s.network == nil {
		return nil
	}
	question := &apiv1.HubQuestion{}
	if r, ok := s.network.records.Get(questionRecord); !ok || question.UnmarshalVT([]byte(r.Value)) != nil {
		return nil
	}
	return question
}

// runNetwork asks the members once a day, until the context ends.
func (s *Service) runNetwork(ctx context.Context) {
	if s.network == nil {
		return
	}
	tick := time.NewTicker(networkInterval)
	defer tick.Stop()
	var waitingCall chan struct{}
	lastError := ""
	for {
		if err := s.updateNetwork(ctx); err != nil && ctx.Err() == nil && err.Error() != lastError {
			lastError = err.Error()
			s.Log.Warn("cannot add up the refusals of the members", "error", err)
		}
		if waitingCall != nil {
			close(waitingCall)
			waitingCall = nil
		}
		select {
		case <-tick.C:
		case waitingCall = <-s.network.requests:
			s.network.retryUnreachable()
		case <-ctx.Done():
			return
		}
	}
}

// retryUnreachable lets the next update ask the members again that could not be reached. A person waits for the sum, and
// these members may be back.
func (n *networkRefusals) retryUnreachable() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for name, fault := range n.faults {
		if fault.reason == unreachable {
			n.faults[name] = memberFault{reason: fault.reason}
		}
	}
}

// updateNetwork asks the members whose answer is older than a day, and updates the inbox.
func (s *Service) updateNetwork(ctx context.Context) error {
	question := s.savedQuestion()
	if question == nil {
		return nil
	}
	members, err := s.members()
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
	return errors.Join(append(errs, s.updateEntries(s.sumOfMembers(members)))...)
}

// isDue reports whether it is time to ask a member.
func (s *Service) isDue(institution string) bool {
	last, isKnown := s.network.records.Get(memberPrefix + institution)
	s.network.mu.Lock()
	defer s.network.mu.Unlock()
	isFresh := isKnown && s.Now().Sub(time.UnixMilli(last.ChangedAt)) < memberInterval
	return !isFresh && !s.Now().Before(s.network.faults[institution].retryAt)
}

// updateMember asks a member for its refusals, and stores its answer.
func (s *Service) updateMember(ctx context.Context, nodes []*risk.PutNode, question *apiv1.HubQuestion) error {
	n, name := s.network, nodes[0].Institution
	answer, err := askMember(ctx, s, nodes, func(node apiv1.TrialsClient) (*apiv1.RefusalsResult, error) {
		return node.AnswerHubDaily(ctx, question)
	})
	n.mu.Lock()
	if err != nil {
		n.faults[name] = memberFault{whyMissing(err), s.Now().Add(memberRetry)}
	} else {
		delete(n.faults, name)
	}
	n.mu.Unlock()
	if err != nil {
		return nil // the sum names the member and the reason
	}
	data, err := answer.MarshalVT()
	if err != nil {
		return env.InternalError(err)
	}
	return n.records.Put(shared.Record{ID: memberPrefix + name, Value: string(data), EndsAt: s.Now().Add(memberRetention).UnixMilli()})
}

// networkSum returns the sum of all members. It is nil if this node has no saved question. Members whose answer is
// older than a day are asked first. If this takes long, networkSum returns the sum without them.
func (s *Service) networkSum(ctx context.Context) (*apiv1.RefusalsResult, error) {
	if s.savedQuestion() == nil {
		return nil, nil
	}
	patience, cancel := context.WithTimeout(ctx, timeLimitFor(ctx, networkPatience))
	defer cancel()
	updated := make(chan struct{})
	select {
	case s.network.requests <- updated:
		select {
		case <-updated:
		case <-patience.Done():
		}
	case <-patience.Done():
	}
	members, err := s.members()
	if err != nil {
		return nil, err
	}
	return s.sumOfMembers(members), nil
}

// sumOfMembers adds up the last answers of all members, for the rules of the active set.
func (s *Service) sumOfMembers(members [][]*risk.PutNode) *apiv1.RefusalsResult {
	sum := &apiv1.RefusalsResult{Reach: &apiv1.Reach{}}
	byCode := map[uint32]uint32{} // number of members with a row for a code
	for _, nodes := range members {
		name, part := nodes[0].Institution, &apiv1.RefusalsResult{}
		r, isKnown := s.network.records.Get(memberPrefix + name)
		if !isKnown || part.UnmarshalVT([]byte(r.Value)) != nil {
			s.network.mu.Lock()
			reason := cmp.Or(s.network.faults[name].reason, "has not answered yet")
			s.network.mu.Unlock()
			sum.Reach.Missing = append(sum.Reach.Missing, &apiv1.Missing{Name: name, Why: reason})
			continue
		}
		for _, missing := range part.Reach.GetMissing() {
			missing.Name += " of " + name
		}
		if part.Reach.GetPayments().GetPayments() == 0 { // see addMember
			sum.Reach.Quiet++
			sum.Reach.Missing = append(sum.Reach.Missing, part.Reach.GetMissing()...)
			continue
		}
		for _, row := range part.Refusals {
			if row.Rule == "" {
				byCode[row.Code]++
			}
		}
		joinRefusals(sum, part)
	}
	for _, row := range sum.Refusals {
		if row.Rule == "" { // the other members have few refusals or none
			row.Payments.Few += sum.Reach.Institutions - byCode[row.Code]
		}
	}
	keepRefusals(sum, s.isCurrentGroup())
	stripRefusals(sum)
	return sum
}

// refusesGood is the kind of the inbox entries about rules that refuse mostly good customers.
const refusesGood = "rule_refuses_good_customers"

// updateEntries makes an entry for each rule whose refusals are mostly good customers, and closes the entries of rules
// that have changed or are better now.
func (s *Service) updateEntries(sum *apiv1.RefusalsResult) error {
	prefix, refusingGood := strings.ReplaceAll(refusesGood, "_", "-")+"-", map[string]bool{}
	for _, row := range sum.Refusals {
		if row.Rule == "" || !row.IsMostlyWrong() {
			continue
		}
		refusingGood[prefix+row.Rule] = true
		if err := s.network.inbox.Put(prefix+row.Rule, func(e *apiv1.InboxEntry) (happened bool) {
			happened = e.What == "" || e.Outcome == endedOutcome
			e.What, e.Rules, e.Refusals, e.Outcome = refusesGood, []string{row.Rule}, row, ""
			return happened
		}); err != nil {
			return err
		}
	}
	open, _ := s.network.inbox.After(0, maxEntries, nil)
	for _, e := range open {
		if e.What != refusesGood || e.Outcome == endedOutcome || refusingGood[e.Id] {
			continue
		}
		if err := s.network.inbox.Put(e.Id, func(now *apiv1.InboxEntry) bool {
			now.State, now.Outcome = "done", endedOutcome
			return false
		}); err != nil {
			return fmt.Errorf("%s: %w", e.Id, err)
		}
	}
	return nil
}

const (
	// endedOutcome is the outcome of an entry whose rule has changed, or refuses the right payments again.
	endedOutcome = "ended"
	// maxEntries is more than an inbox has.
	maxEntries = 1 << 20
)

// askMember tries the nodes of one institution until one answers. It stops at an error that the other nodes would
// return, too. If none answers, it returns the error of the first one.
func askMember[Out any](ctx context.Context, s *Service, nodes []*risk.PutNode, call func(apiv1.TrialsClient) (Out, error)) (answer Out, err error) {
	for _, node := range nodes {
		conn, failed := s.Dial(node)
		if failed == nil {
			answer, failed = call(apiv1.NewTrialsClient(conn))
		}
		if failed == nil {
			return answer, nil
		}
		if err == nil {
			err = failed
		}
		if code := status.Code(failed); ctx.Err() != nil || code != codes.Unavailable && code != codes.Unimplemented && code != codes.FailedPrecondition {
			break
		}
	}
	return answer, err
}
