package risk

import (
	"strconv"
	"strings"

	"github.com/risknet/risknet/internal/i18n"
)

var advicesInChinese = [adviceCount]string{
	Allow: "放行", Observe: "观察", StepUp: "远程核身", Limit: "限额", DelaySettlement: "延迟结算", HoldFunds: "冻结资金", Deny: "拒绝"}

// Chinese returns the advice in Chinese. It returns "" if the advice is invalid.
func (a Advice) Chinese() string {
	if !a.Valid() {
		return ""
	}
	return advicesInChinese[a]
}

// Chinese is like String, but in Chinese. It avoids temporary allocations, because it runs for
// every check that finds a listed subject.
func (w *Weight) Chinese() string {
	text := appendWithNumber(make([]byte, 0, 256), i18n.Chinese("{weight}%d independent sources"), int64(w.Origins))
	if w.Authority {
		text = append(text, i18n.Chinese("{weight}, including an authority")...)
	}
	if w.Named { // the subject is identified only by its name
		text = append(text, i18n.Chinese("{weight}, identified by name only")...)
	}
	if w.ReviewDue {
		text = append(text, i18n.Chinese("{weight}, a case is due for review")...)
	}
	if w.Witnesses > 0 {
		text = appendWithNumber(text, i18n.Chinese("{weight}, against %d witnesses with undisputed payers"), int64(w.Witnesses))
	}
	text = appendWithNumber(text, i18n.Chinese("{weight}: confidence %d of 1000"), int64(w.Confidence))
	before, after, _ := strings.Cut(i18n.Chinese("{weight}, so the strictest advice is %s"), "%s")
	text = append(text, before...)
	text = append(text, w.AtMost.Chinese()...)
	text = append(text, after...)
	return string(appendWithNumber(text, i18n.Chinese("{weight} (policy %d)"), int64(w.Policy)))
}

// appendWithNumber is like [fmt.Appendf] for a format with one %d, but does not allocate.
func appendWithNumber(dst []byte, format string, n int64) []byte {
	before, after, _ := strings.Cut(format, "%d")
	dst = append(dst, before...)
	dst = strconv.AppendInt(dst, n, 10)
	return append(dst, after...)
}

// defaultAppeal is used if a listing's reporter provides no appeal instructions.
var defaultAppeal = AppealInstructions{
	How:    "Ask for the report to be looked at again, and say what is wrong with it.",
	Papers: "A document of identity, and what shows that the report is wrong.",
	Whom:   "The institution that showed you this notice; it passes the request on to the one that reported.",
	Days:   7,
}

// DefaultAppealInstructions returns the appeal instructions that apply if a reporter provides none.
func DefaultAppealInstructions() AppealInstructions { return defaultAppeal }

// Chinese translates the texts of [DefaultAppealInstructions]. Texts written by the reporter are left unchanged.
func (e AppealInstructions) Chinese() AppealInstructions {
	if e.How == defaultAppeal.How {
		e.How = i18n.Chinese(e.How)
	}
	if e.Papers == defaultAppeal.Papers {
		e.Papers = i18n.Chinese(e.Papers)
	}
	if e.Whom == defaultAppeal.Whom {
		e.Whom = i18n.Chinese(e.Whom)
	}
	return e
}
