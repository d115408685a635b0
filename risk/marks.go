package risk

// Mark is a hash of a listing's token (hashed identifier), reporter and source. The mark stays in
// the ledger after the listing's content is destroyed; see cleared.go. Anybody who knows a token
// can compute its mark, and so find out whether the listing was about that token.
type Mark [16]byte

// MarkOf returns the mark for a token, reporter and source.
func MarkOf(token Token, reporter ID, origin Origin) Mark {
	return Mark(computeMark(token, reporter, origin))
}

// Marks returns the marks of the erased listings in this outcome. If there are several marks, their
// listings belong to the same [Case]. Except after an [Undo], the marks are in the order of
// [Case.Members].
func (o *Outcome) Marks() []Mark {
	// o.Left holds one block of remainsLength bytes per listing. Each block begins with the mark.
	marks := make([]Mark, len(o.Left)/remainsLength)
	for i := range marks {
		marks[i] = Mark([]byte(o.Left[i*remainsLength:][:len(Mark{})]))
	}
	return marks
}
