package inbox

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/risk"
)

// In a [Box], an entry's cursor is a plain position, which means nothing at another node. The API
// tags it, so that a client that fails over reads the entries again instead of skipping some.

// cursorTag returns the tag of this node's cursors. It changes with a rebuild or a loss of own data,
// because the positions may then start again.
func (k *Keeper) cursorTag() loop.CursorTag {
	if k.checker.Load().Protocol() < risk.FirstProtocolWithDuties {
		return 0 // the cursors that users have saved there have no tag
	}
	generation := ""
	if k.OwnData != nil {
		generation = k.OwnData.Generation
	}
	return loop.NewCursorTag(fmt.Sprintf("%s %d %s", k.ID, k.Life, generation))
}

// positionOf returns the position of a client's cursor, or 0 if this inbox has not issued the cursor.
func (k *Keeper) positionOf(cursor uint64) uint64 {
	tag, position := loop.SplitCursor(cursor)
	if tag != k.cursorTag() || !k.hasReached(position) {
		return 0
	}
	return position
}

func (b *Box) hasReached(position uint64) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return position <= b.lastPosition
}

// withCursorTag returns a copy of an entry for a client.
func withCursorTag(e *apiv1.InboxEntry, tag loop.CursorTag) *apiv1.InboxEntry {
	if e == nil {
		return nil
	}
	e = proto.CloneOf(e)
	e.Cursor = tag.Cursor(e.Cursor)
	return e
}
