// Package permits serves queries about permits. A permit allows an acquirer to offer a product,
// such as in-app payment, to its merchants.
package permits

import (
	"context"
	"strings"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
)

// State is the part of the replicated state that permits need. The store implements it.
type State interface {
	Products() (*risk.Products, error)
	Permits() ([]*risk.Permit, error)
	Permit(product, acquirer string) (*risk.Permit, error)
	InstitutionCodes() (*risk.InstitutionCodes, error)
}

// Checks looks up blacklist listings. [serving.Service] implements it.
type Checks interface {
	// StrictestListingAdvice returns the strictest advice among the listings for the request's
	// subjects. size is the ledger size at which the listings were read.
	StrictestListingAdvice(context.Context, *apiv1.CheckRequest, identity.Identity) (strictest risk.Advice, size uint64, err error)
}

// Service implements the Permits API.
type Service struct {
	apiv1.UnimplementedPermitsServer
	*env.Env
	state           State
	checker         *check.Checker
	acquirerPermits *serving.Permits
	listingAdviser  Checks
}

// New returns a Service.
func New(e *env.Env, state State, checker *check.Checker, acquirerPermits *serving.Permits, listingAdviser Checks) *Service {
	return &Service{Env: e, state: state, checker: checker, acquirerPermits: acquirerPermits, listingAdviser: listingAdviser}
}

// currentTime returns the time in Unix ms. It is never before the ledger's time, even if this
// node's clock is slow.
func (s *Service) currentTime() int64 { return max(s.Now().UnixMilli(), s.checker.Load().Time) }

// ListPermits returns the products and the permits to use them.
func (s *Service) ListPermits(_ context.Context, req *apiv1.ListPermitsRequest) (*apiv1.ListPermitsResponse, error) {
	products, err := s.state.Products()
	if err != nil {
		return nil, env.InternalError(err)
	}
	permits, err := s.state.Permits()
	if err != nil {
		return nil, env.InternalError(err)
	}
	institutionCodes, err := s.state.InstitutionCodes()
	if err != nil {
		return nil, env.InternalError(err)
	}
	if req.Product != "" && products.Find(req.Product) == nil {
		return nil, unknownProductError(products, req.Product)
	}
	code := req.Acquirer
	if registeredCode, _ := s.acquirerPermits.Acquirer(code); registeredCode != "" {
		code = registeredCode
	}
	resp, now := &apiv1.ListPermitsResponse{}, s.currentTime()
	for _, entry := range products.All() {
		resp.Products = append(resp.Products, &apiv1.Product{Id: entry.ID, Name: entry.Name, NameZh: entry.Chinese})
	}
	for _, entry := range permits {
		if (req.Product == "" || entry.Product == req.Product) && (code == "" || entry.Acquirer == code) {
			resp.Permits = append(resp.Permits, permitMessage(entry, institutionCodes, now))
		}
	}
	return resp, nil
}

func unknownProductError(products *risk.Products, id string) error {
	var ids []string
	for _, entry := range products.All() {
		ids = append(ids, entry.ID)
	}
	return rpcerror.Errorf(problem.Invalid, "product: unknown product %q; use one of %s", id, strings.Join(ids, ", "))
}

func permitMessage(permit *risk.Permit, institutionCodes *risk.InstitutionCodes, now int64) *apiv1.Permit {
	msg := &apiv1.Permit{Product: permit.Product, Acquirer: permit.Acquirer, State: permit.StateAt(now).String(), SinceMs: permit.Since, UntilMs: permit.Until}
	if permit.Reason != 0 {
		msg.Reason = permit.Reason.String()
		// WayOut tells the acquirer what to do next.
		msg.WayOut, msg.WayOutZh = permit.Reason.NextStep()
	}
	if i := institutionCodes.Find(1<<risk.KindMerchant, permit.Acquirer); i >= 0 {
		for _, name := range institutionCodes.List[i].Names[1:] {
			msg.Names = append(msg.Names, name.Name)
		}
	}
	return msg
}

