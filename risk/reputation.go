package risk

import (
	"bytes"
	"maps"
	"slices"
)

// firstProtocolWithConfirmations is the first protocol in which a reporter earns good reports only
// through confirmations by another institution or the hub; see [GoodReportsPerConfirmation].
const firstProtocolWithConfirmations = 8

// Reputation counts a reporter's reports and errors. It is stored from protocol 2 on, and affects
// the weight of the reporter's listings; see [Policy.Weigh]. The fields after Errors exist from
// protocol 8 on, and are omitted if they are all zero. The penalties exist from protocol 9 on, if the
// reporter has ever had an error. The record's byte layout is:
//
//	key:    'u' | reporter 16
//	value:  u64 reported | u64 errors | u64 unconfirmed |
//	        i64 since | u32 count | u64 errors |                      (Complaints)
//	        import | import |                                         (UndoneImport, LiftedImport)
//	        i64 since | u8 left |                                     (Withdrawals)
//	        u64 leaf | i64 at | u8 reason | u64 good | u64 errors |   (WeightLoss)
//	        u32 n { penalty }                                         (see penalties.go)
//	import: i64 reported | i64 taken_back | u64 uncounted | u8 flags
//	flags:  1 CountsEachReport, 2 HasCountedComplaint, 4 HasSeveralReports
type Reputation struct {
	Reporter ID
	Reported uint64 // reports based on the reporter's own cases
	Errors   uint64 // penalty points for lost complaints and false listings; see [Reputation.At]

	UnconfirmedReports uint64 // reports since protocol 8 that do not count as good yet
	Complaints         LostComplaints
	UndoneImport       TakenBackImport // the last import that was undone under protocol 8
	LiftedImport       TakenBackImport // the last import that was lifted as an error under protocol 8
	Withdrawals        Withdrawals
	WeightLoss         WeightLoss

	penalties      penaltyList // when the errors expire
	hasPenaltyList bool        // stays set after all penalties have expired
}

func (r *Reputation) key() []byte { return keyOf(tableReputation, r.Reporter[:]) }

func (r *Reputation) appendTo(dst []byte) []byte {
	dst = putU64(putU64(dst, r.Reported), r.Errors)
	if *r == (Reputation{Reporter: r.Reporter, Reported: r.Reported, Errors: r.Errors}) {
		return dst
	}
	dst = putU64(dst, r.UnconfirmedReports)
	dst = r.LiftedImport.appendTo(r.UndoneImport.appendTo(r.Complaints.appendTo(dst)))
	dst = r.WeightLoss.appendTo(append(putI64(dst, r.Withdrawals.Since), r.Withdrawals.Left))
	if !r.hasPenaltyList {
		return dst
	}
	return append(putU32(dst, uint32(len(r.penalties)/penaltyBytes)), r.penalties...)
}

func (r *Reputation) read(from *reader) {
	r.Reported, r.Errors = from.u64(), from.u64()
	if len(from.rest) == 0 {
		return
	}
	r.UnconfirmedReports = from.u64()
	r.Complaints.read(from)
	r.UndoneImport.read(from)
	r.LiftedImport.read(from)
	r.Withdrawals = Withdrawals{Since: from.i64(), Left: from.u8()}
	r.WeightLoss.read(from)
	if r.hasPenaltyList = len(from.rest) > 0; r.hasPenaltyList {
		r.penalties = readPenalties(from)
	}
	if from.err == nil && *r == (Reputation{Reporter: r.Reporter, Reported: r.Reported, Errors: r.Errors}) {
		from.fail("has protocol 8 fields that are all zero, and so must be omitted")
	}
}

// GoodReports returns the number of reports that count as good.
func (r *Reputation) GoodReports() uint64 { return r.goodReportsWith(r.Errors) }

func (r *Reputation) goodReportsWith(errors uint64) uint64 {
	return saturatingSub(saturatingSub(r.Reported, min(errors, maxReputationCount)), r.UnconfirmedReports)
}

// maxReputationCount bounds reports and errors, so that multiplying them cannot overflow.
const maxReputationCount = 1 << 40

