package usecase

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
)

// Lift ends listings before they expire. One of Listing, Kind and IDs selects them.
type Lift struct {
	// Listing is one of the institution's own listings, as its node has returned it.
	Listing *apiv1.Listing
	// Kind and Identifier select the institution's own listings of an identifier. With Listing, Identifier is only
	// masked in the note.
	Kind       risk.Kind
	Identifier string
	// File takes the place of Identifier. It has identifiers, or is a table with removed rows.
	File *Input
	// IsAttended says that a person agrees to the plan's warnings before it is applied.
	IsAttended bool
	// IDs may name listings of other institutions, if the hub lifts them.
	IDs []risk.ListingID
	// AreOwn says that the caller's records have the IDs as its own reports, so no node is asked for them.
	AreOwn bool

	Reason risk.LiftReason
	Alone  bool // keep the other listings of the same case
	Note   string
}

// The warnings of a lift.
const (
	LiftEndsCase          WarningKind = "lift_ends_case"
	LiftConcedesComplaint WarningKind = "lift_concedes_complaint"
	LiftLowersWeight      WarningKind = "lift_lowers_weight"
	LiftMayBeImported     WarningKind = "lift_may_be_imported"
)

// maxUnconfirmedLifts is how many listings a person may lift without a confirmation.
const maxUnconfirmedLifts = 20

// LiftPlan says which listings a lift ends.
type LiftPlan struct {
	Caveats
	IDs      []risk.ListingID
	Listings []*apiv1.Listing // empty if the request has only ids
	Reason   risk.LiftReason
	CanUndo  bool
	// Afterwards has the warnings that matter only if the lift ends a listing.
	Afterwards Warnings
	// Skipped has the records of the file whose listings are not lifted.
	Skipped []SkippedRemoval
	// Rows says how the file was read. It is nil without a file.
	Rows *client.RowReader
	// Removed lists the identifiers that the file removes, whether or not they have a shared listing.
	Removed map[risk.Kind][]string

	note string
}

type liftNode interface {
	weightReader
	listingFinder
	silenceCounter
	LookupReporters(ctx context.Context, ids ...risk.ListingID) ([]string, error)
}

type listingFinder interface {
	Profile() *client.Profile
	ListedSubject(ctx context.Context, kind risk.Kind, value string) (*apiv1.Subject, error)
	ListingsOf(ctx context.Context, kind string, tokens []*apiv1.AskedToken) ([]*apiv1.Listing, error)
}

// Validate runs the guards that need no node. Plan runs them too.
func (r Lift) Validate() error {
	switch {
	case r.Reason == 0:
		return problem.Errorf("reason: required; choose one")
	case r.Alone && r.Reason == risk.LiftWrongReport:
		return problem.Usage.Errorf("alone: --reason error always applies to the whole case; leave out --alone or --reason error")
	case len(r.Note) > risk.MaxTextBytes || !utf8.ValidString(r.Note):
		return problem.Errorf("note: must be UTF-8 text of at most %d bytes; shorten it", risk.MaxTextBytes)
	}
	return nil
}

// Plan finds the listings, and verifies that the institution may lift them.
func (r Lift) Plan(ctx context.Context, node liftNode) (*LiftPlan, error) {
	if err := r.Validate(); err != nil {
		return nil, err
	}
	plan := &LiftPlan{Reason: r.Reason}
	if r.Alone {
		plan.Reason = risk.LiftKeepingCase
	}
	if err := r.selectListings(ctx, node, plan); err != nil {
		return nil, err
	}
	plan.note = mask.Identifiers(mask.Text(r.Note), r.Identifier)
	for _, identifiers := range plan.Removed {
		plan.note = mask.Identifiers(plan.note, identifiers...)
	}
	plan.addWarnings(ctx, node)
	if !r.AreOwn {
		plan.Warnings = append(plan.Warnings, silenceWarnings(ctx, node, risk.Correction{Listings: plan.IDs, Reason: plan.Reason})...)
	}
	plan.NeedsConfirmation = r.File != nil || len(plan.IDs) > maxUnconfirmedLifts || areFromSeveralImports(plan.Listings)
	plan.NeedsSecondPerson = true
	plan.CanUndo = plan.canUndo(node)
	return plan, nil
}

