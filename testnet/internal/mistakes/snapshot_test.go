//go:build guides

package mistakes

import (
	"fmt"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// snapshot is what the hub's node says at one time.
type snapshot struct {
	at        time.Time
	listings  map[slot][]*apiv1.Listing // also the ended ones
	answers   [merchantCount]*apiv1.CheckResponse
	reporters [2]*apiv1.Institution

	ledgerSize uint64
	// hasUnchargedLapse is set if a complaint has lapsed since the last command. The next command
	// charges it, whoever sends that command.
	hasUnchargedLapse bool
}

// slot names the listings of one reporter about one merchant.
type slot struct {
	reporter int
	merchant merchant
}

func allSlots() (slots []slot) {
	for m := range merchant(merchantCount) {
		slots = append(slots, slot{0, m}, slot{1, m})
	}
	return slots
}

// observe lets the nodes follow a step, and takes a new snapshot. It returns the snapshot before.
func (g *game) observe() (before *snapshot) {
	pause := 10 * time.Millisecond // idle nodes cost more than the steps do
	if g.accounts.hasOpenEscrows() {
		pause = 1100 * time.Millisecond // escrows follow their listings once a second
	}
	time.Sleep(pause)
	g.waitUntilReady()
	now := &snapshot{at: wallclock.Now(), ledgerSize: g.ledgerSize(), listings: map[slot][]*apiv1.Listing{}}
	for m := range merchant(merchantCount) {
		for _, l := range must(g.hub.Listings(g.ctx, risk.KindMerchant, m.number(), 0)) {
			place := slot{g.reporterIndex(l.Reporter), m}
			now.listings[place] = append(now.listings[place], l)
		}
		var query client.Question
		mustSucceed(query.Set("payee.merchant", m.number()))
		now.answers[m] = must(g.hub.Check(g.ctx, &query))
	}
	for _, institution := range must(g.hub.Institutions(g.ctx)) {
		if i := g.reporterIndex(institution.Reporter); i >= 0 {
			now.reporters[i] = institution
		}
	}
	before, g.now = g.now, now
	if before != nil && before.ledgerSize == now.ledgerSize {
		hasLapsed := func(l *apiv1.Listing) bool { return isDisputed(l) && !g.isStillCurrent(l) }
		now.hasUnchargedLapse = before.hasUnchargedLapse || len(before.filter(hasLapsed, allSlots()...)) > 0
	}
	return before
}

func (g *game) reporterIndex(id string) int {
	return slices.IndexFunc(g.reporters[:], func(p *party) bool { return p.author.Reporter.String() == id })
}

func isCurrent(l *apiv1.Listing) bool {
	return !slices.Contains([]string{
		risk.Expired.String(), risk.Withdrawn.String(), risk.LiftedError.String(), risk.Undone.String(),
	}, l.State)
}

func hasEnded(l *apiv1.Listing) bool     { return !isCurrent(l) }
func isExpired(l *apiv1.Listing) bool    { return l.State == risk.Expired.String() }
func isSuspended(l *apiv1.Listing) bool  { return l.State == risk.Suspended.String() }
func isInForce(l *apiv1.Listing) bool    { return isCurrent(l) && !isSuspended(l) }
func isDisputed(l *apiv1.Listing) bool   { return isCurrent(l) && l.VerifiesFromMs != 0 }
func hasComplaint(l *apiv1.Listing) bool { return l.Complaint != "" }

// filter returns the listings of some slots for which isWanted is true.
func (s *snapshot) filter(isWanted func(*apiv1.Listing) bool, slots ...slot) (listings []*apiv1.Listing) {
	for _, place := range slots {
		for _, l := range s.listings[place] {
			if isWanted(l) {
				listings = append(listings, l)
			}
		}
	}
	return listings
}

// find returns the listing with an id. It returns nil if its content was destroyed.
func (s *snapshot) find(id string) *apiv1.Listing {
	found, _ := latest(s.filter(func(l *apiv1.Listing) bool { return l.Id == id }, allSlots()...), 0)
	return found
}

// describe returns the current listings of a slot as text. It leaves out the expiry, because an undo
// does not revert an extension.
func (s *snapshot) describe(place slot) string {
	var texts []string
	for _, l := range s.filter(isCurrent, place) {
		text := fmt.Sprintf("%s %q T%d", l.Id, l.Note, l.Tier)
		if isSuspended(l) {
			text += " suspended"
		}
		texts = append(texts, text)
	}
	slices.Sort(texts)
	return fmt.Sprint(texts)
}

func (s *snapshot) stopsPayments(m merchant) bool {
	return must(risk.ParseAdvice(s.answers[m].Advice)) >= risk.StepUp
}

// slots returns the slots that a step selects.
func (s step) slots() (slots []slot) {
	for _, m := range s.merchants.members() {
		slots = append(slots, slot{s.side, m})
	}
	return slots
}

// name returns each listing's merchant and id, for the story.
func (s *snapshot) name(listings ...*apiv1.Listing) string {
	var names []string
	for _, l := range listings {
		names = append(names, fmt.Sprintf("%s (%s)", s.slotOf(l).merchant, l.Id))
	}
	return strings.Join(names, ", ")
}

func idsOf(listings []*apiv1.Listing) (ids []risk.ListingID) {
	for _, l := range listings {
		ids = append(ids, must(risk.ParseItemID(l.Id)))
	}
	return ids
}

func (s *snapshot) slotOf(l *apiv1.Listing) slot {
	slots := allSlots()
	return slots[slices.IndexFunc(slots, func(place slot) bool { return slices.Contains(s.listings[place], l) })]
}