// saturatingSub returns a-b, or zero if b is larger.
func saturatingSub(a, b uint64) uint64 { return a - min(a, b) }

// LoadReputation reads the reputation of a reporter. Without a record, all counts are zero.
func LoadReputation(st State, reporter ID) (Reputation, error) {
	r := Reputation{Reporter: reporter}
	_, err := (&stateMachine{State: st}).readReputation(&r)
	return r, err
}

// readReputation fills in r, and returns its stored record.
func (s *stateMachine) readReputation(r *Reputation) (raw []byte, err error) {
	if raw, err = s.load(r.key(), r.read); err != nil {
		return nil, err
	}
	return raw, s.dateOlderErrors(r)
}

// loadedReputation is a reputation that the command is changing. raw is its stored record.
type loadedReputation struct {
	Reputation
	raw []byte
}

// loadReputation reads a reputation and caches it for the current command. If the read fails,
// saveReputations returns the error, and the command's changes are discarded.
func (s *stateMachine) loadReputation(reporter ID) *Reputation {
	r := s.reputations[reporter]
	if r == nil {
		r = &loadedReputation{Reputation: Reputation{Reporter: reporter}}
		var err error
		if r.raw, err = s.readReputation(&r.Reputation); err != nil && s.reputationErr == nil {
			s.reputationErr = err
		}
		r.Reputation = r.At(s.now)
		if s.reputations == nil {
			s.reputations = map[ID]*loadedReputation{}
		}
		s.reputations[reporter] = r
	}
	return &r.Reputation
}

// countReports adds reports and errors to a reputation. saveReputations stores the totals at the
// end of the command.
func (s *stateMachine) countReports(reporter ID, reported, errors uint64) {
	if s.net.Protocol < 2 {
		return
	}
	r := s.loadReputation(reporter)
	if s.net.Protocol >= firstProtocolWithConfirmations {
		r.UnconfirmedReports += reported
	}
	r.Reported, r.Errors = r.Reported+reported, r.Errors+errors
}

// countMerged records that several of the author's reports were merged into one.
func (s *stateMachine) countMerged(reports int) {
	if reports > 1 && s.net.Protocol >= 2 {
		s.mergedReports += uint64(reports - 1)
		s.countReports(s.cmd.Author, 0, 0) // load the reputation, so that saveReputations updates it
	}
}

func (s *stateMachine) saveReputations() error {
	if s.reputationErr != nil {
		return s.reputationErr
	}
	reporters := slices.SortedFunc(maps.Keys(s.reputations), func(a, b ID) int { return bytes.Compare(a[:], b[:]) })
	for _, reporter := range reporters {
		r := s.reputations[reporter]
		if reporter == s.cmd.Author {
			r.Reported = saturatingSub(r.Reported, s.mergedReports) // stop at zero: reports before protocol 2 were never counted
			r.UnconfirmedReports = saturatingSub(r.UnconfirmedReports, s.mergedReports)
		}
		if s.net.Protocol >= firstProtocolWithExpiringErrors {
			r.dateErrors(s.now + yearMillis)
		}
		if err := s.save(r.raw, &r.Reputation); err != nil {
			return err
		}
	}
	return nil
}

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

// A reporter's reputation consists of its number of good reports and its number of errors. An error
// is a penalty point for a false report, and errors lower the weight of all its reports.
//
// A reporter can retract reports in two ways. It can lift a single report, either as false or as
// simply withdrawn. Or it can undo an import, which reverts all reports from one imported file.
//
// These constants define how good reports and errors are counted from protocol 8 on. For protocol 9,
// see also penalties.go.

