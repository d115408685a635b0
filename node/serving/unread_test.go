package serving

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk"
)

const (
	listedPhone, cleanPhone = "13800138000", "13900139000"
	damagedPhone            = "1.39E+10"
)

// newStrictFixture returns a fixture with one listed phone, and a rule set whose on_error advice is
// limit.
func newStrictFixture(t *testing.T) *fixture {
	f := newFixture(t)
	f.addListing(f.Members[0], 1, risk.KindPhone, listedPhone)
	f.activateRules("name: strict\non_error: {pre: limit, in: limit, post: observe}\nrules:\n- {id: dear, phase: pre, when: 'payment.amount > 900000', advice: deny, reason: {en: d, zh: d}}\n")
	return f
}

// grpcMethods maps the name of each gRPC check method to a function that calls it.
func (f *fixture) grpcMethods() map[string]func(*apiv1.CheckRequest) (*apiv1.CheckResponse, error) {
	ctx := f.t.Context()
	answerAsBatch := func(answer func(data []byte) (*apiv1.CheckBatchResponse, error)) func(*apiv1.CheckRequest) (*apiv1.CheckResponse, error) {
		return func(req *apiv1.CheckRequest) (*apiv1.CheckResponse, error) {
			data, err := (&apiv1.CheckBatchRequest{Checks: []*apiv1.CheckRequest{req}}).MarshalVT()
			if err != nil {
				return nil, err
			}
			response, err := answer(data)
			if err != nil {
				return nil, err
			}
			return response.Checks[0], status.Error(codes.Code(response.Checks[0].ErrorCode), response.Checks[0].Error)
		}
	}
	return map[string]func(*apiv1.CheckRequest) (*apiv1.CheckResponse, error){
		"Check": func(req *apiv1.CheckRequest) (*apiv1.CheckResponse, error) {
			data, err := req.MarshalVT()
			if err != nil {
				return nil, err
			}
			response, err := f.check(ctx, data)
			answer, _ := response.(*apiv1.CheckResponse)
			return answer, err
		},
		"CheckBatch": answerAsBatch(func(data []byte) (*apiv1.CheckBatchResponse, error) {
			raw, err := f.checkBatch(ctx, data)
			if err != nil {
				return nil, err
			}
			response := &apiv1.CheckBatchResponse{}
			return response, response.UnmarshalVT(raw.(*wire.RawResponse).Data)
		}),
		"CheckStream": answerAsBatch(func(data []byte) (*apiv1.CheckBatchResponse, error) {
			stream := &messageStream{ctx: ctx, messages: [][]byte{data}, allRead: make(chan struct{}), isSending: make(chan struct{}), onFirstAnswer: func() {}}
			if err := f.answerStream(stream); err != nil {
				return nil, err
			}
			return stream.answers[0], nil
		}),
	}
}

// newPhonePayees returns a payee for each phone.
func newPhonePayees(values ...string) (subjects []*apiv1.Subject) {
	for _, value := range values {
		subjects = append(subjects, &apiv1.Subject{Kind: "phone", Role: "payee", Value: value})
	}
	return subjects
}

func TestEmptyRequestIsRefused(t *testing.T) {
	f := newStrictFixture(t)
	for method, check := range f.grpcMethods() {
		for name, req := range map[string]*apiv1.CheckRequest{
			"no fields":                   {},
			"an empty payment":            {Payment: &apiv1.Payment{}},
			"only options for the answer": {MaxAgeMs: 1000, ScopesVersion: 5, Explain: true},
			"only no_subjects":            {NoSubjects: true},
			"a phone that cannot be read": {Subjects: newPhonePayees(damagedPhone)},
			"a phone without its value":   {Subjects: newPhonePayees("")},
			// A huge ScopesVersion claims that the client has computed all the tokens that are needed.
			"a phone with neither value nor token": {ScopesVersion: 1 << 40, Subjects: newPhonePayees("")},
			// Unread is the caller's reason why it could not read the identifier.
			"a phone that the caller could not read": {ScopesVersion: 1 << 40, Subjects: []*apiv1.Subject{{Kind: "phone", Unread: "has no country code"}}},
		} {
			if resp, err := check(req); status.Code(err) != codes.InvalidArgument || strings.Contains(err.Error(), damagedPhone) {
				t.Errorf("%s: %s: got %v, %v; want InvalidArgument", method, name, resp, err)
			}
		}
	}
}

