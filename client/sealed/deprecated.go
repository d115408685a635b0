package sealed

// This file keeps the names of earlier releases working.

// Deprecated: Use [ErrNoMatchingKey].
var ErrNotForYou = ErrNoMatchingKey

// Deprecated: Use [SealLongText].
func SealLetter(text []byte, readers ...[]byte) ([]byte, error) {
	return SealLongText(text, readers...)
}
