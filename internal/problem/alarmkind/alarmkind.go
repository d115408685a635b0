// Package alarmkind gives an alarm its kind where it is raised. Package node/replica/alarms turns kinds into the
// metric risknet_alarm.
package alarmkind

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
)

// Kind classifies an alarm. It is the label of the metric, so monitoring depends on its spelling.
type Kind string

// The kinds; see docs/reference/alarms.md.
const (
	None  Kind = ""
	Other Kind = "other" // an alarm that was logged without a kind

	// These three have metrics of their own, and no label.
	NotReady          Kind = "not_ready"
	ListingDamaged    Kind = "listing_damaged"
	CallerCertificate Kind = "caller_certificate"

	LastWords           Kind = "last_words"
	OwnDataLost         Kind = "own_data_lost"
	BackupFailed        Kind = "backup_failed"
	Ahead               Kind = "ahead"
	TwoNetworks         Kind = "two_networks"
	LeaderUnconfirmed   Kind = "leader_unconfirmed"
	DataInDoubt         Kind = "data_in_doubt"
	PeerIgnored         Kind = "peer_ignored"
	NoNetwork           Kind = "no_network"
	NewLife             Kind = "new_life"
	Forked              Kind = "forked"
	Diverged            Kind = "diverged"
	ExceptionsOld       Kind = "exceptions_old"
	ExceptionsEnded     Kind = "exceptions_ended"
	IdentityChecksFull  Kind = "identity_checks_full"
	JournalLost         Kind = "journal_lost"
	MessagesDamaged     Kind = "messages_damaged"
	RulesBraked         Kind = "rules_braked"
	CountersFilling     Kind = "counters_filling"
	CountersMissing     Kind = "counters_missing"
	CounterTooLarge     Kind = "counter_too_large"
	PaymentsForgotten   Kind = "payments_forgotten"
	DiskFull            Kind = "disk_full"
	RecordsCapped       Kind = "records_capped"
	HistoryBehind       Kind = "history_behind"
	HistoryTooLarge     Kind = "history_too_large"
	Descriptors         Kind = "descriptors"
	DataGone            Kind = "data_gone"
	Clock               Kind = "clock"
	RunsTwice           Kind = "runs_twice"
	Moved               Kind = "moved"
	HubKeys             Kind = "hub_keys"
	InstitutionLeft     Kind = "institution_left"
	Departure           Kind = "departure"
	ClocksApart         Kind = "clocks_apart"
	DiskFailing         Kind = "disk_failing"
	CertificateUnusable Kind = "certificate_unusable"
	CertificateRefused  Kind = "certificate_refused"
	CertificateEnds     Kind = "certificate_ends"
	Misplaced           Kind = "misplaced"
	CertificateHosts    Kind = "certificate_hosts"
	CertificateRevoked  Kind = "certificate_revoked"
	AddressTwice        Kind = "address_twice"
	StoreDamaged        Kind = "store_damaged"
	ReporterMissing     Kind = "reporter_missing"
	GuestRefused        Kind = "guest_refused"
	TokenKey            Kind = "token_key"
)

// Raised is implemented by errors that are alarms.
type Raised interface {
	error
	AlarmKind() Kind
}

type alarm struct {
	error
	kind Kind
}

var _ Raised = (*alarm)(nil)

func (a *alarm) AlarmKind() Kind { return a.kind }

func (a *alarm) Unwrap() error { return a.error }

// Errorf is like [fmt.Errorf], and returns an alarm of this kind.
func (k Kind) Errorf(format string, args ...any) error { return k.Wrap(fmt.Errorf(format, args...)) }

// Wrap makes err an alarm of this kind, and leaves its text as it is.
func (k Kind) Wrap(err error) error { return &alarm{err, k} }

// Of returns the kind of the outermost alarm in err, or [None].
func Of(err error) Kind {
	if raised, isAlarm := errors.AsType[Raised](err); isAlarm {
		return raised.AlarmKind()
	}
	return None
}

type contextKey struct{}

// Log raises an alarm whose text is the message of a log line. The line does not show the kind.
func (k Kind) Log(log *slog.Logger, level slog.Level, message string, args ...any) {
	log.Log(context.WithValue(context.Background(), contextKey{}, k), level, message, args...)
}

// OfRecord returns the kind that a log line got from [Kind.Log] or from its attribute "error", or [None].
func OfRecord(ctx context.Context, r *slog.Record) Kind {
	if kind, isGiven := ctx.Value(contextKey{}).(Kind); isGiven {
		return kind
	}
	for attr := range r.Attrs {
		if err, isError := attr.Value.Any().(error); isError && attr.Key == "error" {
			return Of(err)
		}
	}
	return None
}