// An incomplete check must get the rule set's on_error advice and a reason, never a silent allow.
func TestIncompleteCheckGetsOnErrorAdvice(t *testing.T) {
	f := newStrictFixture(t)
	payment := &apiv1.Payment{Amount: 1000, Currency: "CNY"}
	for method, check := range f.grpcMethods() {
		for name, c := range map[string]struct {
			request    *apiv1.CheckRequest
			advice     string
			listed     bool
			wantReason string // text of the reason
		}{
			"no subjects": {&apiv1.CheckRequest{Payment: payment}, "limit", false, "subjects: not provided"},
			"no subjects, in a check after the payment":                    {&apiv1.CheckRequest{Payment: &apiv1.Payment{Amount: 1, Currency: "CNY", Phase: "post"}}, "observe", false, "subjects: not provided"},
			"no subjects, and no_subjects confirms it":                     {&apiv1.CheckRequest{Payment: payment, NoSubjects: true}, "allow", false, ""},
			"no subjects, and no_subjects confirms it, but a rule matches": {&apiv1.CheckRequest{Payment: &apiv1.Payment{Amount: 1_000_000, Currency: "CNY"}, NoSubjects: true}, "deny", false, ""},
			"no_subjects, although there are subjects":                     {&apiv1.CheckRequest{Subjects: newPhonePayees(damagedPhone, cleanPhone), NoSubjects: true}, "limit", false, "subjects[0].value: this phone was not looked up: it "},
			"an unreadable and an unlisted phone":                          {&apiv1.CheckRequest{Subjects: newPhonePayees(cleanPhone, damagedPhone)}, "limit", false, "subjects[1].value: this phone was not looked up: it "},
			"an unreadable and a listed phone": {&apiv1.CheckRequest{Subjects: newPhonePayees(damagedPhone, listedPhone)}, "limit", true,
				"subjects[0].value: this phone was not looked up: it "},
			"an empty phone": {&apiv1.CheckRequest{Subjects: newPhonePayees(listedPhone, "")}, "limit", true, "subjects[1].value: this phone was not looked up: it is empty"},
			"a card that the caller could not read": {&apiv1.CheckRequest{Subjects: append(newPhonePayees(listedPhone), &apiv1.Subject{Kind: "card", Unread: "has a wrong check digit"})}, "limit", true,
				"subjects[1].value: this card was not looked up: it has a wrong check digit"},
			"an IP address without tokens, if no IP is listed": {&apiv1.CheckRequest{ScopesVersion: 1 << 40, Subjects: []*apiv1.Subject{{Kind: "ip"}}}, "allow", false, ""},
			"a complete check": {&apiv1.CheckRequest{Subjects: newPhonePayees(cleanPhone)}, "allow", false, ""},
		} {
			resp, err := check(c.request)
			if err != nil {
				t.Errorf("%s: %s: %v", method, name, err)
				continue
			}
			index := slices.IndexFunc(resp.Reasons, func(r *apiv1.Reason) bool { return r.Rule == risk.ReasonInput })
			if resp.Advice != c.advice || resp.Listed != c.listed || (index >= 0) != (c.wantReason != "") {
				t.Errorf("%s: %s: %v", method, name, resp)
			} else if index >= 0 && (!strings.HasPrefix(resp.Reasons[index].Text, c.wantReason) || strings.Contains(resp.String(), damagedPhone) || resp.Reasons[index].TextZh == "") {
				t.Errorf("%s: %s: the reason is %v", method, name, resp.Reasons[index])
			}
		}
	}
	if n := testutil.ToFloat64(f.metrics.badFields.WithLabelValues("subjects")); n != 6 {
		t.Errorf("%v payments without subjects are counted, want 6", n)
	}
}

