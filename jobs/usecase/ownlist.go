package usecase

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk/listname"
)

// longestLife is five years. It stays below the node's limit, even if the caller's clock is ahead.
const longestLife = 5 * 365 * 24 * time.Hour

// OwnListResult is the import that the institution's nodes have taken.
type OwnListResult struct {
	*apiv1.OwnList
	LaggingNodes []string
}

// applyOnlyHere runs the importer against a stand-in for the network. So an own list is read, validated and
// guarded as a shared one is. If the size guard holds a sync back, nothing changes. With the other guards, the
// file's entries are added, and none ends.
func (p *ImportPlan) applyOnlyHere(ctx context.Context, importer *client.Importer) (ImportResult, error) {
	node := p.node.(*client.Client)
	list, err := p.newOwnList(ctx, node)
	if err != nil {
		return ImportResult{}, err
	}
	if importer.Keys, err = node.Keyring(ctx); err != nil {
		return ImportResult{}, err
	}
	importer.To, importer.Own.To, importer.Standing = list, list.addEntries, list
	importer.InFlight, importer.Cases = 1, true
	if p.request.OnlyHere && !p.request.HasChosenExpiry { // an interim block ends with its report
		importer.Template.Item.Expiry = wallclock.Now().Add(longestLife).UnixMilli()
	}
	read, err := p.run(ctx, importer)
	if err != nil {
		return ImportResult{}, err
	}
	result := list.resultOf(&read)
	if read.Rejected > 0 && read.Rejected == read.Read {
		return result, nil
	}
	if p.request.Input.Open == nil {
		return p.addSingleEntry(ctx, list, &read)
	}
	if result.HeldBack = p.guardOwnListSize(list, &read); result.HeldBack != nil {
		result.Accepted, result.Unchanged, result.Own = 0, 0, 0
		return result, nil
	}
	result.HeldBack = p.holdBackOwnList(list, &read)
	isOlderFile := read.Kept > 0
	mayReplace := result.HeldBack == nil || importer.Effects.KeptOnlyRefused && list.uncarriedEntries() == 0
	head := &apiv1.OwnList{
		Source: list.source.String(), Advice: p.request.ownAdvice(), Epoch: list.epoch,
		Entries: uint32(read.Own), Sync: p.request.Sync && mayReplace && !isOlderFile,
	}
	if p.request.OnlyHere && p.request.HasChosenExpiry && !p.request.Sync { // a sync that is held back shortens nothing
		head.ExpiresAtMs = importer.Template.Item.Expiry
	}
	if head.Sync {
		head.Entries += list.carryOver()
		result.Lifted = read.Lifted
	}
	if err := list.keepAgeOfMoved(ctx, head.Advice); err != nil {
		return ImportResult{Warnings: result.Warnings}, err
	}
	list.addDateGroups()
	if head.Sync && p.request.Anyway && read.Read == 0 {
		list.parts = append(list.parts, &apiv1.OwnListPart{}) // an empty file ends the list
	}
	if p.request.DryRun {
		return result, nil
	}
	response, err := node.ImportOwnList(ctx, head, list.parts)
	if err != nil {
		return ImportResult{Warnings: result.Warnings}, err
	}
	result.OwnList = &OwnListResult{response.Changed, response.LaggingNodes}
	if IsBlock(head) {
		result.Warnings = append(result.Warnings, list.warnOfHiddenEntries(ctx, response.Lists)...)
	}
	return result, nil
}

func (p *ImportPlan) newOwnList(ctx context.Context, node *client.Client) (*ownList, error) {
	before, err := node.OwnLists(ctx)
	if err != nil {
		return nil, err
	}
	isOfAnotherList := func(old *apiv1.OwnList) bool { return listname.InAdvice(old.Advice) != p.request.NamedList }
	before = slices.DeleteFunc(before, isOfAnotherList)
	source := listname.Source{Name: cmp.Or(p.request.listName(), "-")}
	for _, kind := range p.Rows.Kinds(p.Template.Kind) {
		source.Kinds = append(source.Kinds, kind.String())
	}
	network, err := node.Network(ctx)
	if err != nil {
		return nil, err
	}
	return newOwnList(node, source, before, p.Template.Item, network.Epochs), nil
}

// resultOf leaves out what the importer has counted about the ledger.
func (l *ownList) resultOf(read *ImportResult) ImportResult {
	result := ImportResult{Warnings: read.Warnings}
	result.Read, result.Rejected, result.Ended, result.Own = read.Read, read.Rejected, read.Ended, read.Own
	result.Accepted, result.Unchanged = len(l.recordTokens), read.Unchanged-len(l.recordTokens)
	result.AmbiguousCodes = read.AmbiguousCodes
	return result
}

// guardOwnListSize returns an error if the file looks truncated, or like another list.
func (p *ImportPlan) guardOwnListSize(list *ownList, read *ImportResult) error {
	if shrunk, ok := errors.AsType[*client.ShrunkError](read.HeldBack); ok {
		if !list.hasOlderKey() { // the importer takes each identifier of a record for a record
			shrunk.Waiting = list.countNewRecords()
		}
		return shrunk
	}
	uncarried := list.uncarriedEntries()
	mayBeDamaged := read.Own*2 < list.uncomparedEntries() || read.Own < uncarried && read.Rejected > 0
	if p.request.Sync && !p.request.Anyway && mayBeDamaged {
		return problem.Errorf("sync: the file has %d entries and would replace %d, so nothing was changed; check the file, or add --anyway", read.Own, uncarried)
	}
	return nil
}

// holdBackOwnList returns the reason why the earlier imports must stay, if the file wants some of their entries to end.
func (p *ImportPlan) holdBackOwnList(list *ownList, read *ImportResult) error {
	if read.HeldBack == nil && !p.request.Sync && read.Ended > 0 && read.Lifted+list.uncomparedEntries() > 0 {
		return problem.Errorf("delisted: entries that the file marks as delisted stay in force, because they are removed from an own list only when the list is replaced; import the whole list with --sync")
	}
	return read.HeldBack
}

// RequireRestorable returns an error if an undo could not bring back what an import has replaced. The node
// refuses such an undo too, but not in a dry run.
func RequireRestorable(ctx context.Context, node *client.Client, undone *apiv1.OwnList) error {
	isInForce := func(g *apiv1.OwnListGroup) bool { return g.ExpiresAtMs > wallclock.Now().UnixMilli() }
	for _, id := range undone.Replaces {
		groups, err := readGroups(ctx, node, id)
		hasExpired := len(groups) > 0 && !slices.ContainsFunc(groups, isInForce)
		switch {
		case status.Code(err) == codes.NotFound || err == nil && hasExpired:
			return listname.UnrestorableError(undone.Id, id)
		case err != nil:
			return err
		}
	}
	return nil
}
