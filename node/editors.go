package node

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
)

// editorDoors change exceptions or own rules.
var editorDoors = []string{
	apiv1.Overrides_PutOverride_FullMethodName,
	apiv1.Overrides_PutOverrides_FullMethodName,
	apiv1.Overrides_RemoveOverride_FullMethodName,
	apiv1.Overrides_RemoveOverrides_FullMethodName,
	apiv1.OwnRules_ChangeOwnRules_FullMethodName,
	apiv1.OwnLists_ImportOwnList_FullMethodName,
	apiv1.OwnLists_UndoOwnList_FullMethodName,
}

// requireEditor applies the setting "editors" to a caller whom the table has let in.
func (a *access) requireEditor(caller identity.Identity, door string) error {
	editors := a.cfg.Editors
	if len(editors) == 0 || !slices.Contains(editorDoors, door) || slices.Contains(editors, caller.Name) {
		return nil
	}
	return problem.Errorf("certificate: %q may not change exceptions or own rules on node %s; use a certificate listed in the node's editors setting",
		caller.Name, a.cfg.Name)
}

// requireFeedReader applies the setting "feed_readers" to a caller whom the table has let in.
func (a *access) requireFeedReader(caller identity.Identity, door string) error {
	if door != apiv1.Feed_ReadFeed_FullMethodName || slices.Contains(a.cfg.FeedReaders, caller.Name) {
		return nil
	}
	return problem.Errorf("certificate: %q may not read the feed of node %s; add this name to feed_readers in node.yaml, and restart the node",
		caller.Name, a.cfg.Name)
}
