package usecase

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/complaints"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
)

// Release lets the parties of a false positive pass while the listings that stopped it are disputed.
//
// Its exception hides all current evidence about a subject. A release therefore adds exceptions only if every
// current listing of every party has a complaint, and the institution has no stricter advice of its own.
type Release struct {
	Decision *apiv1.Decision
}

// ReleasePlan describes the parties as they are now, which may differ from the decision.
type ReleasePlan struct {
	Release
	Parties   []*ReleasedParty
	Obstacles []ReleaseObstacle // if there is one, nothing is released

	node *client.Client
}

// ReleasedParty is a subject whose listings stopped the payment.
type ReleasedParty struct {
	Subject  *apiv1.Subject // with only the tokens that get the exception
	Listings []*ReleasedListing
	// UntilMS is the latest deadline of the listings' complaints.
	UntilMS int64
	// AllowedUntilMS is the expiry of the subject's current allow exception. It is zero if there is none, or if
	// that exception has yielded to later evidence.
	AllowedUntilMS int64

	leaf uint64 // the last ledger index before the listings were read
}

// ReleasedListing is a current listing that the exception would hide.
type ReleasedListing struct {
	*apiv1.Listing
	HasComplaint bool // one is open, or waits at the hub
	IsNew        bool // the decision does not name it

	id risk.ListingID
}

// ErrReleaseChanged means that the user has agreed to hide other listings than the current ones.
var ErrReleaseChanged = problem.Errorf("the listings have changed in the meantime, so no exception was added; review them, and start again")

// MayBeFalsePositive reports whether a decision stopped a payment that is not recorded as fraud or charged back.
func MayBeFalsePositive(d *apiv1.Decision) bool {
	isStopped := adviceStops(d.Answer.GetAdvice()) || d.Answer.GetSettlement() != ""
	finding := d.LastFinding().GetResult()
	return isStopped && !d.LookUp && !d.Payment.GetRefund() && (finding == "" || finding == confirmedGood)
}

const confirmedGood = "confirmed_good"

func adviceStops(name string) bool {
	advice, err := risk.ParseAdvice(name)
	return err == nil && payment.Stops(advice)
}

// StopSource says who can change a reason that is not a listing.
type StopSource int

// The sources.
const (
	StoppedByFault StopSource = iota // such as stale data or an unreadable identifier
	StoppedByNetworkRule
	StoppedByOwnRule
	StoppedByOwnAdvice // an exception, a private list or --here advice
)

// StopSourceOf classifies one of [Release.OtherReasons].
func StopSourceOf(r *apiv1.Reason) StopSource {
	switch r.Rule {
	case risk.ReasonOverride:
		return StoppedByOwnAdvice
	case risk.ReasonStale, risk.ReasonDamage, risk.ReasonError, risk.ReasonInput:
		return StoppedByFault
	}
	if r.Own {
		return StoppedByOwnRule
	}
	return StoppedByNetworkRule
}

// OwnStopRemedy says how to release a payment that the institution's own rule, list or exception stopped.
// It returns false for any other reason.
func OwnStopRemedy(r *apiv1.Reason) (i18n.Text, bool) {
	source := StopSourceOf(r)
	if source == StoppedByOwnRule {
		return i18n.Textf("rule %s is your own; change it, or exempt the customer with a named list", r.Rule), true
	}
	if source == StoppedByOwnAdvice {
		return i18n.Textf("your own list or exception stopped this payment; remove the row from the list and import it again with --sync, or run risknet override put --kind KIND VALUE --advice allow --comment TEXT, which also hides shared listings"), true
	}
	return i18n.Text{}, false
}

// OtherReasons returns the reasons besides listings that stopped the payment. A release does not change them.
func (r Release) OtherReasons() (reasons []*apiv1.Reason) {
	for _, reason := range r.Decision.Answer.GetReasons() {
		isSame := func(other *apiv1.Reason) bool { return other.Rule == reason.Rule && other.Text == reason.Text }
		if reason.Listing == "" && adviceStops(reason.Advice) && !slices.ContainsFunc(reasons, isSame) {
			reasons = append(reasons, reason)
		}
	}
	return reasons
}

// Listings returns the listings of all parties.
func (p *ReleasePlan) Listings() (listings []*ReleasedListing) {
	for _, party := range p.Parties {
		listings = append(listings, party.Listings...)
	}
	return listings
}

// Undisputed returns the listings that still need a complaint. One complaint covers a whole case.
func (p *ReleasePlan) Undisputed() (ids []risk.ListingID) {
	isCovered := map[string]bool{}
	for _, l := range p.Listings() {
		if l.HasComplaint {
			isCovered[l.caseKey()] = true
		}
	}
	for _, l := range p.Listings() {
		if !isCovered[l.caseKey()] {
			ids = append(ids, l.id)
		}
		isCovered[l.caseKey()] = true
	}
	return ids
}

// Digest identifies the evidence that the release hides. Complaints and renewals do not change it.
func (p *ReleasePlan) Digest() string {
	var lines []string
	for _, l := range p.Listings() {
		lines = append(lines, fmt.Sprintln(l.Id, l.List, l.Code, l.Level, l.Tier, l.Advice, l.Origin, l.Role, l.Reference, l.OccurredToMs))
	}
	slices.Sort(lines)
	return fmt.Sprintf("%.16x", sha256.Sum256(fmt.Append(nil, lines)))
}

