package apiv1

// KeptSince returns a text that says how far back the stored answers go. It is about the answers that
// the request selects. Answers with the advice "allow" are often removed earlier than the others,
// because there are so many. The text is empty if no answers were removed.
func (x *ListDecisionsResponse) KeptSince(formatTime func(millis int64) string) string {
	allowed, advised := x.AllowedFromMs, x.AdvisedFromMs
	switch {
	case allowed > 0 && advised > 0:
		return "answers of allow are kept since " + formatTime(allowed) + ", all others since " + formatTime(advised)
	case allowed > 0:
		return "answers of allow are kept since " + formatTime(allowed) + "; all others are still there"
	case advised > 0:
		return "answers above allow are kept since " + formatTime(advised)
	case x.KeptFromMs > 0: // only nodes of an earlier release have answered
		return "answers are kept since " + formatTime(x.KeptFromMs)
	}
	return ""
}
