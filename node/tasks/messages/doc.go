// Package messages keeps the messages between an institution and its partners in one file in the
// node's data directory. The messages are about holds and warnings. A hold stops the payout for a
// purchase order; a warning flags orders that look fraudulent. After a hold or warning ends,
// its messages and their receipts are kept for [partner.Retention].
//
// Each change gets a sequence number, called a cursor. A hold or warning carries the cursor of its last change,
// including changes caused by a deadline. So a reader that resumes after its last cursor misses nothing. The file
// contains apiv1.MessageRecord values in the format of package recordfile.
package messages
