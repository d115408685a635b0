package loop

import (
	"math"
	"testing"
)

func FuzzTaggedCursorRisesAndFitsInJSON(f *testing.F) {
	f.Add("n1", uint32(0))
	f.Add("n2", uint32(math.MaxUint32))
	f.Fuzz(func(t *testing.T, sequence string, number uint32) {
		position := uint64(number)
		for _, tag := range []CursorTag{0, NewCursorTag(sequence)} {
			cursor := tag.Cursor(position)
			gotTag, gotPosition := SplitCursor(cursor)
			if gotTag != tag || gotPosition != position || cursor >= 1<<53 || tag.Cursor(position+1) <= cursor {
				t.Errorf("tag %d, position %d: got the cursor %d, which splits into %d and %d", tag, position, cursor, gotTag, gotPosition)
			}
		}
	})
}
