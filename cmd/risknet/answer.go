package main

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/risk"
)

// printCheckAnswer prints the answer to a check as text.
func printCheckAnswer(w io.Writer, answer apiv1.Answer) {
	fmt.Fprintf(w, "%s (%s; %s %d, %s %d, %s %.16s, %s %s)\n", adviceText(answer.Advice), reportersText(answer),
		inLocale("rules", "规则集"), answer.RulesVersion, inLocale("size", "账本大小"), answer.Size, inLocale("root", "根哈希"), answer.Root,
		inLocale("age", "数据时效"), ageText(answer.AgeMS))
	printSettlement(w, answer.AnswerSettlement)
	if answer.Enforced != nil { // the field is either absent or false
		fmt.Fprintln(w, inLocale("for information only: your institution is not live", "仅供参考：本机构当前未正式上线"))
	}
	if answer.Stale {
		fmt.Fprintln(w, inLocale("this node has lost contact with the other nodes; its data may be out of date", "本节点与其他节点失去联系：数据可能已过期"))
	}
	if answer.OtherInstitution != "" {
		fmt.Fprintf(w, inLocale("this answer comes from a node of %s, so your institution's exceptions were not applied\n", "由 %s 的节点应答：未计入本机构自定义例外\n"), answer.OtherInstitution)
	}
	if len(answer.BrakedRules) > 0 { // rules reverted for stopping too many payments
		brakedText := explain.BrakedRules(answer.BrakedRules)
		fmt.Fprintln(w, inLocale(brakedText.String(), brakedText.Chinese()))
	}
	printReasons(w, answer.Reasons)
	for _, weight := range answer.Weights {
		fmt.Fprintf(w, "%s %d: %s\n", inLocale("subject", "主体"), weight.Subject+1, inLocale(weight.Text, weightInChinese(&weight)))
	}
	printAppealInstructions(w, answer.Reasons)
	for _, t := range answer.Trace {
		fmt.Fprintf(w, inLocale("rule %s: %t (cost %d) %s\n", "规则 %s：%t（开销 %d）%s\n"), t.Rule, t.Value, t.Cost, t.Error)
	}
}

// printSettlement prints the advice on paying out to the payee, and the warning for the payer.
func printSettlement(w io.Writer, s apiv1.AnswerSettlement) {
	if s.Settlement != "" {
		until := s.SettlementUntil
		if end, err := time.Parse(time.RFC3339, until); err == nil {
			until = localTime(end.UnixMilli())
		}
		text := explain.Settlement(s.Settlement, until)
		fmt.Fprintf(w, inLocale("settlement: %s (%s)\n", "资金结算：%s，%s\n"), adviceText(s.Settlement), inLocale(text.String(), text.Chinese()))
	}
	if s.PayerWarning != "" {
		fmt.Fprintf(w, inLocale("warning for the payer: %s\n", "付款人提示：%s\n"), inLocale(s.PayerWarning, s.PayerWarningZH))
	}
}

func reportersText(answer apiv1.Answer) string {
	if !answer.Listed {
		return inLocale("not listed", "未列入名单")
	}
	return inLocale("reported by "+countText(int(answer.Reporters), "institution"), fmt.Sprintf("%d 家机构报送", answer.Reporters))
}

func printReasons(w io.Writer, reasons []apiv1.AnswerReason) {
	if len(reasons) == 0 {
		return
	}
	var rows []table.Row
	var codes []uint32
	for _, r := range reasons {
		name := r.Rule
		if name == "" {
			name = r.Listing
		}
		rows = append(rows, table.Row{name, r.Code, r.Level, adviceText(r.Advice), inLocale(r.Text, r.TextZH) + matchedText(r.Matched)})
		codes = append(codes, r.Code)
	}
	printTable(w, headerInLocale(table.Row{"reason", "code", "level", "advice", "text"}, table.Row{"理由", "类型", "等级", "建议", "说明"}), rows)
	explainCodes(w, codes...)
}

// weightInChinese describes in Chinese how credible the reports about a subject are. Older nodes do
// not send this text, so it is then built from the other fields of weight.
func weightInChinese(weight *apiv1.AnswerWeight) string {
	strictestAdvice, err := risk.ParseAdvice(weight.AtMost)
	if weight.TextZH != "" || err != nil {
		return weight.TextZH
	}
	// Origins counts the independent sources of the reports. Named means that only a name is known.
	riskWeight := risk.Weight{Confidence: uint16(weight.Confidence), Origins: int(weight.Origins), Authority: weight.Authority, Named: weight.NameOnly,
		ReviewDue: weight.ReviewDue, AtMost: strictestAdvice, Policy: weight.Policy}
	return riskWeight.Chinese()
}

// printAppealInstructions prints how a listed subject can appeal. Instructions shared by several
// listings are printed once.
func printAppealInstructions(w io.Writer, reasons []apiv1.AnswerReason) {
	// The API calls the appeal instructions an "exit".
	listingsByAppeal := map[apiv1.AnswerExit][]string{}
	var appeals []apiv1.AnswerExit
	for _, r := range reasons {
		if r.Exit == nil {
			continue
		}
		if listingsByAppeal[*r.Exit] == nil {
			appeals = append(appeals, *r.Exit)
		}
		listingsByAppeal[*r.Exit] = append(listingsByAppeal[*r.Exit], r.Listing)
	}
	for _, appeal := range appeals {
		noun, ids := "listing", strings.Join(listingsByAppeal[appeal], ", ")
		if len(listingsByAppeal[appeal]) > 1 {
			noun = "listings"
		}
		if isChineseLocale() {
			appeal = client.ExitInChinese(appeal)
			fmt.Fprintf(w, "对名单记录 %s 的申诉办法：%s\n  所需材料：%s\n  受理机构：%s\n  答复期限：%d 天\n", ids, appeal.How, appeal.Papers, appeal.Whom, appeal.Days)
			continue
		}
		fmt.Fprintf(w, "how to appeal %s %s: %s\n  documents: %s\n  contact: %s\n  answered within %s\n",
			noun, ids, appeal.How, appeal.Papers, appeal.Whom, countText(int(appeal.Days), "day"))
	}
}
