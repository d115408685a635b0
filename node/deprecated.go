package node

import "time"

// This file keeps the names of earlier releases working.

// Deprecated: Use [PeerSurvey].
type Asked = PeerSurvey

// Deprecated: Use [AccessScope].
type Extent = AccessScope

// Deprecated: Use [AdvanceClock].
func SetAhead(faultControl string, duration time.Duration) error {
	return AdvanceClock(faultControl, duration)
}
