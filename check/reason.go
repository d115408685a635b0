package check

import (
	"fmt"
	"math"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// noSubject is the subject index for a reason that concerns no particular subject.
const noSubject = -1

// listingReason returns the reason for a listing. advice is the listing's contribution to the
// verdict. That is allow if the listing applies to another phase or is overridden by an exception.
func listingReason(found subjectListing, role risk.Role, advice risk.Advice, state risk.ListingState) risk.Reason {
	listing, body := &found.Listing, &found.Body
	r := risk.Reason{
		Listing: listing.ID, Code: listing.Item.Code, Level: listing.Item.Level, Advice: advice,
		Text: body.Note, TextZH: body.NoteZH, Subject: found.subject,
		List: listing.Item.List, Part: body.Part, Reporter: listing.Reporter,
		ReportedAt: listing.ReportedAt, Expires: listing.Item.Expiry, State: state, Taken: listing.Taken,
		Kind: listing.Item.Kind, Role: role, Case: listing.Case,
	}
	if r.Text == "" {
		r.Text = fmt.Sprintf("%s is on the %s list, level %d, code %02d", listing.Item.Kind, r.List, r.Level, r.Code)
	}
	if r.TextZH == "" {
		r.TextZH = fmt.Sprintf("%s，风险等级%d，类型%02d", listZH[min(int(r.List), len(listZH)-1)], r.Level, r.Code)
	}
	// Exit holds the appeal instructions.
	if body.Exit != (risk.AppealInstructions{}) {
		r.Exit = &body.Exit
	}
	return r
}

var listZH = [...]string{"名单", "黑名单", "风险提示信息", "观察名单"}

func overrideReason(e *Exception, subject int) risk.Reason {
	text := e.Comment
	if text == "" {
		text = "this institution's own exception"
	}
	return risk.Reason{Rule: risk.ReasonOverride, Advice: e.Advice, Text: text,
		TextZH: "本机构自定义例外", Subject: subject, Expires: e.Expires}
}

func identityReason(subject int, expires int64, isForOnePayment bool) risk.Reason {
	r := risk.Reason{Rule: risk.ReasonIdentity, Advice: risk.Allow, Subject: subject, Expires: expires,
		Text:   "the payer was identified on this device, so step_up is not needed again",
		TextZH: "付款人已在该设备上通过远程核身，无需再次核身"}
	if isForOnePayment {
		r.Text, r.TextZH = "the payer was identified for this payment, so step_up is not needed again", "付款人已就本笔交易通过核身，无需再次核身"
	}
	return r
}

func protectedReason(p *risk.ProtectionDetail, subject int) risk.Reason {
	return risk.Reason{Rule: risk.ReasonProtected, Advice: risk.Allow, Subject: subject, Expires: p.Expiry,
		Text:   fmt.Sprintf("%s is protected (%s), so reports alone lead to step_up at most; %s", p.Kind, p.Body.Covers, p.Body.Comment),
		TextZH: "该主体在保护名单内，仅凭报送最严只建议远程核身"}
}

func damageReason(kind risk.Kind, subject int, advice risk.Advice) risk.Reason {
	return risk.Reason{Rule: risk.ReasonDamage, Advice: advice, Subject: subject,
		Text:   fmt.Sprintf("%s is listed, but this node cannot read its listings", kind),
		TextZH: "该主体在名单中，但本节点无法读取名单内容"}
}

func staleReason(age, limit time.Duration, advice risk.Advice) risk.Reason {
	text := fmt.Sprintf("this node's data was last up to date %v ago; the limit is %v", age.Round(time.Millisecond), limit)
	if age == math.MaxInt64 {
		text = fmt.Sprintf("this node does not know yet whether its data is up to date; the age limit is %v", limit)
	}
	return risk.Reason{Rule: risk.ReasonStale, Advice: advice, Subject: noSubject,
		Text: text, TextZH: "本节点数据已超过允许的时效"}
}

func ruleReason(r *rules.Rule, advice risk.Advice) risk.Reason {
	return risk.Reason{Rule: r.ID, Code: r.Code, Advice: advice, Text: r.ReasonEN, TextZH: r.ReasonZH, Subject: noSubject}
}

func failedReason(r *rules.Rule, advice risk.Advice) risk.Reason {
	return risk.Reason{Rule: risk.ReasonError, Code: r.Code, Advice: advice, Subject: noSubject,
		Text:   fmt.Sprintf("rule %q failed, so the rule set's on_error advice applies", r.ID),
		TextZH: fmt.Sprintf("规则 %q 运行失败，按规则集声明的措施处理", r.ID)}
}

func noProgramReason(version uint32, advice risk.Advice) risk.Reason {
	return risk.Reason{Rule: risk.ReasonError, Advice: advice, Subject: noSubject,
		Text:   fmt.Sprintf("rule set %d does not compile on this node, and no older rule set is available", version),
		TextZH: fmt.Sprintf("规则集 %d 无法在本节点编译，且没有可用的旧版本", version)}
}
