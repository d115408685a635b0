package frauds

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/blame"
)

func sidesOf(message *apiv1.Sides) blame.Sides {
	sides := blame.Sides{Witnesses: map[risk.ID]int64{}}
	for _, accuser := range message.GetAccusers() {
		if id, err := risk.ParseID(accuser); err == nil {
			sides.Accusers = append(sides.Accusers, id)
		}
	}
	for _, witness := range message.GetWitnesses() {
		if id, err := risk.ParseID(witness.Reporter); err == nil {
			sides.Witnesses[id] = witness.UntilMs
		}
	}
	return sides
}

// findSides returns the sides that came with a subject's listings. They are empty if it has no witnesses.
func findSides(listings []*apiv1.Listing) blame.Sides {
	for _, l := range listings {
		if l.Sides != nil {
			return sidesOf(l.Sides)
		}
	}
	return blame.Sides{}
}

// needsWeakening reports whether the current listing is an automatic tier 2 report whose victims are outnumbered.
func (j *fraudJudge) needsWeakening(c *fraudCase, v verdict) bool {
	return v.isOutnumbered && c.current.Tier == uint32(blame.ManyVictims.Tier()) && j.isAutomaticReport(c.current) && j.hasAllFrauds(c)
}

// weaken makes the current listing a weak report. That keeps its date, so that later runs count the same victims.
func (j *fraudJudge) weaken(c *fraudCase, v verdict) {
	v.reason, v.Report = blame.Outnumbered, reportOfListing(c.current).Weakened(j.now)
	line := c.newestLine(true)
	j.addRecord(c, line, j.recordOf(c, v.reason, v.Report))
	line.setBlame(i18n.Textf("downgrades listing %s: %s", c.current.Id, j.explain(c, v)))
}
