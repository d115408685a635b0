package client

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// Notice informs a person that their payment was stopped. It states the action taken, the reasons,
// the responsible institution and how to object. It never reveals who reported a listing.
type Notice struct {
	Title    string          `json:"title"`
	Sections []NoticeSection `json:"sections"`
}

// NoticeSection is one heading with its sentences.
type NoticeSection struct {
	Heading string   `json:"heading"`
	Lines   []string `json:"lines"`
}

// ErrNoticeForbidden means that the law forbids a notice to the subject.
var ErrNoticeForbidden = errors.New("decision: all reasons for this decision concern money laundering, and the law forbids disclosing such reports to the subject")

// DisclosableListings returns the listings behind a decision that may be disclosed to the subject. It
// returns [ErrNoticeForbidden] if all of them are secret by law.
func DisclosableListings(d *apiv1.Decision) (ids []risk.ListingID, err error) {
	if ids, err = ContributingListings(d); err != nil {
		return nil, err
	}
	for _, r := range d.Answer.GetReasons() {
		if risk.IsSecretRisk(r.Code) {
			ids = slices.DeleteFunc(ids, func(id risk.ListingID) bool { return id.String() == r.Listing })
		}
	}
	if len(ids) == 0 {
		return nil, ErrNoticeForbidden
	}
	return ids, nil
}

// NoticeOf builds the notice for a decision, in Chinese or English. receipts are the receipts of
// any complaints already filed.
func NoticeOf(d *apiv1.Decision, institution string, receipts []string, chinese bool) (*Notice, error) {
	answer := d.Answer
	if advice, err := risk.ParseAdvice(answer.GetAdvice()); err != nil || advice <= risk.Observe && answer.GetSettlement() == "" {
		return nil, errors.New("decision: the payment was allowed, so no notice is needed")
	}
	var reasons []apiv1.AnswerReason
	hasSecret := false
	for _, r := range apiv1.ReasonsOf(answer.Reasons) {
		if r.Advice == risk.Allow.String() {
			continue
		}
		if risk.IsSecretRisk(r.Code) {
			hasSecret = true
			continue
		}
		reasons = append(reasons, r)
	}
	if len(reasons) == 0 && hasSecret {
		return nil, ErrNoticeForbidden
	}
	w := noticeWriter{chinese: chinese}
	n := &Notice{Title: w.choose("Notice about a payment that was not processed as requested", "交易风险处置告知书")}
	n.add(w.choose("What was done", "一、处置措施"), w.describeMeasure(d))
	n.add(w.choose("Why", "二、处置理由"), w.describeReasons(reasons)...)
	n.add(w.choose("Who is responsible", "三、责任机构"), w.choose(
		fmt.Sprintf("%s made this decision based on risk information that institutions share under the law. A clearing institution is responsible for sharing that information.", cmp.Or(institution, "The institution that gave you this notice")),
		fmt.Sprintf("本次处置由%s作出，依据为清算机构依法组织共享的风险信息；清算机构对信息共享负责。", cmp.Or(institution, "向您出示本告知书的机构"))))
	n.add(w.choose("If you object", "四、异议申诉"), w.describeObjection(reasons)...)
	n.add(w.choose("Human review", "五、人工复核"), w.choose(
		"You can ask for a person to review this decision, and you can state your point of view. This is free of charge.",
		"您有权要求由工作人员进行复核并陈述意见，不收取任何费用。"))
	if len(receipts) > 0 {
		n.add(w.choose("Your receipt", "六、申诉受理编号"), append(slices.Clone(receipts), w.choose(
			"With this number, any institution in the network can tell you the status of your objection. Do not share the number with anyone else.",
			"凭此编号可在任一成员机构查询申诉进度。请勿向他人出示。"))...)
	}
	return n, nil
}

// AddContact adds the address at which the person can object.
func (n *Notice) AddContact(contact string, chinese bool) {
	for i := range n.Sections {
		if heading := n.Sections[i].Heading; heading == "If you object" || heading == "四、异议申诉" {
			n.Sections[i].Lines = append(n.Sections[i].Lines, noticeWriter{chinese}.choose("You can object here: ", "异议受理地点和联系方式：")+contact)
		}
	}
}

func (n *Notice) add(heading string, lines ...string) {
	n.Sections = append(n.Sections, NoticeSection{heading, lines})
}

// String formats the notice as plain text.
func (n *Notice) String() string {
	var text strings.Builder
	text.WriteString(n.Title + "\n")
	for _, s := range n.Sections {
		text.WriteString("\n" + s.Heading + "\n")
		for _, line := range s.Lines {
			text.WriteString("  " + line + "\n")
		}
	}
	return text.String()
}

type noticeWriter struct{ chinese bool }