// deadlineTolerance keeps a retry from rewriting an exception. Until the hub opens a complaint, its deadline
// is an estimate that moves with the clock.
const deadlineTolerance = time.Hour

// NeedsException reports whether the party lacks an allow exception that lasts until the deadline.
func (p *ReleasedParty) NeedsException() bool {
	return p.AllowedUntilMS == 0 || p.AllowedUntilMS < p.UntilMS-deadlineTolerance.Milliseconds()
}

// IsDone reports whether all complaints and exceptions exist already.
func (p *ReleasePlan) IsDone() bool {
	return p.Err() == nil && len(p.Undisputed()) == 0 && !slices.ContainsFunc(p.Parties, (*ReleasedParty).NeedsException)
}

// Err returns why the plan cannot be applied, or nil.
func (p *ReleasePlan) Err() error {
	if len(p.Obstacles) > 0 {
		return problem.Errorf("no exception was added: %s", p.Obstacles[0].Text)
	}
	if len(p.Parties) > 0 {
		return nil
	}
	for _, reason := range p.OtherReasons() {
		if remedy, ok := OwnStopRemedy(reason); ok {
			return problem.Errorf("no exception was added: %s", remedy)
		}
	}
	return problem.Errorf("no current listing stopped this payment, so no exception was added; see risknet decision show")
}

// Apply records the outcome, files the missing complaints, and then adds the exceptions. It returns the filed
// complaints even after an error, because their receipts are stored nowhere. To retry, plan again: the
// finished steps are skipped.
func (p *ReleasePlan) Apply(ctx context.Context, author *client.Author, ground risk.Ground, comment string) ([]complaints.Objection, error) {
	if err := p.Err(); err != nil {
		return nil, err
	}
	if _, err := p.node.PutOverrides(ctx, nil); err != nil { // the user may not be one of the editors
		return nil, err
	}
	if err := p.recordOutcome(ctx); err != nil {
		return nil, err
	}
	filed, err := p.fileComplaints(ctx, author, ground)
	if err != nil {
		return filed, problem.Errorf("the outcome was recorded, but the complaint failed, so no exception was added: %w", err)
	}
	// Reaching the hub can take seconds, in which a listing or a colleague's exception may have arrived.
	current, err := p.Plan(ctx, p.node)
	if err != nil {
		return filed, err
	}
	if current.Digest() != p.Digest() {
		return filed, ErrReleaseChanged
	}
	if err := current.Err(); err != nil {
		return filed, err
	}
	return filed, current.putExceptions(ctx, comment)
}

// AddExceptions is the last step of Apply, for a user who has filed the complaints separately.
func (p *ReleasePlan) AddExceptions(ctx context.Context, comment string) error {
	if err := p.Err(); err != nil {
		return err
	}
	if ids := p.Undisputed(); len(ids) > 0 {
		return problem.Errorf("listing %s has no complaint, so no exception was added; see risknet decision show", ids[0])
	}
	return p.putExceptions(ctx, comment)
}

func (p *ReleasePlan) recordOutcome(ctx context.Context) error {
	if p.Decision.LastFinding().GetResult() == confirmedGood {
		return nil
	}
	return RecordOutcome(ctx, p.node, p.Decision, &apiv1.PaymentOutcome{Result: confirmedGood})
}

func (p *ReleasePlan) fileComplaints(ctx context.Context, author *client.Author, ground risk.Ground) ([]complaints.Objection, error) {
	ids := p.Undisputed()
	if len(ids) == 0 {
		return nil, nil
	}
	opening, err := ComplaintOpening{Listings: ids, Ground: ground}.Plan(ctx, p.node)
	if err != nil {
		return nil, err
	}
	opened, err := opening.Apply(ctx, author)
	var filed []complaints.Objection
	for _, complaint := range opened.Complaints {
		switch complaint.Refusal {
		case "":
			filed = append(filed, complaint)
		case risk.AlreadyExists.String(): // somebody else was faster
		default:
			err = problem.Errorf("listing %s cannot be disputed: %s", complaint.Listing, ComplaintRefusal(complaint.Refusal).Text)
		}
	}
	return filed, err
}

// putExceptions adds all exceptions or none.
func (p *ReleasePlan) putExceptions(ctx context.Context, comment string) error {
	var exceptions []*apiv1.Override
	for _, party := range p.Parties {
		if !party.NeedsException() {
			continue
		}
		exception := &apiv1.Override{
			Kind: party.Subject.Kind, Advice: risk.Allow.String(), ExpiresAtMs: party.UntilMS, Comment: comment, ListedAtLeaf: party.leaf,
		}
		for _, t := range party.Subject.Tokens {
			exception.Tokens = append(exception.Tokens, &apiv1.AskedListing{Epoch: t.Epoch, Token: t.Token})
			exception.Scope = t.Scope
		}
		exceptions = append(exceptions, exception)
	}
	_, err := p.node.PutOverrides(ctx, exceptions)
	return err
}
