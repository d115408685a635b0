// Package callers raises an alarm before the client certificate of a program or person expires. It
// covers the node's own institution and its guests, and shows each alarm only to the caller's institution.
//
// A certificate is noted once per connection, during the handshake, so a check does no extra work.
// It counts as in use while either of these holds:
//
//   - It is the last certificate that its holder presented at any of the institution's nodes. This is
//     stored, so the alarm outlasts a restart and the gaps between the runs of a batch job.
//   - An open connection to this node uses it. So if several servers share a name, renewing one of
//     them does not hide the others.
package callers

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
)

const (
	day = 24 * time.Hour
	// storagePeriod is how long before its expiry a certificate is stored. It is much longer than the
	// warning period, so that a quarterly job is covered across a restart.
	storagePeriod = 180 * day
	// retention is how long the alarm stays after the expiry. The handshake then fails, so the node
	// cannot tell a caller that is locked out from one that was shut down.
	retention = 7 * day

	updateInterval = time.Second
	retryInterval  = time.Minute
	maxCallers     = 20_000
)

// Keeper tracks the certificates of a node's callers.
type Keeper struct {
	*env.Env
	creds   *identity.Credentials
	records *shared.Set // the last certificate of each caller, as JSON

	mu         sync.Mutex
	handshakes map[identity.Identity]handshake // the last one of each caller at this node

	expiring atomic.Pointer[[]identity.CallerCertificate] // nil before the first update
	loggedAt map[identity.Identity]time.Time              // owned by Run
}

type handshake struct {
	certificate identity.CallerCertificate
	at          time.Time
}

// Open returns a Keeper that watches the connections of creds. Call it before the first connection.
func Open(e *env.Env, store *shared.Store, creds *identity.Credentials) (*Keeper, error) {
	records, err := store.Open(shared.Kind{Name: "callers", MaxRecords: maxCallers, MaxBytes: 32 << 20})
	if err != nil {
		return nil, err
	}
	k := &Keeper{Env: e, creds: creds, records: records, handshakes: map[identity.Identity]handshake{}}
	identity.WatchCallers(creds, k.recordHandshake)
	return k, nil
}

func (k *Keeper) recordHandshake(certificate identity.CallerCertificate) {
	if certificate.Role == identity.RoleNode { // a node watches its own certificate
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.handshakes[certificate.Identity] = handshake{certificate, k.Now()}
}

// Run keeps the alarms up to date until the context ends.
func (k *Keeper) Run(ctx context.Context) error {
	var retryAt time.Time
	schedule := loop.Schedule{Pause: updateInterval}
	for range schedule.Rounds(ctx) {
		if time.Now().After(retryAt) && !k.saveOrWarn() {
			retryAt = time.Now().Add(retryInterval)
		}
		k.updateAlarms()
	}
	k.saveOrWarn()
	return nil
}

func (k *Keeper) saveOrWarn() (isSaved bool) {
	err := k.save()
	if err != nil {
		k.Log.Warn("failed to store the expiry dates of client certificates", "error", err)
	}
	return err == nil
}

// save stores the certificates that expire within storagePeriod, and those that replace a stored one.
// A record has the time of its handshake, so the latest handshake wins among the institution's nodes.
func (k *Keeper) save() error {
	var changes []shared.Record
	isServed := k.servedFilter()
	for _, h := range k.lastHandshakes() {
		certificate := h.certificate
		id := certificate.String()
		stored, isStored := k.records.Get(id)
		isNeeded := isStored || certificate.ExpiresAt.Sub(k.Now()) <= storagePeriod
		if !isNeeded || !isServed(certificate.Institution) || stored.ChangedAt >= h.at.UnixMilli() {
			continue
		}
		value, err := json.Marshal(certificate)
		if err != nil {
			return err
		}
		changes = append(changes, shared.Record{
			ID: id, Value: string(value), ChangedAt: h.at.UnixMilli(), EndsAt: certificate.ExpiresAt.Add(retention).UnixMilli(),
		})
	}
	if len(changes) == 0 {
		return nil
	}
	return k.records.Put(changes...)
}

// lastHandshakes returns the last handshake of each caller, after dropping those past their retention.
func (k *Keeper) lastHandshakes() []handshake {
	now := k.Now()
	k.mu.Lock()
	defer k.mu.Unlock()
	maps.DeleteFunc(k.handshakes, func(_ identity.Identity, h handshake) bool {
		return now.Sub(h.certificate.ExpiresAt) > retention
	})
	return slices.Collect(maps.Values(k.handshakes))
}

// servedFilter returns a function that reports whether an institution runs this node or is its guest.
func (k *Keeper) servedFilter() func(institution string) bool {
	guests, _ := k.Config.Guests() // already validated
	return func(institution string) bool {
		_, isGuest := guests[institution]
		return isGuest || institution == k.Institution()
	}
}

// certificatesInUse returns the stored certificates and those of open connections. It may repeat some.
func (k *Keeper) certificatesInUse() []identity.CallerCertificate {
	certificates := identity.ConnectedCallers(k.creds)
	for record := range k.records.All() {
		var certificate identity.CallerCertificate
		if json.Unmarshal([]byte(record.Value), &certificate) == nil {
			certificates = append(certificates, certificate)
		}
	}
	isServed := k.servedFilter()
	return slices.DeleteFunc(certificates, func(c identity.CallerCertificate) bool {
		return c.Role == identity.RoleNode || !isServed(c.Institution)
	})
}
