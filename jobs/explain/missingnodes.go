package explain

import (
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/textform"
)

// missingName returns the name of a node or member that has not answered. Members do not tell the hub
// the names of their nodes, and the hub's nodes send a phrase in their place.
func missingName(m *apiv1.Missing) Text {
	name := textform.OneLine(m.Name)
	if member, isAnonymous := strings.CutPrefix(name, "a node of "); isAnonymous {
		return i18n.Textf("a node of %s", member)
	}
	return i18n.Pair(name, "")
}
