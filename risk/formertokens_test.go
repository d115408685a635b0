package risk

import (
	"reflect"
	"strings"
	"testing"
)

func bodyWithFormerTokens(count int) *ListingBody {
	body := &ListingBody{Token: Token{1}, Epoch: 2, Part: CaseRoleSuspect, Action: Deny, Purposes: AllPurposes}
	for i := range count {
		body.FormerTokens, body.SinceLeaf = append(body.FormerTokens, Token{2, byte(i)}), 41
	}
	return body
}

func TestFormerTokensSurviveEncodingAndNeedNoRoom(t *testing.T) {
	for _, plain := range []Token{{}, {3}} {
		body := bodyWithFormerTokens(0)
		body.PlainToken, body.Exit.How = plain, strings.Repeat("a", min(MaxTextBytes, MaxBodyBytes/2))
		data, _ := body.Encode()
		body.Note = strings.Repeat("b", min(MaxTextBytes, MaxBodyBytes-len(data)))
		before, err := body.Encode()
		if err != nil {
			t.Fatal(err)
		}
		body.FormerTokens, body.SinceLeaf = bodyWithFormerTokens(MaxFormerTokens).FormerTokens, 41
		if data, err = body.Encode(); err != nil {
			t.Fatal(err)
		}
		if decoded, err := DecodeListingBody(data); err != nil || !reflect.DeepEqual(decoded, body) {
			t.Errorf("got %+v, %v", decoded, err)
		}
		if got := (&Body{Data: data}).OtherTokens(); !reflect.DeepEqual(got, body.OtherTokens()) {
			t.Errorf("got the other tokens %v", got)
		}
		if item := (&Item{}); !sameContent(item, before, item, data) || !sameContent(item, data, item, before) {
			t.Error("former tokens alone revise a listing")
		}
	}
}

func TestInvalidFormerTokensAreRefused(t *testing.T) {
	for name, token := range map[string]Token{"zero": {}, "the token": {1}, "repeated": {2, 0}, "one too many": {9}} {
		body := bodyWithFormerTokens(1)
		if name == "one too many" {
			body = bodyWithFormerTokens(MaxFormerTokens)
		}
		body.FormerTokens = append(body.FormerTokens, token)
		if _, err := body.Encode(); err == nil {
			t.Errorf("%s: the body was accepted", name)
		}
	}
}

func TestProtocol13RefusesFormerTokensAndAbsorbedCodes(t *testing.T) {
	data, _ := bodyWithFormerTokens(1).Encode()
	change := InstitutionCodes{Version: 1, List: []InstitutionCodeEntry{{Kinds: 1 << KindMerchant, Names: []InstitutionName{{Name: "0102"}, {Name: "0301", IsAbsorbed: true}}}}}
	var decoded InstitutionCodes
	if decoded.read(readerOf("record", change.appendTo(nil))); !reflect.DeepEqual(decoded, change) {
		t.Fatalf("got %+v", decoded)
	}
	for protocol, isAccepted := range map[uint32]bool{13: false, 14: true} {
		bodyErr := (&stateMachine{net: &Network{Protocol: protocol}}).validatePlainToken(Scope{}, NewBody(data))
		if _, err := new(InstitutionCodes).applyChange(&change, protocol); (err == nil) != isAccepted || (bodyErr == nil) != isAccepted {
			t.Errorf("protocol %d: got %v and %v", protocol, bodyErr, err)
		}
	}
}
