package explain

import (
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk/listname"
)

// explainEnding says which own control ends by time, when, and how to renew it.
func explainEnding(e *apiv1.InboxEntry) []Text {
	control, renewal := describeControl(e)
	first, last := formatUTC(e.DueMs), formatUTC(e.Ending.LastEndMs)
	switch {
	case e.Ending.IsObsolete:
		return []Text{i18n.Textf("%[1]s: no action needed, because of a renewal, a removal or a newer task", control)}
	case e.Ending.Control == "named_list":
		return []Text{describeNamedListEnd(e, control), renewal}
	case e.What == "own_control_ended":
		return []Text{i18n.Textf("%[1]s expired on or before %[2]s, so matching payments are no longer stopped", control, last), renewal}
	case first == last:
		return []Text{i18n.Textf("%[1]s will no longer stop payments after %[2]s", control, last), renewal}
	default:
		return []Text{i18n.Textf("%[1]s will expire between %[2]s and %[3]s, and will then no longer stop payments", control, first, last), renewal}
	}
}

// describeNamedListEnd does not say that payments pass, because a rule may also exempt the subjects on a list.
func describeNamedListEnd(e *apiv1.InboxEntry, control Text) Text {
	if e.What == "own_control_ended" {
		return i18n.Textf("%[1]s expired on or before %[2]s, so your own rules no longer find them on the list", control, formatUTC(e.Ending.LastEndMs))
	}
	return i18n.Textf("%[1]s will start to expire on %[2]s, and your own rules will then no longer find them on the list", control, formatUTC(e.DueMs))
}

func describeControl(e *apiv1.InboxEntry) (control, renewal Text) {
	count, day := int(e.Count), time.UnixMilli(e.Ending.MadeAtMs).UTC().Format(time.DateOnly)
	switch e.Ending.Control {
	case "own_list", "named_list":
		if listname.IsSingle(e.Ending.Name) {
			return i18n.Textf("%[1]s that you added with list add --only-here on %[2]s", i18n.Count(count, "identifier"), day),
				i18n.Textf("to renew, add each identifier again")
		}
		return i18n.Textf("%[1]s on your own list %[2]q", i18n.Count(count, "identifier"), e.Ending.Name),
			i18n.Textf("to renew, rerun risknet list import with the same file name and flags, and add --sync")
	case "here":
		return i18n.Textf("%[1]s that you imported with --here on %[2]s", i18n.Count(count, "identifier"), day),
			i18n.Textf("to renew, import the file again with risknet list import --here ADVICE")
	default:
		return i18n.Textf("%[1]s that you added on %[2]s (%[3]q)", i18n.Count(count, "strict exception"), day, e.Ending.Name),
			i18n.Textf("to renew, use risknet override put or the console's Exceptions page")
	}
}
