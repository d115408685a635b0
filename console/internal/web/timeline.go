package web

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/console/trail"
)

// TrailPath is the page on which approvers read the trail.
const TrailPath = "trail"

// maxTimelineEvents limits "Who did what". The page of the trail has all.
const maxTimelineEvents = 30

// ShowTrailOf adds what was done under some keys to the page's "Who did what".
func (pc *Page) ShowTrailOf(keys ...string) {
	if desk := pc.Session.Desk; desk != nil {
		pc.done = append(pc.done, desk.Trail.Timeline(keys...)...)
	}
}

// ShowReporterOf adds the report that has made an own listing to the page's "Who did what".
func (pc *Page) ShowReporterOf(leaf uint64, subject string) {
	desk := pc.Session.Desk
	isByProgram := func(e trail.Entry) bool { return e.Act == trail.ActReport }
	if desk == nil || slices.ContainsFunc(desk.Trail.Timeline(recordOf(pc.URL)), isByProgram) {
		return
	}
	if report, isFound := desk.Trail.ReportOf(leaf, subject); isFound {
		pc.done = append(pc.done, report)
	}
}

func (d *Desk) timeline(pc *Page) (events []TimelineEvent) {
	record := recordOf(pc.URL)
	for _, p := range d.Proposals.All() {
		if p.IsWaiting() && record != "" && p.About == record {
			text := pc.Translate("Awaiting approval: %s", pc.Translate(d.Access[p.Route].Title))
			events = append(events, TimelineEvent{AtMS: p.At.UnixMilli(), Tone: "warn", Text: text, Actor: p.Proposer.Name})
		}
	}
	done := slices.Concat(pc.done, d.Trail.Timeline(record))
	slices.SortStableFunc(done, func(a, b trail.Entry) int { return a.At.Compare(b.At) })
	for _, entry := range slices.Backward(done[max(0, len(done)-maxTimelineEvents):]) {
		event := TimelineEvent{AtMS: entry.At.UnixMilli(), Text: d.ActTitle(pc.Locale, entry.Act), Actor: pc.ActorOf(entry)}
		for _, name := range []string{"act", "state", "result", "action", "advice"} {
			if value := entry.Details[name]; value != "" {
				event.Text += " · " + pc.detailText(name, value)
			}
		}
		if to := entry.Details["to"]; to != "" {
			event.Text = pc.Translate("Assign the task to %s", to)
		}
		events = append(events, event)
	}
	return events
}

// trailURL returns the page of the trail about a page's record or subject, or "". Only approvers can open it.
func (d *Desk) trailURL(pc *Page, path string) string {
	switch record := recordOf(pc.URL); {
	case !d.Person().Has(team.Approver):
	case record != "":
		return URL(TrailPath, url.Values{"about": {record}})
	case path == "about":
		return URL(TrailPath, url.Values{"subject": {pc.URL.Query().Get("subject")}})
	}
	return ""
}

// ActorOf names both persons of a change that needed two.
func (l Locale) ActorOf(entry trail.Entry) string {
	if entry.Proposer != "" && (entry.Step == trail.Done || entry.Step == trail.Failed) {
		return l.Translate("proposed by %s, approved by %s", entry.Proposer, entry.Name)
	}
	return cmp.Or(entry.Name, entry.Who)
}

// otherActs are those that no change of the desk has.
var otherActs = map[string]Phrase{
	ActRead: Phrase("{act}View"), ActSearch: Phrase("{act}Search"), ActExport: Phrase("{act}Export"),
	"lookup": Phrase("{act}Look up an identifier"), "upload": Phrase("{act}Upload a file"), "try": Phrase("{act}Preview a file or try a rule"),
	"decide": Phrase("{act}Decide on a proposal"), trail.ActSignIn: Phrase("{act}Sign in"), "sign_out": Phrase("{act}Sign out"),
	trail.ActRoles: Phrase("{act}Change roles"), "start": Phrase("{act}Start the desk"), "lift": Phrase("Lift a listing"),
}

// ActTitle names an act of the trail.
func (d *Desk) ActTitle(l Locale, act string) string {
	for _, access := range d.Access {
		if access.Act == act && access.Title != "" {
			return l.Translate(access.Title)
		}
	}
	if title := otherActs[act]; title != "" {
		return l.Translate(string(title))
	}
	return act
}

// detailLabels has the details of the trail and the fields of proposals. An empty label hides one.
var detailLabels = map[string]Phrase{
	"kind": Phrase("Kind"), "advice": Phrase("Advice"), "until": Phrase("Valid through"), "days": Phrase("{detail}Days"),
	"comment": Phrase("Why"), "note": Phrase("Note"), "words": Phrase("Message to the partner"), "reason": Phrase("{field}Reason"),
	"act": Phrase("{detail}Response"), "choice": Phrase("{detail}Response"), "decision": Phrase("{detail}Response"),
	"state": Phrase("State"), "result": Phrase("{inbox}Result"), "action": Phrase("What was done"), "to": Phrase("Assign to"),
	"partner": Phrase("Partner"), "currency": Phrase("Currency"), "amount": Phrase("Amount"),
	"set": Phrase("Rule set"), "new_set": Phrase("Rule set"), trail.DetailTask: Phrase("Task"), trail.DetailRoles: Phrase("{detail}Roles"),
	"listed": Phrase("Newly listed"), "unchanged": Phrase("Already listed"), "changed": Phrase("Changed or extended"),
	"extended": Phrase("{import}Extended"), "revised": Phrase("{import}Changed"), "ending_earlier": Phrase("Ending earlier"), "lifted": Phrase("{import}Lifted"),
	"rejected": Phrase("Skipped because of errors"), "undone": Phrase("Listings undone"),
	"not_undone": Phrase("Listings that cannot be undone"), trail.DetailRange: Phrase("Ledger entries"),
	"ground": Phrase("What is wrong"), "seen": "", "after": "", "said": "",
}

// DescribeDetails returns the details of an act with their labels, by name.
func (l Locale) DescribeDetails(details map[string]string) (facts []Option) {
	for _, name := range slices.Sorted(maps.Keys(details)) {
		label, isKnown := detailLabels[name]
		fact := Option{Text: name, Value: l.detailText(name, details[name])}
		if isKnown {
			fact.Text = l.Translate(string(label))
		}
		if fact.Text != "" && fact.Value != "" {
			facts = append(facts, fact)
		}
	}
	return facts
}

// choiceLabels are for the answers to holds and tasks, whose words have other meanings among the protocol's terms.
var choiceLabels = map[string]Phrase{
	"allow": Phrase("Approve the hold"), "refused": Phrase("Refuse"), "held": Phrase("Mark as held"),
	"released": Phrase("Release the funds"), "returned": Phrase("Return funds to the payer"),
	"extend": Phrase("Extend the hold"), "withdraw": Phrase("Withdraw the request"),
	"confirmed": Phrase("Found to be correct"), "wrong": Phrase("Found to be incorrect"), "noted": Phrase("{detail}added a note"),
}

func (l Locale) detailText(name, value string) string {
	switch isTerm := slices.Contains([]string{"kind", "advice", "act", "choice", "decision", "state", "result", "action", "reason"}, name); {
	case name == trail.DetailRoles:
		var roles []string
		for role := range strings.FieldsSeq(value) {
			roles = append(roles, l.RoleLabel(team.Role(role)))
		}
		return l.JoinWords(roles...)
	case !isTerm:
		return value
	case name != "advice" && choiceLabels[value] != "": // the advice "allow" is not the approval of a hold
		return l.Translate(string(choiceLabels[value]))
	}
	return l.TermLabel(value)
}
