package audit

import (
	"context"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// An auditor can repeat a past payment check by applying a prefix of the ledger to a replica.
// However, the ledger holds only a hash of each listing's body. The body contains the token (the
// hashed identifier), and may have been destroyed since, for example because the report was false.
// A listing without its body is "lost": the replica cannot find it, so the repeated check could be
// wrong.
//
// A command that destroys a body records a hash of the token, called a [risk.Mark], in the ledger.
// This file uses the marks to determine whether a lost listing concerned the payment.

// trackedListing is a listing that was in force at the time of the original check. The body that it had
// then is gone.
type trackedListing struct {
	LostListing
	subjectKind

	reporter         risk.ID
	origin           risk.Origin
	members          []risk.CaseMember // listings from the same report (case)
	membersMayDiffer bool              // the case may have different members now

	hasTokenOrMark bool
	revision       risk.ItemID // the last revision after the check, or zero
	commitment     risk.Hash   // hash of that revision's body
}

// subjectKind is the kind and scope of a listing's identifier. Both are public in the ledger.
type subjectKind struct {
	kind  risk.Kind
	scope risk.Scope
}

// source says who reported a listing, and where the reporter got the information. A mark is
// computed from the token and the source.
type source struct {
	reporter risk.ID
	origin   risk.Origin
}

// lostListings indexes the lost listings by token and by mark.
type lostListings struct {
	all          map[risk.ListingID]*trackedListing
	marks        map[risk.Mark][]*trackedListing  // listings for which only the mark is known
	sources      map[source]bool                  // sources of the listings in marks
	tokens       map[risk.Token][]*trackedListing // listings whose token is known
	unidentified map[subjectKind]int              // counts of records with neither token nor mark
}

// findLost collects the listings that were in force at the given time and have since lost their
// bodies. It returns nil if no bodies are missing.
func (r *Replica) findLost(ctx context.Context, at int64) (*lostListings, error) {
	if r.Missing == 0 {
		return nil, nil
	}
	lost, err := findLostInStore(ctx, r.store, at)
	if err != nil {
		return nil, err
	}
	if from := r.Head().Size; from < r.verifiedCheckpoint.Size && len(lost.all) > 0 {
		err := r.log.Leaves(ctx, from, r.verifiedCheckpoint.Size, func(first uint64, leaves [][]byte) error {
			if err := r.log.verifyLeaves(ctx, r.verifiedCheckpoint, first, leaves); err != nil {
				return err
			}
			return lost.readLeaves(first, leaves)
		})
		if err != nil {
			return nil, err
		}
	}
	return lost, lost.resolveTokens(ctx, r.log.Bodies)
}

// findLostInStore finds the lost listings in a replica's store. The caller must then pass the
// ledger's remaining leaves to readLeaves, and call resolveTokens.
func findLostInStore(ctx context.Context, st *store.Store, at int64) (*lostListings, error) {
	lost := &lostListings{all: map[risk.ListingID]*trackedListing{}, marks: map[risk.Mark][]*trackedListing{}, sources: map[source]bool{},
		tokens: map[risk.Token][]*trackedListing{}, unidentified: map[subjectKind]int{}}
	if err := st.VisitListingsWithoutBody(ctx, at, lost.addListing); err != nil {
		return nil, err
	}
	// A protection is an allowlist entry. If its body is lost, it can change the answer too.
	protections, err := st.ProtectionsWithoutBody(at)
	for _, p := range protections {
		lost.unidentified[subjectKind{p.Kind, p.Scope}]++
	}
	return lost, err
}

// resolveTokens recovers tokens from revisions, and then counts the listings whose token is still unknown.
// readBodies returns the surviving bodies of a leaf.
func (lost *lostListings) resolveTokens(ctx context.Context, readBodies func(ctx context.Context, leaf uint64) ([]risk.Body, error)) error {
	if err := lost.readRevisions(ctx, readBodies); err != nil {
		return err
	}
	for _, l := range lost.all {
		if !l.hasTokenOrMark {
			lost.unidentified[l.subjectKind]++
		}
	}
	lost.all = nil
	return nil
}

func (lost *lostListings) addListing(l *risk.Listing, body risk.Body) error {
	entry := &trackedListing{LostListing: LostListing{Listing: l.ID, Cause: LossUnexplained}, subjectKind: subjectKind{l.Item.Kind, l.Item.Scope}, reporter: l.Reporter, origin: l.Item.Origin}
	if l.Case != nil {
		entry.members = l.Case.Members
	}
	lost.all[l.ID] = entry
	if body.Erased() {
		return nil
	}
	return lost.addToken(entry, body)
}

func (lost *lostListings) addToken(l *trackedListing, body risk.Body) error {
	content, err := risk.DecodeListingBody(body.Data)
	if err != nil {
		return err
	}
	l.hasTokenOrMark = true
	lost.tokens[content.Token] = append(lost.tokens[content.Token], l)
	return nil
}

// readLeaves scans later leaves for commands that revised the lost listings or destroyed their
// bodies.
func (lost *lostListings) readLeaves(first uint64, leaves [][]byte) error {
	for i, data := range leaves {
		index := first + uint64(i)
		leaf, command, err := readLeaf(index, data)
		if err != nil {
			return err
		}
		for item := range leaf.Outcomes {
			outcome := &leaf.Outcomes[item]
			if outcome.Status == risk.Revised || outcome.Status == risk.WasRenewed {
				lost.recordRevision(outcome.Target, risk.ItemID{Leaf: index, Item: uint16(item)}, &command.Items[item], leaf.At)
			} else if target := lost.all[outcome.Target]; target != nil {
				lost.recordDestroyed(target, outcome, command.Params, LostListing{At: time.UnixMilli(leaf.At), Leaf: index})
			}
		}
	}
	return nil
}

// recordDestroyed stores a command's marks for target and for the other listings of
// its case.
//
// The ledger does not say which mark belongs to which listing, so every listing gets all the marks.
// lostListings.find can still tell the listings apart, because each has a different kind.
//
// If the case was revised, the marks may belong to new members. Then only target gets them.
func (lost *lostListings) recordDestroyed(target *trackedListing, outcome *risk.Outcome, params risk.Params, loss LostListing) {
	undo, _ := params.(*risk.Undo)
	marks := outcome.Marks()
	if len(marks) == 0 && outcome.Status != risk.StatusRestored {
		return // this command destroyed no body
	}
	affected := []*trackedListing{target}
	for _, m := range target.members {
		if other := lost.all[m.Listing]; other != nil && other != target && !target.membersMayDiffer && (undo != nil || len(marks) == len(target.members)) {
			affected = append(affected, other)
		}
	}
	for _, l := range affected {
		l.At, l.Leaf = loss.At, loss.Leaf
		switch _, erased := params.(*risk.Erase); {
		case undo != nil && (l.Listing.Leaf < undo.From || l.Listing.Leaf >= undo.To):
			l.Cause = LossByRestore // only a revision was undone; the token may still exist
			continue
		case undo != nil:
			l.Cause = LossByUndo
		case erased:
			l.Cause = LossByErasure
		default:
			l.Cause = LossByLift
		}
		lost.addMarks(l, marks)
	}
}

func (lost *lostListings) addMarks(l *trackedListing, marks []risk.Mark) {
	if l.hasTokenOrMark {
		return
	}
	l.hasTokenOrMark = true
	reportSource := source{l.reporter, l.origin}
	if reportSource.origin.Kind == risk.OriginOwn {
		reportSource.origin.Ref = risk.ID{} // marks ignore the reference for this kind of origin
	}
	lost.sources[reportSource] = true
	for _, mark := range marks {
		lost.marks[mark] = append(lost.marks[mark], l)
	}
}

// recordRevision records that a later item revised a listing. The revision's body contains the same
// token.
func (lost *lostListings) recordRevision(id risk.ListingID, revision risk.ItemID, item *risk.Item, at int64) {
	l := lost.all[id]
	if l == nil {
		return
	}
	l.revision, l.commitment = revision, item.Commitment
	if item.Op == risk.ItemPublish {
		l.origin = item.Origin // up to protocol 2, a revision could change the origin
	}
	for _, m := range append([]risk.CaseMember{{Listing: id}}, l.members...) {
		if entry := lost.all[m.Listing]; entry != nil {
			entry.membersMayDiffer = true
			if entry.At.IsZero() {
				entry.Cause, entry.At, entry.Leaf = LossByRevision, time.UnixMilli(at), revision.Leaf
			}
		}
	}
}

// readRevisions reads the tokens of revised listings from the bodies of their revisions, if those
// still exist.
func (lost *lostListings) readRevisions(ctx context.Context, readBodies func(ctx context.Context, leaf uint64) ([]risk.Body, error)) error {
	byLeaf := map[uint64][]*trackedListing{}
	for _, l := range lost.all {
		if !l.hasTokenOrMark && l.revision != (risk.ItemID{}) {
			byLeaf[l.revision.Leaf] = append(byLeaf[l.revision.Leaf], l)
		}
	}
	var mu sync.Mutex
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxParallelFetches)
	for leaf, revised := range byLeaf {
		group.Go(func() error {
			bodies, err := readBodies(ctx, leaf)
			if err != nil {
				return err
			}
			mu.Lock()
			defer mu.Unlock()
			return lost.addRevisions(revised, bodies)
		})
	}
	return group.Wait()
}

func (lost *lostListings) addRevisions(revised []*trackedListing, bodies []risk.Body) error {
	for _, l := range revised {
		if int(l.revision.Item) >= len(bodies) || bodies[l.revision.Item].Erased() {
			continue
		}
		body := bodies[l.revision.Item]
		if body.Commit() != l.commitment {
			return newBadLeaf(l.revision.Leaf, i18n.Textf("the text that the node returned differs from the signed text"))
		}
		if err := lost.addToken(l, body); err != nil {
			return err
		}
	}
	return nil
}

// find returns the lost listings for a token.
func (lost *lostListings) find(kind subjectKind, token risk.Token) (found []*trackedListing) {
	found = slices.Clone(lost.tokens[token])
	for s := range lost.sources {
		found = append(found, lost.marks[risk.MarkOf(token, s.reporter, s.origin)]...)
	}
	return slices.DeleteFunc(found, func(l *trackedListing) bool { return l.subjectKind != kind })
}
