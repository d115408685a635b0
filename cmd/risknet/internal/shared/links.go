package shared

import (
	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
)

// LinkJSON is a proposed link between a merchant and a fraud case. A reported merchant that moves
// to another acquirer gets a new number. That acquirer is asked whether the new number belongs to
// the case.
type LinkJSON struct {
	ID                string `json:"id"`
	State             string `json:"state"`
	Value             string `json:"value,omitempty"`    // the merchant's number, if known on this machine
	Acquirer          string `json:"acquirer,omitempty"` // institution code of the merchant's acquirer
	CaseListing       string `json:"case_listing"`
	Code              uint32 `json:"code"` // risk type of the case
	Listing           string `json:"listing,omitempty"`
	Reason            string `json:"reason,omitempty"`
	IsDelivered       bool   `json:"delivered,omitempty"` // the hub has received the answer "yes"
	From              string `json:"from,omitempty"`      // hub only: the institution that answered
	IsFromOwnAcquirer bool   `json:"own_code,omitempty"`  // hub only: the answer came from the merchant's own acquirer

	link *apiv1.MerchantLink
}

func NewLinkJSON(link *apiv1.MerchantLink, names client.IdentifiersByToken) *LinkJSON {
	if link == nil {
		return nil
	}
	return &LinkJSON{
		ID:                link.Id,
		State:             link.State,
		Value:             names.Lookup(&apiv1.InboxEntry{Token: link.Merchant}),
		Acquirer:          link.Acquirer,
		CaseListing:       link.CaseListing,
		Code:              link.Code,
		Listing:           link.Listing,
		Reason:            link.Reason,
		IsDelivered:       link.State == "yes" && link.IsDelivered,
		From:              link.Institution,
		IsFromOwnAcquirer: link.IsOwnCode,
		link:              link,
	}
}

func NewLinksJSON(links []*apiv1.MerchantLink, names client.IdentifiersByToken) []*LinkJSON {
	rows := []*LinkJSON{}
	for _, link := range links {
		rows = append(rows, NewLinkJSON(link, names))
	}
	return rows
}

// Text describes a link on one line. If the link needs a decision, it adds the commands that accept
// or reject it.
func (j *LinkJSON) Text() string {
	text := cli.Tr("{link}merchant: %s", explain.Link(j.link))
	if j.Value != "" {
		text = cli.Tr("{link}merchant %s: %s", j.Value, explain.Link(j.link))
	}
	if commands, mustDecide := explain.LinkCommands(j.link); mustDecide {
		text = cli.Tr("{link}%s (%s)", text, commands)
	}
	return textform.OneLine(text)
}

// maxShownQuestions is the maximum number of questions that a command prints beside its result.
// Each question asks whether a merchant belongs to a reported case.
const maxShownQuestions = 20

// LinkQuestionLines returns a line for each of the first maxShownQuestions questions, and a line that
// counts the rest.
func LinkQuestionLines(rows []*LinkJSON) (lines []string) {
	for _, row := range rows[:min(len(rows), maxShownQuestions)] {
		lines = append(lines, row.Text())
	}
	if more := len(rows) - maxShownQuestions; more > 0 {
		lines = append(lines, cli.Tr("and %d more: risknet link list", more))
	}
	return lines
}

// PrintOnboardingQuestions prints the open questions after a check of a new merchant (purpose
// "onboarding"). If it cannot fetch them, it only warns, because the check succeeded and the
// questions also appear in the inbox.
func PrintOnboardingQuestions(cmd *cobra.Command, c *client.Client, o *CheckOptions) {
	purpose, _ := risk.ParsePurpose(o.Question.Payment.GetPurpose()) // zero if there is none
	if purpose != risk.PurposeOnboarding ||
		o.File == "" && (!o.Question.NamesKind(risk.KindMerchant) || !o.Question.NamesKind(risk.KindCompany)) {
		return
	}
	questions, err := c.LinkQuestions(cmd.Context(), &o.Question)
	if err != nil && !client.IsLinksServiceUnavailable(err) {
		cli.Note(cmd, "warning: failed to fetch the questions about merchants that may have changed acquirers; see risknet link list: %v", err)
	}
	for _, line := range LinkQuestionLines(NewLinksJSON(questions, nil)) {
		cli.Note(cmd, "%s", line)
	}
}