func (r Lift) selectListings(ctx context.Context, node liftNode, plan *LiftPlan) (err error) {
	switch {
	case r.Listing != nil:
		plan.Listings = []*apiv1.Listing{r.Listing}
		err = requireOwnAndCurrent(r.Listing, node.Profile())
	case r.File != nil:
		err = r.selectRemoved(ctx, node, plan)
	case r.Kind != 0:
		if plan.Listings, err = findOwnListings(ctx, node, r.Kind, r.Identifier); err == nil && len(plan.Listings) == 0 {
			err = problem.Errorf("%s: your institution has no shared listing of this identifier to lift", r.Kind)
		}
		if terminations, others := splitTerminations(plan.Listings); len(others) > 0 {
			plan.Listings = others
			plan.Warnings.addKeptTerminations(terminations)
		}
	default:
		plan.IDs = r.IDs
		err = r.verifyReporters(ctx, node)
	}
	if err != nil {
		return err
	}
	for _, listing := range plan.Listings {
		id, err := risk.ParseItemID(listing.Id)
		if err != nil {
			return err
		}
		plan.IDs = append(plan.IDs, id)
	}
	return nil
}

// isOwnReporter ignores the case of the hexadecimal digits, because people edit profiles.
func isOwnReporter(reporter string, profile *client.Profile) bool {
	return strings.EqualFold(reporter, profile.Reporter)
}

func requireOwnAndCurrent(listing *apiv1.Listing, profile *client.Profile) error {
	state, err := risk.ParseListingState(listing.State)
	if err != nil {
		return err
	}
	if !isOwnReporter(listing.Reporter, profile) || state.Terminal() {
		return problem.Errorf("listing: is no longer current, or belongs to another institution; choose one of your current listings")
	}
	return nil
}

func findOwnListings(ctx context.Context, node listingFinder, kind risk.Kind, value string) ([]*apiv1.Listing, error) {
	subject, err := node.ListedSubject(ctx, kind, value)
	if err != nil {
		return nil, err
	}
	listings, err := node.ListingsOf(ctx, subject.Kind, subject.Tokens)
	return slices.DeleteFunc(listings, func(l *apiv1.Listing) bool { return requireOwnAndCurrent(l, node.Profile()) != nil }), err
}

// verifyReporters keeps one wrong id from stopping a lift halfway. A single id needs only the network's answer.
func (r Lift) verifyReporters(ctx context.Context, node liftNode) error {
	if len(r.IDs) == 0 {
		return problem.Errorf("lift: no listing was specified; use an id from the output of list get")
	}
	if r.AreOwn || len(r.IDs) == 1 {
		return nil
	}
	reporters, err := node.LookupReporters(ctx, r.IDs...)
	if err != nil {
		return err
	}
	profile := node.Profile()
	foreign := slices.IndexFunc(reporters, func(reporter string) bool { return !isOwnReporter(reporter, profile) })
	if foreign >= 0 && profile.Role() != identity.RoleHub {
		return problem.Errorf("listing %s: %s: the listing belongs to another institution, so only the hub may do this; nothing was sent",
			r.IDs[foreign], risk.NotPermitted)
	}
	return nil
}

func (p *LiftPlan) addWarnings(ctx context.Context, node weightReader) {
	for _, listing := range p.Listings {
		if listing.CaseId != "" && p.Reason != risk.LiftKeepingCase {
			text := i18n.Textf("%s is a case with these identifiers: %s", listing.Id, kindsOfCase(listing))
			remedy := problem.Remedy("all its listings will be lifted, unless you add --alone", "all its listings will be lifted")
			p.Warnings.addWithRemedy(LiftEndsCase, text, remedy)
		}
		if listing.State == risk.Disputed.String() {
			text := i18n.Textf("a complaint about %s is open; lifting the listing concedes the complaint, and cannot be undone", listing.Id)
			p.Warnings.add(LiftConcedesComplaint, text)
		}
	}
	if p.Reason == risk.LiftWrongReport && len(p.Listings) > 0 {
		p.Warnings.add(LiftLowersWeight, describeWeightLoss(ReportWeights(ctx, node, len(p.Listings))))
	}
	if p.Reason == risk.LiftWithdrawn {
		text := i18n.Textf("if the subject is still in a list that you import, the next import will report it again; remove the subject from that list too")
		p.Afterwards.add(LiftMayBeImported, text)
	}
}

