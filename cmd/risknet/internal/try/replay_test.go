package try

import (
	"maps"
	"testing"
)

func TestReplayAcceptsBothOrdersOfAColumnFlag(t *testing.T) {
	for _, flags := range [][]string{{"at=time", "label=fraud"}, {"time=at", "fraud=label"}} {
		if got, err := replayColumns(flags); err != nil || !maps.Equal(got, map[string]string{"time": "at", "fraud": "label"}) {
			t.Errorf("%q: %v, %v", flags, got, err)
		}
	}
}
