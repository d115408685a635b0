package losses

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/owndata"
)

// AnchorFile is the name of the file in the anchor that holds an anchoredControls.
const AnchorFile = "controls.json"

// anchoredControls is what a node remembers of its own controls outside its data directory. It is
// written after the data, so it is never ahead of intact data.
type anchoredControls struct {
	HasAny   bool              `json:"has_any"` // some were in force
	Versions map[string]uint64 `json:"versions"`
}

// readAnchor returns nil if the file is missing or damaged. It returns a read error, because the
// file may be the only evidence of a loss, and would be overwritten.
func readAnchor(dir string) (*anchoredControls, error) {
	data, err := os.ReadFile(filepath.Join(dir, AnchorFile))
	if durable.IsReadError(err) {
		return nil, fmt.Errorf("anchor: %w", durable.WithReadAdvice(err))
	}
	anchored := &anchoredControls{}
	if err != nil || json.Unmarshal(data, anchored) != nil || anchored.Versions == nil {
		return nil, nil
	}
	return anchored, nil
}

// kindsAheadOf returns the kinds of which the node once had a later version.
func (a *anchoredControls) kindsAheadOf(versions map[string]uint64) (kinds []string) {
	for _, kind := range owndata.ControlKinds {
		if a.Versions[kind] > versions[kind] {
			kinds = append(kinds, kind)
		}
	}
	return kinds
}

// updateAnchor does nothing while the node lacks its controls, because the anchor is the evidence of that.
func (k *Keeper) updateAnchor() {
	k.anchorLock.Lock()
	defer k.anchorLock.Unlock()
	if !k.controlsState().areLacking() {
		k.writeAnchor()
	}
}

// writeAnchor requires k.anchorLock.
func (k *Keeper) writeAnchor() {
	present := anchoredControls{HasAny: k.deps.HasControls(), Versions: k.OwnData.ControlVersions()}
	data, _ := json.Marshal(present) // strings and numbers cannot fail
	if bytes.Equal(data, k.anchored) {
		return
	}
	path := filepath.Join(k.Config.Anchor, AnchorFile)
	if err := env.WriteFile(path, data); err != nil {
		// Without the file, a node that loses its data assumes that it had controls. A full disk has its own alarm.
		_ = os.Remove(path)
		k.Log.Debug("cannot record the own controls in the anchor", "error", err)
		data = nil
	}
	k.anchored = data
}
