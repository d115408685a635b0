package risk

import "slices"

// Next returns the admission stages to which an institution can move from s. From protocol 4 on, a
// suspended institution can also return to its former stage within a day. The result omits that
// possibility.
func (s Stage) Next() []Stage { return slices.Clone(nextStages[s]) }

// NeedsThreshold reports whether moving to this stage needs signatures from [Network.Threshold]
// keys of the network's operator.
func (s Stage) NeedsThreshold() bool { return stageNeedsQuorum[s] }
