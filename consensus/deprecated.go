package consensus

// This file keeps the names of earlier releases working.

// Deprecated: Use [LogSummary].
type Held = LogSummary

// Deprecated: Use [LastEntry].
type Reach = LastEntry

// Deprecated: Use [PeerProgress].
type Seen = PeerProgress

// Deprecated: Use [PreviewRecovery].
func Foresee(dir string, at Position) (Prospect, error) { return PreviewRecovery(dir, at) }

// Deprecated: Use [InspectFirstAndLast].
func Glance(dir string) (held LogSummary, err error) { return InspectFirstAndLast(dir) }
