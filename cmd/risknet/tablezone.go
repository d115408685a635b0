package main

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/rules"
)

// noteZone tells the user which time zone was assumed for a table's times. A nil zone means that no
// assumption was needed.
//
// The assumed zone is usually the local zone, which is wrong if the table comes from elsewhere. If
// the active rules use a different zone, such a mistake is more likely, so the note becomes a
// warning.
func noteZone(cmd *cobra.Command, c *client.Client, zone *time.Location) {
	if zone == nil {
		return
	}
	offset, ok := activeUTCOffset(cmd, c)
	if _, seconds := time.Now().In(zone).Zone(); !ok || time.Duration(seconds)*time.Second == offset {
		note(cmd, "times without a zone are assumed to be in %s", client.ZoneName(zone))
		return
	}
	offsetText := time.Now().In(time.FixedZone("", int(offset.Seconds()))).Format("-07:00")
	note(cmd, "warning: times without a zone are assumed to be in %s, but the active rules use UTC%s; if your times use the same offset as the rules, add --zone %s", client.ZoneName(zone), offsetText, offsetText)
}

// activeUTCOffset returns the utc_offset of the active rule set. It returns false if the set cannot
// be read.
func activeUTCOffset(cmd *cobra.Command, c *client.Client) (time.Duration, bool) {
	if c == nil {
		return 0, false
	}
	sets, err := c.RuleSets(cmd.Context())
	if err != nil || sets.Active == 0 {
		return 0, false
	}
	source, err := c.RuleSource(cmd.Context(), sets.Active)
	if err != nil {
		return 0, false
	}
	set, err := rules.Parse(source)
	if err != nil {
		return 0, false
	}
	return set.UTCOffset, true
}
