package shared

import apiv1 "github.com/risknet/risknet/api/v1"

// LossJSON is the part of an inbox entry that says which own data a node lacks.
type LossJSON struct {
	Node          string   `json:"node"`
	Kinds         []string `json:"kinds"`
	CopiedUntil   string   `json:"copied_until,omitempty"`
	PausesEscrows bool     `json:"pauses_escrows"`
	LacksControls bool     `json:"lacks_controls,omitempty"`
}

func NewLossJSON(loss *apiv1.DataLoss) *LossJSON {
	if loss == nil {
		return nil
	}
	return &LossJSON{
		Node: loss.Node, Kinds: append([]string{}, loss.Kinds...),
		CopiedUntil: apiv1.FormatMillis(loss.CopiedUntilMs), PausesEscrows: loss.PausesEscrows, LacksControls: loss.LacksControls,
	}
}
