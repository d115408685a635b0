package explain

import (
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// fractionTexts describes a fraction, indexed by tenths.
var fractionTexts = [...]Text{
	1: Textf("one tenth", "约一成"), 2: Textf("two tenths", "约两成"), 3: Textf("three tenths", "约三成"), 4: Textf("four tenths", "约四成"), 5: Textf("half", "约一半"),
	6: Textf("six tenths", "约六成"), 7: Textf("seven tenths", "约七成"), 8: Textf("eight tenths", "约八成"), 9: Textf("nine tenths", "约九成"), 10: Textf("nearly all", "几乎全部"),
}

// explainStoppedShare explains an inbox entry about a rise in the share of stopped payments. It
// shows the old and new share, the start time and the cause, such as new listings or changed
// rules.
func explainStoppedShare(entry *apiv1.InboxEntry) []Text {
	since := time.UnixMilli(entry.SinceMs).Format("15:04")
	if entry.AtMs-entry.SinceMs >= 24*time.Hour.Milliseconds() {
		since = apiv1.FormatMillis(entry.SinceMs)
	}
	fraction, listings := fractionTexts[min(max(entry.Tenths, 1), 10)], countText(int(entry.Count), "new listing", "条新增名单记录")
	texts := []Text{Textf("%[1]s → %[2]s since %[3]s", "自 %[3]s 起，被拦截交易的占比由 %[1]s 升至 %[2]s", formatShare(entry.UsualShare), formatShare(entry.Share), since)}
	switch entry.Reason {
	case "listings":
		if entry.Reporter == "" {
			return append(texts, Textf("%[1]s of these payments were stopped by %[2]s from your institution", "其中%[1]s源于本机构的 %[2]s", fraction, listings))
		}
		return append(texts, Textf("%[1]s of these payments were stopped by %[2]s from one reporter; the hub was informed", "其中%[1]s源于同一报送机构的 %[2]s；已提示清算机构", fraction, listings))
	case "rules":
		return append(texts, Textf("%[1]s of these payments were stopped after a rule change", "其中%[1]s发生在规则变更之后", fraction))
	case "exceptions":
		return append(texts, Textf("%[1]s of these payments were stopped by your own exceptions", "其中%[1]s源于本机构的例外设置", fraction))
	}
	return append(texts, Textf("no change of lists or rules explains the increase, so it is probably an attack", "没有名单或规则变更能够解释，很可能是攻击"))
}

// explainOverblockingClaim explains a member's claim that some listings stop too many payments. The claim
// could be false, so the text marks it as unverified.
func explainOverblockingClaim(e *apiv1.InboxEntry) Text {
	listings := countText(int(e.Count), "new listing", "条新增名单记录")
	if e.Reporter == "" {
		return Textf("your %[1]s may be stopping unusually many payments at other institutions; this is not verified, so check that your list is correct", "据反映，贵机构的 %[1]s 拦截了其他机构异常多的交易；该情况尚未核实，请检查名单是否有误", listings)
	}
	return Textf("according to members, %[1]s from this reporter may be stopping unusually many payments; this is not verified", "成员机构反映，该报送机构的 %[1]s 拦截了异常多的交易；该情况尚未核实", listings)
}