func kindsOfCase(listing *apiv1.Listing) (kinds i18n.List) {
	for _, identifier := range listing.Identifiers {
		name := i18n.Pair(identifier.Kind, "")
		if kind, err := risk.ParseKind(identifier.Kind); err == nil {
			name = i18n.Pair(identifier.Kind, kind.Chinese())
		}
		kinds = append(kinds, name)
	}
	return kinds
}

// canUndo is false if in doubt: the ids that the hub lifts may be another institution's.
func (p *LiftPlan) canUndo(node liftNode) bool {
	mayBeForeign := len(p.Listings) == 0 && node.Profile().Role() == identity.RoleHub
	hasUndisputed := slices.ContainsFunc(p.Listings, func(l *apiv1.Listing) bool { return l.State != risk.Disputed.String() })
	concedesAll := len(p.Listings) > 0 && !hasUndisputed
	return !mayBeForeign && !concedesAll && p.Reason != risk.LiftWrongReport
}

// areFromSeveralImports reports whether the listings come from different lists, or were reported more than
// [risk.ImportPause] apart. A long import that has an identifier twice looks the same, which costs a question.
func areFromSeveralImports(listings []*apiv1.Listing) bool {
	for i, listing := range listings {
		for _, other := range listings[:i] {
			isSameList := listing.Origin == other.Origin && listing.OriginRef == other.OriginRef
			timeBetween := time.Duration(listing.ReportedAtMs-other.ReportedAtMs) * time.Millisecond
			if !isSameList || timeBetween.Abs() > risk.ImportPause {
				return true
			}
		}
	}
	return false
}

// Apply sends one command for each [risk.MaxItems] listings. After an error, the outcomes are those of the
// commands that were answered. A listing that has ended is an error only if it is the only one. progress
// may be nil.
func (p *LiftPlan) Apply(ctx context.Context, to client.Sender, progress func(done int)) (*client.ListingOutcomes, error) {
	send := func(batch []risk.ListingID) (*apiv1.Receipt, error) {
		return client.Lift(ctx, to, p.Reason, p.note, batch...)
	}
	return client.SendInCommands(p.IDs, risk.MaxItems, send, progress)
}

type weightReader interface {
	Profile() *client.Profile
	Institutions(ctx context.Context) ([]*apiv1.Institution, error)
	Policy(ctx context.Context) (*risk.Policy, error)
}

// ReportWeights returns the weight that the network gives to the institution's reports, such as "83.3%",
// and the weight after some more false reports. A weight that the node cannot tell is "".
func ReportWeights(ctx context.Context, node weightReader, falseReports int) (now, after string) {
	institutions, err := node.Institutions(ctx)
	index := slices.IndexFunc(institutions, func(i *apiv1.Institution) bool { return isOwnReporter(i.Reporter, node.Profile()) })
	if err != nil || index < 0 || institutions[index].Precision == 0 {
		return "", ""
	}
	own := institutions[index]
	now = weightText(own.Precision)
	policy, err := node.Policy(ctx)
	if err != nil || policy.Trust == 0 {
		return now, ""
	}
	precision := func(good, wrong uint64) uint32 {
		return uint32(policy.Precision(risk.Reputation{Reported: good + wrong, Errors: wrong}))
	}
	more := uint64(falseReports)
	return now, weightText(precision(own.Good-min(own.Good, more), own.Errors+more))
}

func weightText(perMille uint32) string {
	return strconv.FormatFloat(float64(perMille)/10, 'f', -1, 64) + "%"
}

func describeWeightLoss(now, after string) i18n.Text {
	switch {
	case after != "":
		return i18n.Textf("if a listing is lifted as an error, the weight of your reports falls from %s to about %s", now, after)
	case now != "":
		return i18n.Textf("if a listing is lifted as an error, the weight of your reports falls (currently %s)", now)
	}
	return i18n.Textf("if a listing is lifted as an error, the weight of your reports falls")
}
