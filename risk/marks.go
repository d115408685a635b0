package risk

// Mark is a hash of a listing's token (its hashed identifier), reporter and source. The mark stays
// in the ledger after the listing's text and token are destroyed; see cleared.go. Anybody who knows
// a token can compute its mark, and so find out whether the listing was about that token.
type Mark [16]byte

// MarkOf returns the mark for a token, reporter and source.
func MarkOf(token Token, reporter ID, origin Origin) Mark {
	return Mark(computeMark(token, reporter, origin))
}

// Marks returns the marks of the listings whose text this outcome's item destroyed. If there are
// several marks, they belong to one case. Unless the item is an undo, they are in the order of
// [Case.Members].
func (o *Outcome) Marks() []Mark {
	marks := make([]Mark, len(o.Left)/remainsBytes)
	for i := range marks {
		marks[i] = Mark([]byte(o.Left[i*remainsBytes:][:len(Mark{})]))
	}
	return marks
}
