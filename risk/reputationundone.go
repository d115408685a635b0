package risk

// recordLoss is called just before a reporter is charged errors, which are penalty points for false
// reports. It saves the current counts in [Reputation.WeightLoss] and returns the reputation.
func (s *stateMachine) recordLoss(reporter ID, reason LossReason) *Reputation {
	r := s.loadReputation(reporter)
	if r.WeightLoss.canMerge(reason) && s.now-r.WeightLoss.At < weightLossMergeMillis {
		r.WeightLoss.Reason = max(r.WeightLoss.Reason, reason)
	} else {
		r.WeightLoss = WeightLoss{Leaf: s.leaf, At: s.now, Reason: reason, GoodReports: r.GoodReports(), Errors: r.Errors}
	}
	return r
}

// countLostComplaint charges the reporter of l for a lost complaint. errorCount comes from
// [complaintPenalty].
//
// A link is a listing that only extends another listing to a merchant's new number. Links never
// affect a reputation.
func (s *stateMachine) countLostComplaint(l *Listing, errorCount uint64) {
	if l.IsMerchantLink() {
		return
	}
	if s.net.Protocol < firstProtocolWithConfirmations {
		s.countReports(l.Reporter, 0, errorCount)
	} else if errorCount > 0 {
		s.recordLoss(l.Reporter, LostByComplaint).countLostComplaint(errorCount, s.now)
		s.cancelConfirmation(l)
	}
}

// countComplaintEnd updates the reporter's reputation when a complaint is closed by an answer.
// Upheld means that the listing stands.
func (s *stateMachine) countComplaintEnd(l *Listing, endState ComplaintState, errorCount uint64) error {
	switch {
	case l.IsMerchantLink():
	case endState == Upheld:
		s.countLostComplaint(l, errorCount) // errorCount is zero, but older protocols still save the reputation
		return s.countConfirmed(l)
	case endState == Mitigated && errorCount > 0 && s.net.Protocol >= firstProtocolWithConfirmations: // a partial loss, not counted in Complaints
		s.recordLoss(l.Reporter, LostByComplaint).Errors += errorCount
	default:
		s.countLostComplaint(l, errorCount)
	}
	return nil
}

// countConcession charges a reporter that concedes a complaint by lifting (removing) its listing.
func (s *stateMachine) countConcession(l *Listing, errorCount uint64, reason LiftReason) {
	if reason == LiftWrongReport {
		errorCount = max(errorCount, 1)
		if s.net.Protocol < firstProtocolWithConfirmations {
			errorCount-- // countLift charges one error itself
		}
	}
	s.countLostComplaint(l, errorCount)
}

// countLostComplaint charges a lost complaint. The first two lost complaints of a year together
// cost at least minErrorsForTwoLosses. Under protocol 8, errors do not expire. There, if a new year of
// counting starts and the previous year had only one lost complaint, its errors are refunded.
func (r *Reputation) countLostComplaint(errorCount uint64, now int64) {
	complaints := &r.Complaints
	if complaints.Count == 0 || now-complaints.Since >= yearMillis {
		if complaints.Count == 1 && !r.hasPenaltyList {
			r.Errors = saturatingSub(r.Errors, complaints.Errors)
		}
		*complaints = LostComplaints{Since: now}
	}
	switch complaints.Count++; complaints.Count {
	case 1:
		errorCount = min(errorCount, maxErrorsForFirstLoss)
	case 2:
		errorCount = max(errorCount, saturatingSub(minErrorsForTwoLosses, complaints.Errors))
	}
	complaints.Errors, r.Errors = complaints.Errors+errorCount, r.Errors+errorCount
}

// countLift updates the reporter's reputation when a listing is lifted. conceded is true if the
// lift conceded a complaint, which has already been charged.
func (s *stateMachine) countLift(l *Listing, reason LiftReason, conceded bool) {
	isEarly := l.Reporter == s.cmd.Author && s.now-l.ReportedAt < RetractionGraceDays*dayMillis
	switch {
	case l.IsMerchantLink():
	case s.net.Protocol < firstProtocolWithConfirmations:
		if reason == LiftWrongReport {
			s.countReports(l.Reporter, 0, 1)
		}
	case reason == LiftWrongReport && conceded:
		if s.net.Protocol >= firstProtocolWithExpiringErrors { // as after an undo, the report no longer counts
			s.loadReputation(l.Reporter).subtractReport(l)
		}
	case reason == LiftWrongReport && l.Reporter == s.cmd.Author && s.net.Protocol >= firstProtocolWithExpiringErrors:
		r := s.recordLoss(l.Reporter, LostByError)
		s.cancelConfirmation(l)
		r.chargeTakenBack(l, l.Disputed(), s.now)
	case reason == LiftWrongReport && isEarly:
		r := s.recordLoss(l.Reporter, LostByError)
		s.cancelConfirmation(l)
		r.countRetraction(&r.LiftedImport, &r.UndoneImport, l, s.now)
	case reason == LiftWrongReport:
		r := s.recordLoss(l.Reporter, LostByError)
		r.Errors++
		s.cancelConfirmation(l)
		if s.net.Protocol >= firstProtocolWithExpiringErrors && l.Item.Origin.Kind == OriginOwn {
			// A report from before protocol 8 was good without a confirmation. As after an undo, it no longer is.
			r.UnconfirmedReports = max(r.UnconfirmedReports, 1)
		}
	case isEarly:
		s.countEarlyWithdrawal(l)
	}
}

