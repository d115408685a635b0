//go:build guides

package privacy

import (
	"context"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/access/keyfile"
	"github.com/risknet/risknet/risk"
)

const (
	rawReference    = "卡号6225884278343796"
	maskedReference = "卡号62************96"
)

// olderAuthor sends reports as v0.5.0 does, with the reference unmasked.
type olderAuthor struct {
	*client.Author
	reference string
}

func (a olderAuthor) Do(ctx context.Context, params risk.Params, items []risk.Item, bodies []risk.Body) (*apiv1.Receipt, error) {
	for i := range bodies {
		content := must(risk.DecodeListingBody(bodies[i].Data))
		content.Reference = a.reference
		bodies[i] = risk.NewBody(must(content.Encode()))
		items[i].Commitment = bodies[i].Commit()
	}
	now := time.Now()
	header := must((&risk.Command{
		Network: a.Network, Author: a.Reporter, Time: now.UnixMilli(), NotAfter: now.Add(15 * time.Minute).UnixMilli(),
		Params: params, Items: items, Signers: []risk.Signer{{Reporter: a.Reporter, Key: a.KeyIDs()[0], Algorithm: risk.Ed25519}},
	}).Encode())
	signed := &risk.Signed{Header: header, Bodies: bodies}
	signed.Signatures = append(signed.Signatures, must(keyfile.Sign(a.Keys[0], risk.SigningBytes(header))))
	return a.Send(ctx, signed)
}

func TestMaskingAReferenceIsNoNewEvidence(t *testing.T) {
	n := start(t)
	author := n.author("member-1")
	same := func(r *client.Report) { r.Body.Reference = rawReference }
	wantReference := func(merchant, want string) {
		t.Helper()
		var got []string
		for _, l := range must(n.clients["member-1"].Listings(n.ctx, risk.KindMerchant, merchant, 0)) {
			if l.EndedAtMs == 0 {
				got = append(got, l.Reference)
			}
		}
		if len(got) != 1 || got[0] != want {
			t.Errorf("%s has the references %q, want %q", merchant, got, want)
		}
	}
	for _, merchant := range []string{"0102/1", "0102/2", "0102/3"} {
		n.report("member-1", olderAuthor{author, rawReference}, merchant, same)
		wantReference(merchant, rawReference)
	}
	n.lift("0102/1", risk.LiftWrongReport, "")
	n.lift("0102/2", risk.LiftWrongReport, "")

	if reason := n.report("member-1", author, "0102/1", same); !strings.HasPrefix(reason, "cleared: ") {
		t.Errorf("the same report of a cleared merchant got %q, want a rejection", reason)
	}
	n.report("member-1", author, "0102/1", func(r *client.Report) { r.Body.Reference = "2026/13800138000" })
	wantReference("0102/1", "2026/13800138000")

	later := func(r *client.Report) {
		same(r)
		r.Body.OccurredFrom = time.Now().Add(-time.Hour).UnixMilli()
		r.Body.OccurredTo = r.Body.OccurredFrom
	}
	n.report("member-1", author, "0102/2", later)
	wantReference("0102/2", "")
	n.report("member-1", author, "0102/2", later)
	wantReference("0102/2", maskedReference)

	n.report("member-1", author, "0102/3", same)
	wantReference("0102/3", maskedReference)
}

func TestMaskingTheIdentifierInAReferenceIsNoNewEvidence(t *testing.T) {
	const merchant, reference = "0102/990051", "AJ-990051"
	n := start(t)
	author := n.author("member-1")
	same := func(r *client.Report) { r.Body.Reference = reference }
	n.report("member-1", olderAuthor{author, reference}, merchant, same)
	n.lift(merchant, risk.LiftWrongReport, "")
	if reason := n.report("member-1", author, merchant, same); !strings.HasPrefix(reason, "cleared: ") {
		t.Errorf("the same report of a cleared merchant got %q, want a rejection", reason)
	}
	n.report("member-1", author, "0103/990051", same)
	if got := must(n.clients["member-1"].Listings(n.ctx, risk.KindMerchant, "0103/990051", 0))[0].Reference; got != "AJ-***" {
		t.Errorf("a new listing has the reference %q", got)
	}
}
