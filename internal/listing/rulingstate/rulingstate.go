// Package rulingstate defines the terms in which the state machine, the API and the importer refer to a
// ruling: the hub's decision to cap a listing's advice, or to treat its subject as a victim.
package rulingstate

// FirstProtocol is the first protocol in which a ruling outlives its listing.
const FirstProtocol = 11

// The values of the field "ruling" of a listing in the API.
const (
	None       = ""
	Binding    = "binding"    // caps the listing, which must keep its token
	Repeated   = "repeated"   // caps the listing, which may move to the newer epoch
	Superseded = "superseded" // has no effect, because the listing has new evidence
)

// EvidenceType marks the evidence entry in which a moved report cites the listing that it replaces. The
// entry's hash is the listing's id, followed by zeros. The state machine reads it, so it must not change.
const EvidenceType = "risknet/ruling"
