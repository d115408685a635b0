package risk

// recordLoss returns the reputation of a reporter whose reports are about to weigh less. It records
// the present numbers in [Reputation.Loss].
func (s *step) recordLoss(reporter ID, reason LossReason) *Reputation {
	r := s.loadReputation(reporter)
	if r.Loss.isSameLoss(reason) && s.now-r.Loss.At < oneLossMillis {
		r.Loss.Reason = max(r.Loss.Reason, reason)
	} else {
		r.Loss = WeightLoss{Leaf: s.leaf, At: s.now, Reason: reason, GoodReports: r.GoodReports(), Errors: r.Errors}
	}
	return r
}

// countLostComplaint counts a complaint that a reporter has lost, with the errors of
// [countComplaintErrors].
func (s *step) countLostComplaint(l *Listing, errors uint64) {
	if l.IsLink() {
		return
	}
	if s.net.Protocol < firstProtocolWithConfirmations {
		s.countReports(l.Reporter, 0, errors)
	} else if errors > 0 {
		s.recordLoss(l.Reporter, LostByComplaint).countLostComplaint(errors, s.now)
		s.cancelConfirmation(l)
	}
}

// countComplaintEnd counts the end of a complaint that somebody has answered, for or against the reporter.
func (s *step) countComplaintEnd(l *Listing, end ComplaintState, errors uint64) error {
	switch {
	case l.IsLink():
	case end == Upheld:
		s.countLostComplaint(l, errors) // zero errors, but older protocols write a record
		return s.countConfirmed(l)
	case end == Milder && errors > 0 && s.net.Protocol >= firstProtocolWithConfirmations: // the listing stays, so the complaint is not lost
		s.recordLoss(l.Reporter, LostByComplaint).Errors += errors
	default:
		s.countLostComplaint(l, errors)
	}
	return nil
}

// countConcession counts a complaint that a reporter concedes by lifting its listing.
func (s *step) countConcession(l *Listing, errors uint64, reason LiftReason) {
	if reason == LiftError {
		errors = max(errors, 1)
		if s.net.Protocol < firstProtocolWithConfirmations {
			errors-- // the lift counts one
		}
	}
	s.countLostComplaint(l, errors)
}

// countLostComplaint counts a lost complaint. The first two of a year together count
// minTwoLossErrors at least, for whatever reason they were lost. If the reporter lost only one
// complaint in the last such year, the errors of that complaint are removed when the next one is
// lost.
func (r *Reputation) countLostComplaint(errors uint64, now int64) {
	c := &r.Complaints
	if c.Count == 0 || now-c.Since >= yearMillis {
		if c.Count == 1 {
			r.Errors = subtract(r.Errors, c.Errors)
		}
		*c = LostComplaints{Since: now}
	}
	switch c.Count++; c.Count {
	case 1:
		errors = min(errors, maxFirstLossErrors)
	case 2:
		errors = max(errors, subtract(minTwoLossErrors, c.Errors))
	}
	c.Errors, r.Errors = c.Errors+errors, r.Errors+errors
}

// countLift counts a listing that its reporter or the hub lifts. If conceded is true, the reporter
// has lifted it to concede a complaint, and the complaint has counted already.
func (s *step) countLift(l *Listing, reason LiftReason, conceded bool) {
	isNew := l.Reporter == s.cmd.Author && s.now-l.ReportedAt < EarlyLiftDays*dayMillis
	switch {
	case l.IsLink():
	case s.net.Protocol < firstProtocolWithConfirmations:
		if reason == LiftError {
			s.countReports(l.Reporter, 0, 1)
		}
	case reason == LiftError && conceded:
	case reason == LiftError && isNew:
		r := s.recordLoss(l.Reporter, LostByError)
		s.cancelConfirmation(l)
		r.countTakenBack(&r.LiftedImport, &r.UndoneImport, l, s.now)
	case reason == LiftError:
		s.recordLoss(l.Reporter, LostByError).Errors++
		s.cancelConfirmation(l)
	case isNew:
		r := s.loadReputation(l.Reporter)
		if errors := r.Withdrawals.add(s.now); errors > 0 {
			s.recordLoss(l.Reporter, LostByWithdrawal).Errors += errors
		}
		s.cancelConfirmation(l)
		s.loadReputation(l.Reporter).subtractReport(l)
	}
}

// countUndone counts a report that an undo ends. It is called once for a case.
func (s *step) countUndone(l *Listing) {
	if s.net.Protocol < firstProtocolWithConfirmations || l.IsLink() {
		return
	}
	r := s.recordLoss(l.Reporter, LostByUndo)
	s.cancelConfirmation(l)
	if *r = r.AfterUndo(l, s.now); r.UndoneImport.CountsEachReport {
		r.Loss.Reason = max(r.Loss.Reason, LostBySecondUndo)
	}
}

// AfterUndo returns the reputation of a reporter after an undo has ended one of its reports. Now is
// in milliseconds. Callers use AfterUndo to predict the precision that an undo will leave. They
// call it for each report that the undo will end, but only once for a case, and pass the last
// result to [Policy.Precision]. Withdrawn reports are left out, because they have counted already.
// If another institution has confirmed a report, the undo costs more than predicted: the reports
// that count as good because of this confirmation no longer do.
func (r Reputation) AfterUndo(l *Listing, now int64) Reputation {
	if !l.IsLink() {
		r.countTakenBack(&r.UndoneImport, &r.LiftedImport, l, now)
	}
	return r
}

// countTakenBack counts a report that is undone or lifted as an error. SameKind is the record for
// this kind of change, and otherKind is the record for the other. If some reports of an import are
// undone and others are lifted, the import still counts as one error.
func (r *Reputation) countTakenBack(sameKind, otherKind *TakenBackImport, l *Listing, now int64) {
	errors := sameKind.countReport(l.ReportedAt, now)
	if errors > 0 && !sameKind.CountsEachReport && otherKind.isSameImport(l.ReportedAt) && !otherKind.CountsEachReport {
		sameKind.UncountedReports, errors = sameKind.UncountedReports+1, 0
	}
	if l.Disputed() && !sameKind.HasCountedComplaint { // an undo costs no less than conceding the complaint
		sameKind.HasCountedComplaint = true
		r.Errors = subtract(r.Errors, 1-errors) // the complaint counts instead of the import
		r.countLostComplaint(1, now)
	} else {
		r.Errors += errors
	}
	r.subtractReport(l)
}

// countAbuse is called for a report of an undone import that the hub now calls abuse. If the undo
// has not counted this report as an error, countAbuse does.
func (s *step) countAbuse(l *Listing) {
	if s.net.Protocol < firstProtocolWithConfirmations {
		return
	}
	undone := s.loadReputation(l.Reporter).UndoneImport
	if undone.UncountedReports == 0 || l.EndedAt != 0 && l.EndedAt < undone.TakenBackAt {
		return
	}
	r := s.recordLoss(l.Reporter, LostByAbuse)
	r.UndoneImport.UncountedReports--
	r.Errors++
}

// subtractReport subtracts a report from its reporter's reports, because it was never good.
func (r *Reputation) subtractReport(l *Listing) {
	if l.Item.Origin.Kind == OriginOwn {
		r.Reported, r.UnconfirmedReports = subtract(r.Reported, 1), subtract(r.UnconfirmedReports, 1)
	}
}
