package risk

import "slices"

// From protocol 9 on, a reporter that takes back its reports gets one error for all reports that it
// made within 24 hours, which are called an import here. An undo and a lift as an error cost the
// same, and the size of the import does not matter. Otherwise a reporter would have a reason to leave
// a wrong list in force.

// AfterTakingBack returns the reputation after the reporter has taken back the report l at now,
// under protocol 9 or later. It leaves out a confirmation of the report, which is cancelled too.
func (r Reputation) AfterTakingBack(l *Listing, now int64) Reputation {
	r = r.At(now)
	if !l.IsMerchantLink() {
		r.chargeTakenBack(l, l.Disputed(), now)
	}
	return r
}

// chargeTakenBack charges a report that was undone, or that its reporter lifted as an error. If the reporter
// thereby concedes an open complaint, the import counts as one lost complaint instead. Otherwise an
// undo would be a cheap way out of every complaint.
func (r *Reputation) chargeTakenBack(l *Listing, isConceded bool, now int64) {
	list := r.penalties.decode()
	i := findPenaltyOfImport(list, l.ReportedAt)
	if i < 0 {
		i, list = len(list), append(list, penalty{first: l.ReportedAt, last: l.ReportedAt})
	}
	p, before := &list[i], list[i]
	if !p.isImport() { // a sync that was charged for its withdrawals is not charged twice
		p.kind, p.errors, p.until = penaltyImport, 1, now+takenBackImportMillis
	}
	p.first, p.last = min(p.first, l.ReportedAt), max(p.last, l.ReportedAt)
	losesComplaint := isConceded && p.kind != penaltyDisputedImport
	if losesComplaint {
		p.kind, p.errors = penaltyDisputedImport, 0
	}
	if *p != before { // most reports of a large import change nothing
		r.setPenalties(list)
	}
	if losesComplaint {
		r.countLostComplaint(1, now)
	}
	r.subtractReport(l)
}

// findPenaltyOfImport returns the index of the penalty for the import of a report, or else of
// withdrawals in the same 24 hours. It returns -1 if there is neither.
func findPenaltyOfImport(list []penalty, reportedAt int64) int {
	if i := slices.IndexFunc(list, func(p penalty) bool { return p.isImport() && p.covers(reportedAt) }); i >= 0 {
		return i
	}
	return slices.IndexFunc(list, func(p penalty) bool { return p.covers(reportedAt) })
}

// chargeWithdrawals charges the error for early withdrawals; see [Withdrawals].
func (r *Reputation) chargeWithdrawals(now int64) {
	p := penalty{until: now + yearMillis, errors: 1, kind: penaltyWithdrawal, first: now, last: now}
	r.setPenalties(append(r.penalties.decode(), p))
}

// chargeAbuse charges one error for a report that the hub found to be abuse. Such errors replace the
// error that the import may have cost already.
func (r *Reputation) chargeAbuse(l *Listing) {
	list := r.penalties.decode()
	if i := findPenaltyOfImport(list, l.ReportedAt); i >= 0 && list[i].isImport() {
		list[i].errors = 0
		r.setPenalties(list)
	}
	r.Errors++
}
