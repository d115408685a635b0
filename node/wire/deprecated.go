package wire

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// This file keeps the names of earlier releases working.

// Deprecated: Use [CountsByMeasure].
func Taken(taken *risk.CountsByMeasure) []*apiv1.Taken { return CountsByMeasure(taken) }

// Deprecated: Use [AppealInstructions].
func Exit(e *risk.AppealInstructions) *apiv1.Exit { return AppealInstructions(e) }
