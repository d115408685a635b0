package stored

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
)

// DescribeMissing returns a clause about a period whose decisions may be missing.
func DescribeMissing(m *apiv1.MissingHistory, formatTime func(millis int64) string) i18n.Text {
	switch {
	case m.SilentNode != "":
		return i18n.Textf("%s has not answered since %s, so any later decisions of that node are missing", m.SilentNode, formatTime(m.FromMs))
	case m.FromMs == 0:
		return i18n.Textf("the decisions before %s were lost with the node's data", formatTime(m.ToMs))
	}
	return i18n.Textf("decisions from %s to %s may have been lost with a node's data", formatTime(m.FromMs), formatTime(m.ToMs))
}
