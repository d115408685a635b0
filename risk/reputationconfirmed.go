package risk

// When another institution confirms a report, the reporter's number of good reports grows; see
// [GoodReportsPerConfirmation]. That number is not stored. It is derived from
// Reputation.UnconfirmedReports, which a confirmation lowers.
//
// A confirmation record ensures that this happens only once per report. It is a [FindingRecord]
// with a zero Reporter, and its Result holds the number of good reports gained.

// confirmationRecord returns the confirmation record for l, with only its key set. All listings of
// a [Case] share one record.
func (l *Listing) confirmationRecord() *FindingRecord {
	if l.Case != nil && len(l.Case.Members) > 0 {
		return &FindingRecord{Target: l.Case.ID()}
	}
	return &FindingRecord{Target: l.ID}
}

// countConfirmed counts a report as confirmed. It is called when another institution agrees with
// the report, or when a complaint against the report is dismissed. It does nothing if the report is
// already confirmed or its content was erased.
func (s *stateMachine) countConfirmed(l *Listing) error {
	if s.net.Protocol < firstProtocolWithConfirmations || l.Item.Origin.Kind != OriginOwn || l.erasurePhase() != 0 {
		return nil
	}
	record := l.confirmationRecord()
	raw, err := s.load(record.key(), record.read)
	if err != nil || raw != nil {
		return err
	}
	r := s.loadReputation(l.Reporter)
	n := min(r.UnconfirmedReports, GoodReportsPerConfirmation)
	if n == 0 {
		return nil
	}
	r.UnconfirmedReports -= n
	record.Result, record.At, record.Until = FindingResult(n), s.now, l.purgeAt()
	return s.Put(Change{Key: record.key(), New: record.appendTo(nil), NewDue: record.Until})
}

// cancelConfirmation reverts countConfirmed for a report that was wrong or was withdrawn early.
func (s *stateMachine) cancelConfirmation(l *Listing) {
	record := l.confirmationRecord()
	raw, err := s.load(record.key(), record.read)
	if err == nil && raw != nil {
		r := s.loadReputation(l.Reporter)
		r.UnconfirmedReports = min(r.UnconfirmedReports+uint64(record.Result), r.Reported)
		err = s.Put(Change{Key: record.key(), Old: raw, OldDue: record.Until})
	}
	if err != nil && s.reputationErr == nil {
		s.reputationErr = err
	}
}
