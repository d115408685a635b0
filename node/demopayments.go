package node

import (
	"fmt"
	"log/slog"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/node/usual"
	"github.com/risknet/risknet/risk"
)

// AddDemoPayments seeds a stopped test node with synthetic hourly payment counts, so that the node
// has a baseline of normal traffic. Package usual stores that baseline.
func AddDemoPayments(cfg Config, institution string, past []*apiv1.PaymentHour) error {
	id, err := risk.ParseID(cfg.ID)
	if err != nil {
		return fmt.Errorf("id: %w", err)
	}
	return usual.AddDemoPayments(&env.Env{Config: &cfg, ID: id, Log: slog.New(slog.DiscardHandler), Now: time.Now}, institution, past)
}
