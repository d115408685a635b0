package export

import (
	"slices"

	"github.com/risknet/risknet/cmd/risknet-export/internal/rows"
)

// A decision's id contains a short id of its node: the first digits of the node's id.
const shortIDStart, shortIDDigits = 12, 8

func shortIDIn(decisionID string) string {
	return decisionID[min(len(decisionID), shortIDStart):min(len(decisionID), shortIDStart+shortIDDigits)]
}

func (e *exporter) noteID(node, shortID string) {
	if p := e.positions[node]; shortID != "" && !slices.Contains(p.IDs, shortID) {
		p.IDs = append(slices.Clip(p.IDs), shortID) // the saved position shares the old slice
		e.positions[node] = p
	}
}

// nameDecidingNodes gives each outcome the node of its decision. The feed names only the node that has received it.
func (e *exporter) nameDecidingNodes(batch rows.Batch) {
	for i := range batch.Decisions {
		e.noteID(batch.Decisions[i].Node, shortIDIn(batch.Decisions[i].ID))
	}
	for name, p := range e.positions {
		for i := range batch.Outcomes {
			if o := &batch.Outcomes[i]; slices.Contains(p.IDs, shortIDIn(o.DecisionID)) {
				o.Node = name
			}
		}
	}
}
