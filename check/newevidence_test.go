package check

import (
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
)

func TestExceptionYieldsToLaterEvidence(t *testing.T) {
	delay := Exception{Advice: risk.DelaySettlement, Leaf: 7, Since: reportTime, Changed: reportTime + 9}
	allow := Exception{Advice: risk.Allow, Changed: reportTime}
	released := Exception{Advice: risk.Observe, Changed: reportTime}
	same := func(*risk.ListingDetail) {}
	later := func(d *risk.ListingDetail) { d.Listing.ID.Leaf, d.Listing.ReportedAt = 8, reportTime+1 }
	renewed := func(d *risk.ListingDetail) { d.Listing.Rev.Leaf, d.Listing.ChangedAt = 8, reportTime+1 }
	graver := func(d *risk.ListingDetail) { d.Listing.Rev.Leaf, d.Listing.Item.Level = 8, 1 }
	proven := func(d *risk.ListingDetail) { d.Listing.Rev.Leaf, d.Body.Tier = 8, 3 }
	milder := func(d *risk.ListingDetail) { d.Listing.Rev.Leaf, d.Body.Action = 8, risk.StepUp }
	withoutBaseline := Exception{Advice: risk.DelaySettlement, Leaf: 6, Since: reportTime}
	baseline := duty.NewBaseline([]risk.ListingDetail{newFirstHandReport(merchantKey, 2, 12, risk.Deny)}, 7)
	note := Exception{Kind: merchantKey.Kind, Leaf: 7, Keep: farFuture, Comment: string(baseline)}
	otherPhase := func(d *risk.ListingDetail) { d.Listing.ID.Leaf, d.Body.Phases = 8, 1<<risk.PhasePost }
	withdrawn := func(d *risk.ListingDetail) { d.Listing.ID.Leaf, d.Listing.State = 8, risk.Withdrawn }
	release := Exception{Advice: risk.Allow, Leaf: 7, Changed: reportTime}
	disputed := func(d *risk.ListingDetail) { d.Listing.Dispute = risk.Dispute{Complaint: risk.ID{1}, Late: farFuture} }
	upheld := func(d *risk.ListingDetail) { d.Listing.Dispute.Complaint = risk.ID{1} }
	for name, c := range map[string]struct {
		protocol   uint32
		exception  Exception
		editReport func(*risk.ListingDetail)
		entrySince int64
		want       risk.Advice
	}{
		"earlier evidence":                  {11, delay, same, reportTime, risk.DelaySettlement},
		"a release":                         {11, release, disputed, reportTime, risk.Allow},
		"a release, and a renewal":          {11, release, renewed, 0, risk.Allow},
		"a release, and a later report":     {11, release, later, 0, risk.Deny},
		"a release, and a later entry":      {11, release, same, reportTime + 1, risk.Deny},
		"a release, and a graver level":     {11, release, graver, 0, risk.Deny},
		"a release, and an upheld listing":  {11, release, upheld, 0, risk.Deny},
		"allow, and an upheld listing":      {11, allow, upheld, 0, risk.Allow},
		"a delay, and an upheld listing":    {11, delay, upheld, 0, risk.DelaySettlement},
		"a later report":                    {11, delay, later, 0, risk.Deny},
		"a later entry":                     {11, delay, same, reportTime + 1, risk.Deny},
		"a renewed report":                  {11, delay, renewed, 0, risk.DelaySettlement},
		"a report for another phase":        {11, delay, otherPhase, 0, risk.DelaySettlement},
		"a graver level":                    {11, delay, graver, 0, risk.Deny},
		"a higher tier":                     {11, delay, proven, 0, risk.Deny},
		"a milder action":                   {11, delay, milder, 0, risk.DelaySettlement},
		"a revision without a baseline":     {11, withoutBaseline, renewed, 0, risk.Deny},
		"allow, and a graver level":         {11, allow, graver, 0, risk.Allow},
		"protocol 10, and a graver level":   {10, delay, graver, 0, risk.DelaySettlement},
		"a withdrawn report":                {11, delay, withdrawn, 0, risk.DelaySettlement},
		"allow":                             {11, allow, later, reportTime, risk.Allow},
		"allow, and a later block":          {11, allow, same, reportTime + 1, risk.Deny},
		"from v0.6.0, with earlier reports": {11, released, same, 0, risk.Observe},
		"from v0.6.0, with a later report":  {11, released, later, 0, risk.Deny},
		"protocol 10":                       {10, delay, later, reportTime + 1, risk.DelaySettlement},
	} {
		source := newTestSource()
		checker := newChecker(t, source, 0, Config{Now: func() time.Time { return time.UnixMilli(reportTime + 10) }})
		reports := []risk.ListingDetail{newFirstHandReport(merchantKey, 1, 12, risk.Deny), newFirstHandReport(merchantKey, 2, 12, risk.Deny, c.editReport)}
		batch := source.write(func(listings map[Key][]risk.ListingDetail) { listings[merchantKey] = reports }, []Key{merchantKey}, nil)
		batch.Protocol = c.protocol
		checker.ApplyBatch(batch)
		forMerchant := func(e Exception) []ExceptionChange {
			e.Kind, e.Expires, e.Keep = merchantKey.Kind, farFuture, farFuture
			return []ExceptionChange{{e, []risk.Token{merchantKey.Token}}}
		}
		set, _ := checker.EmptyExceptions().With(0, forMerchant(c.exception))
		set, _ = set.With(0, []ExceptionChange{{note, []risk.Token{duty.BaselineToken(merchantKey.Token)}}})
		checker.SetExceptions(set)
		if c.entrySince != 0 {
			checker.SetOwnLists(forMerchant(Exception{Advice: risk.Deny, Since: c.entrySince}))
		}
		if v := mustCheck(t, checker, queryFor(merchantKey)); v.Advice != c.want {
			t.Errorf("%s: got %s, want %s", name, v.Advice, c.want)
		}
	}
}

