package node

import (
	"encoding/binary"
	"testing"

	"github.com/risknet/risknet/risk"
)

// BenchmarkDisputed is like [BenchmarkListed], but every listing has an open complaint.
func BenchmarkDisputed(b *testing.B) {
	node, firstListings := newNodeWithListings(b)
	empty := risk.NewBody(nil)
	for batch, first := range firstListings {
		params, items, bodies := &risk.Complain{}, []risk.Item{}, []risk.Body{}
		for i := range min(risk.MaxItems, benchListingCount-batch*risk.MaxItems) {
			id := risk.ID{1}
			binary.BigEndian.PutUint64(id[8:], uint64(batch*risk.MaxItems+i))
			params.Filings = append(params.Filings, risk.Filing{Listing: risk.ListingID{Leaf: first.Leaf, Item: uint16(i)}, Complaint: id, Ground: risk.WrongFacts})
			items, bodies = append(items, risk.Item{Op: risk.ItemSealedText, Commitment: empty.Commit()}), append(bodies, empty)
		}
		node.applyCommand(node.hub, params, items, bodies)
	}
	node.restoreFromBackup(b)
	listed, unlisted := node.listedBatches(), node.unlistedBatches(false) // false: send hashed identifiers
	b.Run("hit", func(b *testing.B) { node.answerBatches(b, listed) })
	b.Run("clean", func(b *testing.B) { node.answerBatches(b, unlisted) })
}
