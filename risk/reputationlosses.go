package risk

// A reporter's reputation consists of its number of good reports and its number of errors. An error
// is a penalty point for a false report, and errors lower the weight of all its reports.
//
// A reporter can retract reports in two ways. It can lift a single report, either as false or as
// simply withdrawn. Or it can undo an import, which reverts all reports from one imported file.
//
// These constants define how good reports and errors are counted from protocol 8 on. For protocol 9,
// see also penalties.go and takeback.go.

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
