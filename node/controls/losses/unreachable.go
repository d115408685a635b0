package losses

import (
	"fmt"
	"strings"

	"github.com/risknet/risknet/risk"
)

// recordUnreachable remembers which siblings did not answer the last request for the controls.
func (k *Keeper) recordUnreachable(from []*risk.NodeRecord, offers []offer) {
	var names []string
	for i, node := range from {
		if offers[i] == offerUnreachable {
			names = append(names, node.Name+" at "+node.API)
		}
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.unreachable = strings.Join(names, ", ")
}

// explainWait says why no sibling has sent the controls, and what to do. It requires k.mu.
func (k *Keeper) explainWait() string {
	if k.unreachable == "" {
		return "no other node of the institution has sent a copy; check those nodes with `risknet status`"
	}
	return fmt.Sprintf("it cannot reach %s; start that node, or fix the connection. Behind NAT, a public address is often unreachable "+
		"from inside, so record host names that resolve to the inner addresses there (docs/deploy/firewall.md)", k.unreachable)
}
