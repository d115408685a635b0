package frauds

import (
	"context"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/ownkinds"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
)

// recentFraud limits the held-back reports that fail a run. Older ones stay held back for months.
const recentFraud = 7 * 24 * time.Hour

// unsentReports collects what a person must look at after a run.
type unsentReports struct {
	hasFraud, hasSubject bool       // among the file's rows
	heldBack, doubted    *fraudLine // of each, the one whose fraud was confirmed last
}

func (u *unsentReports) add(line *fraudLine) { u.heldBack = laterFraud(u.heldBack, line) }

// laterFraud returns line if it is a fraud that was confirmed after the known one, which may be nil.
func laterFraud(known, line *fraudLine) *fraudLine {
	if isConfirmedFraud(line.payment) && (known == nil || line.Confirmed > known.Confirmed) {
		return line
	}
	return known
}

// Err returns an error if [FraudFinder.Choose] found frauds, but could read the subject of none, or if the absence of
// a fraud shows that the file is outdated. An unreachable node is an error too, and so is a fraud of the last week whose
// report was held back. With isStrict, the file must reach back to that week's frauds, and must not put their reports in
// doubt. The selected rows are valid in any case.
func (f *FraudFinder) Err(isStrict bool) error {
	line := f.unsent.heldBack
	if isStrict && f.unsent.doubted != nil {
		line = laterFraud(line, f.unsent.doubted)
	}
	switch missed := f.fraudMissedByExport(isStrict); {
	case f.unsent.hasFraud && !f.unsent.hasSubject:
		return problem.Errorf("%s: missing or invalid for every fraud in the file; check the column, and add --institution-code if its numbers lack the institution's code",
			strings.Join(f.Subjects, ", "))
	case len(f.Unreachable()) > 0:
		return problem.Errorf("node: not all records of %s have been copied, so reports, downgrades or testimony may be missing; run the command again later, and if that node is down, start it or have the hub remove it",
			strings.Join(f.Unreachable(), ", "))
	case missed != "":
		return problem.Errorf("file: lacks the fraud %q, which was confirmed over a day ago; make sure that your export still runs, and has the transaction ids of your checks", missed)
	case line != nil && f.evidence.search.Now()-line.Confirmed < recentFraud.Milliseconds():
		return problem.Errorf("file: the fraud in line %d needs attention: %s", line.Line, i18n.Pair("%[1]s", "%[2]s", line.Left, line.LeftInChinese))
	}
	return nil
}

// holdBack leaves a case out if its report would rest on evidence that is known to be incomplete.
func (j *fraudJudge) holdBack(c *fraudCase) bool {
	knewAllFrauds := func(l *apiv1.Listing) bool { return l.ChangedAtMs >= c.confirmedAt }
	switch {
	case !j.evidence.hasAllNodes() && slices.ContainsFunc(c.listings, knewAllFrauds):
		c.leaveOut(i18n.Textf("held back, because another node may have a correction that is not copied yet"))
	case j.lossEntry != "" && len(c.listings) > 0:
		c.leaveOut(i18n.Textf("held back, because a correction may have been lost; record the lost findings again, then run risknet inbox done %s", j.lossEntry))
	case c.payee != nil && j.evidence.hasUnreadableRows(c):
		c.leaveOut(i18n.Textf("held back, because some rows of this payee cannot be read; correct them, or add --institution-code if they lack the institution's code"))
	case c.payee != nil && c.payee.LacksHistory():
		c.leaveOut(i18n.Textf("held back, because decisions in the 28 days were deleted, were never stored or do not name this payee, and the file has no undisputed payment to it from that time; include all its payments with payer and time columns, or add --complete if none is missing"))
	case c.payee != nil && c.payee.DependsOnUncountedRows():
		c.leaveOut(i18n.Textf("held back, because the file has further payments to this payee, but no payer or time column to count them; name the missing one with --column NAME=payer.card or --column NAME=time"))
	default:
		return false
	}
	j.unsent.add(c.newestLine(true))
	return true
}

// findLossEntry returns the id of an open inbox entry about lost findings, if there is one.
func (f *FraudFinder) findLossEntry(ctx context.Context) (id string, err error) {
	err = f.Client.Inbox(ctx, 0, nil, func(e *apiv1.InboxEntry) error {
		if ownkinds.IsOpenLossOfFindings(e) {
			id = e.Id
		}
		return nil
	})
	if status.Code(err) == codes.PermissionDenied { // a guest has no inbox
		return "", nil
	}
	return id, err
}
