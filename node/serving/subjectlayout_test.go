package serving

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// A decoder that has cached earlier subjects must agree with a new decoder, even if the request
// differs from an earlier one in a single byte.
func TestCachedLayoutsDoNotChangeTheResult(t *testing.T) {
	newToken := func(scope *apiv1.Scope) *apiv1.AskedToken {
		return &apiv1.AskedToken{Scope: scope, Epoch: 1, Token: bytes.Repeat([]byte{7}, tokenBytes)}
	}
	original, err := (&apiv1.CheckRequest{Payment: &apiv1.Payment{TransactionId: "t1", Amount: 12_345, Currency: "CNY", Mcc: "5411", Phase: "in"}, Subjects: []*apiv1.Subject{
		{Kind: "account", Role: "payer", Tokens: []*apiv1.AskedToken{newToken(nil), newToken(nil)}},
		{Kind: "ip", Tokens: []*apiv1.AskedToken{newToken(&apiv1.Scope{Family: uint32(risk.FamilyIPv4), Length: 32}), newToken(&apiv1.Scope{Family: uint32(risk.FamilyIPv4), Length: 24})}},
		{Kind: "merchant", Role: "payee", Acquirer: "0102", Tokens: []*apiv1.AskedToken{newToken(nil)}},
		{Kind: "device", Value: "raw-identifier"},
	}}).MarshalVT()
	if err != nil {
		t.Fatal(err)
	}
	random := rand.New(rand.NewPCG(47, 4))
	var reused decodedRequest
	for range 20_000 {
		request := bytes.Clone(original)
		for range random.IntN(3) {
			request[random.IntN(len(request))] ^= 1 << random.IntN(8)
		}
		var fresh decodedRequest
		gotErr, wantErr := reused.decode(request), fresh.decode(request)
		if fmt.Sprint(gotErr) != fmt.Sprint(wantErr) || wantErr == nil && (!slices.Equal(reused.subjects, fresh.subjects) || !slices.Equal(reused.tokens, fresh.tokens)) {
			t.Fatalf("%x: got %+v and %v, want %+v and %v", request, reused.requestContent, gotErr, fresh.requestContent, wantErr)
		}
	}
	if reused.layouts[0].tokenCount == 0 || reused.layouts[1].tokenCount == 0 {
		t.Error("the subjects that have only tokens were not cached")
	}
	for _, layout := range reused.layouts {
		if bytes.Contains(layout.encoded[:], []byte("identifier")) {
			t.Error("a raw identifier was cached")
		}
	}
}
