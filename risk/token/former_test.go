package token

import (
	"slices"
	"testing"

	"github.com/risknet/risknet/risk"
)

func keyOfEpoch(epoch risk.Epoch) Key { return NewKey(epoch, [32]byte{byte(epoch), 31: 7}) }

func ringOfEpochs(t *testing.T, codes *Codes, epochs ...risk.Epoch) *Keyring {
	t.Helper()
	var keys []Key
	for _, epoch := range epochs {
		keys = append(keys, keyOfEpoch(epoch))
	}
	ring, err := NewKeyring(keys...)
	if err != nil {
		t.Fatal(err)
	}
	return ring.ForProtocol(risk.ProtocolVersion).WithCodes(codes)
}

func merchantCodes(entries ...[]risk.InstitutionName) *Codes {
	directory := &risk.InstitutionCodes{}
	for _, names := range entries {
		directory.List = append(directory.List, risk.InstitutionCodeEntry{Kinds: 1 << risk.KindMerchant, Names: names})
	}
	return NewCodes(directory, 0)
}

func merchantSubject(t *testing.T, value string) Subject {
	t.Helper()
	s, err := Normalise(risk.KindMerchant, value)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestListingNamesEarlierTokensThatNoEarlierKeyCanCompute(t *testing.T) {
	codes := merchantCodes([]risk.InstitutionName{{Name: "0102"}, {Name: "ACME"}, {Name: "0301", IsAbsorbed: true}})
	ring := ringOfEpochs(t, codes, 2, 3).WithClosedKey(ringOfEpochs(t, codes, 1))
	former := ring.FormerTokens(merchantSubject(t, "acme/4711"), 3)
	converter := NewConverter(keyOfEpoch(1), keyOfEpoch(2), keyOfEpoch(3))
	for epoch := risk.Epoch(1); epoch <= 3; epoch++ {
		for value, want := range map[string]bool{"0102/4711": true, "0301/4711": true, "ACME/4711": false, "0301/4712": false} {
			token := NewHasher(keyOfEpoch(epoch)).Token(risk.KindMerchant, value)
			isNamed := slices.Contains(former, token)
			if isNamed && epoch < 3 {
				t.Errorf("the listing has the token of %s in epoch %d unencrypted", value, epoch)
			}
			for later, converted := range converter.Convert(epoch, token) {
				isNamed = isNamed || later == 3 && slices.Contains(former, converted)
			}
			isMeant := slices.ContainsFunc(former, func(f risk.Token) bool { return slices.Contains(slices.Collect(converter.Meanings(f)), token) })
			if isNamed != want || isMeant != want {
				t.Errorf("%s in epoch %d: named %t, meant %t; want %t", value, epoch, isNamed, isMeant, want)
			}
		}
	}
	for name, ring := range map[string]*Keyring{"protocol 13": ring.ForProtocol(13), "one key": ringOfEpochs(t, nil, 1)} {
		if got := ring.FormerTokens(merchantSubject(t, "0102/4711"), ring.Newest()); got != nil {
			t.Errorf("%s: got %d former tokens", name, len(got))
		}
	}
}

func TestLabelsAndPaddedCodesFindTheirMerchant(t *testing.T) {
	ring := ringOfEpochs(t, merchantCodes(
		[]risk.InstitutionName{{Name: "0102"}}, []risk.InstitutionName{{Name: "48021000"}},
		[]risk.InstitutionName{{Name: "77"}}, []risk.InstitutionName{{Name: "077"}},
	), 1)
	for _, c := range []struct {
		checked, listed string
		want            bool
	}{
		{"0102/880202 Lotus Tickets", "0102/880202", true},
		{"0102/880202 莲花票务", "0102/880202", true},
		{"0102/880202\u3000莲花票务", "0102/880202", true},
		{"0102/880202  (7-Eleven)", "0102/880202", true},
		{"102/880202 Lotus", "0102/880202", true},
		{"0102/880202 Lotus", "0102/880202 Lotus", true},
		{"0102/880202", "0102/880202 Lotus", false},
		{"0102/880202 01", "0102/880202", false},
		{"0102/880202 A", "0102/880202", false},
		{"0102/880 Lotus", "0102/880", false},
		{"ACQ-7/M 01", "ACQ-7/M", false},
		{"ACQ-7/M 01", "ACQ-7/M01", false},
		{"ACQ-7/M 01", "ACQ-7/M 01", true},
		{"00048021000/4711", "48021000/4711", true},
		{"48021000/4711", "00048021000/4711", true},
		{"48021000/04711", "48021000/4711", false},
		{"077/4711", "77/4711", false},
		{"0077/4711", "77/4711", false},
		{"0077/4711", "077/4711", false},
	} {
		lookups, err := ring.AppendLookups(nil, risk.KindMerchant, c.checked, ScopesInUse{})
		if got := slices.Contains(lookups, ring.ListSubject(merchantSubject(t, c.listed))); err != nil || got != c.want {
			t.Errorf("a check of %q finds %q: got %t (%v), want %t", c.checked, c.listed, got, err, c.want)
		}
	}
	// v0.10.0 does not resolve the padded code.
	padded := merchantSubject(t, "00048021000/4711")
	if got, want := ring.PlainTokens(padded), ringOfEpochs(t, nil, 1).ListingTokens(padded); !slices.Equal(got, want) {
		t.Errorf("got the plain tokens %v, want %v", got, want)
	}
}
