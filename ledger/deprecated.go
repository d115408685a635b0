package ledger

// This file keeps the names of earlier releases working.

// Deprecated: Use [AnchorRelation].
type Standing = AnchorRelation
