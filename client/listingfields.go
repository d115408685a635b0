package client

import (
	"encoding/hex"
	"slices"
	"strconv"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// FieldChange is the change of one field in existing listings. Before and After are set for a single record.
type FieldChange struct {
	Field    string `json:"field"` // as in [Report.Set]
	Listings int    `json:"listings"`
	Before   string `json:"before,omitempty"`
	After    string `json:"after,omitempty"`
}

// listingContent is what a reporter has said in a listing.
type listingContent struct {
	item risk.Item
	body risk.ListingBody
}

func contentOf(l *apiv1.Listing) listingContent {
	item, body, _ := itemAndBody(l) // an unknown value is shown as changed
	item.Expiry = l.ExpiresAtMs
	return listingContent{item, body}
}

type fieldValue struct{ name, text string }

// fields returns the values as [Report.Set] takes them. Times become days in the local time zone.
func (c listingContent) fields() []fieldValue {
	b := &c.body
	var phases, evidence []string
	for phase := range risk.Phase(8) {
		if b.Phases&(1<<phase) != 0 {
			phases = append(phases, phase.String())
		}
	}
	for _, e := range b.Evidence {
		evidence = append(evidence, hex.EncodeToString(e.Hash[:4]))
	}
	return []fieldValue{
		{"expires", dayText(c.item.Expiry)}, {"code", strconv.Itoa(int(c.item.Code))}, {"list", c.item.List.String()},
		{"level", strconv.Itoa(int(c.item.Level))}, {"tier", strconv.Itoa(int(b.Tier))}, {"advice", b.Action.String()},
		{"note", b.Note}, {"note_zh", b.NoteZH}, {"reference", b.Reference}, {"role", b.Part.String()},
		{"category", b.Category}, {"channel", b.Channel}, {"handling", numberText(b.Handling)}, {"legal_basis", b.LegalBasis},
		{"occurred_from", dayText(b.OccurredFrom)}, {"occurred_to", dayText(b.OccurredTo)}, {"found", dayText(b.Found)},
		{"effective", dayText(b.Effective)}, {"review", dayText(b.Review)},
		{"exit_how", b.Exit.How}, {"exit_papers", b.Exit.Papers}, {"exit_whom", b.Exit.Whom}, {"exit_days", numberText(b.Exit.Days)},
		{"purposes", b.Purposes.String()}, {"phases", strings.Join(phases, ",")}, {"evidence", strings.Join(evidence, ",")},
	}
}

func fieldIndex(name string) int {
	return slices.IndexFunc(listingContent{}.fields(), func(f fieldValue) bool { return f.name == name })
}

func dayText(millis int64) string {
	if millis == 0 {
		return ""
	}
	return time.UnixMilli(millis).Format(time.DateOnly)
}

func numberText(n uint16) string {
	if n == 0 {
		return ""
	}
	return strconv.Itoa(int(n))
}

func (c listingContent) changesFrom(earlier listingContent) (changes []FieldChange) {
	before := earlier.fields()
	for i, after := range c.fields() {
		if after != before[i] {
			changes = append(changes, FieldChange{Field: after.name, Listings: 1, Before: before[i].text, After: after.text})
		}
	}
	return changes
}

// ListingFields returns a listing's values by the names of [Report.Set]. It is for this module's use.
func ListingFields(l *apiv1.Listing) map[string]string {
	values := map[string]string{}
	for _, field := range contentOf(l).fields() {
		values[field.name] = field.text
	}
	return values
}
