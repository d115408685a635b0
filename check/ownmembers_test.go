package check

import (
	"cmp"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

func TestMembershipFollowsOwnControlsForOwnCallersOnly(t *testing.T) {
	allow := Exception{Advice: risk.Allow, Changed: reportTime + 5}
	older, later := Exception{Advice: risk.Deny, Since: 1}, Exception{Advice: risk.Deny, Since: reportTime + 6}
	addedAgain := Exception{Advice: risk.Deny, Since: 1, Changed: reportTime + 6}
	for name, c := range map[string]struct {
		isListed  bool
		exception Exception
		entry     Exception
		want      bool
	}{
		"a private block":                     {entry: older, want: true},
		"an expired block":                    {entry: Exception{Advice: risk.Deny, Expires: reportTime}},
		"an observed entry":                   {entry: Exception{Advice: risk.Observe}},
		"an observed entry and a listing":     {isListed: true, entry: Exception{Advice: risk.Observe}, want: true},
		"a strict exception":                  {exception: Exception{Advice: risk.StepUp}, want: true},
		"an allowed listing":                  {isListed: true, exception: allow},
		"an observed listing":                 {isListed: true, exception: Exception{Advice: risk.Observe, Changed: reportTime + 5}},
		"an expired exception":                {isListed: true, exception: Exception{Advice: risk.Allow, Expires: reportTime}, want: true},
		"an exception before the listing":     {isListed: true, exception: Exception{Advice: risk.Observe, Changed: 1}, want: true},
		"an allowed block":                    {exception: allow, entry: older},
		"a later block":                       {exception: allow, entry: later, want: true},
		"a block that a person adds again":    {exception: allow, entry: addedAgain, want: true},
		"a later entry that is only observed": {isListed: true, exception: allow, entry: Exception{Advice: risk.Observe, Since: reportTime + 6}},
	} {
		source := newTestSource()
		now := time.UnixMilli(reportTime + 10)
		checker := newChecker(t, source, 0, Config{Institution: "ours", Members: 64, Now: func() time.Time { return now }})
		key := merchantKey
		if !c.isListed {
			key = keyNumber(1)
		}
		batch := source.write(func(listings map[Key][]risk.ListingDetail) {
			listings[key] = []risk.ListingDetail{newFirstHandReport(key, 1, 12, risk.Deny)}
		}, []Key{key}, nil)
		batch.Protocol = risk.ProtocolVersion
		checker.ApplyBatch(batch)
		forMerchant := func(e Exception) []ExceptionChange {
			if e.Advice == 0 {
				return nil
			}
			e.Kind, e.Expires, e.Keep = merchantKey.Kind, cmp.Or(e.Expires, farFuture), farFuture
			return []ExceptionChange{{e, []risk.Token{merchantKey.Token}}}
		}
		set, _ := checker.EmptyExceptions().With(0, forMerchant(c.exception))
		checker.SetExceptions(set)
		checker.SetOwnLists(forMerchant(c.entry))
		for institution, want := range map[string]bool{"ours": c.want, "guest": c.isListed} {
			q := queryFor(merchantKey)
			q.Institution = institution
			if got, _, err := checker.Member(q, &risk.Verdict{}); got != want || err != nil {
				t.Errorf("%s, asked by %s: got %t, %v", name, institution, got, err)
			}
			statuses := make([]TokenStatus, 1)
			_, err := checker.LookupTokens(institution, q.Subjects[0].Asked, statuses)
			if err != nil || statuses[0] == Listed && !want || statuses[0] == Unlisted && want {
				t.Errorf("%s, asked by %s: got the status %d, %v", name, institution, statuses[0], err)
			}
		}
	}
}
