package sealed

// This file keeps the names of earlier releases working.

// Deprecated: Use [ErrNoMatchingKey].
var ErrNotForYou = ErrNoMatchingKey
