package explain

import (
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"

	"github.com/risknet/risknet/internal/i18n"
)

// fractionTexts describes a fraction, indexed by tenths.
var fractionTexts = [...]Text{
	1: i18n.Textf("about 10 percent"), 2: i18n.Textf("about 20 percent"), 3: i18n.Textf("about 30 percent"), 4: i18n.Textf("about 40 percent"), 5: i18n.Textf("half"),
	6: i18n.Textf("about 60 percent"), 7: i18n.Textf("about 70 percent"), 8: i18n.Textf("about 80 percent"), 9: i18n.Textf("about 90 percent"), 10: i18n.Textf("nearly all"),
}

// explainStoppedShare explains an inbox entry about a rise in the share of stopped payments. It
// shows the old and new share, the start time and the cause, such as new listings or changed
// rules.
func explainStoppedShare(entry *apiv1.InboxEntry) []Text {
	since := time.UnixMilli(entry.SinceMs).Format("15:04")
	if entry.AtMs-entry.SinceMs >= 24*time.Hour.Milliseconds() {
		since = apiv1.FormatMillis(entry.SinceMs)
	}
	fraction, listings := fractionTexts[min(max(entry.Tenths, 1), 10)], i18n.Count(int(entry.Count), "new listing")
	texts := []Text{i18n.Textf("%[1]s → %[2]s since %[3]s", formatShare(entry.UsualShare), formatShare(entry.Share), since)}
	switch entry.Reason {
	case "listings":
		if entry.Reporter == "" {
			return append(texts, i18n.Textf("%[1]s of these checks were stopped by %[2]s from your institution", fraction, listings))
		}
		return append(texts, i18n.Textf("%[1]s of these checks were stopped by %[2]s from one reporter; the hub was notified", fraction, listings))
	case "rules":
		return append(texts, i18n.Textf("%[1]s of these checks were stopped after a rule change", fraction))
	case "exceptions":
		return append(texts, i18n.Textf("%[1]s of these checks were stopped by your own exceptions", fraction))
	}
	return append(texts, i18n.Textf("no list or rule change explains the increase, so it is probably an attack"))
}

// explainOverblockingClaim explains a member's claim that some listings stop too many payments. The claim
// could be false, so the text marks it as unverified.
func explainOverblockingClaim(e *apiv1.InboxEntry) Text {
	listings := i18n.Count(int(e.Count), "new listing")
	if e.Reporter == "" {
		return i18n.Textf("your %[1]s may be stopping an unusually high number of payments at other institutions; this is unverified, so check that your list is correct", listings)
	}
	return i18n.Textf("according to members, %[1]s from this reporter may be stopping an unusually high number of payments; this is unverified", listings)
}