func (w noticeWriter) choose(english, chinese string) string {
	if w.chinese {
		return chinese
	}
	return english
}

var measuresInChinese = map[string]string{"step_up": "要求重新核实身份", "limit": "限制交易金额", "delay_settlement": "延迟资金结算", "hold_funds": "暂缓支付资金", "deny": "拒绝交易"}

var measuresInEnglish = map[string]string{"step_up": "you were asked to prove your identity again", "limit": "the amount was limited", "delay_settlement": "settlement was delayed",
	"hold_funds": "the money was held", "deny": "it was refused"}

// adviceTexts returns the texts for an answer's advice and settlement advice. It omits the
// settlement advice if that is redundant.
func adviceTexts(answer *apiv1.CheckResponse, texts map[string]string) (names []string) {
	if answer.Advice != risk.Allow.String() && answer.Advice != risk.Observe.String() {
		names = append(names, cmp.Or(texts[answer.Advice], answer.Advice))
	}
	if answer.Settlement != "" && answer.Settlement != answer.Advice && answer.Advice != risk.Deny.String() {
		names = append(names, cmp.Or(texts[answer.Settlement], answer.Settlement))
	}
	return names
}

func (w noticeWriter) describeMeasure(d *apiv1.Decision) string {
	timestamp := time.UnixMilli(d.AtMs).Format("2006-01-02 15:04 -07:00")
	amount, transactionID := "", d.Payment.GetTransactionId()
	if d.Payment.GetAmount() != 0 {
		amount = AmountText(d.Payment.Amount, d.Payment.Currency)
	}
	if w.chinese {
		text := timestamp + " 的交易"
		if amount != "" {
			text += "，金额 " + amount
		}
		if transactionID != "" {
			text += "，交易号 " + transactionID
		}
		return text + "：" + strings.Join(adviceTexts(d.Answer, measuresInChinese), "，并") + "。"
	}
	text := "The payment on " + timestamp
	if amount != "" {
		text += " for " + amount
	}
	if transactionID != "" {
		text += " (" + transactionID + ")"
	}
	return text + ": " + strings.Join(adviceTexts(d.Answer, measuresInEnglish), ", and ") + "."
}

// describeReasons returns one line per distinct reason. A rule is described by its own text, and a
// listing by its risk type.
func (w noticeWriter) describeReasons(reasons []apiv1.AnswerReason) (lines []string) {
	for _, r := range reasons {
		line := w.choose(r.Text, cmp.Or(r.TextZH, r.Text))
		if r.Listing != "" {
			riskType, ok := risk.RiskTypeOf(uint16(min(r.Code, math.MaxUint16)))
			line = w.choose("Risk information is on record", "存在风险信息记录")
			if ok {
				line += w.choose(": "+riskType.English, "："+riskType.Chinese)
			}
			line += w.choose(" (record "+r.Listing+").", "（记录编号 "+r.Listing+"）。")
		}
		if !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	return lines
}

// describeObjection describes how to object, which documents to bring, and when to expect an answer.
func (w noticeWriter) describeObjection(reasons []apiv1.AnswerReason) (lines []string) {
	for _, r := range reasons {
		if r.Exit == nil { // Exit holds the instructions for an appeal
			continue
		}
		exit := *r.Exit
		if w.chinese {
			exit = ExitInChinese(exit)
		}
		for _, line := range []string{exit.How, w.choose("Documents: ", "所需材料：") + exit.Papers} {
			if line != "" && !slices.Contains(lines, line) {
				lines = append(lines, line)
			}
		}
	}
	if len(lines) == 0 {
		lines = []string{w.choose("Explain your objection to the institution that gave you this notice, and bring an identity document.", "请向出示本告知书的机构说明异议内容，并携带身份证明文件。")}
	}
	if instruction := w.choose("Submit your objection to the institution that gave you this notice, which will forward it.", "请向出示本告知书的机构提出异议，由其转交办理。"); !slices.Contains(lines, instruction) {
		lines = append([]string{instruction}, lines...)
	}
	lines = append(lines, w.choose(
		"Your statement can be read by the institution that receives it, the institution that reported the risk, the clearing institution, and the auditor that supervises the clearing institution.",
		"您的申诉内容可由受理机构、报送机构、清算机构以及对清算机构实施监督的审计机构查看。"))
	return append(lines, w.choose(
		fmt.Sprintf("The institution that reported the risk answers within %d days. If it upholds its report, the clearing institution decides within %d more days. Incorrect information is removed immediately.", risk.AnswerDays, risk.DecisionDays),
		fmt.Sprintf("报送机构应在 %d 日内答复；如维持原报送信息，由清算机构在其后 %d 日内作出决定。经核实有误的，立即解除。", risk.AnswerDays, risk.DecisionDays)))
}