func TestAllowYieldsToALaterBlockThatAnOlderOneOutlasts(t *testing.T) {
	entry := func(id string, advice risk.Advice, since, expires int64) ExceptionChange {
		e := Exception{Kind: merchantKey.Kind, Advice: advice, Comment: id, Since: since, Expires: expires, Keep: expires}
		return ExceptionChange{e, []risk.Token{merchantKey.Token}}
	}
	older, later := entry("a", risk.Deny, reportTime-2, farFuture), entry("b", risk.Deny, reportTime+1, farFuture-1)
	expired := entry("c", risk.Deny, reportTime+2, reportTime+3)
	for name, c := range map[string]struct {
		entries []ExceptionChange
		want    risk.Advice
	}{
		"two older blocks":             {[]ExceptionChange{older, entry("b", risk.Deny, reportTime-1, farFuture-1)}, risk.Allow},
		"a later block":                {[]ExceptionChange{older, later}, risk.Deny},
		"an expired block":             {[]ExceptionChange{older, expired}, risk.Allow},
		"a later and an expired block": {[]ExceptionChange{older, later, expired}, risk.Deny},
	} {
		source := newTestSource()
		checker := newChecker(t, source, 0, Config{Now: func() time.Time { return time.UnixMilli(reportTime + 10) }})
		batch := source.write(func(map[Key][]risk.ListingDetail) {}, nil, nil)
		batch.Protocol = 11
		checker.ApplyBatch(batch)
		set, _ := checker.EmptyExceptions().With(0, []ExceptionChange{entry("known", risk.Allow, reportTime, farFuture)})
		checker.SetExceptions(set)
		checker.SetOwnLists(c.entries)
		if got := mustCheck(t, checker, queryFor(merchantKey)).Advice; got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestAllowHidesAdviceThatMovedToANewKey(t *testing.T) {
	for name, c := range map[string]struct {
		protocol     uint32
		epoch        risk.Epoch
		manual, want risk.Advice
	}{
		"allow":            {11, 1, risk.Allow, risk.Allow},
		"a precaution":     {11, 1, risk.DelaySettlement, risk.Deny},
		"another spelling": {11, 2, risk.Allow, risk.Deny},
		"protocol 10":      {10, 1, risk.Allow, risk.Deny},
	} {
		source := newTestSource()
		checker := newChecker(t, source, 0, Config{Now: func() time.Time { return time.UnixMilli(reportTime + 10) }})
		reports := []risk.ListingDetail{newFirstHandReport(merchantKey, 1, 12, risk.Deny)}
		batch := source.write(func(listings map[Key][]risk.ListingDetail) { listings[merchantKey] = reports }, []Key{merchantKey}, nil)
		batch.Protocol = c.protocol
		checker.ApplyBatch(batch)
		kind, oldToken := merchantKey.Kind, risk.Token{0xee}
		manual := Exception{Kind: kind, Advice: c.manual, Expires: farFuture, Keep: farFuture}
		moved := Exception{Kind: kind, Advice: risk.Deny, Expires: farFuture, Keep: farFuture, Reporter: risk.ID{1}, Leaf: 8}
		set, _ := checker.EmptyExceptions().With(0, []ExceptionChange{{manual, []risk.Token{oldToken}}, {moved, []risk.Token{merchantKey.Token}}})
		checker.SetExceptions(set)
		q := queryFor(merchantKey)
		q.Subjects[0].Asked = []risk.TokenLookup{{Kind: kind, Epoch: 2, Token: merchantKey.Token}, {Kind: kind, Epoch: c.epoch, Token: oldToken}}
		if v := mustCheck(t, checker, q); v.Advice != c.want {
			t.Errorf("%s: got %s, want %s", name, v.Advice, c.want)
		}
	}
}

// A new complaint can wait at the hub, so a listing's last complaint may have ended before the release.
func TestReleaseYieldsOnlyToALaterComplaint(t *testing.T) {
	listing := newFirstHandReport(merchantKey, 1, 12, risk.Deny)
	listing.Listing.Dispute.Complaint = risk.ID{1}
	release, baseline := duty.Exception{Advice: risk.Allow, Leaf: 7}, duty.NewBaseline([]risk.ListingDetail{listing}, 7)
	for complaint, want := range map[risk.ID]bool{{1}: false, {2}: true} {
		listing.Listing.Dispute.Complaint = complaint
		if got := release.YieldsToRevision(&listing, baseline); got != want {
			t.Errorf("complaint %s: got %t, want %t", complaint, got, want)
		}
	}
}

func TestTiedExceptionAppliesBeforeItsListingArrives(t *testing.T) {
	for ledgerSize, want := range map[uint64]risk.Advice{8: risk.Deny, 9: risk.Allow} {
		source := newTestSource()
		checker := newChecker(t, source, 0, Config{Now: func() time.Time { return time.UnixMilli(reportTime) }})
		batch := source.write(func(map[Key][]risk.ListingDetail) {}, nil, nil)
		batch.Head.Size = ledgerSize
		checker.ApplyBatch(batch)
		tied := Exception{Kind: merchantKey.Kind, Advice: risk.Deny, Expires: farFuture, Keep: farFuture, Reporter: risk.ID{1}, Leaf: 8}
		set, _ := checker.EmptyExceptions().With(0, []ExceptionChange{{tied, []risk.Token{merchantKey.Token}}})
		checker.SetExceptions(set)
		if got := mustCheck(t, checker, queryFor(merchantKey)).Advice; got != want {
			t.Errorf("with %d entries: got %s, want %s", ledgerSize, got, want)
		}
	}
}
