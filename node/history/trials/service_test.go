package trials

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/prototext"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/history/answers"
	"github.com/risknet/risknet/node/history/copies"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
)

const denyAllRules = "name: t\non_error: {pre: step_up, in: step_up, post: observe}\nrules:\n  - {id: all, phase: [pre, in], when: payment.amount > 0, advice: deny, reason: {en: x, zh: x}}\n"

// memberNode is a member institution's node that has recorded 400 payments to 100 payees. The hub,
// which publishes the rules, may ask it for counts. The hub has two signing keys, and another
// member has one.
type memberNode struct {
	t                           *testing.T
	service                     *Service
	now                         time.Time
	network                     risk.Network
	authorKeys                  []*risk.AuthorKey
	hubKey1, hubKey2, memberKey ed25519.PrivateKey
}

type callerKey struct{}

func callerContext(t *testing.T, institution, role string) context.Context {
	return context.WithValue(t.Context(), callerKey{}, identity.Identity{Institution: institution, Role: role, Name: "x"})
}

func newMemberNode(t *testing.T) *memberNode {
	node := &memberNode{t: t, now: time.Unix(1_800_000_000, 0), network: risk.Network{ID: risk.Hash{7}, Hub: risk.ID{1}}}
	for _, spec := range []struct {
		key      *ed25519.PrivateKey
		reporter risk.ID
	}{{&node.hubKey1, risk.ID{1}}, {&node.hubKey2, risk.ID{1}}, {&node.memberKey, risk.ID{2}}} {
		_, *spec.key, _ = ed25519.GenerateKey(nil)
		node.authorKeys = append(node.authorKeys, &risk.AuthorKey{Reporter: spec.reporter, Public: publicKey(*spec.key)})
	}
	environment := &env.Env{Config: &config.Config{Data: t.TempDir()}, Identity: identity.Identity{Institution: "acme"},
		Now:    func() time.Time { return node.now },
		Nodes:  func() ([]*risk.NodeRecord, error) { return nil, nil },
		Caller: func(ctx context.Context) identity.Identity { return ctx.Value(callerKey{}).(identity.Identity) }}
	logs, err := decisions.Open(filepath.Join(environment.Config.Data, "decisions"), decisions.Options{Keep: 48 * time.Hour, Bytes: 1 << 28, Now: environment.Now})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = logs.Close() })
	checker, err := check.New(check.Config{})
	if err != nil {
		t.Fatal(err)
	}
	archive := decisions.NewArchive(logs, "n1", func() int64 { return node.now.UnixMilli() }, nil)
	node.service = NewService(environment, &answers.Service{Env: environment, Archive: archive, Copies: copies.New(environment)}, checker, node)
	for i := range 400 {
		atMillis := node.now.UnixMilli() - int64(i)
		id, _ := decisions.ParseID(fmt.Sprintf("%012x%08x%012x", atMillis, 1, i))
		decision := &apiv1.Decision{Institution: "acme", Payment: &apiv1.Payment{TransactionId: fmt.Sprint("secret-", i), Amount: 5, Phase: "in"},
			Subjects: []*apiv1.Subject{{Kind: "merchant", Role: "payee", Tokens: []*apiv1.AskedToken{{Token: append([]byte{byte(i % 100)}, make([]byte, 15)...)}}}},
			Answer:   &apiv1.CheckResponse{Advice: "allow", DecisionId: id.String()}}
		record, err := decision.MarshalVT()
		if err != nil || !logs.Allowed.Append(atMillis, [2]uint64{id.Key()}, append([]byte{'d'}, record...)) {
			t.Fatal("the decision was not stored", err)
		}
	}
	return node
}

func (node *memberNode) RulesHead() (risk.RulesHead, error)               { return risk.RulesHead{}, nil }
func (node *memberNode) RuleSets() ([]*risk.RuleSet, error)               { return nil, nil }
func (node *memberNode) RuleSource(uint32) ([]byte, *risk.RuleSet, error) { return nil, nil, nil }
func (node *memberNode) FormerPolicy() (*risk.FormerPolicy, error)        { return nil, nil }
func (node *memberNode) StagedRules() (risk.StagedRules, error)           { return risk.StagedRules{}, nil }
func (node *memberNode) Network() (*risk.Network, error)                  { return &node.network, nil }
func (node *memberNode) AuthorKeys() ([]*risk.AuthorKey, error)           { return node.authorKeys, nil }

func publicKey(key ed25519.PrivateKey) risk.PublicKey {
	return risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(key.Public().(ed25519.PublicKey))}
}