// CheckPermit reports whether a merchant may use a product. The merchant's acquirer needs a permit,
// and the merchant's listings must not advise hold_funds or deny.
func (s *Service) CheckPermit(ctx context.Context, req *apiv1.CheckPermitRequest) (*apiv1.CheckPermitResponse, error) {
	subject := req.Subject
	// A caller sets Unread to explain why it could not parse the merchant's identifier.
	if subject == nil || subject.Kind != risk.KindMerchant.String() || subject.Unread != "" {
		return nil, rpcerror.Errorf(problem.Invalid, "subject: the subject must be a merchant, such as {\"kind\": \"merchant\", \"value\": \"0102/4711\"}")
	}
	// Look up the listings first. That call waits until the ledger reaches req.MinSize, so the
	// permit read below is equally fresh.
	advice, size, err := s.listingAdviser.StrictestListingAdvice(ctx, &apiv1.CheckRequest{Subjects: []*apiv1.Subject{subject}, ScopesVersion: req.ScopesVersion, MinSize: req.MinSize}, s.Caller(ctx))
	if err != nil {
		return nil, err
	}
	products, err := s.state.Products()
	if err != nil {
		return nil, env.InternalError(err)
	}
	if products.Find(req.Product) == nil {
		return nil, unknownProductError(products, req.Product)
	}
	acquirer := subject.Acquirer
	if subject.Value != "" {
		if acquirer, err = serving.AcquirerOf(subject.Value); err != nil {
			return nil, rpcerror.Errorf(problem.Invalid, "subject.value: %w", err)
		}
	}
	resp := &apiv1.CheckPermitResponse{Advice: advice.String(), Size: size}
	b := responseBuilder{resp, products.Find(req.Product)}
	if err := s.fillResponse(&b, acquirer); err != nil {
		return nil, env.InternalError(err)
	}
	if resp.Allowed && advice >= risk.HoldFunds {
		b.refuse("listed", i18n.Textf("the merchant's listings advise %s", advice),
			i18n.Textf("if the listings are wrong, file a complaint: risknet complaint open"))
	}
	return resp, nil
}

// fillResponse looks up the acquirer's permit and fills in the response.
func (s *Service) fillResponse(b *responseBuilder, acquirer string) error {
	code, retired := s.acquirerPermits.Acquirer(acquirer)
	switch b.resp.Acquirer = code; {
	case acquirer == "":
		b.refuse("no_acquirer", i18n.Textf("the merchant has no acquirer code"),
			i18n.Textf("send the acquirer's code in the acquirer field, along with the merchant's tokens"))
		return nil
	case code == "":
		b.refuse("unknown_acquirer", i18n.Textf("no acquirer has the code %q", acquirer),
			i18n.Textf("correct the code, or ask the hub to add it; see risknet institution code list"))
		return nil
	case retired:
		b.refuse("retired_acquirer", i18n.Textf("the code %s was retired", code), i18n.Textf("use the replacement code"))
		return nil
	}
	permit, err := s.state.Permit(b.product.ID, code)
	if err != nil {
		return err
	}
	b.fillDecision(permit, s.currentTime())
	return nil
}

// responseBuilder fills in the response for one product.
type responseBuilder struct {
	resp    *apiv1.CheckPermitResponse
	product *risk.Product
}

func (b *responseBuilder) refuse(reason string, text, nextStep i18n.Text) {
	b.resp.Allowed, b.resp.Reason = false, reason
	b.resp.Text, b.resp.TextZh = text.String(), text.Chinese()
	b.resp.WayOut, b.resp.WayOutZh = nextStep.String(), nextStep.Chinese()
}

func (b *responseBuilder) fillDecision(permit *risk.Permit, now int64) {
	state := permit.StateAt(now)
	product := i18n.Pair(b.product.Name, b.product.Chinese)
	until := apiv1.FormatMillis(permit.Until)
	nextStep := i18n.Pair(permit.Reason.NextStep())
	askHub := i18n.Textf("the acquirer can apply to the hub with risknet permit ask")
	b.resp.UntilMs = permit.Until
	switch state {
	case risk.PermitGranted:
		text := i18n.Textf("%s is enabled for acquirer %s until %s", product, permit.Acquirer, until)
		b.resp.Allowed, b.resp.Reason = true, state.String()
		b.resp.Text, b.resp.TextZh = text.String(), text.Chinese()
	case risk.PermitRefused:
		b.refuse(state.String(), i18n.Textf("%s was refused for acquirer %s", product, permit.Acquirer), nextStep)
	case risk.PermitRevoked:
		b.refuse(state.String(), i18n.Textf("%s was revoked for acquirer %s", product, permit.Acquirer), nextStep)
	case risk.PermitExpired:
		b.refuse(state.String(), i18n.Textf("%s was enabled for acquirer %s until %s", product, permit.Acquirer, until), askHub)
	default:
		b.refuse(state.String(), i18n.Textf("%s is not enabled for acquirer %s", product, permit.Acquirer), askHub)
	}
}
