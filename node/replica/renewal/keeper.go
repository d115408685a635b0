// Package renewal reloads a node's TLS certificates when they are renewed.
//
//   - keeper.go: reloads changed files, and warns before the certificate expires
//   - peerchecks.go: detects peers that reject the new certificates
package renewal

import (
	"context"
	"net"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/base/env"
)

// reloadInterval is how often the certificate files are polled. File system events are not used,
// because a remounted volume or a swapped symlink can replace the files without any event.
const reloadInterval = 2 * time.Second

// If the certificate expires within expiryWarningPeriod, the node logs an alarm every
// alarmInterval.
const (
	expiryWarningPeriod = identity.ExpiryWarningPeriod
	alarmInterval       = 24 * time.Hour
)

// Keeper keeps a node's TLS certificate up to date by reloading it when its files change.
type Keeper struct {
	*env.Env
	creds *identity.Credentials
	// dial opens a connection to an address, without TLS.
	dial func(ctx context.Context, address string) (net.Conn, error)
}

// New returns a Keeper for creds.
func New(e *env.Env, creds *identity.Credentials, dial func(ctx context.Context, address string) (net.Conn, error)) *Keeper {
	return &Keeper{Env: e, creds: creds, dial: dial}
}

// Run reloads changed certificate files and warns about expiry until ctx is done.
func (k *Keeper) Run(ctx context.Context) error {
	checks := newPeerChecks(k)
	var group errgroup.Group
	group.Go(func() error { return checks.run(ctx) })
	certReloader, expiryReminder := &reloader{}, &reminder{}
	schedule := loop.Schedule{Pause: reloadInterval}
	for range schedule.Rounds(ctx) {
		if certReloader.reload(k) {
			checks.restart()
		}
		expiryReminder.remind(k)
	}
	return group.Wait()
}

// reloader reloads the certificate files. It raises an alarm only if the same error occurs twice in
// a row, because a single attempt may read the files while they are being replaced.
type reloader struct {
	lastError  string
	isReported bool
}

// reload reports whether new certificates were loaded.
func (r *reloader) reload(k *Keeper) (changed bool) {
	changed, err := k.creds.Reload()
	switch {
	case changed:
		k.creds.SetReloadError(nil)
		k.Log.Info("reloaded the certificate files", "serial", k.creds.Leaf().SerialNumber.Text(16), "expires", k.creds.Expires())
		*r = reloader{}
	case err == nil:
		k.creds.SetReloadError(k.creds.CheckIssuer())
		*r = reloader{}
	case err.Error() != r.lastError:
		*r = reloader{lastError: err.Error()}
	case !r.isReported:
		r.isReported = true
		alarm := alarmkind.CertificateUnusable.Errorf("the certificate files were changed and cannot be used; the old certificate stays in use until this node restarts: %w", err)
		k.creds.SetReloadError(alarm)
		k.Log.Error("alarm", "error", alarm)
	}
	return changed
}

// reminder rate-limits the alarm about an expiring certificate.
type reminder struct{ lastAlarm time.Time }

func (r *reminder) remind(k *Keeper) {
	alarm := ExpiryWarning(k.creds, k.Now())
	if alarm == nil || k.Now().Sub(r.lastAlarm) < alarmInterval {
		return
	}
	r.lastAlarm = k.Now()
	k.Log.Error("alarm", "error", alarm)
}

// ExpiryWarning returns an error if the certificate expires within expiryWarningPeriod.
func ExpiryWarning(creds *identity.Credentials, now time.Time) error {
	expiresAt := creds.Expires()
	if expiresAt.Sub(now) > expiryWarningPeriod {
		return nil
	}
	return alarmkind.CertificateEnds.Errorf("this node's certificate ends at %s; replace it with a new certificate", expiresAt.UTC().Format(time.RFC3339))
}