// These subjects reveal a bug in the calling program, so the whole request is refused.
func TestInvalidSubjectsAreRefused(t *testing.T) {
	f := newStrictFixture(t)
	token := []*apiv1.AskedToken{{Epoch: 1, Token: make([]byte, 16)}}
	for method, check := range f.grpcMethods() {
		for name, invalidSubject := range map[string]*apiv1.Subject{
			"an unknown kind":                {Kind: "telephone", Value: cleanPhone},
			"an unknown role":                {Kind: "phone", Role: "seller", Value: cleanPhone},
			"value and tokens":               {Kind: "phone", Value: cleanPhone, Tokens: token},
			"unreadable, with tokens":        {Kind: "phone", Unread: "is empty", Tokens: token},
			"unreadable, with a value":       {Kind: "phone", Unread: "is empty", Value: cleanPhone},
			"unreadable, with a long reason": {Kind: "phone", Unread: strings.Repeat("x", maxUnreadableReasonBytes+1)},
		} {
			req := &apiv1.CheckRequest{ScopesVersion: 1 << 40, Subjects: append(newPhonePayees(listedPhone), invalidSubject)}
			if resp, err := check(req); status.Code(err) != codes.InvalidArgument || !strings.Contains(err.Error(), "subjects[1].") {
				t.Errorf("%s: %s: got %v, %v; want InvalidArgument", method, name, resp, err)
			}
		}
	}
}

func TestUnreadableSubjectIsExplainedInChinese(t *testing.T) {
	f := newStrictFixture(t)
	for method, check := range f.grpcMethods() {
		for want, subject := range map[string]*apiv1.Subject{
			"第2个主体的标识（手机号）无法识别，未查询名单：缺少国家代码，请按 +86 138 0013 8000 填写；仅 11 位中国手机号可省略": {Kind: "phone", Value: "12345"},
			"第2个主体的标识（银行卡）无法识别，未查询名单：请更正后重新查询":                                      {Kind: "card", Unread: "has a wrong check digit"},
		} {
			resp, err := check(&apiv1.CheckRequest{Subjects: append(newPhonePayees(cleanPhone), subject)})
			if err != nil || !slices.ContainsFunc(resp.Reasons, func(r *apiv1.Reason) bool { return r.TextZh == want }) {
				t.Errorf("%s: %v, %v; want %s", method, resp, err, want)
			}
		}
	}
}

func TestListedPayeeIsExplainedInChinese(t *testing.T) {
	f := newStrictFixture(t)
	for method, check := range f.grpcMethods() {
		resp, err := check(&apiv1.CheckRequest{Subjects: newPhonePayees(listedPhone)})
		if err != nil || len(resp.Weights) != 1 || !strings.HasPrefix(resp.Weights[0].Text, "1 independent source") || !strings.HasPrefix(resp.Weights[0].TextZh, "1 个独立来源") {
			t.Errorf("%s: %v, %v", method, resp, err)
		}
	}
}

func TestUnreadableSubjectErrorMentionsField(t *testing.T) {
	f := newStrictFixture(t)
	for method, check := range f.grpcMethods() {
		for value, want := range map[string]string{"4711": "subjects[0].value: this merchant cannot be read: it does not have two parts; use the format acquirer/number", "": "subjects[0].value: this merchant cannot be read: it is empty; "} {
			resp, err := check(&apiv1.CheckRequest{Subjects: []*apiv1.Subject{{Kind: "merchant", Role: "payee", Value: value}}})
			if status.Code(err) != codes.InvalidArgument || !strings.HasPrefix(status.Convert(err).Message(), want) {
				t.Errorf("%s: %q: %v, %v", method, value, resp, err)
			}
		}
	}
}

