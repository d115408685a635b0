package config

import (
	"math"
	"time"

	"github.com/risknet/risknet/internal/problem"
)

// Decisions: the decisions that the node stores for its own institution and for those listed in
// the `serves` setting. Stored decisions contain tokens instead of identifiers. If
// `decisions.keep` or `decisions.bytes` is 0, the node stores none. Decisions and the `journal`
// share one record per check. It is kept for the longer of their retention periods, within their
// combined disk space. If you set 0 here, existing decisions are therefore deleted after
// `journal.keep`.
type Decisions struct {
	// How long a decision is kept, from 1h to 87600h. A chargeback can arrive four months after the
	// payment.
	Keep time.Duration `yaml:"keep"`
	// How long `allow` decisions are kept. Most decisions are `allow`. 0 means the same as
	// `decisions.keep`.
	KeepAllowed time.Duration `yaml:"keep_allowed"`
	// Approximate disk space for decisions, in bytes; at least 64 MiB. If you leave this key out, the
	// node uses more as long as a quarter of the disk stays free. Setting it, even to the default,
	// makes it a limit. If the space is used up, the oldest decisions are deleted early. `allow`
	// decisions never displace other decisions. To size it, see
	// [decision retention](../desk/decisions.md#how-long-answers-are-kept).
	Bytes int64 `yaml:"bytes"`
	// Maximum number of `allow` decisions stored per second. 1000000 means no limit, and 0 stores
	// none. Searches report the number of skipped decisions. Skipped checks still get look-back
	// alerts.
	Allowed int `yaml:"allowed"`

	isDefaultExplicit bool // the file or the environment sets Bytes to its default value
}

// MayGrow reports whether decisions may use more than Bytes, because that setting was left out.
func (d *Decisions) MayGrow() bool { return d.Bytes == defaultDecisionBytes && !d.isDefaultExplicit }

// AreStored reports whether the node stores decisions.
func (d *Decisions) AreStored() bool { return d.Keep != 0 && d.Bytes != 0 }

// setDefaults replaces unsetDecisionBytes.
func (d *Decisions) setDefaults() {
	d.isDefaultExplicit = d.Bytes == defaultDecisionBytes
	if d.Bytes == unsetDecisionBytes {
		d.Bytes = defaultDecisionBytes
	}
}

// ResponseCodes: the response code (ISO 8583, data element 39) that a response contains for each
// advice. A code is two characters, each a digit or an uppercase letter. A payment host that reads
// only this code can neither verify a payer nor withhold funds. By default, all advice except
// `allow` and `observe` therefore stops the payment. If your host also reads the advice, you can
// set every code except `deny` to `00`.
type ResponseCodes struct {
	// Approved.
	Allow string `yaml:"allow"`
	// Approved.
	Observe string `yaml:"observe"`
	// Refer to the card issuer. For cards, a code that asks for strong authentication may be
	// better, such as `1A` (Visa) or `65` (Mastercard).
	StepUp string `yaml:"step_up"`
	// Exceeds the amount limit.
	Limit string `yaml:"limit"`
	// Refer to the card issuer, special conditions.
	DelaySettlement string `yaml:"delay_settlement"`
	// Suspected fraud.
	HoldFunds string `yaml:"hold_funds"`
	// Suspected fraud.
	Deny string `yaml:"deny"`
}

const (
	defaultDecisionBytes = 4 << 30
	// unsetDecisionBytes stands for decisions.bytes until the file and the environment have been read.
	unsetDecisionBytes = math.MinInt64

	minDecisionBytes    = 64 << 20
	minDecisionKeep     = time.Hour
	maxDecisionKeep     = 10 * year
	maxAllowedPerSecond = 1_000_000
)

func (d *Decisions) validate() error {
	if d.Keep != 0 && (d.Keep < minDecisionKeep || d.Keep > maxDecisionKeep) {
		return problem.Errorf("decisions.keep: %s is out of range; use %s to %s, such as 4320h, or 0 to store no decisions", shortDuration(d.Keep), shortDuration(minDecisionKeep), shortDuration(maxDecisionKeep))
	}
	if d.KeepAllowed != 0 && d.Keep == 0 {
		return problem.Errorf("decisions.keep_allowed: %s has no effect because decisions.keep is 0; remove keep_allowed, or set decisions.keep to at least the same duration", shortDuration(d.KeepAllowed))
	}
	if d.KeepAllowed != 0 && (d.KeepAllowed < minDecisionKeep || d.KeepAllowed > d.Keep) {
		return problem.Errorf("decisions.keep_allowed: %s is out of range; use %s to %s (the value of decisions.keep), or 0 to keep \"allow\" decisions as long as other decisions", shortDuration(d.KeepAllowed), shortDuration(minDecisionKeep), shortDuration(d.Keep))
	}
	if d.Bytes != 0 && d.Bytes < minDecisionBytes {
		return problem.Errorf("decisions.bytes: %d is too small; use %d or more, or 0 to store no decisions", d.Bytes, minDecisionBytes)
	}
	// Allowed is the number of "allow" answers stored per second.
	if d.Allowed < 0 || d.Allowed > maxAllowedPerSecond {
		return problem.Errorf("decisions.allowed: %d is out of range; use 0 to %d", d.Allowed, maxAllowedPerSecond)
	}
	return nil
}

// validate checks the format of the codes. It also requires deny to differ from the approving
// codes, because some payment hosts read only the code.
func (r *ResponseCodes) validate() error {
	for _, setting := range []struct{ advice, code string }{{"allow", r.Allow}, {"observe", r.Observe}, {"step_up", r.StepUp}, {"limit", r.Limit},
		{"delay_settlement", r.DelaySettlement}, {"hold_funds", r.HoldFunds}, {"deny", r.Deny}} {
		if !isResponseCode(setting.code) {
			return problem.Errorf("response_codes.%s: %q is not an ISO 8583 response code; use two digits or capital letters, in quotes, such as \"05\"", setting.advice, setting.code)
		}
	}
	if r.Deny == r.Allow || r.Deny == r.Observe {
		return problem.Errorf("response_codes.deny: %q is also the code for allowed payments, so a denied payment would proceed; use another code, such as \"59\"", r.Deny)
	}
	return nil
}

func isResponseCode(text string) bool {
	if len(text) != 2 {
		return false
	}
	for _, c := range []byte(text) {
		if (c < '0' || c > '9') && (c < 'A' || c > 'Z') {
			return false
		}
	}
	return true
}
