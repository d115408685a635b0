package explain

import (
	"fmt"
	"strings"
	"time"

	"github.com/risknet/risknet/api/listing"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// weightLossReasons explains why an institution's reports now carry less weight. It is keyed by the
// Reason of the inbox entry that announces the loss.
var weightLossReasons = map[string]Text{
	risk.LostByComplaint.String():  i18n.Textf("a complaint was decided against you"),
	risk.LostByError.String():      i18n.Textf("one or more of your listings were lifted as errors"),
	risk.LostByUndo.String():       i18n.Textf("some of your reports were undone"),
	risk.LostBySecondUndo.String(): i18n.Textf("some of your reports were undone again within %[1]d days, so each undone report counts as an error", risk.UndoProbationDays),
	risk.LostByWithdrawal.String(): i18n.Textf("you withdrew reports less than %[1]d days after making them; you either withdrew many, or did so twice in %[2]d days", risk.RetractionGraceDays, risk.UndoProbationDays),
	risk.LostByAbuse.String():      i18n.Textf("the hub has marked one of your imports as abuse, so each of its reports counts as an error"),
}

// Entry explains why an inbox entry exists and what to do about it. It returns nil if the entry's
// kind (e.What) is self-explanatory.
func Entry(e *apiv1.InboxEntry) (texts []Text) {
	if texts = explainHoldEntry(e); texts != nil {
		return texts
	}
	if texts = explainHubEntry(e); texts != nil {
		return texts
	}
	isDone := e.State == "done"
	// e.UndoFrom and e.UndoTo delimit the part of the ledger that created the entry's listings, such
	// as an import. Both are zero if there is nothing to undo.
	switch {
	case strings.HasPrefix(e.What, "escrow_"):
		return explainEscrow(e)
	case e.Loss != nil:
		return explainDataLoss(e)
	case e.Ending != nil:
		return explainEnding(e)
	case e.OwnRules != "":
		return explainOwnRules(e)
	case e.What == "outcomes_unmatched":
		return explainUnmatchedOutcomes(e)
	case e.What == "rules_altered":
		return explainAlteredRules(e)
	case e.TokenKey != nil:
		return explainTokenKey(e)
	case e.What == "steps_conflict":
		return explainConflict(e)
	case e.MerchantLink != nil:
		texts = append(texts, Link(e.MerchantLink))
	case e.What == "word_lost_weight":
		reason, ok := weightLossReasons[e.Reason]
		if !ok { // unknown reason from a newer node
			reason = i18n.Textf("%s", Keyword(e.Reason))
		}
		texts = append(texts, i18n.Textf("the weight of your reports is now %[1]s, down from %[2]s, because %[3]s", formatShare(e.Share), formatShare(e.UsualShare), reason))
	case e.What == "reports_undone":
		texts = append(texts, i18n.Textf("the hub has undone %[1]s that you reported; resubmit only the correct ones", i18n.Count(int(e.Count), "listing")))
	case e.What == "allowed_reported":
		texts = append(texts, i18n.Textf("your allow exception hides this later report; if the report is right, run risknet override remove"))
	case e.What == "inbox_full":
		texts = append(texts, i18n.Textf("the inbox was full, so it dropped open entries from its largest flood (%[1]s in all, of the kind %[2]s); find the cause, and close the entries that you do not need", FormatNumber(int(e.Count)), e.Reason))
	case e.What == "exceptions_unneeded" && e.Count > 0:
		texts = append(texts, i18n.Textf("you no longer need %[1]s, because the overridden listings were undone; view your exceptions with risknet override list, and remove the unneeded ones with risknet override remove", i18n.Count(int(e.Count), "exception")))
	case e.What == "complaint_ended" && e.Passed && (e.Outcome == "upheld" || e.Outcome == "amended" || e.Outcome == "cancelled"):
		texts = append(texts, i18n.Textf("the listing stays in force; if you released the payment, find its allow exception with risknet override list, and remove it with risknet override remove"))
	case e.What == "payments_passed" && e.Advice == risk.Allow.String():
		texts = append(texts, i18n.Textf("the listing is no longer in force, but was not found to be wrong, so these payments are still suspect"))
	case e.Reason == "undone":
		texts = append(texts, explainUndone(e))
	case e.What == "subject_suspended" && e.Action != "":
		texts = append(texts, i18n.Textf("the hub has suspended the listings in this task; review the restriction that you applied: %[1]s", Keyword(e.Action)))
	case (e.What == "subject_listed" || e.What == "subject_suspended") && e.UndoTo > 0:
		texts = append(texts, explainImport(e))
	case e.What == "payments_passed" && e.UndoFrom < e.UndoTo:
		texts = append(texts, i18n.Textf("all these payees were listed by a single import, which may be a mistake; ask the reporter before you act"))
	case e.What == "payments_passed" && len(e.Listings) > 1:
		texts = append(texts, i18n.Textf("the payee has %[1]d listings: %[2]s", len(e.Listings), strings.Join(e.Listings, " ")))
	case e.What == "purposes_changed":
		texts = append(texts, explainPurposesEntry(e))
	case e.What == "auditor_key_new":
		texts = append(texts, i18n.Textf("auditor %[1]s has had a new sealing key since %[2]s, and can use it to read your complaints, responses and daily figures from then on; if you did not expect this change, ask the auditor", e.Reporter, formatUTC(e.SinceMs)))
	case e.What == "partner_suspended" || e.What == "partner_exited":
		texts = append(texts, DepartureWarning(e.Partner, strings.TrimPrefix(e.What, "partner_")))
	case e.What == "import_hits_payees":
		kind, _ := risk.ParseKind(e.Kind) // zero if there are several kinds
		texts = append(texts, PaidSubjects(uint64(e.Count), e.Subjects, kind, time.UnixMilli(e.SinceMs), wallclock.Now()))
		if !isDone {
			texts = append(texts, i18n.Textf("if the list is correct, close this task as confirmed"))
		}
	case e.What == "payments_stopped":
		texts = append(texts, explainStoppedShare(e)...)
	case e.What == "payments_can_go_on" && !isDone:
		texts = append(texts, ReleasedPayments(e.Reason))
	case e.What == "listings_doubted":
		texts = append(texts, explainOverblockingClaim(e))
	case e.What == "rule_refuses_good_customers":
		texts = append(texts, explainGoodCustomersRefused(e)...)
	case e.What == "rules_braked" || e.What == "members_braked":
		texts = append(texts, explainBraked(e)...)
	case e.Count > 1 && e.Partner == "" && (e.UndoFrom < e.UndoTo || strings.HasPrefix(e.What, "report_")):
		texts = append(texts, i18n.Textf("%s", i18n.Count(int(e.Count), "listing")))
	}
	if listing.IsAboutTermination(e) {
		texts = append(texts, i18n.Textf("an acquirer has terminated a merchant with this identifier"))
	}
	if e.What == "subject_listed" && risk.IsOnboardingOnly(e.Purposes...) {
		texts = append(texts, risk.OnboardingNote(e.Kind))
	}
	if e.Settlement != "" {
		texts = append(texts, explainSettlement(e))
	}
	return texts
}

// formatShare formats a value in hundredths of a percent.
func formatShare(share uint32) string {
	if share%100 == 0 {
		return fmt.Sprintf("%d%%", share/100)
	}
	return fmt.Sprintf("%d.%d%%", share/100, share%100/10)
}

// UndoCommandOf returns the command line for undoing the listings in an open inbox
// entry. It returns "" if there is nothing that the user may undo. Only the network's operator
// may undo another institution's listings.
func UndoCommandOf(e *apiv1.InboxEntry) string {
	if e.State == "done" || e.UndoFrom >= e.UndoTo || e.What == "reports_undone" || e.Reason == "undone" || e.Reporter != "" && e.What != "listings_doubted" {
		return ""
	}
	command := client.UndoCommand(e.UndoFrom, e.UndoTo)
	if e.Reporter != "" {
		command += " --reporter " + e.Reporter
	}
	return command
}

func explainUnmatchedOutcomes(e *apiv1.InboxEntry) []Text {
	texts := []Text{i18n.Textf("outcomes that were accepted while one of your nodes was down, and then fit no payment: %s; the node's log has the reasons", i18n.Number(int(e.Count)))}
	if e.TransactionId != "" {
		texts = append(texts, i18n.Textf("the newest is about %s; correct it, and send it again", e.TransactionId))
	}
	return texts
}
