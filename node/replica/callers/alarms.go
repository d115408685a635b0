package callers

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc/metadata"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem/alarmkind"
)

// updateAlarms finds the earliest expiring certificate of each caller within the warning period.
func (k *Keeper) updateAlarms() {
	now := k.Now()
	expiring := slices.DeleteFunc(k.certificatesInUse(), func(c identity.CallerCertificate) bool {
		return c.ExpiresAt.Sub(now) > identity.ExpiryWarningPeriod || identity.IsRevoked(k.creds, &c)
	})
	slices.SortFunc(expiring, func(a, b identity.CallerCertificate) int {
		return cmp.Or(cmp.Compare(a.Institution, b.Institution), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Role, b.Role),
			a.ExpiresAt.Compare(b.ExpiresAt))
	})
	expiring = slices.CompactFunc(expiring, func(a, b identity.CallerCertificate) bool { return a.Identity == b.Identity })
	k.expiring.Store(&expiring)
	k.logAlarms(now)
}

// logAlarms logs each alarm of the node's own institution once a day. The alarms of guests stay out of
// the log, because the host reads it.
func (k *Keeper) logAlarms(now time.Time) {
	loggedAt := map[identity.Identity]time.Time{}
	for _, certificate := range k.expiringOf(k.Institution()) {
		last := k.loggedAt[certificate.Identity]
		if now.Sub(last) >= day {
			last = now
			k.Log.Error("alarm", "error", newAlarm(&certificate, now))
		}
		loggedAt[certificate.Identity] = last
	}
	k.loggedAt = loggedAt
}

func (k *Keeper) expiringOf(institution string) (certificates []identity.CallerCertificate) {
	expiring := k.expiring.Load()
	if expiring == nil {
		return nil
	}
	for _, certificate := range *expiring {
		if certificate.Institution == institution {
			certificates = append(certificates, certificate)
		}
	}
	return certificates
}

func newAlarm(c *identity.CallerCertificate, now time.Time) error {
	verb := "expires"
	if now.After(c.ExpiresAt) {
		verb = "expired"
	}
	return alarmkind.CallerCertificate.Errorf("the client certificate of %s (role %s) %s at %s, and the caller cannot connect after that; "+
		"renew the certificate and restart the caller, or revoke it if it is no longer used",
		c.Name, c.Role, verb, c.ExpiresAt.UTC().Format(time.RFC3339))
}

// requestKey is the gRPC metadata key with which a node asks a sibling for these alarms. Nodes must
// opt in, because they pass the alarms of an ordinary status on to other institutions.
const requestKey = "risknet-caller-alarms"

// RequestAlarms returns a context for a status request whose response goes only to the node's own
// institution.
func RequestAlarms(ctx context.Context) context.Context {
	return metadata.AppendToOutgoingContext(ctx, requestKey, "1")
}

// AlarmsFor returns the alarms that the caller of a status request may see: those of its institution.
func (k *Keeper) AlarmsFor(ctx context.Context) (alarms []error) {
	caller := k.Caller(ctx)
	if caller.Role == identity.RoleNode && len(metadata.ValueFromIncomingContext(ctx, requestKey)) == 0 {
		return nil
	}
	for _, certificate := range k.expiringOf(caller.Institution) {
		alarms = append(alarms, newAlarm(&certificate, k.Now()))
	}
	return alarms
}

var expiryDescription = prometheus.NewDesc("risknet_own_caller_certificate_expires_timestamp_seconds",
	"When a caller's client certificate expires, as a Unix timestamp. Only certificates that expire within 30 days are listed. Visible only to the node's institution.",
	[]string{"name", "role"}, nil)

// Metric exports the alarms of the node's own institution to Prometheus.
type Metric struct{ Keeper *Keeper }

// Describe implements [prometheus.Collector].
func (Metric) Describe(ch chan<- *prometheus.Desc) { ch <- expiryDescription }

// Collect implements [prometheus.Collector].
func (m Metric) Collect(ch chan<- prometheus.Metric) {
	for _, c := range m.Keeper.expiringOf(m.Keeper.Institution()) {
		ch <- prometheus.MustNewConstMetric(expiryDescription, prometheus.GaugeValue, float64(c.ExpiresAt.Unix()), c.Name, c.Role)
	}
}
