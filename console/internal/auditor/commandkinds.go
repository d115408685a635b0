package auditor

import (
	"context"
	"slices"
	"strings"

	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/risk"
)

// selectChoice is an option of a drop-down list.
type selectChoice struct {
	Value, Text string
	IsSelected  bool
}

// commandGroup is a set of related command kinds. The user can filter the ledger by one kind or by
// a whole group.
type commandGroup struct {
	Title   string         // in the page's language
	Choices []selectChoice // a choice for the whole group, and one for each kind
	name    string         // used in URLs
	title   web.Phrase
}

// otherCommandsGroup names the catch-all group.
const otherCommandsGroup = "others"

var commandGroups = []commandGroup{
	{name: "rules", title: web.Phrase("{entrykinds}Rules")},
	{name: "reports", title: web.Phrase("Listings")},
	{name: "complaints", title: web.Phrase("Complaints")},
	{name: "institutions", title: web.Phrase("Institutions")},
	{name: "products", title: web.Phrase("{entrykinds}Products")},
	{name: "policy", title: web.Phrase("Policy")},
	{name: "keys", title: web.Phrase("Keys and certificates")},
	{name: otherCommandsGroup, title: web.Phrase("Nodes and network")},
}

// findCommandGroup returns the group with the given name, or nil.
func findCommandGroup(name string) *commandGroup {
	if i := slices.IndexFunc(commandGroups, func(g commandGroup) bool { return g.name == name }); i >= 0 {
		return &commandGroups[i]
	}
	return nil
}

func (g *commandGroup) contains(kind string) bool {
	hasKind := func(g commandGroup) bool {
		return slices.ContainsFunc(audit.KindsInGroup(g.name), func(k risk.CommandKind) bool { return k.String() == kind })
	}
	if g.name == otherCommandsGroup {
		return !slices.ContainsFunc(commandGroups, hasKind)
	}
	return hasKind(*g)
}

// readGroup returns the entries that belong to s.group, newest first, and the span that it did not
// scan. An audit.Line is one ledger entry, and its Leaf is the entry's number.
func (s *ledgerSearch) readGroup(
	ctx context.Context,
	ledger Ledger,
	checkpoint *audit.SignedCheckpoint,
	span audit.Span,
	maxMatches, maxScanned int,
) (matches []*audit.Line, _ audit.Span, err error) {
	for start := span.Until; span.From < span.Until && start-span.Until < uint64(maxScanned); {
		lines, olderSpan, err := ledger.ReadBackwards(ctx, checkpoint, span, s.filter, entriesPerRead,
			maxScanned-int(start-span.Until))
		if err != nil {
			return nil, span, err
		}
		for _, line := range lines {
			if !s.group.contains(line.Kind) {
				continue
			}
			matches = append(matches, line)
			if len(matches) == maxMatches {
				return matches, audit.Span{From: span.From, Until: line.Leaf}, nil
			}
		}
		span = olderSpan
	}
	return matches, span, nil
}

func allCommandKinds() (kinds []risk.CommandKind) {
	for k := risk.KindFoundNetwork; !strings.HasPrefix(k.String(), "command("); k++ { // unknown kinds print as "command(N)"
		kinds = append(kinds, k)
	}
	return kinds
}

// englishCommandTexts replaces some command descriptions from package risk. These can stand alone,
// without an institution's name in front of them, and use the console's terms.
var englishCommandTexts = map[string]string{
	risk.KindSetSealingKey.String():    "set a sealing key",
	risk.KindReplaceHubKeys.String():   "replace the hub's lost keys",
	risk.KindFindings.String():         "report findings about listings",
	risk.KindFoundNetwork.String():     "create the network",
	risk.KindAdmit.String():            "onboard institutions",
	risk.KindListings.String():         "report or lift listings",
	risk.KindFeedback.String():         "report actions taken on listings",
	risk.KindAnswerComplaints.String(): "respond to complaints",
	risk.KindErase.String():            "erase the content of listings",
}

// commandText describes a kind of command in words.
func commandText(l web.Locale, kind string) string {
	if text := englishCommandTexts[kind]; text != "" && !l.Chinese {
		return text
	}
	for _, k := range allCommandKinds() {
		if k.String() == kind {
			return l.Localize(k.Description(), k.DescriptionInChinese())
		}
	}
	return kind
}

// commandChoices returns the command groups for the search form. chosen is the name of the group or
// command kind to preselect.
func commandChoices(l web.Locale, chosen string) []commandGroup {
	groups := slices.Clone(commandGroups)
	for i := range groups {
		g := &groups[i]
		g.Title = l.WithCount(g.title, 0) // the title has no %d, so the count is ignored
		g.Choices = []selectChoice{{g.name, l.Translate("All: %s", g.Title), g.name == chosen}}
		for _, k := range allCommandKinds() {
			if kind := k.String(); g.contains(kind) {
				g.Choices = append(g.Choices, selectChoice{kind, commandText(l, kind), kind == chosen})
			}
		}
	}
	return groups
}
