package risk

// FirstProtocolWithRulings is the first protocol in which a ruling outlives its listing.
const FirstProtocolWithRulings = 11

// The values of the field "ruling" of a listing in the API.
const (
	NoRuling         = ""
	RulingBinding    = "binding"    // caps the listing, which must keep its token
	RulingRepeated   = "repeated"   // caps the listing, which may move to the newer epoch
	RulingSuperseded = "superseded" // has no effect, because the listing has new evidence
)

// RulingEvidenceType marks the evidence entry in which a moved report cites the listing that it replaces. The
// entry's hash is the listing's id, followed by zeros. The state machine reads it, so it must not change.
const RulingEvidenceType = "risknet/ruling"
