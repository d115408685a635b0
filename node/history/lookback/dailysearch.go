package lookback

import (
	"context"

	"github.com/risknet/risknet/internal/sys/pace"
)

// searchDaily examines all payments. Nobody waits for this search, so it yields to checks. Alerts about changed
// listings are urgent, so it processes the backlog between its steps.
func (k *Keeper) searchDaily(ctx context.Context) error {
	p := k.newPass(k.Pacer.Scan(ctx))
	p.isDaily = true
	return p.searchAll()
}

// yieldDaily ends a step of the daily search.
func (p *pass) yieldDaily() error {
	select {
	case <-p.backlog.wake:
		if !p.awaitCurrentData(p.ctx) {
			return p.ctx.Err()
		}
		keys, examineAll, size := p.backlog.take()
		if err := p.search(pace.FullSpeed(p.ctx), keys, examineAll, size); err != nil {
			return err
		}
	default:
	}
	return pace.Step(p.ctx)
}
