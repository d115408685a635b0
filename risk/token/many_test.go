package token

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/risk"
)

func TestLanesAgreeWithTheStandardLibraryAndKeepNoValue(t *testing.T) {
	secret := [32]byte{9, 31: 0xfe}
	l := NewHasher(NewKey(1, secret)).states.New().(*state).lanes
	if l == nil {
		t.Skip("this processor has no lanes")
	}
	for count := 1; count <= 2*laneCount+1; count++ {
		for firstLength := range maxShort + 1 {
			var got, want []risk.TokenLookup
			for i := range count {
				got = append(got, risk.TokenLookup{})
				value := l.add(got, risk.Kind(i), (firstLength+7*i)%(maxShort+1))
				for j := range value {
					value[j] = byte(count + 31*i + 101*j)
				}
				mac := hmac.New(sha256.New, secret[:])
				mac.Write(append([]byte{Version, byte(i), 0, byte(len(value))}, value...))
				want = append(want, risk.TokenLookup{Token: risk.Token(mac.Sum(nil))})
			}
			l.finish(got)
			if !slices.Equal(got, want) {
				t.Fatalf("%d values, the first of %d bytes: got %v, want %v", count, firstLength, got, want)
			}
			if l.blocks != (lanes{}).blocks || l.words != (laneWords{}) || l.single.block != (short{}).block {
				t.Fatalf("%d values: a buffer was not cleared", count)
			}
		}
	}
}

// Each line is read as every kind, under two keys.
func FuzzManyLookupsEqualSingleOnes(f *testing.F) {
	ring, err := NewKeyring(NewKey(1, [32]byte{1}), NewKey(2, [32]byte{2}))
	if err != nil {
		f.Fatal(err)
	}
	f.Add("0102/4111111111111111\n13912345678\n117.1.2.3\n\n6200000000000001")
	f.Add("First.Last+tag@GoogleMail.com\nhttps://WWW.example.com/a?b\n\"quoted\"\nname/Acme  Co., Ltd.")
	f.Add("123E4567-E89B-12D3-A456-426614174000\nAA-BB-CC-00-11-22\n2001:db8::1\nmailto:a@example.com")
	f.Add(strings.Repeat("z", maxShort) + "\n" + strings.Repeat("z", maxShort+1))
	inUse := ScopesInUse{ipv4: [1]uint64{1<<32 | 1<<24}, ipv6: [3]uint64{1 << 48, 1, 1}}
	inUse.Set(risk.Scope{Family: risk.FamilyDomain, Length: 2})
	f.Fuzz(func(t *testing.T, lines string) {
		var identifiers []Identifier
		for raw := range strings.SplitSeq(lines, "\n") {
			for _, kind := range risk.AllKinds() {
				identifiers = append(identifiers, Identifier{Kind: kind, Raw: raw})
			}
		}
		all := ring.AppendManyLookups(make([]risk.TokenLookup, 1), identifiers, inUse)
		for _, id := range identifiers {
			want, err := ring.AppendLookups(nil, id.Kind, id.Raw, inUse)
			if got := all[id.Start:id.End]; !slices.Equal(got, want) || fmt.Sprint(id.Err) != fmt.Sprint(err) {
				t.Errorf("%s %q: got %v, %v; want %v, %v", id.Kind, id.Raw, got, id.Err, want, err)
			}
		}
	})
}
