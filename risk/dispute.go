package risk

// Dispute holds the effect of complaints on a listing. It is stored in the listing's record, so a
// payment check needs no extra read. All listings of a [Case] have the same Dispute. Times are in
// Unix milliseconds. The byte layout is:
//
//	complaint 16 | i64 late | i64 ends | i64 expiry | u8 at_most | u8 flags (1 victim, 2 freed)
type Dispute struct {
	Complaint ID    // the newest complaint; zero if there was none
	Late      int64 // deadline after which the advice is at most step_up; zero if no complaint is open
	Ends      int64 // when the listing ends if the reporter does not answer, or zero
	Expiry    int64 // the expiry that the reporter set; zero if Ends is zero

	AtMost Advice // cap on the advice, set by the network's operator (the hub), or zero
	Victim bool   // the hub ruled that the subject is a victim
	Freed  bool   // a complaint ended the listing
}

const (
	disputeVictim = 1 << iota
	disputeFreed
	firstUnknownDisputeFlag
)

func (d *Dispute) appendTo(dst []byte) []byte {
	flags := uint8(0)
	if d.Victim {
		flags |= disputeVictim
	}
	if d.Freed {
		flags |= disputeFreed
	}
	dst = putI64(putI64(putI64(append(dst, d.Complaint[:]...), d.Late), d.Ends), d.Expiry)
	return append(dst, uint8(d.AtMost), flags)
}

func readDispute(r *reader) Dispute {
	d := Dispute{Complaint: r.id(), Late: r.i64(), Ends: r.i64(), Expiry: r.i64(), AtMost: Advice(r.u8())}
	flags := r.u8()
	if r.err == nil && (flags >= firstUnknownDisputeFlag || d.Complaint.IsZero()) {
		r.fail("a dispute has unknown flags (%d) or no complaint id", flags)
	}
	d.Victim, d.Freed = flags&disputeVictim != 0, flags&disputeFreed != 0
	return d
}

// Disputed reports whether a complaint about the listing is open.
func (l *Listing) Disputed() bool { return l.Dispute.Late != 0 }

// IsLimitedToStepUpAt reports whether the listing advises at most step_up (extra authentication) at
// time t. The cap applies if the reporter's answer or the hub's decision is overdue.
func (l *Listing) IsLimitedToStepUpAt(t int64) bool {
	return l.Dispute.Late != 0 && t >= l.Dispute.Late
}

// MayDelayMoneyAt reports whether the listing may still delay a settlement or justify an escrow at
// time t, despite any complaints. It may not if an answer to a complaint is overdue, or if the hub
// has capped the advice below delay_settlement.
func (l *Listing) MayDelayMoneyAt(t int64) bool {
	return !l.IsLimitedToStepUpAt(t) && (l.Dispute.AtMost == 0 || l.Dispute.AtMost >= DelaySettlement)
}

// isUnansweredAt reports whether the reporter's answer to a complaint is overdue at time t. The
// listing then no longer corroborates other reporters' listings.
func (l *Listing) isUnansweredAt(t int64) bool {
	return l.Dispute.Ends != 0 && l.IsLimitedToStepUpAt(t)
}

// endsByComplaint reports whether a complaint has ended the listing, or will end it if the reporter
// does not answer.
func (l *Listing) endsByComplaint() bool {
	return l.Dispute.Freed || l.Dispute.Ends != 0 && l.Item.Expiry == l.Dispute.Ends
}

// Amend applies the hub's ruling on a complaint to a decoded body. The stored body, which the
// reporter signed, is not changed.
func (l *Listing) Amend(body *ListingBody) {
	if l.Dispute.Victim {
		body.Part = CaseRoleVictim
	}
	if maxAdvice := l.Dispute.AtMost; maxAdvice != 0 {
		body.Action = min(body.Action, maxAdvice)
	}
}

// reporterExpiry returns the expiry set by the reporter, ignoring complaint deadlines.
func (l *Listing) reporterExpiry() int64 {
	if l.Dispute.Ends != 0 {
		return l.Dispute.Expiry
	}
	return l.Item.Expiry
}

// setExpiry sets the reporter's expiry. While a complaint awaits an answer, the effective expiry is
// capped at Dispute.Ends.
func (l *Listing) setExpiry(expiry int64) {
	l.Item.Expiry = expiry
	if l.Dispute.Ends != 0 {
		l.Dispute.Expiry = expiry
		l.Item.Expiry = min(expiry, l.Dispute.Ends)
	}
}

// setDeadlines sets the deadlines of a complaint. A deadline that does not apply is zero.
func (l *Listing) setDeadlines(late, ends int64) {
	expiry := l.reporterExpiry()
	l.Dispute.Late, l.Dispute.Ends, l.Dispute.Expiry = late, ends, 0
	l.setExpiry(expiry)
}