const (
	// GoodReportsPerConfirmation is how many of a reporter's reports count as good when another
	// institution confirms one of them. It is greater than one because few reports are ever
	// reviewed. The mere absence of complaints does not make a report good. Otherwise a reporter
	// could build up a reputation with invented subjects, who never complain.
	GoodReportsPerConfirmation = 20

	// UndoProbationDays is the probation period after an import is undone under protocol 8. If a
	// second import is undone within this period, each of its reports counts as an error.
	UndoProbationDays = 90

	// RetractionGraceDays is the grace period for retracting a report. If a reporter lifts several
	// reports within this period, they may cost only one error in total.
	RetractionGraceDays = 7

	// A nightly import often drops a few recent records, which withdraws their reports. Charging an
	// error for each would be too harsh. So withdrawals are grouped into periods of
	// withdrawalPeriodMillis, and each period costs at most one error. Normally the error is charged
	// when the count reaches withdrawalErrorThreshold. A reporter that withdraws often is charged at
	// the first withdrawal; see [Withdrawals.add].
	//
	// The period is shorter than a week, to deter weekly abuse. An institution that reports a
	// competitor every Friday and then withdraws the report is charged an error every week.
	withdrawalPeriodMillis   = 6 * dayMillis
	withdrawalErrorThreshold = 20

	// The first lost complaint of a year costs at most maxErrorsForFirstLoss, so that a new
	// institution's reports still weigh enough to affect payments. The first two lost complaints
	// together cost at least minErrorsForTwoLosses. With that many errors, a new institution's
	// reports no longer affect payments on their own.
	maxErrorsForFirstLoss, minErrorsForTwoLosses = 2, 5

	yearMillis            = 365 * dayMillis
	importWindowMillis    = dayMillis // reports at most this far from the first belong to its import
	weightLossMergeMillis = dayMillis // [WeightLoss] events this close together can be merged
)

// LostComplaints counts the complaints that the reporter has lost within a year. The year begins
// with the first lost complaint.
type LostComplaints struct {
	Since  int64
	Count  uint32
	Errors uint64 // total errors for these complaints
}

func (c *LostComplaints) appendTo(dst []byte) []byte {
	return putU64(putU32(putI64(dst, c.Since), c.Count), c.Errors)
}

func (c *LostComplaints) read(r *reader) { c.Since, c.Count, c.Errors = r.i64(), r.u32(), r.u64() }

// TakenBackImport describes the last import whose reports were retracted ("taken back") under
// protocol 8.
//
// [Reputation] has one for undone imports, and one for reports lifted as false. They are separate
// because institutions lift single reports all year, and that must not make an undo cost more
// errors.
type TakenBackImport struct {
	ReportedAt          int64  // when the first retracted report was made
	TakenBackAt         int64  // time of the first retraction; zero if none
	UncountedReports    uint64 // retracted reports not charged as errors
	CountsEachReport    bool   // every retracted report is charged as an error
	HasCountedComplaint bool   // a complaint about the import was charged
	HasSeveralReports   bool   // the import had more than one report
}

const (
	flagCountsEachReport = 1 << iota
	flagCountedComplaint
	flagSeveralReports
	firstUnknownImportFlag
)

func (t *TakenBackImport) appendTo(dst []byte) []byte {
	flags := uint8(0)
	if t.CountsEachReport {
		flags |= flagCountsEachReport
	}
	if t.HasCountedComplaint {
		flags |= flagCountedComplaint
	}
	if t.HasSeveralReports {
		flags |= flagSeveralReports
	}
	return append(putU64(putI64(putI64(dst, t.ReportedAt), t.TakenBackAt), t.UncountedReports), flags)
}

func (t *TakenBackImport) read(r *reader) {
	t.ReportedAt, t.TakenBackAt, t.UncountedReports = r.i64(), r.i64(), r.u64()
	flags := r.u8()
	if flags >= firstUnknownImportFlag {
		r.fail("has unknown flags %d for a retracted import", flags)
	}
	t.CountsEachReport, t.HasCountedComplaint, t.HasSeveralReports = flags&flagCountsEachReport != 0, flags&flagCountedComplaint != 0, flags&flagSeveralReports != 0
}

// isSameImport reports whether a report made at reportedAt belongs to this import. It does if it
// was made within importWindowMillis of the first retracted report.
func (t *TakenBackImport) isSameImport(reportedAt int64) bool {
	return t.TakenBackAt != 0 && max(reportedAt-t.ReportedAt, t.ReportedAt-reportedAt) <= importWindowMillis
}

