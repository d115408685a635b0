package node

import (
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
	"github.com/risknet/risknet/store"
)

// Identifiers are hashed into tokens with a secret key, which changes with each epoch. During a
// check, the hub opens an epoch whose key this node lacks, and the payee is blacklisted with that
// key. The node cannot find this listing, so it must not answer from the new state.
func TestRunningCheckIsNotAnsweredWithoutATokenKey(t *testing.T) {
	t.Parallel()
	const phone = "+8613800138000"
	secret := [32]byte{2, 31: 9}
	ring, err := token.NewKeyring(token.NewKey(2, secret))
	if err != nil {
		t.Fatal(err)
	}
	listingToken, err := ring.TokenForListing(risk.KindPhone, phone)
	if err != nil {
		t.Fatal(err)
	}
	request := &apiv1.CheckRequest{Subjects: []*apiv1.Subject{{Kind: "phone", Role: "payee", Value: phone}}}
	for range 14 { // these domains are slow to normalize, which prolongs each check
		request.Subjects = append(request.Subjects, &apiv1.Subject{Kind: "domain", Value: strings.Repeat("ü.", 28) + "example"})
	}
	for range 20 {
		d := newTestNode(t)
		d.fatal = make(chan error, 1)
		content := risk.ListingBody{Token: listingToken.Token, Epoch: 2, Part: risk.CaseRoleSuspect, Action: risk.Deny, Purposes: risk.AllPurposes, Tier: 2}
		data, err := content.Encode()
		if err != nil {
			t.Fatal(err)
		}
		body := risk.NewBody(data)
		entries := []store.Entry{
			d.entry(d.hub, &risk.OpenEpoch{Epoch: 2, Commitment: risk.CommitEpochKey(secret)}, nil, nil),
			d.entry(d.acquirer, &risk.Listings{}, []risk.Item{{Op: risk.ItemPublish, Kind: risk.KindPhone, Code: 12, Level: 1, List: risk.ListBlack,
				Expiry: d.at.Add(24 * time.Hour).UnixMilli(), Origin: risk.Origin{Kind: risk.OriginOwn}, Commitment: body.Commit()}}, []risk.Body{body}),
		}
		service, initialSize := d.newChecks(), d.store.Head().Size
		checksStarted, done := make(chan struct{}, 1), make(chan struct{})
		go func() {
			defer close(done)
			for d.keys.Err() == nil {
				answer, err := service.Answer(t.Context(), request, d.creds.Identity)
				if err == nil && answer.Size > initialSize && !answer.Listed {
					t.Errorf("the payee is listed at ledger size %d, but the check missed the listing and advised %s", answer.Size, answer.Advice)
				}
				select {
				case checksStarted <- struct{}{}:
				default:
				}
			}
		}()
		<-checksStarted
		for _, a := range d.store.Apply(entries) {
			if a.Err != nil || a.Result.Refusal != nil {
				t.Fatal(a.Err, a.Result.Refusal)
			}
		}
		<-done
	}
}
