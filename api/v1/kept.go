package apiv1

// KeptSince returns a sentence that describes how far back the stored decisions go.
// Decisions with the advice "allow" are so numerous that they are often removed earlier than the
// others. The result is empty if nothing was removed.
func (x *ListDecisionsResponse) KeptSince(formatTime func(millis int64) string) string {
	allowFromMs, othersFromMs := x.AllowedFromMs, x.AdvisedFromMs
	switch {
	case allowFromMs > 0 && othersFromMs > 0:
		return "stored allow decisions go back to " + formatTime(allowFromMs) + ", and all other decisions to " + formatTime(othersFromMs)
	case allowFromMs > 0:
		return "stored allow decisions go back to " + formatTime(allowFromMs) + "; no other decisions have been removed"
	case othersFromMs > 0:
		return "stored decisions other than allow go back to " + formatTime(othersFromMs)
	}
	return ""
}
