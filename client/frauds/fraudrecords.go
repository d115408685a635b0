package frauds

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/blame"
)

// fraudRecord has the fields of a listing that follow from its case. Times are Unix milliseconds.
type fraudRecord struct {
	blame.Report
	advice          string
	from, to, found int64
}

// codeOf keeps the risk code of the current listing, because another code would make a second listing.
func (j *fraudJudge) codeOf(c *fraudCase) uint16 {
	switch {
	case c.current != nil:
		return uint16(c.current.Code)
	case c.isPlace && !j.UserFields["code"]:
		return blame.PlaceCode
	}
	return j.template.Item.Code
}

func (j *fraudJudge) recordOf(c *fraudCase, reason blame.Reason, report blame.Report) fraudRecord {
	record := fraudRecord{Report: report, from: c.current.GetOccurredFromMs(), to: c.current.GetOccurredToMs()}
	usual := j.usualAdvice()
	if advice := reason.Advice(usual); advice != usual {
		record.advice = advice.String()
	}
	times := c.fraudTimes
	if record.from != 0 && !c.isStored(record.from) { // a fraud still counts after its decision is deleted
		times = slices.Sorted(slices.Values(append([]int64{record.from}, times...)))
	}
	if len(times) > 0 {
		record.from, record.to = blame.Dates(times, blame.CaseLifetime(j.policy, j.codeOf(c)))
	}
	record.found = max(record.to, c.confirmedAt)
	return record
}

// recordOfListing returns a record that repeats an automatic report.
func (j *fraudJudge) recordOfListing(l *apiv1.Listing) fraudRecord {
	record := fraudRecord{Report: reportOfListing(l), advice: l.Advice, from: l.OccurredFromMs, to: l.OccurredToMs, found: l.FoundMs}
	if l.Ruling == risk.RulingRepeated {
		// The API shows the capped advice. If we reported that as our own, it would outlast the ruling.
		advice := j.usualAdvice()
		if record.Tier == blame.SomeVictims.Tier() {
			advice = blame.SomeVictims.Advice(advice)
		}
		record.advice = advice.String()
	}
	return record
}

func (j *fraudJudge) usualAdvice() risk.Advice {
	return cmp.Or(j.template.Body.Action, client.DefaultAdvice(j.template.Item.List, j.template.Item.Level))
}

func (j *fraudJudge) hasUserDates() bool {
	return j.UserFields["occurred_from"] || j.UserFields["occurred_to"]
}

// addRecord appends a record to the finder's rows, and marks its line as reported.
func (j *fraudJudge) addRecord(c *fraudCase, line *fraudLine, r fraudRecord) {
	fields := map[string]string{
		c.Kind.String(): c.value,
		"tier":          strconv.Itoa(int(r.Tier)), "advice": r.advice,
		"source_date": recordTime(r.MadeAt), "expires": recordTime(r.Until),
		"occurred_from": recordTime(r.from), "found": recordTime(r.found),
	}
	if !j.hasUserDates() {
		fields["occurred_to"] = recordTime(r.to)
	}
	if code := j.codeOf(c); code != j.template.Item.Code {
		fields["code"] = strconv.Itoa(int(code))
	}
	maps.DeleteFunc(fields, func(name, value string) bool {
		followsTemplate := j.Template != nil && (name == "expires" || name == "advice")
		return value == "" || j.UserFields[name] && !followsTemplate
	})
	encoded, _ := json.Marshal(fields) // cannot fail for a map of strings
	j.rows.Write(append(encoded, '\n'))
	j.reported[j.keys.Ring().ListSubject(c.identifier).Token] = true
	c.reportOn(line)
}

func recordTime(ms int64) string {
	if ms == 0 {
		return ""
	}
	return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z07:00")
}
