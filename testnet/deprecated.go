package testnet

import (
	"context"
	"time"
)

// This file keeps the names of earlier releases working.

// Deprecated: Use [Processes.AdvanceClocks].
func (p *Processes) Later(ctx context.Context, duration time.Duration) error {
	return p.AdvanceClocks(ctx, duration)
}
