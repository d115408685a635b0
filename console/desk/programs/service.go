package programs

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/trail"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// Service implements the calls of programs.
type Service struct {
	apiv1.UnimplementedDeskServer
	Programs []Program
	Own      identity.Identity // of the desk
	HasOwnCA bool              // the institution issues the certificates of its programs
	Dir      string
	Node     *client.Client
	Trail    *trail.Trail
	Log      *slog.Logger

	twinsMu sync.Mutex
	busy    sync.Map // maps the id of a record to a channel that is closed when its call ends
}

// withRecord runs one call at a time for each key.
func (s *Service) withRecord(ctx context.Context, key string, change func(*record) error) (*apiv1.DeskReport, error) {
	if key == "" || len(key) > risk.MaxNameBytes {
		return nil, problem.Errorf("key: must be 1 to %d bytes long; use a unique key for each report, such as a UUID", risk.MaxNameBytes)
	}
	id, done := hashOf([]byte(callerOf(ctx).Name+"\x00"+key)), make(chan struct{})
	for {
		other, isBusy := s.busy.LoadOrStore(id, done)
		if !isBusy {
			break
		}
		<-other.(chan struct{}) // it has a timeout
	}
	defer close(done)
	defer s.busy.Delete(id)
	r, err := s.load(id)
	if err == nil {
		err = change(r)
	}
	if err != nil {
		return nil, err
	}
	return s.describe(ctx, r)
}

var errNoReport = problem.NotFound.Errorf("key: this program has no report with this key; use the key that you sent with the report")

func (s *Service) Report(ctx context.Context, request *apiv1.DeskReportRequest) (*apiv1.DeskReport, error) {
	return s.withRecord(ctx, request.Key, func(r *record) error {
		digest, subjects, err := s.identifyReport(ctx, request)
		switch {
		case err != nil:
			return err
		case r.Report == nil:
			r.Digest, r.Subjects = digest, subjects
			r.TwinIDs = twinIDs(callerOf(ctx), request, subjects)
		case r.Digest != digest || !slices.EqualFunc(r.Subjects, subjects, isSameSubject):
			return problem.Exists.Errorf("key: already used for a report with different content; repeat that request exactly, or use a new key")
		}
		return s.carryOut(ctx, "report", r, &r.Report, func() (*usecase.Command, error) { return s.reportCommand(ctx, request, r) })
	})
}

func (s *Service) GetReport(ctx context.Context, request *apiv1.DeskGetReportRequest) (*apiv1.DeskReport, error) {
	return s.withRecord(ctx, request.Key, func(r *record) error {
		if r.Report == nil {
			return errNoReport
		}
		return nil
	})
}

func (s *Service) Lift(ctx context.Context, request *apiv1.DeskLiftRequest) (*apiv1.DeskReport, error) {
	return s.withRecord(ctx, request.Key, func(r *record) error {
		switch {
		case request.Reason != "withdrawn" && request.Reason != "error":
			return problem.Errorf("reason: must be withdrawn (case closed) or error (reported in error)")
		case r.Report == nil:
			return errNoReport
		case r.Report.isPending():
			return problem.WrongState.Errorf("key: the outcome of this report is unknown; send the report again, then lift it")
		}
		return s.carryOut(ctx, "listing.lift", r, &r.Lift, func() (*usecase.Command, error) { return s.liftCommand(ctx, request, r) })
	})
}

// carryOut signs a command into its slot of a record unless it is there, and sends it until it has an
// answer. A refusal empties the slot, because nothing has changed. A stored command that is refused is
// signed anew, because it may have expired, or the desk may have another key by now.
func (s *Service) carryOut(ctx context.Context, act string, r *record, slot **command, build func() (*usecase.Command, error)) error {
	if *slot != nil && !(*slot).isPending() {
		return nil
	}
	author, err := s.Node.Author(ctx)
	if err != nil {
		return nodeError(err)
	}
	program := callerOf(ctx)
	entry := trail.Entry{Who: "program/" + program.Name, Name: program.Name, Act: act, Details: trail.Details{"report": r.id}}
	isRetry := *slot != nil
	if !isRetry {
		unsigned, err := build()
		if err != nil {
			return err
		}
		signed, err := unsigned.Sign(author)
		if err != nil {
			return err
		}
		if err := s.spend(program, entry); err != nil {
			return err
		}
		*slot = &command{Signed: signed.Encode()}
		if err := s.save(r); err != nil {
			return err
		}
	}
	answered, refusal, err := send(ctx, author, *slot, slot == &r.Lift)
	if err != nil {
		return nodeError(err)
	}
	*slot, entry.Step = answered, trail.StepAfter(refusal)
	if answered != nil {
		entry.About, entry.Details["outcome"] = "listings/"+r.Report.Listing, answered.Outcome
		if err := s.addTwin(r); err != nil {
			return err
		}
	}
	_ = s.Trail.Write(entry) // the trail has the beginning, and reports its own errors
	if err := s.save(r); err != nil || refusal == nil || !isRetry {
		return cmp.Or(err, refusal)
	}
	return s.carryOut(ctx, act, r, slot, build)
}

func (s *Service) spend(program Program, entry trail.Entry) error {
	entry.Limit, entry.Count = "daily_limit", 1
	fits, err := s.Trail.Spend(entry, program.DailyLimit)
	if err == nil && !fits {
		return problem.TooMuch.Errorf("daily_limit: this program has reached today's limit of %d reports and lifts; retry tomorrow, or ask for a higher limit", program.DailyLimit)
	}
	return err
}

func (s *Service) describe(ctx context.Context, r *record) (*apiv1.DeskReport, error) {
	if r.Report.isPending() {
		return &apiv1.DeskReport{Outcome: "pending"}, nil
	}
	report := &apiv1.DeskReport{Outcome: r.Report.Outcome, Listing: r.Report.Listing, Size: r.Report.Size, State: "deleted", LeftOut: r.LeftOut}
	if r.Lift != nil {
		report.Size = max(report.Size, r.Lift.Size)
	}
	for _, subject := range r.Subjects {
		for _, token := range subject.Tokens {
			listing, err := s.findListing(ctx, report, subject.Kind, token)
			if err != nil {
				return nil, nodeError(err)
			}
			if listing != nil {
				report.State, report.ExpiresAtMs = listing.State, listing.ExpiresAtMs
				return report, nil
			}
		}
	}
	return report, nil
}

// findListing waits until the node has the report, which another node may have taken.
func (s *Service) findListing(ctx context.Context, report *apiv1.DeskReport, kind string, token *apiv1.AskedToken) (found *apiv1.Listing, err error) {
	request := &apiv1.ListingsRequest{Kind: kind, MinSize: report.Size, Tokens: []*apiv1.AskedListing{{Epoch: token.Epoch, Token: token.Token}}}
	err = s.Node.Ask(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		response, err := apiv1.NewRegistryClient(conn).Listings(ctx, request)
		for _, listing := range response.GetListings() {
			if listing.Id == report.Listing {
				found = listing
			}
		}
		return err
	})
	return found, err
}
