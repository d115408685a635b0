package status

import (
	"io"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem/readiness"
	"github.com/risknet/risknet/internal/textform"
)

// paymentsJSON says what happens to the institution's payments at one node.
type paymentsJSON struct {
	Mode           string `json:"mode"`
	AgeMillis      int64  `json:"age_ms"`
	NormalUntil    string `json:"normal_until,omitempty"`
	StaleAdvice    string `json:"stale_advice"`
	CurrentSibling string `json:"current_sibling,omitempty"`

	node             string
	lacksOwnControls bool
}

// newPaymentsJSON returns nil for a node that is down.
func newPaymentsJSON(row *apiv1.StatusRow) *paymentsJSON {
	status := row.Payments
	if status == nil {
		return nil
	}
	p := &paymentsJSON{
		Mode: status.Mode, AgeMillis: status.AgeMs, StaleAdvice: status.StaleAdvice, CurrentSibling: status.CurrentSibling,
		node: row.Name, lacksOwnControls: row.OwnControls.GetMissing(),
	}
	if p.lacksOwnControls {
		p.Mode = readiness.ModeStale
	}
	if p.Mode == readiness.ModeLastGoodCopy {
		p.NormalUntil = cli.TimeText(status.NormalUntilMs)
	}
	return p
}

// print prints nothing for a node with current data.
func (p *paymentsJSON) print(w io.Writer) {
	if p == nil || p.Mode == readiness.ModeCurrent {
		return
	}
	node, advice := textform.OneLine(p.node), textform.OneLine(p.StaleAdvice)
	switch {
	case p.Mode == readiness.ModeLastGoodCopy:
		cli.Printf(w, "%s: payments are decided normally from the last good copy (%s old) until %s; after that, every payment gets at least %s\n",
			node, cli.AgeText(p.AgeMillis), p.NormalUntil, advice)
	case p.lacksOwnControls:
		cli.Printf(w, "%s: every payment gets at least %s until the node has your own rules, lists and exceptions\n", node, advice)
	case p.CurrentSibling != "":
		cli.Printf(w, "%s: every payment gets at least %s while %s has current data; send your checks there, as the libraries do\n",
			node, advice, textform.OneLine(p.CurrentSibling))
	default:
		cli.Printf(w, "%s: every payment gets at least %s until a leader confirms the node's data\n", node, advice)
	}
}