// Clients begin a stream with an empty batch.
func TestEmptyBatchHasNoAnswers(t *testing.T) {
	s, response := newStrictFixture(t), &wire.RawResponse{}
	if count, err := s.Batch(t.Context(), nil, nodeCaller, response); err != nil || count != 0 || len(response.Data) != 0 {
		t.Errorf("got %d checks, data %x, error %v; want none", count, response.Data, err)
	}
	stream := &messageStream{ctx: t.Context(), messages: [][]byte{{}}, allRead: make(chan struct{}), isSending: make(chan struct{}), onFirstAnswer: func() {}}
	if err := s.answerStream(stream); err != nil || len(stream.answers) != 1 || len(stream.answers[0].Checks) != 0 {
		t.Errorf("%v, %v", stream.answers, err)
	}
}

func TestRedisNeverAllowsAnIncompleteCheck(t *testing.T) {
	server := newStrictFixture(t).redis()
	for _, c := range []struct {
		args, advice, wantReason string
		listed                   bool
	}{
		{args: "amount=1000 currency=CNY", advice: "limit", wantReason: "subjects: not provided"},
		{args: "amount=1000 currency=CNY no_subjects=true", advice: "allow"},
		{args: "amount=1000 currency=CNY no-subjects=true", advice: "allow"},
		{args: "amount=1000 currency=CNY no_subjects=false", advice: "limit", wantReason: "subjects: not provided"},
		{args: "payer.phone=" + damagedPhone + " payee.phone=" + listedPhone, advice: "limit", wantReason: "subjects[0].value: ", listed: true},
		{args: "payer.phone= payee.phone=" + listedPhone, advice: "limit", wantReason: "subjects[0].value: ", listed: true},
		{args: "payee.phone=" + cleanPhone, advice: "allow"},
		{args: "payee.device=NULL amount=100 currency=CNY", advice: "limit", wantReason: "subjects[0].value: this value is a placeholder"},
		{args: "payer.device=NULL amount=100 currency=CNY", advice: "allow"},
		{args: "payee.phone=" + damagedPhone}, // no advice means that an error is expected
		{args: "payee.phone="},
		{args: "no_subjects=true"},
		{args: "amount=1000 no_subjects=perhaps"},
		{args: "amount=1250 amount=99 currency=CNY no_subjects=true", wantReason: "amount: this field may be specified only once"},
	} {
		answer := server.sendInPieces(t, encodeCommand(append([]string{"RISK.CHECK"}, strings.Fields(c.args)...)...)+encodeCommand("QUIT"), 1<<20)
		if c.advice == "" {
			if !strings.HasPrefix(answer, "-BADVALUE "+c.wantReason) {
				t.Errorf("%s: %s", c.args, answer)
			}
			continue
		}
		_, text, _ := strings.Cut(answer, "\r\n")
		text, _, _ = strings.Cut(text, "\r\n")
		var resp apiv1.Answer
		if err := json.Unmarshal([]byte(text), &resp); err != nil || resp.Advice != c.advice || resp.Listed != c.listed {
			t.Errorf("%s: %s (%v)", c.args, answer, err)
			continue
		}
		index := slices.IndexFunc(resp.Reasons, func(r apiv1.AnswerReason) bool { return r.Rule == risk.ReasonInput })
		if (index >= 0) != (c.wantReason != "") || index >= 0 && !strings.HasPrefix(resp.Reasons[index].Text, c.wantReason) {
			t.Errorf("%s: %+v", c.args, resp.Reasons)
		}
	}
}

// The type Historical replays past requests. Earlier versions of the node answered these requests,
// so a replay must answer them too.
func TestHistoricalAnswersRequestsThatNodesRefuseToday(t *testing.T) {
	f := newStrictFixture(t)
	historical, err := NewHistorical(t.Context(), f.Store, f.keys.Secrets(), f.At)
	if err != nil {
		t.Fatal(err)
	}
	for name, req := range map[string]*apiv1.CheckRequest{
		"an empty request":         {},
		"only a currency":          {Payment: &apiv1.Payment{Currency: "CNY"}},
		"a subject without tokens": {ScopesVersion: 1 << 40, Subjects: newPhonePayees("")},
	} {
		if resp, err := historical.Check(t.Context(), req); err != nil || resp.Advice != "step_up" || resp.Reasons[0].Rule != risk.ReasonInput {
			t.Errorf("%s: %v, %v", name, resp, err)
		}
	}
}
