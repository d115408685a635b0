package lookback

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/store"
)

// One check does not tell whether its payment needs an alert, because another check or an earlier alert may
// have told the institution already. So a search only collects the payments that may need one. A review then
// reads all their checks, and examines each payment as a whole.

// paymentsPerReview is the number of payments whose checks are looked up together.
const paymentsPerReview = 1024

// review is a batch of payments.
type review struct {
	keeper   *Keeper
	payments []store.LoggedPayment
	logKeys  []uint64 // for each payment
	isAdded  map[store.PaymentKey]bool
	// finished has the reviewed payments with many checks. Otherwise a search that finds a million checks of
	// one payment would read them all for each batch.
	finished map[store.PaymentKey]bool
}

// manyChecks is the number of checks from which a payment is in review.finished.
const manyChecks = 16

func (k *Keeper) newReview() *review {
	return &review{keeper: k, isAdded: map[store.PaymentKey]bool{}, finished: map[store.PaymentKey]bool{}}
}

// add adds the payment of a check or note. logKey is from [checklog.PaymentKey].
func (r *review) add(note *store.PaymentNote, logKey uint64) {
	identity := note.Identity()
	if r.isAdded[identity] || r.finished[identity] {
		return
	}
	payment := store.LoggedPayment{Identity: identity}
	if logKey == 0 {
		payment.Checks = append(payment.Checks, note.Clone())
	}
	r.isAdded[identity] = true
	r.logKeys = append(r.logKeys, logKey)
	r.payments = append(r.payments, payment)
}

func (r *review) isFull() bool { return len(r.payments) >= paymentsPerReview }

// run examines the payments, and empties the batch.
func (r *review) run(ctx context.Context, examine store.Examine) error {
	k := r.keeper
	k.reviewMu.Lock()
	defer k.reviewMu.Unlock()
	clear(r.isAdded)
	for len(r.payments) > 0 {
		n := min(len(r.payments), paymentsPerReview)
		payments, logKeys := slices.Clone(r.payments[:n]), r.logKeys[:n]
		r.payments, r.logKeys = r.payments[n:], r.logKeys[n:]
		if err := cmp.Or(k.writeError(), r.readChecks(ctx, payments, logKeys)); err != nil {
			return err
		}
		if err := k.journal.SearchPayments(payments, examine); err != nil {
			return err
		}
	}
	return nil
}

// readChecks adds their logged checks to the payments.
func (r *review) readChecks(ctx context.Context, payments []store.LoggedPayment, logKeys []uint64) error {
	indexOf := make(map[store.PaymentKey]int, len(payments))
	for i := range payments {
		indexOf[payments[i].Identity] = i
	}
	counts := make([]int, len(payments))
	search := checklog.Search{From: r.keeper.oldestWanted(), To: math.MaxInt64, Keys: logKeys}
	return r.keeper.checks.Each(ctx, search, func(check *store.PaymentNote) error {
		i, isWanted := indexOf[check.Identity()]
		if !isWanted {
			return nil
		}
		payment := &payments[i]
		counts[i]++
		if counts[i] == manyChecks {
			r.finished[payment.Identity] = true
		}
		if n := len(payment.Checks); n >= 2 && isRetry(payment.Checks[n-2], check) && isRetry(payment.Checks[n-1], check) {
			payment.Checks = payment.Checks[:n-1] // the first and the last of many retries are enough
		}
		payment.Checks = append(payment.Checks, check.Clone())
		return nil
	})
}

// isRetry reports whether a check of a payment repeats an earlier one within a minute.
func isRetry(earlier, check *store.PaymentNote) bool {
	delay := time.Duration(check.At-earlier.At) * time.Millisecond
	return delay.Abs() < time.Minute && check.Size == earlier.Size && slices.Equal(check.Asked, earlier.Asked)
}
