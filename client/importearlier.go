package client

import (
	"context"
	"math/bits"
	"slices"
	"time"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// Before protocol 9, the undo range of a repeated import does not include the interrupted run before it.
// The ledger does not mark the end of an import, so an interrupted run looks like a completed import of
// a shorter file. Only the user can tell them apart, so earlier imports are offered separately.

type itemBits [(risk.MaxItems + 63) / 64]uint64

// listingSet is a set of listings, with one bit per item of a leaf.
type listingSet struct {
	itemsByLeaf map[uint64]*itemBits
}

func (s *listingSet) contains(id risk.ListingID) bool {
	items := s.itemsByLeaf[id.Leaf]
	return items != nil && int(id.Item) < risk.MaxItems && items[id.Item/64]&(1<<(id.Item%64)) != 0
}

// recordExisting records that a record matched an existing listing.
func (r *ImportResult) recordExisting(id risk.ListingID) {
	if int(id.Item) >= risk.MaxItems {
		return
	}
	if r.existing == nil {
		r.existing = &listingSet{map[uint64]*itemBits{}}
	}
	items := r.existing.itemsByLeaf[id.Leaf]
	if items == nil {
		items = new(itemBits)
		r.existing.itemsByLeaf[id.Leaf] = items
	}
	items[id.Item/64] |= 1 << (id.Item % 64)
}

// ListedBefore returns the number of the file's listings that existed before this run. An undo of
// the run does not end them. A case counts once. The number is zero unless CanUndo is set.
func (r *ImportResult) ListedBefore() (n int) {
	if !r.CanUndo || r.existing == nil {
		return 0
	}
	for leaf, items := range r.existing.itemsByLeaf {
		if leaf >= r.From { // the file repeats one of its own records
			continue
		}
		for _, word := range items {
			n += bits.OnesCount64(word)
		}
	}
	return n
}

// EarlierImports returns the reporter's imports since a time that created or revised listings counted
// by [ImportResult.ListedBefore], newest first. ChangedReports counts only those listings. Any of
// these imports may have been an interrupted run of the same file.
func (c *Client) EarlierImports(ctx context.Context, reporter risk.ID, r *ImportResult, since time.Time) ([]*ImportSummary, error) {
	if r.ListedBefore() == 0 {
		return nil, nil
	}
	request := &apiv1.ListChangesRequest{Reporter: reporter.String(), To: r.From, SinceMs: since.UnixMilli()}
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) ([]*ImportSummary, error) {
		collector := newChangeCollector(UndoRange{Reporter: reporter, To: r.From})
		stream, err := apiv1.NewRegistryClient(conn).ListChanges(ctx, request)
		for err == nil {
			var message *apiv1.ListChangesResponse
			if message, err = stream.Recv(); err == nil {
				err = collector.countListingsIn(r.existing, message)
			}
		}
		if !isEOF(err) {
			return nil, err
		}
		imports := slices.DeleteFunc(collector.allImports, func(s *ImportSummary) bool { return s.ChangedReports == 0 })
		slices.Reverse(imports)
		return imports, nil
	})
}

// countListingsIn assigns a command to its import, and counts its changes of the listings in set.
func (c *changeCollector) countListingsIn(set *listingSet, message *apiv1.ListChangesResponse) error {
	if err := c.assignToImport(message); err != nil || c.current == nil {
		return err
	}
	for _, change := range message.Changes {
		id, err := risk.ParseItemID(change.Listing)
		if err != nil {
			return err
		}
		if change.Change != risk.Lifted.String() && set.contains(id) {
			c.current.ChangedReports++
		}
	}
	return nil
}