// countReport records a retracted report and returns the number of errors to charge. A whole import
// normally costs one error, so that a reporter has no incentive to leave a wrong list in force.
// Reports more than a day apart are separate imports, so that retracting a year of false reports
// costs more than one error.
func (t *TakenBackImport) countReport(reportedAt, now int64) (errorCount uint64) {
	switch {
	case t.isSameImport(reportedAt):
		t.HasSeveralReports = true
		if !t.CountsEachReport {
			t.UncountedReports++
			return 0
		}
	case t.TakenBackAt != 0 && now-t.TakenBackAt < importWindowMillis: // a different import, undone at about the same time
		t.ReportedAt = reportedAt
	default: // a new import; see UndoProbationDays
		isSecondImport := (t.HasSeveralReports || t.CountsEachReport) && now-t.TakenBackAt < UndoProbationDays*dayMillis
		*t = TakenBackImport{ReportedAt: reportedAt, TakenBackAt: now, CountsEachReport: isSecondImport}
	}
	return 1
}

// Withdrawals counts withdrawn reports that were less than [RetractionGraceDays] old; see
// withdrawalPeriodMillis.
type Withdrawals struct {
	Since int64 // start of the current period
	Left  uint8 // withdrawals left before the error is charged; zero afterwards
}

// add counts a withdrawal and returns the number of new errors.
func (w *Withdrawals) add(now int64) (errorCount uint64) {
	switch elapsed := now - w.Since; {
	case w.Since != 0 && elapsed < withdrawalPeriodMillis:
	case w.Since != 0 && elapsed < UndoProbationDays*dayMillis: // the previous period was recent
		*w = Withdrawals{Since: now, Left: 1}
	default:
		*w = Withdrawals{Since: now, Left: withdrawalErrorThreshold}
	}
	if w.Left == 0 {
		return 0
	}
	if w.Left--; w.Left == 0 {
		return 1
	}
	return 0
}

// LossReason is the reason why a reporter's reports weigh less than before.
type LossReason uint8

// The reasons.
const (
	LostByComplaint  LossReason = 1 // the reporter lost a complaint
	LostByError      LossReason = 2 // a report was lifted as false
	LostByUndo       LossReason = 3 // reports were undone
	LostBySecondUndo LossReason = 4 // under protocol 8; see [UndoProbationDays]
	LostByAbuse      LossReason = 5 // the network's operator flagged an import as abuse
	LostByWithdrawal LossReason = 6 // too many early withdrawals; see [Withdrawals]
	lossReasonCount  LossReason = 7
)

var lossReasonNames = [lossReasonCount]string{LostByComplaint: "complaint_lost", LostByError: "lifted_as_error", LostByUndo: "import_undone",
	LostBySecondUndo: "import_undone_again", LostByAbuse: "abuse", LostByWithdrawal: "withdrawn_soon"}

func (l LossReason) String() string { return nameOf(lossReasonNames[:], uint8(l), "reason of a loss") }

// WeightLoss describes the last event that lowered the weight of a reporter's reports. Events with
// the same reason within a day are merged.
type WeightLoss struct {
	Leaf        uint64 // ledger index of the first command involved
	At          int64
	Reason      LossReason // zero if there has been no loss since protocol 8
	GoodReports uint64     // number of good reports before the loss
	Errors      uint64     // number of errors before the loss
}

// canMerge reports whether a loss with the given reason can be merged into l. The three reasons
// that concern undone imports count as the same reason, because an undo in progress can turn out to
// be a second undo or an abuse.
func (l *WeightLoss) canMerge(reason LossReason) bool {
	isUndo := func(r LossReason) bool { return r >= LostByUndo && r <= LostByAbuse }
	return l.Reason == reason || isUndo(l.Reason) && isUndo(reason)
}

func (l *WeightLoss) appendTo(dst []byte) []byte {
	return putU64(putU64(append(putI64(putU64(dst, l.Leaf), l.At), uint8(l.Reason)), l.GoodReports), l.Errors)
}

func (l *WeightLoss) read(r *reader) {
	l.Leaf, l.At, l.Reason, l.GoodReports, l.Errors = r.u64(), r.i64(), LossReason(r.u8()), r.u64(), r.u64()
	if l.Reason >= lossReasonCount {
		r.fail("has a weight loss with unknown reason %d", l.Reason)
	}
}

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
