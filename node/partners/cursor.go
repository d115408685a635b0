package partners

// A cursor is the sequence number of a change to a hold or warning. Each node numbers its changes independently, so
// the low cursorNodeBits bits identify the node. A client that switches to another node of the institution then
// starts from the beginning and misses nothing.
const cursorNodeBits = 12

// cursorNode returns the low bits of all cursors of this node.
func (s *Service) cursorNode() uint64 {
	return (uint64(s.ID[0])<<8 | uint64(s.ID[1])) % (1 << cursorNodeBits)
}

// cursorFor returns the cursor that programs get for a position in this node's messages.
func (s *Service) cursorFor(position uint64) uint64 { return position<<cursorNodeBits | s.cursorNode() }

// positionOf returns the position for a program's cursor, or 0 for a cursor of another node.
func (s *Service) positionOf(cursor uint64) uint64 {
	if cursor%(1<<cursorNodeBits) != s.cursorNode() {
		return 0
	}
	position := cursor >> cursorNodeBits
	if position > s.box.LastCursor() { // a cursor of another node with the same low bits
		return 0
	}
	return position
}
