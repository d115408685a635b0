package programs

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// identifyReport returns what a record keeps of a request.
func (s *Service) identifyReport(ctx context.Context, request *apiv1.DeskReportRequest) (digest string, subjects []*apiv1.Subject, err error) {
	if len(request.Subjects) == 0 {
		return "", nil, problem.Errorf("subjects: required; pass at least one, with its kind and value")
	}
	for i, given := range request.Subjects {
		kind, err := risk.ParseKind(given.Kind)
		var subject *apiv1.Subject
		if err == nil {
			subject, err = s.Node.ListedSubject(ctx, kind, given.Value)
		}
		if err != nil {
			return "", nil, fmt.Errorf("subjects[%d]: %w", i, err)
		}
		if slices.ContainsFunc(subjects, func(other *apiv1.Subject) bool { return other.Kind == subject.Kind }) {
			return "", nil, problem.Errorf("subjects: contains two of kind %s, but a case can have only one of each kind; send two reports", subject.Kind)
		}
		subjects = append(subjects, subject)
	}
	slices.SortFunc(subjects, func(a, b *apiv1.Subject) int { return strings.Compare(a.Kind, b.Kind) })
	rest := proto.CloneOf(request)
	rest.Subjects = nil
	data, err := rest.MarshalVT()
	return hashOf(data), subjects, err
}

// isSameSubject needs one common token, because the token keys can change between two tries.
func isSameSubject(a, b *apiv1.Subject) bool {
	return a.Kind == b.Kind && slices.ContainsFunc(a.Tokens, func(x *apiv1.AskedToken) bool {
		return slices.ContainsFunc(b.Tokens, func(y *apiv1.AskedToken) bool { return bytes.Equal(x.Token, y.Token) })
	})
}

func templateOf(request *apiv1.DeskReportRequest) (client.Report, error) {
	template := client.NewReport(0, wallclock.Now())
	template.CodeTable = risk.MerchantTable // a code means what risknet's own table says
	if request.Code == 0 {
		return template, problem.Errorf("code: required; pass the risk type, such as 46 for gambling or 99 for other")
	}
	masked := func(text string) string {
		for _, subject := range request.Subjects {
			text = team.MaskNote(text, subject.Value)
		}
		return text
	}
	fields := [][2]string{
		{"code", fmt.Sprint(request.Code)}, {"list", request.List}, {"expires", request.Expires}, {"role", request.Role},
		{"reference", masked(request.Reference)}, {"note", masked(request.Note)}, {"note_zh", masked(request.NoteZh)},
	}
	if request.Level != 0 {
		fields = append(fields, [2]string{"level", fmt.Sprint(request.Level)})
	}
	if request.Tier != nil {
		fields = append(fields, [2]string{"tier", fmt.Sprint(*request.Tier)})
	}
	for _, field := range fields {
		if err := template.Set(field[0], field[1]); err != nil {
			return template, err
		}
	}
	return template, nil
}

// reportCommand gives each program a source of its own. So it can neither revise nor lift the listing that an
// officer or another program has made of the same subject.
func (s *Service) reportCommand(ctx context.Context, request *apiv1.DeskReportRequest, r *record) (*usecase.Command, error) {
	template, err := templateOf(request)
	if err != nil {
		return nil, err
	}
	job := usecase.Import{
		Input: usecase.Input{Case: map[string]string{}}, Template: template, HasChosenExpiry: request.Expires != "",
		Source: "program/" + callerOf(ctx).Name, Exact: request.Exact,
	}
	for _, subject := range request.Subjects {
		job.Input.Case[subject.Kind] = subject.Value
	}
	plan, err := job.Plan(ctx, s.Node)
	if err != nil {
		return nil, asNodeError(err)
	}
	if err := s.refuseTakeover(ctx, r, &plan.Template.Item); err != nil {
		return nil, err
	}
	r.ExpiresAtMs = plan.Template.Item.Expiry
	command, err := plan.Command(ctx)
	if _, isRejected := errors.AsType[usecase.RejectError](err); isRejected && s.acceptsAsExact(ctx, job) {
		return nil, problem.Errorf("subjects: %w; instead of that flag, a program sends \"exact\": true", err)
	}
	if err != nil {
		return nil, asNodeError(err)
	}
	r.LeftOut = nil
	for _, subject := range r.Subjects {
		if !command.Reports(subject.Kind) {
			r.LeftOut = append(r.LeftOut, subject.Kind)
		}
	}
	return command, nil
}