// askAsHub signs a question with key and sends it as a hub node. change may modify the question
// first.
func (node *memberNode) askAsHub(key ed25519.PrivateKey, change func(*apiv1.HubCall)) (*apiv1.MembersAnswer, error) {
	node.t.Helper()
	call := &apiv1.HubCall{NetworkId: node.network.ID[:], TimeMs: node.now.UnixMilli(), Institution: "hub", Try: &apiv1.TryRulesRequest{Source: []byte(denyAllRules), Examples: 5}}
	if change != nil {
		change(call)
	}
	data, err := call.MarshalVT()
	if err != nil {
		node.t.Fatal(err)
	}
	return node.service.AnswerHub(callerContext(node.t, "hub", identity.RoleNode), &apiv1.HubQuestion{Call: data, Key: publicKey(key).ID().String(), Signature: ed25519.Sign(key, append([]byte(signaturePrefix), data...))})
}

func TestMemberAnswersHubWithCountsAndRecordsQuestion(t *testing.T) {
	node := newMemberNode(t)
	answer, err := node.askAsHub(node.hubKey1, nil)
	if err != nil {
		t.Fatal(err)
	}
	// The first All selects the total row, and the second selects payments with any outcome.
	if all := answer.Trial.Stopped.All.All; all.Payments < 300 || all.Payments > 500 || strings.Contains(prototext.Format(answer), "secret") {
		t.Error(answer)
	}
	resp, err := node.service.ListQuestions(callerContext(t, "acme", identity.RoleMember), &apiv1.ListQuestionsRequest{ThisNode: true})
	if err != nil || len(resp.Questions) != 1 {
		t.Fatal(resp, err)
	}
	q := resp.Questions[0]
	if q.Key != publicKey(node.hubKey1).ID().String() || q.Node != "x" || string(q.Source) != denyAllRules || q.Answer.Trial.Stopped.All.All.Payments != answer.Trial.Stopped.All.All.Payments {
		t.Errorf("got unexpected recorded question %v", q)
	}
}

func TestMemberRunsPolicyTrialForHub(t *testing.T) {
	node := newMemberNode(t)
	policy := risk.DefaultPolicy().Encode()
	answer, err := node.askAsHub(node.hubKey1, func(c *apiv1.HubCall) { c.Try.Source, c.Try.Policy = nil, policy })
	if err != nil {
		t.Fatal(err)
	}
	// Few is the number of institutions that hid their count because it was small.
	if trial := answer.Trial; trial.Stopped.All.All.Few != 1 || trial.Unknown.Few != 1 || trial.Passing.Payments < 300 {
		t.Error(answer)
	}
	resp, err := node.service.ListQuestions(callerContext(t, "acme", identity.RoleMember), &apiv1.ListQuestionsRequest{ThisNode: true})
	if err != nil || len(resp.Questions) != 1 || !bytes.Equal(resp.Questions[0].Policy, policy) || len(resp.Questions[0].Hash) != 32 {
		t.Error("got unexpected questions:", resp, err)
	}
}

func TestMemberAnswersOnlyHub(t *testing.T) {
	node := newMemberNode(t)
	for name, c := range map[string]struct {
		key    ed25519.PrivateKey
		change func(*apiv1.HubCall)
		want   codes.Code
	}{
		"signed with a member's key":          {node.memberKey, nil, codes.Unauthenticated},
		"an old question":                     {node.hubKey1, func(c *apiv1.HubCall) { c.TimeMs -= 600_000 }, codes.InvalidArgument},
		"another network":                     {node.hubKey1, func(c *apiv1.HubCall) { c.NetworkId = make([]byte, 32) }, codes.InvalidArgument},
		"a question for another institution":  {node.hubKey1, func(c *apiv1.HubCall) { c.Institution = "other" }, codes.PermissionDenied},
		"no question":                         {node.hubKey1, func(c *apiv1.HubCall) { c.Try = nil }, codes.InvalidArgument},
		"two questions":                       {node.hubKey1, func(c *apiv1.HubCall) { c.Hits = &apiv1.CountHitsRequest{} }, codes.InvalidArgument},
		"a policy and a rule set":             {node.hubKey1, func(c *apiv1.HubCall) { c.Try.Policy = risk.DefaultPolicy().Encode() }, codes.InvalidArgument},
		"an unreadable policy":                {node.hubKey1, func(c *apiv1.HubCall) { c.Try.Source, c.Try.Policy = nil, []byte{1} }, codes.InvalidArgument},
		"a policy out of range":               {node.hubKey1, func(c *apiv1.HubCall) { c.Try.Source, c.Try.Policy = nil, (&risk.Policy{}).Encode() }, codes.InvalidArgument},
		"an unreadable rule set":              {node.hubKey1, func(c *apiv1.HubCall) { c.Try.Source = []byte("rules: 7") }, codes.InvalidArgument},
		"a period in the future":              {node.hubKey1, func(c *apiv1.HubCall) { c.Try.FromMs = node.now.UnixMilli() + 1 }, codes.InvalidArgument},
		"a period that ends before it begins": {node.hubKey1, func(c *apiv1.HubCall) { c.Try.FromMs, c.Try.ToMs = 9, 8 }, codes.InvalidArgument},
	} {
		if answer, err := node.askAsHub(c.key, c.change); status.Code(err) != c.want {
			t.Errorf("%s: got unexpected result %v, %v", name, answer, err)
		}
	}
	if resp, err := node.service.ListQuestions(callerContext(t, "acme", identity.RoleMember), &apiv1.ListQuestionsRequest{ThisNode: true}); err != nil || len(resp.Questions) != 0 {
		t.Error("rejected questions were recorded:", resp, err)
	}
}