func (s *stateMachine) countEarlyWithdrawal(l *Listing) {
	r := s.loadReputation(l.Reporter)
	if errorCount := r.Withdrawals.add(s.now); errorCount > 0 {
		s.recordLoss(l.Reporter, LostByWithdrawal)
		if s.net.Protocol >= firstProtocolWithExpiringErrors {
			r.chargeWithdrawals(s.now)
		} else {
			r.Errors += errorCount
		}
	}
	s.cancelConfirmation(l)
	r.subtractReport(l)
}

// countUndone charges a report that an undo ends. It is called once per case, not per listing.
func (s *stateMachine) countUndone(l *Listing, isAbuse bool) {
	if s.net.Protocol < firstProtocolWithConfirmations || l.IsMerchantLink() {
		return
	}
	r := s.recordLoss(l.Reporter, LostByUndo)
	s.cancelConfirmation(l)
	switch {
	case s.net.Protocol < firstProtocolWithExpiringErrors:
		if *r = r.AfterUndo(l, s.now); r.UndoneImport.CountsEachReport {
			r.WeightLoss.Reason = max(r.WeightLoss.Reason, LostBySecondUndo)
		}
	case isAbuse: // countAbuse charges it
		r.subtractReport(l)
	default:
		r.chargeTakenBack(l, l.Disputed() && l.Reporter == s.cmd.Author, s.now)
	}
}

// AfterUndo returns the reputation after the report l is undone at now, in Unix milliseconds,
// under protocol 8. [UndoPreview] works under every protocol.
//
// To predict the effect of an undo, call AfterUndo once per case that the undo will end, and pass
// the last result to [Policy.Precision]. Skip withdrawn reports, which were already charged. The
// prediction is too optimistic if an undone report was confirmed, because the undo also cancels the
// confirmation.
func (r Reputation) AfterUndo(l *Listing, now int64) Reputation {
	if !l.IsMerchantLink() {
		r.countRetraction(&r.UndoneImport, &r.LiftedImport, l, now)
	}
	return r
}

// countRetraction is chargeTakenBack for protocol 8. All retracted reports of
// one imported file normally cost a single error together. That also holds if some are undone and
// others are lifted. Undos and lifts have separate trackers, and the report is recorded in
// tracker.
func (r *Reputation) countRetraction(tracker, otherTracker *TakenBackImport, l *Listing, now int64) {
	errorCount := tracker.countReport(l.ReportedAt, now)
	if errorCount > 0 && !tracker.CountsEachReport && otherTracker.isSameImport(l.ReportedAt) && !otherTracker.CountsEachReport {
		tracker.UncountedReports, errorCount = tracker.UncountedReports+1, 0
	}
	if l.Disputed() && !tracker.HasCountedComplaint { // an undo costs no less than conceding the complaint
		tracker.HasCountedComplaint = true
		// Charge the complaint instead of the import. If errorCount is 0, the import's one error was
		// charged earlier, so refund it.
		r.Errors = saturatingSub(r.Errors, 1-errorCount)
		r.countLostComplaint(1, now)
	} else {
		r.Errors += errorCount
	}
	r.subtractReport(l)
}

// countAbuse charges an error for an undone report that the hub flags as abuse, unless the undo
// already charged it.
func (s *stateMachine) countAbuse(l *Listing) {
	if s.net.Protocol < firstProtocolWithConfirmations {
		return
	}
	if s.net.Protocol >= firstProtocolWithExpiringErrors {
		if !l.IsMerchantLink() {
			s.recordLoss(l.Reporter, LostByAbuse).chargeAbuse(l)
		}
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

// subtractReport removes l from the reporter's report counts.
func (r *Reputation) subtractReport(l *Listing) {
	if l.Item.Origin.Kind == OriginOwn {
		r.Reported, r.UnconfirmedReports = saturatingSub(r.Reported, 1), saturatingSub(r.UnconfirmedReports, 1)
	}
}
