package usecase

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// UndoAction says what happens to the changes in the range of an [Undo].
type UndoAction int

// The actions. Only the hub may take the last three.
const (
	UndoRevert  UndoAction = iota
	UndoAsAbuse            // revert, and count each report as a false one
	UndoSuspend
	UndoResume // end the suspension of the same range
)

// IsSuspension reports whether the action begins or ends a suspension, which takes only one key of the hub.
func (a UndoAction) IsSuspension() bool { return a == UndoSuspend || a == UndoResume }

// Undo takes back one reporter's changes to shared listings.
type Undo struct {
	// From, To, Since and AllSources select the changes, as in [client.UndoRange].
	From, To   uint64
	Since      time.Time
	AllSources bool
	Reporter   string // a reporting id; empty for the own institution

	Action UndoAction
	Note   string // of a suspension or its end

	// ForDraft limits the undo to what one draft holds.
	ForDraft bool
	// A preview takes as long as its undo. SkipsPreview leaves it out, and so does a range with more
	// than MaxPreviewedEntries, unless that is zero.
	SkipsPreview        bool
	MaxPreviewedEntries uint64
}

// ParseUndoRange reads a range such as 51-57. The range of an interrupted import has no end, and to is zero.
func ParseUndoRange(text string) (from, to uint64, err error) {
	fromText, toText, hasDash := strings.Cut(strings.TrimSpace(text), "-")
	from, fromErr := strconv.ParseUint(fromText, 10, 64)
	var toErr error
	if toText != "" {
		to, toErr = strconv.ParseUint(toText, 10, 64)
	}
	switch {
	case !hasDash || errors.Join(fromErr, toErr) != nil:
		return 0, 0, problem.Usage.Errorf("range: %q is not FROM-TO, such as 51-57; %s", text,
			problem.Remedy("copy the range from the last line printed by list import, or use --since", "choose the upload under Our listings"))
	case toText != "" && to <= from:
		return 0, 0, problem.Usage.Errorf("range: %s ends before it begins; %s", text,
			problem.Remedy("list import prints the smaller number first", "choose the upload under Our listings"))
	}
	return from, to, nil
}

// The warnings of an undo.
const (
	UndoIsEstimate   WarningKind = "undo_is_estimate"
	UndoConcedes     WarningKind = "undo_concedes"
	UndoExceedsDraft WarningKind = "undo_exceeds_draft"
	UndoSkips        WarningKind = "undo_skips"
)

// UndoPlan has the changes that were found, and says what the action does to them.
type UndoPlan struct {
	Caveats
	*client.UndoPlan
	Action UndoAction
	Count  int      // of the reports that the action changes
	Skips  Warnings // one for each reason why reports stay as they are
	// IsForeign is set if the hub acts on another institution's changes.
	IsForeign bool

	note string
}

type undoNode interface {
	networkReader
	Profile() *client.Profile
	PlanUndo(ctx context.Context, r client.UndoRange, progress func(count int)) (*client.UndoPlan, error)
}

// Plan reads the changes, and lets a node try their undo. progress may be nil.
func (r Undo) Plan(ctx context.Context, node undoNode, progress func(found int)) (*UndoPlan, error) {
	network, err := node.Network(ctx)
	if err != nil {
		return nil, err
	}
	changes := client.UndoRange{From: r.From, To: r.To, Since: r.Since, AllSources: r.AllSources}
	changes.IsAbuse = r.Action == UndoAsAbuse
	changes.ByHub = isOwnReporter(network.Hub, node.Profile())
	changes.SkipsPreview = r.skipsPreview(network.Head.GetSize())
	if changes.Reporter, err = risk.ParseID(cmp.Or(r.Reporter, node.Profile().Reporter)); err != nil {
		return nil, problem.Usage.Errorf("reporter: %v; see institution list", err)
	}
	plan := &UndoPlan{Action: r.Action, note: r.Note}
	plan.IsForeign = !isOwnReporter(changes.Reporter.String(), node.Profile())
	if err := plan.verifyRights(changes.ByHub); err != nil {
		return nil, err
	}
	if plan.UndoPlan, err = node.PlanUndo(ctx, changes, progress); err != nil {
		return nil, err
	}
	plan.Count = plan.count()
	plan.addSkips()
	if plan.IsEstimate && !r.Action.IsSuspension() {
		plan.Warnings.add(UndoIsEstimate, i18n.Textf("no node has previewed this undo, so it may undo fewer changes than shown"))
	}
	if n := len(plan.Conceded); n > 0 && !r.Action.IsSuspension() {
		plan.Warnings.add(UndoConcedes, i18n.Textf("the undo concedes the open complaints about %s, such as %s; that cannot be undone",
			i18n.Count(n, "listing"), plan.Conceded[0]))
	}
	if r.ForDraft && !r.Action.IsSuspension() {
		plan.fitDraft()
	}
	if plan.Count > 0 {
		plan.NeedsConfirmation, plan.NeedsSecondPerson = true, true
	}
	return plan, nil
}

func (r Undo) skipsPreview(ledgerSize uint64) bool {
	end := cmp.Or(r.To, ledgerSize)
	isTooLong := r.MaxPreviewedEntries > 0 && end > r.From+r.MaxPreviewedEntries
	return r.SkipsPreview || r.Action.IsSuspension() || isTooLong
}