func TestMemberLimitsAnswersPerDay(t *testing.T) {
	node := newMemberNode(t)
	for range MaxAnswersPerDay {
		if _, err := node.askAsHub(node.hubKey1, nil); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := node.askAsHub(node.hubKey2, nil); status.Code(err) != codes.ResourceExhausted {
		t.Error(err)
	}
	node.now = node.now.Add(25 * time.Hour)
	if _, err := node.askAsHub(node.hubKey2, nil); err != nil {
		t.Error("after a day:", err)
	}
}

func TestConcurrentQuestionsDoNotExceedDailyLimit(t *testing.T) {
	node := newMemberNode(t)
	for range MaxAnswersPerDay - 1 {
		if _, err := node.askAsHub(node.hubKey1, nil); err != nil {
			t.Fatal(err)
		}
	}
	var answered atomic.Int32
	var questions sync.WaitGroup
	for range 16 {
		questions.Go(func() {
			if _, err := node.askAsHub(node.hubKey1, nil); err == nil {
				answered.Add(1)
			}
		})
	}
	questions.Wait()
	if got := answered.Load(); got != 1 {
		t.Errorf("%d questions were answered, but the limit left room for one", got)
	}
}

// A node that records no decisions must return an error. An empty list would suggest that the hub
// never asked anything.
func TestNodeWithoutDecisionsRefusesToListQuestions(t *testing.T) {
	node := newMemberNode(t)
	node.service.answers.Archive = nil
	if resp, err := node.service.ListQuestions(callerContext(t, "acme", identity.RoleMember), &apiv1.ListQuestionsRequest{}); status.Code(err) != codes.FailedPrecondition {
		t.Error(resp, err)
	}
}

func TestTrialOfFuturePaymentsIsRefused(t *testing.T) {
	node := newMemberNode(t)
	tomorrow := node.now.Add(24 * time.Hour).UnixMilli()
	_, trialErr := node.service.TryRules(callerContext(t, "acme", identity.RoleMember), &apiv1.TryRulesRequest{Source: []byte(denyAllRules), FromMs: tomorrow})
	_, hitsErr := node.service.CountHits(callerContext(t, "acme", identity.RoleMember), &apiv1.CountHitsRequest{FromMs: tomorrow})
	for _, err := range []error{trialErr, hitsErr} {
		if status.Code(err) != codes.InvalidArgument || !strings.HasPrefix(status.Convert(err).Message(), "from_ms: ") {
			t.Error(err)
		}
	}
}

func TestSecondTrialIsRefusedAsBusy(t *testing.T) {
	node := newMemberNode(t)
	release, err := node.service.answers.Archive.LockWalk(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	canceled, cancel := context.WithCancel(callerContext(t, "acme", identity.RoleMember))
	cancel() // the caller gives up waiting
	_, err = node.service.TryRules(canceled, &apiv1.TryRulesRequest{Source: []byte(denyAllRules)})
	if status.Code(err) != codes.FailedPrecondition || !strings.HasPrefix(missingReason(err).String(), "this node is busy with another trial") {
		t.Error(err)
	}
	release()
	if _, err := node.service.TryRules(callerContext(t, "acme", identity.RoleMember), &apiv1.TryRulesRequest{Source: []byte(denyAllRules)}); err != nil {
		t.Error("after the first trial:", err)
	}
}

// A node without decisions copies none, so it must not return an empty result.
func TestNodeWithoutDecisionsRefusesTrials(t *testing.T) {
	node := newMemberNode(t)
	node.service.answers.Archive = nil
	ctx := callerContext(t, "acme", identity.RoleMember)
	_, trialErr := node.service.TryRules(ctx, &apiv1.TryRulesRequest{Source: []byte(denyAllRules)})
	_, ownErr := node.service.TryRules(ctx, &apiv1.TryRulesRequest{Source: []byte(denyAllRules), Own: true})
	_, hitsErr := node.service.CountHits(ctx, &apiv1.CountHitsRequest{})
	_, refusalsErr := node.service.CountRefusals(ctx, &apiv1.CountRefusalsRequest{})
	for _, err := range []error{trialErr, ownErr, hitsErr, refusalsErr} {
		if status.Code(err) != codes.FailedPrecondition || !strings.Contains(err.Error(), "set decisions.keep") {
			t.Error(err)
		}
	}
}
