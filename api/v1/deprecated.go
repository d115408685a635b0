package apiv1

// This file keeps the names of earlier releases working.

// Deprecated: Use [FormatMillis].
func Moment(millis int64) string { return FormatMillis(millis) }
