package decision

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"

	"github.com/risknet/risknet/api/listing"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
)

// printCheckAnswer prints the answer to a check as text.
func printCheckAnswer(w io.Writer, answer apiv1.Answer, currency string) {
	printAdvice(w, answer, currency)
	printExplanation(w, answer)
}

// printAdvice prints everything that the caller must act on, and the reasons.
func printAdvice(w io.Writer, answer apiv1.Answer, currency string) {
	fmt.Fprintf(w, "%s (%s; %s %d, %s %d, %s %.16s, %s %s)\n", cli.AdviceText(answer.Advice), reportersText(answer),
		cli.Tr("rules"), answer.RulesVersion, cli.Tr("size"), answer.Size, cli.Tr("root"), answer.Root,
		cli.Tr("age"), cli.AgeText(answer.AgeMS))
	amount, mustVerify := stored.AmountLimit(answer)
	if amount != nil {
		cli.Printf(w, "maximum amount allowed: %s\n", strings.TrimSpace(client.AmountText(*amount, currency)))
	}
	if mustVerify {
		fmt.Fprintln(w, cli.Tr("verify the payer first"))
	}
	printSettlement(w, answer.AnswerSettlement)
	if answer.Enforced != nil { // the field is either absent or false
		fmt.Fprintln(w, cli.Tr("for information only: your institution is not live"))
	}
	isOld := func(r apiv1.AnswerReason) bool { return r.Rule == risk.ReasonStale && !r.IsOwn }
	if slices.ContainsFunc(answer.Reasons, isOld) { // a node that lacks its own controls says so in the reason
		fmt.Fprintln(w, cli.Tr("this node has lost contact with the other nodes; its data may be out of date"))
	}
	if answer.OtherInstitution != "" {
		cli.Printf(w, "this decision comes from a node run by %s, so your institution's exceptions were not applied\n",
			answer.OtherInstitution)
	}
	printOwnRules(w, answer)
	if len(answer.BrakedRules) > 0 { // rules reverted for stopping too many payments
		cli.Printf(w, "%s\n", explain.BrakedRules(answer.BrakedRules))
	}
	printReasons(w, answer.Reasons)
}

// printExplanation prints the names of the risk types, the confidence, how to appeal, and the rule trace.
func printExplanation(w io.Writer, answer apiv1.Answer) {
	var codes []uint32
	for _, r := range answer.Reasons {
		codes = append(codes, r.Code)
	}
	shared.ExplainCodes(w, codes...)
	for _, weight := range answer.Weights {
		fmt.Fprintf(w, "%s %d: %s\n", cli.Tr("subject"), weight.Subject+1, cli.InLocale(weight.Text, weight.TextZH))
	}
	printAppealInstructions(w, answer.Reasons)
	for _, t := range answer.Trace {
		cli.Printf(w, "rule %s: %t (cost %d) %s\n", t.Rule, t.Value, t.Cost, t.Error)
	}
}

func printOwnRules(w io.Writer, answer apiv1.Answer) {
	if answer.WithoutOwnRules {
		cli.Printf(w, "your own rules were not applied: another institution's node does not have them, and does not receive your facts\n")
	}
	if answer.OwnRules == "" {
		return
	}
	if answer.NetworkAdvice != answer.Advice {
		cli.Printf(w, "own rule set %s; without it, the advice is %s\n", answer.OwnRules, cli.AdviceText(answer.NetworkAdvice))
	}
	if len(answer.Shadow) > 0 {
		cli.Printf(w, "matched in shadow mode: %s\n", strings.Join(answer.Shadow, ", "))
	}
}

// printSettlement prints the advice on paying out to the payee, and the warning for the payer.
func printSettlement(w io.Writer, s apiv1.AnswerSettlement) {
	if s.Settlement != "" {
		until := s.SettlementUntil
		if end, err := time.Parse(time.RFC3339, until); err == nil {
			until = cli.LocalTime(end.UnixMilli())
		}
		text := explain.Settlement(s.Settlement, until)
		cli.Printf(w, "settlement: %s (%s)\n", cli.AdviceText(s.Settlement), text)
	}
	if s.PayerWarning != "" {
		cli.Printf(w, "warning for the payer: %s\n", cli.InLocale(s.PayerWarning, s.PayerWarningZH))
	}
}

func reportersText(answer apiv1.Answer) string {
	if !answer.Listed {
		return cli.Tr("not listed")
	}
	return cli.Tr("reported by %s", i18n.Count(int(answer.Reporters), "institution"))
}

func printReasons(w io.Writer, reasons []apiv1.AnswerReason) {
	if len(reasons) == 0 {
		return
	}
	var rows []table.Row
	for _, r := range reasons {
		name := r.Rule
		if name == "" {
			name = r.Listing
		}
		rows = append(rows, table.Row{
			name, r.Code, r.Level, cli.AdviceText(r.Advice),
			cli.InLocale(r.Text, r.TextZH) + shared.MatchedText(r.Matched),
		})
	}
	cli.PrintTable(w, cli.Columns("reason", "code", "level", "advice", "text"), rows)
}

// printAppealInstructions prints how a listed subject can appeal. Instructions shared by several
// listings are printed once.
func printAppealInstructions(w io.Writer, reasons []apiv1.AnswerReason) {
	// The API calls the appeal instructions an "exit".
	listingsByAppeal := map[apiv1.AnswerExit][]string{}
	var appeals []apiv1.AnswerExit
	for _, r := range reasons {
		if r.Exit == nil || slices.Contains(listingsByAppeal[*r.Exit], r.Listing) {
			continue
		}
		if listingsByAppeal[*r.Exit] == nil {
			appeals = append(appeals, *r.Exit)
		}
		listingsByAppeal[*r.Exit] = append(listingsByAppeal[*r.Exit], r.Listing)
	}
	for _, appeal := range appeals {
		listings := listingsByAppeal[appeal]
		if cli.IsChineseLocale() {
			appeal = client.ExitInChinese(appeal)
		} else {
			appeal = listing.AppealInEnglish(appeal)
		}
		if len(listings) == 1 {
			cli.Printf(w, "how to appeal listing %s: %s\n", listings[0], appeal.How)
		} else {
			cli.Printf(w, "how to appeal listings %s: %s\n", strings.Join(listings, ", "), appeal.How)
		}
		cli.Printf(w, "  documents: %s\n  contact: %s\n  response within %s\n",
			appeal.Papers, appeal.Whom, i18n.Count(int(appeal.Days), "day"))
	}
}
