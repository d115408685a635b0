// Package links finds merchants that have moved to this institution from another acquirer. Such a
// merchant has a new merchant number, but the same credit code (its company registration number). A
// reported case may contain the credit code but not the new merchant number. The institution is
// then asked whether that merchant number belongs to the case. A "yes" goes to the hub, which
// enters the link into the ledger; see [risk.LinkOrigin].
//
//   - keeper.go: the Keeper and its background work
//   - merchants.go: the institution's merchants with their credit codes
//   - questions.go: creates questions, and updates them when listings change
//   - records.go: stores questions and requests, and creates their entries in the inbox
//   - delivery.go: passes answers to the hub
//   - requests.go: handles the answers at the hub
//   - service.go: the public API
package links

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/sys/pace"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// State is the part of the replicated state that links need. The store implements it.
type State interface {
	Network() (*risk.Network, error)
	InstitutionCodes() (*risk.InstitutionCodes, error)
	Reader() *store.Reader
}

// Inbox holds the entries that the institution's staff read.
type Inbox interface {
	Get(id string) *apiv1.InboxEntry
	// Put changes an entry. Each node of the institution must make the same change independently.
	Put(id string, change func(*apiv1.InboxEntry) (mustAct bool)) error
}

// Keeper manages links between merchant numbers and reported cases. At an acquirer, a possible link
// is a question for the staff. At the hub, an acquirer's "yes" becomes a request to enter the link
// into the ledger.
type Keeper struct {
	apiv1.UnimplementedLinksServer
	apiv1.UnimplementedLinkNodesServer
	*env.Env
	state     State
	checker   *check.Checker
	inbox     Inbox
	merchants *shared.Set
	links     *shared.Set

	onboardingQueue  chan merchant // merchants from onboarding checks; dropped if the channel is full
	droppedMerchants atomic.Uint64 // number of merchants dropped since the last warning

	mustSearch     atomic.Bool   // listings of credit codes have changed since the last search
	wakeSignal     chan struct{} // wakes Run; has capacity 1
	deliverySignal chan struct{} // wakes deliverAnswers; has capacity 1

	mu sync.Mutex // held while a link is read, modified and saved
}

const (
	// updateInterval is the longest time between two updates. Periodic updates are needed because
	// listings can expire without any command.
	updateInterval = time.Minute
	// searchInterval is the longest time between two runs of searchAll.
	searchInterval = time.Hour
	// After each update, Run pauses pauseFactor times as long as the update took, but at least
	// minPause and at most updateInterval. This keeps a long import of listings from slowing down
	// checks.
	pauseFactor, minPause = 10, 100 * time.Millisecond
)

// Open returns a Keeper. Its merchants and links are stored in records, which the institution's
// nodes share.
func Open(e *env.Env, records *shared.Store, state State, checker *check.Checker, inbox Inbox) (k *Keeper, err error) {
	k = &Keeper{Env: e, state: state, checker: checker, inbox: inbox,
		onboardingQueue: make(chan merchant, maxQueuedMerchants), wakeSignal: make(chan struct{}, 1), deliverySignal: make(chan struct{}, 1)}
	k.mustSearch.Store(true)
	k.merchants, err = records.Open(shared.Kind{Name: "creditcodes", MaxRecords: maxMerchantRecords, MaxBytes: maxTotalMerchantBytes, TombstoneRetention: 30 * 24 * time.Hour})
	if err != nil {
		return nil, err
	}
	k.links, err = records.Open(shared.Kind{Name: "links", MaxRecords: maxLinks, MaxBytes: 16 << 20, TombstoneRetention: 180 * 24 * time.Hour,
		OnChange: func([]shared.Record) { signal(k.wakeSignal) }})
	return k, err
}

func signal(ch chan struct{}) {
	select {
	case ch <- struct{}{}:
	default: // a signal is pending
	}
}

// HandleTransaction wakes the keeper if a transaction has changed listings of merchants or credit codes. It must be
// quick, because the node applies no further commands until HandleTransaction returns.
func (k *Keeper) HandleTransaction(transaction *store.TransactionChanges) {
	if k == nil {
		return // the node is still opening its state
	}
	isCompany := func(t store.TokenChange) bool { return t.Kind == risk.KindCompany }
	isRelevant := func(t store.TokenChange) bool { return isCompany(t) || t.Kind == risk.KindMerchant }
	// Linked and Unlinked are the tokens that gained or lost a listing. They are unrelated to
	// merchant links.
	if slices.ContainsFunc(transaction.Linked, isCompany) {
		k.mustSearch.Store(true)
	}
	if slices.ContainsFunc(transaction.Linked, isRelevant) || slices.ContainsFunc(transaction.Unlinked, isRelevant) {
		signal(k.wakeSignal)
	}
}

// Run creates and updates questions, and passes answers to the hub, until the context ends.
func (k *Keeper) Run(ctx context.Context) error {
	var delivery sync.WaitGroup
	delivery.Go(func() { k.deliverAnswers(ctx) }) // runs separately because it waits for other nodes
	defer delivery.Wait()
	updates, searches := time.NewTicker(updateInterval), time.NewTicker(searchInterval)
	defer updates.Stop()
	defer searches.Stop()
	isSearchDue := false
	for {
		start := time.Now()
		err := k.update()
		searchCtx, mustSearch := ctx, k.mustSearch.Swap(false)
		if !mustSearch { // nobody waits for the periodic search
			searchCtx = pace.HurryWhile(k.Pacer.Scan(ctx), func() bool { return len(k.wakeSignal) > 0 })
		}
		if mustSearch || isSearchDue {
			isSearchDue = false
			if searchErr := k.searchAll(searchCtx); searchErr != nil {
				k.mustSearch.Store(true)
				err = errors.Join(err, searchErr)
			}
		}
		if err != nil && ctx.Err() == nil && !errors.Is(err, check.ErrEmpty) && !errors.Is(err, check.ErrGone) {
			k.Log.Warn("failed to update questions about merchants that changed acquirer; will retry", "error", err)
		}
		worked := time.Since(start) - pace.Paused(searchCtx)
		if len(k.onboardingQueue) == 0 && !env.Pause(ctx, max(minPause, min(pauseFactor*worked, updateInterval))) {
			return nil
		}
		select {
		case <-k.wakeSignal:
		case <-updates.C:
		case <-searches.C:
			isSearchDue = true
		case <-ctx.Done():
			return nil
		}
	}
}

// update saves the merchants from recent onboarding checks, and updates all questions and requests.
func (k *Keeper) update() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	return errors.Join(k.saveOnboarded(), k.updateLinks())
}

func (k *Keeper) isHubNode() bool {
	net, err := k.state.Network()
	return err == nil && net != nil && k.Config.Reporter == net.Hub.String()
}
