package fills

import (
	"context"

	"github.com/risknet/risknet/node/history/trials"
	"github.com/risknet/risknet/rules"
)

// A crash loses the built-in counts since the last save, but not the decisions. The manifest has the time of that save,
// and a starting node counts its later decisions again. After a normal stop there are none.

// recount is the state of that job. Keeper.mu guards its fields.
type recount struct {
	from    int64
	isOwed  bool
	endedAt int64 // only a later save has the recounted payments
	task
}

// isAwaited ends with the first attempt, because an unreadable decision must not stop all payments.
func (r *recount) isAwaited() bool { return r.isOwed && !r.wasTried() }

// publishLoss makes checks that read a limit stale while built-in counts are missing. The caller holds k.mu.
func (k *Keeper) publishLoss() {
	isMissing := k.recount.isAwaited() || k.wasEmpty && k.isStarting.Load()
	for _, s := range k.series {
		isMissing = isMissing || s.isLost()
	}
	k.checker.VelocityCounters().SetRecounting(isMissing)
}

// savedUntil returns the time before which the saved built-in counters have all checks. The caller holds k.mu.
func (k *Keeper) savedUntil() int64 {
	if until := k.SavedUntil(); until > k.recount.endedAt && !k.recount.isOwed {
		return until
	}
	return k.recount.from
}

// startRecount needs k.mu.
func (k *Keeper) startRecount(ctx context.Context, programs []*rules.Program) {
	if !k.recount.isOwed || !k.recount.isDue() || k.Sync.IsStarting() { // a sibling's copy may bring the same payments
		return
	}
	k.recount.isBusy = true
	from := k.recount.from
	k.jobs.Go(func() {
		err := k.countAgain(ctx, programs, from)
		k.mu.Lock()
		defer k.mu.Unlock()
		if k.recount.end(); err != nil {
			k.logFailure(ctx, err)
		} else {
			k.recount.isOwed, k.recount.endedAt = false, k.now()
		}
		k.wakeUp()
	})
}

func (k *Keeper) countAgain(ctx context.Context, programs []*rules.Program, from int64) error {
	history, err := k.Histories.OpenOwnHistory(ctx, from)
	if err != nil {
		return err
	}
	refill := k.checker.NewCrashRefill(programs, history.Checks, history.Now)
	if !refill.Needed().Any {
		return nil
	}
	return history.Replay(ctx, trials.Replay{
		Into: refill, From: from, To: never, OutcomesFrom: from - day, IsAwaited: true,
		OnProgress: func(uint32) error { return nil },
	})
}
