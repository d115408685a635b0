package partners

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/tasks/conflicts"
)

// reportConflicts makes an inbox entry for each two own messages about a hold or warning that cannot
// both count.
func (s *Service) reportConflicts(thread []partner.Message) error {
	isOwn := func(m partner.Message) bool {
		return m.From == s.Institution() && !partner.IsOpening(m.PartnerMessage) && m.By != automaticApprover
	}
	var errs []error
	now := s.Now().UnixMilli()
	for _, pair := range conflicts.Find(thread, isOwn, isAcceptedAfter) {
		subject := s.conflictSubject(thread, now)
		earlier, later := describeStep(pair.Earlier, subject), describeStep(pair.Later, subject)
		errs = append(errs, conflicts.Report(s.Inbox, now, subject, earlier, later))
	}
	return errors.Join(errs...)
}

// isAcceptedAfter reports whether a node that knows only the messages in before accepts m, or has a
// message with the same effect.
func isAcceptedAfter(before []partner.Message, m partner.Message) bool {
	isRepeat := slices.ContainsFunc(before, func(other partner.Message) bool { return hasSameEffect(other, m) })
	if hold := partner.HoldOf(before, m.AtMs); hold != nil {
		if m.What == partner.Held && hold.State == partner.Refused && hold.AllowedBy == "" {
			return false // it replaces a refusal that no person has reversed
		}
		if m.What == partner.Refused && hold.WantsLonger() {
			return true // at worst, it has crossed the partner's next request for an extension
		}
		return isRepeat || hold.Apply(m.PartnerMessage) == nil
	}
	warning := partner.WarningOf(before, m.AtMs)
	return warning == nil || isRepeat || m.What == partner.Seen || warning.Apply(m.PartnerMessage) == nil
}

func hasSameEffect(a, b partner.Message) bool {
	if a.What == partner.Extend && a.UntilMs != b.UntilMs {
		return false
	}
	return a.From == b.From && a.What == b.What && a.Reason == b.Reason && a.Amount == b.Amount && a.Code == b.Code
}

// conflictSubject returns the fields of an inbox entry that name a hold or warning.
func (s *Service) conflictSubject(thread []partner.Message, now int64) *apiv1.InboxEntry {
	if state := partner.HoldOf(thread, now); state != nil {
		h := state.ViewFor(s.Institution())
		return &apiv1.InboxEntry{Partner: h.Partner, Hold: h.Id, Order: h.Order,
			Amount: cmp.Or(h.Held, h.Amount), Currency: h.Currency, Outcome: h.State}
	}
	w := partner.WarningOf(thread, now).ViewFor(s.Institution())
	return &apiv1.InboxEntry{Partner: w.Partner, Warning: w.Id, Order: w.Orders[0], Outcome: w.State}
}

func describeStep(m partner.Message, subject *apiv1.InboxEntry) *apiv1.ConflictingStep {
	matter, detail := "hold", m.Reason
	if subject.Warning != "" {
		matter = "warning"
	}
	switch m.What {
	case partner.Held:
		detail = partner.Amount(m.Amount, subject.Currency)
	case partner.Extend:
		detail = "until " + apiv1.FormatMillis(m.UntilMs)
	case partner.Confirmed:
		detail = fmt.Sprintf("with result %d", m.Code)
	}
	what := strings.TrimSpace(matter + ": " + m.What + " " + detail)
	return &apiv1.ConflictingStep{What: what, By: m.By, AtMs: m.AtMs}
}
