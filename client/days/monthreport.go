package days

import (
	"context"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/figures"
)

// BuildMonthReport builds the report for a month from the node's closed days.
func BuildMonthReport(ctx context.Context, node ClosedDaySource, month string, now time.Time) (*figures.Month, error) {
	_, to, err := figures.Span(month)
	if err != nil {
		return nil, err
	}
	if thisMonth := now.Format("2006-01"); month > thisMonth {
		return nil, problem.Errorf("month: %s has not begun; specify %s or an earlier month", month, thisMonth)
	}
	closedDays, err := closedDaysUntil(ctx, node, to)
	if err != nil {
		return nil, err
	}
	days, unreadable, err := DecryptDays(node.Profile(), closedDays)
	if err != nil {
		return nil, err
	}
	earlierTotals, isUnreadable, err := readEarlierTotals(ctx, node)
	if err != nil {
		return nil, err
	}
	report, err := figures.ReportSinceLaunch(month, earlierTotals, days, unreadable, now)
	if err != nil {
		return nil, err
	}
	report.Launch.EarlierUnreadable = isUnreadable
	if err := addInstitutionsWithoutDays(ctx, node, report, now); err != nil {
		return nil, err
	}
	return report, markUncommitted(ctx, node, report, to, days)
}

// ExplainEmptyMonth returns an error that explains why a month has no figures, or nil if it has some.
func ExplainEmptyMonth(report *figures.Month) error {
	switch {
	case report.Closed > 0:
		return nil
	case report.IsUnreadable():
		return problem.Errorf("month: %s has closed days, but your keys cannot decrypt any of them; add older keys to the profile (sealing_keys), or %s", report.Name,
			problem.Remedy("ask the institutions to seal the days again with risknet report close --correct",
				"ask the institutions to send the days again"))
	}
	return problem.Errorf("month: %s has no closed days; see risknet report close", report.Name)
}

// addInstitutionsWithoutDays adds the institutions that run nodes but closed no days. It applies
// only to the hub's report.
func addInstitutionsWithoutDays(ctx context.Context, node ClosedDaySource, report *figures.Month, now time.Time) error {
	if node.Profile().Role() != identity.RoleHub || report.Closed == 0 {
		return nil
	}
	network, err := node.Network(ctx)
	if err != nil {
		return err
	}
	var others []string
	for _, n := range network.Nodes {
		if n.Institution != node.Profile().Institution {
			others = append(others, n.Institution)
		}
	}
	report.AddMissingInstitutions(others, now)
	return nil
}

// markUncommitted flags each day of the month that has no matching hash in the ledger.
func markUncommitted(
	ctx context.Context, node ClosedDaySource, report *figures.Month, last string, days []figures.Day,
) error {
	network, err := node.Network(ctx)
	if err != nil || network.Protocol < risk.KindCloseDays.Protocol() {
		return err
	}
	committed, err := node.DayCommitments(ctx, report.Name+"-01", last)
	if err != nil {
		return err
	}
	for i := range days {
		if d := &days[i]; strings.HasPrefix(d.Date, report.Name) && !committed[risk.CommitDay(d.CommitmentText())] {
			report.AddLedgerMismatch(d)
		}
	}
	return nil
}

// AddMembersWithoutFigures completes an auditor's monthly report with the institutions that run nodes
// but submitted no daily figures. It does nothing unless the profile is an auditor's.
//
// The hub (the network operator) submits no figures and is left out. Each element of openings
// reveals the name behind one reporter ID. They are used to find the hub's name.
func AddMembersWithoutFigures(ctx context.Context, node interface {
	Profile() *client.Profile
	Network(ctx context.Context) (*apiv1.NetworkResponse, error)
}, report *figures.Month, openings []client.NamedCommitmentOpening, now time.Time) error {
	// A day counts as closed once its figures have been submitted.
	if node.Profile().Role() != identity.RoleAuditor || report.Closed == 0 {
		return nil
	}
	network, err := node.Network(ctx)
	if err != nil {
		return err
	}
	hubIndex := slices.IndexFunc(openings, func(o client.NamedCommitmentOpening) bool {
		return o.Reporter.String() == network.Hub
	})
	if hubIndex < 0 {
		return nil
	}
	var members []string
	for _, n := range network.Nodes {
		if n.Institution != openings[hubIndex].Name && n.Institution != node.Profile().Institution {
			members = append(members, n.Institution)
		}
	}
	report.AddMissingInstitutions(members, now)
	return nil
}
