package main

import (
	"cmp"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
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

// noteDayZone names the zone in which the days of payments begin, if any time has its own zone. It
// warns if payments would be on another day in the zone of the active rules. c may be nil.
func noteDayZone(cmd *cobra.Command, c *client.Client, settlement *client.SettlementReader, flags *tableFlags) {
	options, _ := flags.options() // the flags were validated when the files were opened
	zone := cmp.Or(options.Zone, time.Local)
	if total, _ := settlement.CountZonedPayments(zone); total == 0 {
		return
	}
	text := i18n.Textf("days begin at midnight in %s", client.ZoneName(zone))
	offset, ok := activeUTCOffset(cmd, c)
	rulesZone := time.FixedZone("", int(offset.Seconds()))
	_, moved := settlement.CountZonedPayments(rulesZone)
	if !ok || moved == 0 {
		note(cmd, "%s", text)
		return
	}
	offsetText := time.Now().In(rulesZone).Format("-07:00")
	note(cmd, "warning: %s, but the active rules use UTC%s, where %s would be on another day; "+
		"to close the days in that zone, add --zone %s, or set TZ if the file names its zone",
		text, offsetText, i18n.Count(moved, "payment"), offsetText)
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
