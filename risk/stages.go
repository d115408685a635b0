package risk

import "slices"

// Next returns the admission stages to which an institution can move from s. It omits the way back
// from a suspension, which protocol 4 and later allow for a day.
func (s Stage) Next() []Stage { return slices.Clone(nextStages[s]) }

// NeedsThreshold reports whether moving to this stage needs a quorum of hub keys.
func (s Stage) NeedsThreshold() bool { return needsThreshold[s] }
