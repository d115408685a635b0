package client

import (
	"errors"
	"io"
	"slices"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestChangeBetweenPagesIsNotSkipped(t *testing.T) {
	pages := map[uint64][]*apiv1.Hold{
		0: {{Id: "a", Cursor: 1}, {Id: "b", Cursor: 2}},
		2: {{Id: "a", Cursor: 3}, {Id: "c", Cursor: 4}},
	}
	fetch := func(after uint64) ([]*apiv1.Hold, bool, error) {
		if pages[after] == nil {
			return nil, false, io.EOF
		}
		return pages[after], true, nil
	}
	var got []uint64
	err := visitChanges(0, fetch, func(h *apiv1.Hold) error {
		got = append(got, h.Cursor)
		return nil
	})
	if want := []uint64{2, 3, 4}; !slices.Equal(got, want) || !errors.Is(err, io.EOF) {
		t.Errorf("got %v and %v, want %v and the error of the last page", got, err, want)
	}
}
