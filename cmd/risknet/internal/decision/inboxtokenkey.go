package decision

import apiv1 "github.com/risknet/risknet/api/v1"

// tokenKeyJSON is the part of an inbox entry that says what has only tokens of an earlier key.
type tokenKeyJSON struct {
	Epoch      uint32   `json:"epoch"`
	OwnLists   []string `json:"own_lists"` // ids of the imports
	Exceptions uint64   `json:"exceptions"`
}

func newTokenKeyJSON(change *apiv1.TokenKeyChange) *tokenKeyJSON {
	if change == nil {
		return nil
	}
	out := &tokenKeyJSON{Epoch: change.Epoch, OwnLists: []string{}, Exceptions: change.Exceptions}
	for _, list := range change.OwnLists {
		out.OwnLists = append(out.OwnLists, list.Id)
	}
	return out
}
