package wire

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// This file keeps the names of earlier releases working.

// Deprecated: Use [MeasureCounts].
func Taken(taken *risk.MeasureCounts) []*apiv1.Taken { return MeasureCounts(taken) }
