package usecase

import (
	"cmp"
	"context"
	"iter"
	"maps"
	"math"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/listname"
	paymentoutcome "github.com/risknet/risknet/risk/outcome"
)

// WarnStillAllowed means that an allow exception covers a subject that the user has just called bad.
const WarnStillAllowed WarningKind = "still allowed"

const maxStillAllowedWarnings = 10

type kindAndToken struct{ kind, token string }

func keysOfSubject(subject *apiv1.Subject) (keys []kindAndToken) {
	for _, t := range subject.Tokens {
		keys = append(keys, kindAndToken{cmp.Or(t.Kind, subject.Kind), string(t.Token)})
	}
	return keys
}

// keysInForce yields the entries of a private list that have not expired.
func keysInForce(groups []*apiv1.OwnListGroup) iter.Seq[kindAndToken] {
	now := wallclock.Now().UnixMilli()
	return func(yield func(kindAndToken) bool) {
		for _, group := range groups {
			for token := range slices.Chunk(group.Tokens, len(risk.Token{})) {
				if group.ExpiresAtMs > now && !yield(kindAndToken{group.Kind, string(token)}) {
					return
				}
			}
		}
	}
}

// privateListsOf returns the imports that give advice about a subject, even if an exception hides them.
func privateListsOf(ctx context.Context, node *client.Client, subject *apiv1.Subject) (found []*apiv1.OwnList, err error) {
	entries, err := findListEntries(ctx, node, wantedEntries{}.add("", subject))
	for _, entry := range entries {
		if listname.InAdvice(entry.List.Advice) == "" {
			found = append(found, entry.List)
		}
	}
	return found, err
}

type allowExceptions map[kindAndToken]*apiv1.Override

// readAllowExceptions ignores errors, because a guest, for example, may not read exceptions.
func readAllowExceptions(ctx context.Context, node *client.Client) allowExceptions {
	exceptions, _, _ := node.OverridesWithoutListing(ctx, MaxExceptionsToRead)
	allowed := allowExceptions{}
	for _, e := range exceptions {
		if e.Advice != risk.Allow.String() {
			continue
		}
		for _, t := range e.Tokens {
			allowed[kindAndToken{e.Kind, string(t.Token)}] = e
		}
	}
	return allowed
}

// warningsFor warns once for each kind and comment of the exceptions that cover one of the keys.
func (a allowExceptions) warningsFor(keys iter.Seq[kindAndToken]) (w Warnings) {
	isSeen := map[[2]string]bool{}
	for key := range keys {
		e := a[key]
		if e == nil || isSeen[[2]string{e.Kind, e.Comment}] || len(w) == maxStillAllowedWarnings {
			continue
		}
		isSeen[[2]string{e.Kind, e.Comment}] = true
		w.add(WarnStillAllowed, i18n.Textf("at least one identifier is still allowed by your exception %[1]q, which hides listings and private lists; to end it, run risknet override remove --kind %[2]s VALUE",
			e.Comment, e.Kind))
	}
	return w
}

// IsBlock reports whether an import gives advice that is stricter than observe, and so wins over earlier exceptions.
func IsBlock(list *apiv1.OwnList) bool {
	advice, err := risk.ParseAdvice(list.GetAdvice())
	return err == nil && advice > risk.Observe
}

// warnOfHiddenEntries warns of the allow exceptions for the file's entries, unless a later block wins over them.
func (l *ownList) warnOfHiddenEntries(ctx context.Context, inForce []*apiv1.OwnList) Warnings {
	allowed, hiding := readAllowExceptions(ctx, l.node), allowExceptions{}
	oldest := int64(math.MaxInt64)
	for _, part := range l.parts {
		for key := range keysInForce(part.Groups) {
			if e := allowed[key]; e != nil {
				hiding[key], oldest = e, min(oldest, e.Origin.GetAtMs())
			}
		}
	}
	for _, list := range inForce {
		if list.AtMs <= oldest || !IsBlock(list) {
			continue
		}
		groups, _ := readGroups(ctx, l.node, list.Id) // after an error, the warning stays
		for i, group := range groups {
			since := cmp.Or(group.SinceMs, list.AtMs)
			if listname.IsSingle(list.Source) {
				since = list.AtMs
			}
			for key := range keysInForce(groups[i : i+1]) {
				if e := hiding[key]; e != nil && since > e.Origin.GetAtMs() {
					delete(hiding, key)
				}
			}
		}
	}
	return hiding.warningsFor(maps.Keys(hiding))
}

// isAllowedAfter reports whether an allow exception from after a time may hide the list's single entry. Tokens do
// not show which IP range or domain contains the entry, so any exception with a scope counts.
func (l *ownList) isAllowedAfter(ctx context.Context, timeMs int64) bool {
	keys := slices.Collect(keysInForce(l.parts[0].Groups))
	for key, e := range readAllowExceptions(ctx, l.node) {
		if e.Origin.GetAtMs() >= timeMs && (e.Scope != nil || slices.Contains(keys, key)) {
			return true
		}
	}
	return false
}

// WarnOfAllowedFraud warns of allow exceptions for the parties of a payment that was just recorded as fraud.
// The outcome is stored already, so a failed lookup only loses the warning.
func WarnOfAllowedFraud(ctx context.Context, node *client.Client, outcome *apiv1.PaymentOutcome, result *apiv1.PaymentOutcomeResult) Warnings {
	if !paymentoutcome.Parse(outcome.Result).IsFraud() {
		return nil
	}
	allowed := readAllowExceptions(ctx, node)
	if len(allowed) == 0 {
		return nil
	}
	decisions := decisionsOfOutcome(ctx, node, outcome)
	hasOtherPayments := len(decisions) > int(result.Decisions)
	var keys []kindAndToken
	for _, d := range decisions {
		if hasOtherPayments && d.LastFinding().GetResult() != outcome.Result {
			continue
		}
		for _, subject := range d.Subjects {
			keys = append(keys, keysOfSubject(subject)...)
		}
	}
	return allowed.warningsFor(slices.Values(keys))
}
