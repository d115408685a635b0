package partners

// A cursor is the sequence number of a change to a hold (a payout stop) or warning. Each node
// numbers its changes independently, so a cursor is meaningless at any other node. Its low
// cursorNodeBits bits therefore identify the node. If a client switches to another node of the
// institution, that node notices the foreign cursor and starts from the beginning, so the client
// misses nothing.
const cursorNodeBits = 12

// cursorNodeTag returns the low bits that identify this node's cursors.
func (s *Service) cursorNodeTag() uint64 {
	return (uint64(s.ID[0])<<8 | uint64(s.ID[1])) % (1 << cursorNodeBits)
}

// cursorFor converts a position in this node's messages into a cursor for clients.
func (s *Service) cursorFor(position uint64) uint64 {
	return position<<cursorNodeBits | s.cursorNodeTag()
}

// positionOf is the inverse of cursorFor. It returns 0 for another node's cursor.
func (s *Service) positionOf(cursor uint64) uint64 {
	if cursor%(1<<cursorNodeBits) != s.cursorNodeTag() {
		return 0
	}
	position := cursor >> cursorNodeBits
	if position > s.messageStore.LastCursor() { // issued by another node with the same low bits
		return 0
	}
	return position
}