func (p *UndoPlan) verifyRights(isHub bool) error {
	switch {
	case p.IsForeign && !isHub:
		return problem.Errorf("reporter: only the hub can undo another institution's changes; ask the hub")
	case p.Action.IsSuspension() && !isHub:
		return problem.Errorf("suspend: only the hub suspends and resumes listings; %s",
			problem.Remedy("to undo your own changes, omit --suspend and --resume", "undo the upload instead"))
	case p.Action == UndoAsAbuse && !p.IsForeign:
		return problem.Usage.Errorf("abuse: only the hub can use --abuse, and only for another institution; select that institution with --reporter")
	}
	return nil
}

func (p *UndoPlan) count() int {
	switch p.Action {
	case UndoSuspend:
		return p.InForce()
	case UndoResume:
		return p.Suspended()
	case UndoAsAbuse:
		return p.Changes() + p.EndedByEarlierUndo()
	default:
		return p.Changes()
	}
}

func (p *UndoPlan) fitDraft() {
	if omitted := p.FitDraft(); omitted > 0 {
		p.Warnings.addWithRemedy(UndoExceedsDraft, i18n.Textf("the draft has no room for %s", i18n.Count(omitted, "listing")),
			problem.Remedy("once the draft is signed and sent, run the same command again for the rest",
				"once the draft is signed and sent, undo the upload again for the rest"))
	}
}

// undoSkipTexts has the reasons of [client.UndoPlan.UnchangedByReason] that have no remedy.
var undoSkipTexts = []struct{ reason, format string }{
	{"hub", "skips %s that the hub has ended"},
	{"complaint", "skips %s that a complaint has ended"},
	{"reporter", "skips %s that the reporter has lifted as an error"},
	{"time", "skips %s that expired in the meantime"},
	{"changed", "skips %s that the reporter has since changed again"},
	{"extended", "leaves the later expiry of %s, because the earlier one was not saved; to shorten a listing, report it with that date"},
}

func (p *UndoPlan) addSkips() {
	if n := p.AlreadyUndone; n > 0 {
		p.Skips.add(UndoSkips, i18n.Textf("skips %s that an earlier undo already reverted", i18n.Count(n, "listing")))
	}
	for _, text := range undoSkipTexts {
		if n := p.UnchangedByReason[text.reason]; n > 0 {
			p.Skips.add(UndoSkips, i18n.Textf(text.format, i18n.Count(n, "listing")))
		}
	}
	if n := p.UnchangedByReason["source"]; n > 0 {
		p.Skips.addWithRemedy(UndoSkips, i18n.Textf("skips %s that came from another list", i18n.Count(n, "listing")),
			problem.Remedy("add --all-sources to undo that list too", "undo that upload separately"))
	}
	for count, why := range groupUndoRefusals(p.Refusals) {
		p.Skips.add(UndoSkips, i18n.Textf("cannot undo %s: %s", count, why))
	}
}

var undoRefusalTexts = map[risk.Refusal]i18n.Text{
	risk.Ended:         i18n.Textf("they were ended by a complaint, the hub or an erasure"),
	risk.NotFound:      i18n.Textf("their records expired and were deleted"),
	risk.TooOld:        i18n.Textf("their earlier versions are not stored or have expired; versions are kept for 7 days, and only for changes made since protocol 8"),
	risk.AlreadyExists: i18n.Textf("the reporter later reported or changed these listings again; undo the later change first"),
	risk.NotPermitted:  i18n.Textf("a complaint about them is open, or their reporter is quarantined"),
	risk.TooMany:       i18n.Textf("their cases have too many identifiers for one command; run the same command again"),
}

// groupUndoRefusals yields the number of refusals for each reason, and the reason.
func groupUndoRefusals(refusals []client.UndoRefusal) iter.Seq2[string, i18n.Text] {
	counts := map[risk.Refusal]int{}
	for _, refusal := range refusals {
		counts[refusal.Reason]++
	}
	return func(yield func(string, i18n.Text) bool) {
		for _, reason := range slices.Sorted(maps.Keys(counts)) {
			why, isKnown := undoRefusalTexts[reason]
			if !isKnown {
				why = i18n.Pair(reason.String(), "")
			}
			if !yield(i18n.Number(counts[reason]), why) {
				return
			}
		}
	}
}

// Range returns the range as text. It has an end, so later changes cannot enter it.
func (p *UndoPlan) Range() string { return fmt.Sprintf("%d-%d", p.From, p.To) }

// UndoResult is what an undo has done, also if it was interrupted.
type UndoResult struct {
	client.UndoResult
	Skips Warnings // one for each reason of the Refusals
}

// Apply sends the commands. After an interruption, plan the same range again. progress may be nil.
func (p *UndoPlan) Apply(ctx context.Context, to client.Sender, progress func(done int)) (result UndoResult, err error) {
	run := &client.UndoRun{Sender: to, Progress: progress}
	switch p.Action {
	case UndoSuspend:
		result.UndoResult, err = run.Suspend(ctx, p.UndoPlan, risk.ItemSuspend, p.note)
	case UndoResume:
		result.UndoResult, err = run.Suspend(ctx, p.UndoPlan, risk.ItemResume, p.note)
	default:
		result.UndoResult, err = run.Undo(ctx, p.UndoPlan, p.Action == UndoAsAbuse)
	}
	for count, why := range groupUndoRefusals(result.Refusals) {
		result.Skips.add(UndoSkips, i18n.Textf("%s skipped: %s", count, why))
	}
	return result, err
}
