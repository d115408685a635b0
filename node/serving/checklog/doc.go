// Package checklog has the records of checks and outcomes. It finds checks by their tokens, for look-back alerts
// and for the comparison before an import.
//
// A node records each check once, in the logs of package decisions. If the journal wants the check, its tokens are
// further keys of the log's index. The journal wants no checks of guests, and no records of earlier releases,
// which wrote a note into the journal for each check.
//
// Look-ups and refunds have separate readers, so code that reads payments never sees them.
//
// transcode.go converts a record for the feed without decoding it. FuzzTranscodeAgreesWithDecoding compares
// the two ways.
package checklog
