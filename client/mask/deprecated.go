package mask

// This file keeps the names of earlier releases working.

// Deprecated: Use [Match].
type Found = Match

// Deprecated: Use [MayContainNumber].
func Possible[T string | []byte](text T) bool { return MayContainNumber(text) }

// Deprecated: Use [IfPersonalNumber].
func Whole(text string) string { return IfPersonalNumber(text) }
