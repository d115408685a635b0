package decisions

import (
	"testing"

	"github.com/risknet/risknet/risk"
)

func TestIDContainsNodeAndTime(t *testing.T) {
	id, err := ParseID("0193f0e2a1b2deadbeef000000000007")
	if err != nil {
		t.Fatal(err)
	}
	if id.Time() != 0x0193f0e2a1b2 || id.Node() != NodeIDPrefixOf(risk.ID{0xde, 0xad, 0xbe, 0xef, 1}) || id.String() != "0193f0e2a1b2deadbeef000000000007" {
		t.Errorf("got unexpected time %x, node %x or text %s", id.Time(), id.Node(), id)
	}
	for _, text := range []string{"", "0193f0e2a1b2", "0193f0e2a1b2deadbeef00000000000x", "0193f0e2a1b2deadbeef00000000000700"} {
		if _, err := ParseID(text); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}

// A RecordingGap is a log record that counts the answers that could not be stored during a period.
func TestGapRoundTrip(t *testing.T) {
	want := RecordingGap{From: 1_790_000_000_000, To: 1_790_000_010_000, Count: 123_456}
	if got, isGap, err := ReadGap(want.append(nil)); got != want || !isGap || err != nil {
		t.Errorf("ReadGap = %+v, %v, %v; want the encoded gap", got, isGap, err)
	}
	if _, isGap, err := ReadGap(want.append(nil)[:5]); !isGap || err == nil {
		t.Error("an incomplete gap was accepted")
	}
}
