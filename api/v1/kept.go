package apiv1

// KeptSince returns a sentence that says since when the matching decisions have been stored.
// Decisions with the advice "allow" are so numerous that they are often removed earlier than the
// others. The result is empty if nothing was removed.
func (x *ListDecisionsResponse) KeptSince(formatTime func(millis int64) string) string {
	// AdvisedFromMs covers every advice except "allow".
	allowFromMs, othersFromMs := x.AllowedFromMs, x.AdvisedFromMs
	switch {
	case allowFromMs > 0 && othersFromMs > 0:
		return "answers of allow are kept since " + formatTime(allowFromMs) + ", all others since " + formatTime(othersFromMs)
	case allowFromMs > 0:
		return "answers of allow are kept since " + formatTime(allowFromMs) + "; all others are still there"
	case othersFromMs > 0:
		return "answers other than allow are kept since " + formatTime(othersFromMs)
	case x.KeptFromMs > 0: // only nodes of an earlier release responded
		return "answers are kept since " + formatTime(x.KeptFromMs)
	}
	return ""
}
