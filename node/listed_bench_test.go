package node

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

const benchListingCount = 100_000

func benchPhone(i int) string { return fmt.Sprintf("+86138%08d", i) }

// newNodeWithListings returns a node with benchListingCount blacklisted phone numbers, and the id
// of the first listing of each command. Every command except the last contains risk.MaxItems
// listings.
func newNodeWithListings(b *testing.B) (node *testNode, firstListings []risk.ListingID) {
	node = newTestNode(b)
	for i := 0; i < benchListingCount; i += risk.MaxItems {
		var phones []string
		for j := i; j < min(i+risk.MaxItems, benchListingCount); j++ {
			phones = append(phones, benchPhone(j))
		}
		// The acquirer reports the phone numbers. The 2 is the risk level.
		firstListings = append(firstListings, node.addListings(node.acquirer, 2, phones...))
	}
	return node, firstListings
}

// restoreFromBackup rewrites the node's data into new files, so that results do not depend on the
// state of badger's compaction.
func (node *testNode) restoreFromBackup(b *testing.B) {
	file, err := os.Create(filepath.Join(b.TempDir(), "backup"))
	if err == nil {
		defer file.Close()
		_, err = node.store.WriteArchive(b.Context(), file)
	}
	if err == nil {
		_, err = file.Seek(0, io.SeekStart)
	}
	node.closeState()
	state := filepath.Join(node.cfg.Data, "state")
	if err == nil {
		err = os.RemoveAll(state)
	}
	if err == nil {
		_, err = store.ReadArchive(state, file, store.Options{Logger: node.log})
	}
	if err != nil {
		b.Fatal(err)
	}
	node.openState()
	if err := node.checker.Rebuild(b.Context()); err != nil {
		b.Fatal(err)
	}
	node.checker.MarkViewComplete(node.at)
}

// listedBatches returns encoded batches of checks, each for a blacklisted phone number.
func (node *testNode) listedBatches() (batches [][]byte) {
	keys := node.keys.Current()
	for batch := range 32 {
		req := &apiv1.CheckBatchRequest{}
		for i := range benchBatch {
			tokens, err := keys.Ring.AppendLookups(nil, risk.KindPhone, benchPhone((batch*benchBatch+i)*47), keys.Scopes)
			if err != nil {
				node.t.Fatal(err)
			}
			subject := &apiv1.Subject{Kind: "phone", Role: "payee"}
			for _, lookup := range tokens {
				subject.Tokens = append(subject.Tokens, &apiv1.AskedToken{Scope: wire.Scope(lookup.Scope), Epoch: uint32(lookup.Epoch), Token: lookup.Token[:]})
			}
			req.Checks = append(req.Checks, &apiv1.CheckRequest{ScopesVersion: keys.ScopesVersion, Subjects: []*apiv1.Subject{subject},
				Payment: &apiv1.Payment{Amount: int64(i) * 17, Currency: "CNY", Phase: "in"}})
		}
		data, err := req.MarshalVT()
		if err != nil {
			node.t.Fatal(err)
		}
		batches = append(batches, data)
	}
	return batches
}

// answerBatches measures how fast the node answers batches, without recording them.
func (node *testNode) answerBatches(b *testing.B, batches [][]byte) {
	node.features.answers.Recorder = nil
	service, response, caller := node.newChecks(), &wire.RawResponse{}, identity.Identity{Institution: "member", Role: identity.RoleHub}
	b.ReportAllocs()
	b.ResetTimer()
	for i := 0; i < b.N; i += benchBatch {
		if _, err := service.Batch(b.Context(), batches[i/benchBatch%len(batches)], caller, response); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkListed measures checks of blacklisted phone numbers ("hit") and of unlisted subjects
// ("clean").
func BenchmarkListed(b *testing.B) {
	node, _ := newNodeWithListings(b)
	node.restoreFromBackup(b)
	listed, unlisted := node.listedBatches(), node.unlistedBatches(false) // false: send hashed identifiers
	b.Run("hit", func(b *testing.B) { node.answerBatches(b, listed) })
	b.Run("clean", func(b *testing.B) { node.answerBatches(b, unlisted) })
}
