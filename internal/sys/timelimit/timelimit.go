// Package timelimit lets tests with real nodes extend the short limits for reaching a node. These
// limits make failover fast, but a busy test machine exceeds them although no node has failed.
package timelimit

import "time"

var minimum time.Duration

// Of returns the limit unchanged, unless a test has called [Extend].
func Of(limit time.Duration) time.Duration { return max(limit, minimum) }

// Extend raises the limits to a minute in this process. Call it only from TestMain.
func Extend() { minimum = time.Minute }