func (s *Service) acceptsAsExact(ctx context.Context, job usecase.Import) bool {
	job.Exact = true
	plan, err := job.Plan(ctx, s.Node)
	if err == nil {
		_, err = plan.Command(ctx)
	}
	return err == nil
}

// asNodeError leaves the faults of a request as they are.
func asNodeError(err error) error {
	if _, isOfNode := errors.AsType[*client.CallError](err); isOfNode {
		return nodeError(err)
	}
	return err
}

// refuseTakeover protects listings that name no source, because the ledger gives them to the first report that does.
func (s *Service) refuseTakeover(ctx context.Context, r *record, item *risk.Item) error {
	for _, subject := range r.Subjects {
		listings, err := s.Node.ListingsOf(ctx, subject.Kind, subject.Tokens)
		if err != nil {
			return nodeError(err)
		}
		for _, l := range listings {
			hasNoSource := l.Reporter == s.Node.Profile().Reporter && l.Origin == risk.OriginOwn.String() && l.OriginRef == ""
			isCurrent := l.EndedAtMs == 0 && l.State != risk.Expired.String()
			if hasNoSource && isCurrent && l.Code == uint32(item.Code) && l.List == item.List.String() {
				return problem.WrongState.Errorf("subjects: your institution already lists this as %s, which a program may not change; ask an officer if it needs to change", l.Id)
			}
		}
	}
	return nil
}

func (s *Service) liftCommand(ctx context.Context, request *apiv1.DeskLiftRequest, r *record) (*usecase.Command, error) {
	reason, err := risk.ParseLiftReason(request.Reason)
	if err != nil {
		return nil, err
	}
	ids, err := s.listingsOf(ctx, r)
	if err != nil {
		return nil, err
	}
	plan, err := usecase.Lift{IDs: ids, AreOwn: true, Reason: reason, Note: team.MaskNote(request.Note, "")}.Plan(ctx, s.Node)
	if err != nil {
		return nil, asNodeError(err)
	}
	command := &usecase.Command{}
	_, err = plan.Apply(ctx, command, nil)
	return command, err
}

// send returns the answer to a pending command, or the network's refusal. After err, the outcome is not known.
func send(ctx context.Context, author *client.Author, pending *command, isLift bool) (answered *command, refusal, err error) {
	signed, err := risk.DecodeSigned(pending.Signed)
	if err != nil {
		return nil, nil, err
	}
	receipt, err := author.Send(ctx, signed)
	switch {
	case isRefusal(err):
		return nil, problem.WrongState.Errorf("desk: the network rejected the desk's command (%s); fix the cause, then retry", err.Error()), nil
	case err != nil:
		return nil, nil, err
	case len(receipt.Outcomes) == 0:
		return nil, nil, errors.New("the receipt has no outcome")
	}
	for _, outcome := range receipt.Outcomes {
		hasEnded := outcome.Refusal == risk.Ended.String() || outcome.Refusal == risk.NotFound.String() // as a lift wants
		if outcome.Status == risk.Refused.String() && (!hasEnded || !isLift) {
			return nil, problem.WrongState.Errorf("listing: the network rejected this as %q, and nothing was changed; ask an officer to review the subject", outcome.Refusal), nil
		}
	}
	first := receipt.Outcomes[0]
	return &command{Outcome: first.Status, Listing: first.Listing, Size: receipt.Leaf + 1}, nil, nil
}

// isRefusal reports whether the network has refused the command. If a node refuses the desk's certificate
// instead, an earlier try of the command may have taken effect.
func isRefusal(err error) bool {
	if call, ok := errors.AsType[*client.CallError](err); ok {
		return rpcerror.IsRefusal(call.Status)
	}
	_, ok := errors.AsType[*client.RefusedError](err)
	return ok
}
