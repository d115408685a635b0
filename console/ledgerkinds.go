package console

import (
	"context"
	"slices"
	"strings"

	"github.com/risknet/risknet/audit"
	"github.com/risknet/risknet/risk"
)

// selectChoice is a choice of a selection list. Value is sent with the form, and Text is shown.
type selectChoice struct {
	Value, Text string
	Chosen      bool
}

// commandGroup has kinds of commands that belong together. A person can look for one kind or for
// all of a group.
type commandGroup struct {
	Title   string         // in the language of the page
	Choices []selectChoice // a choice for the whole group, and one for each kind
	name    string         // name of the group in addresses
	title   phrase
	kinds   []risk.CommandKind
}

// otherCommands is the group of all kinds that belong to no other group.
const otherCommands = "others"

var commandGroups = []commandGroup{
	{name: "rules", title: phrase{"Rules", "规则"}, kinds: []risk.CommandKind{risk.KindPublishRules, risk.KindActivateRules, risk.KindStageRules, risk.KindRollbackRules, risk.KindRestoreRules, risk.KindSwitchRule}},
	{name: "reports", title: phrase{"Listings", "名单记录"}, kinds: []risk.CommandKind{risk.KindListings, risk.KindExtend, risk.KindFeedback, risk.KindFindings, risk.KindUndo, risk.KindProtect, risk.KindErase}},
	{name: "complaints", title: phrase{"Complaints", "异议申诉"}, kinds: []risk.CommandKind{risk.KindComplain, risk.KindAnswerComplaints, risk.KindSetClosedDays}},
	{name: "institutions", title: phrase{"Institutions", "机构"}, kinds: []risk.CommandKind{risk.KindApply, risk.KindAdmit, risk.KindAdvance, risk.KindSetPurposes, risk.KindSetInstitutionCodes, risk.KindCloseDays}},
	{name: "products", title: phrase{"Products", "产品"}, kinds: []risk.CommandKind{risk.KindSetProducts, risk.KindPermits}},
	{name: "policy", title: phrase{"Policy", "共享策略"}, kinds: []risk.CommandKind{risk.KindSetPolicy, risk.KindRollbackPolicy, risk.KindSetLives}},
	{name: "keys", title: phrase{"Keys and certificates", "密钥和证书"}, kinds: []risk.CommandKind{risk.KindAddKey, risk.KindRetireKey, risk.KindReplaceHubKeys, risk.KindSetSealingKey, risk.KindRevokeCertificate, risk.KindOpenEpoch, risk.KindCloseEpoch}},
	{name: otherCommands, title: phrase{"Nodes and network", "节点和网络"}},
}

// commandGroupOf finds a group by its name. It returns nil for other names, such as the name of a
// single kind.
func commandGroupOf(name string) *commandGroup {
	if i := slices.IndexFunc(commandGroups, func(g commandGroup) bool { return g.name == name }); i >= 0 {
		return &commandGroups[i]
	}
	return nil
}

// has reports whether a kind of command belongs to the group.
func (g *commandGroup) has(kind string) bool {
	in := func(g commandGroup) bool {
		return slices.ContainsFunc(g.kinds, func(k risk.CommandKind) bool { return k.String() == kind })
	}
	if g.name == otherCommands {
		return !slices.ContainsFunc(commandGroups, in)
	}
	return in(*g)
}

// readGroup reads entries of all kinds of the group, the newest first. It also returns the span
// that it has not searched.
func (s *ledgerSearch) readGroup(ctx context.Context, ledger auditLedger, checkpoint *audit.Signed, span audit.Span, maxLines, maxLeaves int) (found []*audit.Line, _ audit.Span, err error) {
	for start := span.Until; span.From < span.Until && start-span.Until < uint64(maxLeaves); {
		lines, olderSpan, err := ledger.Back(ctx, checkpoint, span, s.filter, entriesPerStep, maxLeaves-int(start-span.Until))
		if err != nil {
			return nil, span, err
		}
		for _, line := range lines {
			if !s.group.has(line.Kind) {
				continue
			}
			if found = append(found, line); len(found) == maxLines {
				return found, audit.Span{From: span.From, Until: line.Leaf}, nil
			}
		}
		span = olderSpan
	}
	return found, span, nil
}

// commandKinds returns all kinds of commands.
func commandKinds() (kinds []risk.CommandKind) {
	for k := risk.KindFound; !strings.HasPrefix(k.String(), "command("); k++ { // an unknown kind is called command(N)
		kinds = append(kinds, k)
	}
	return kinds
}

// commandsInEnglish replaces texts of package risk that make sense only after the name of an
// institution.
var commandsInEnglish = map[string]string{
	risk.KindSetSealingKey.String(): "set a sealing key", risk.KindReplaceHubKeys.String(): "replace lost keys of the hub", risk.KindFindings.String(): "say what was found out about listings",
}

// commandText describes a kind of command in words.
func (l locale) commandText(kind string) string {
	if text := commandsInEnglish[kind]; text != "" && !l.chinese {
		return text
	}
	for _, k := range commandKinds() {
		if k.String() == kind {
			return l.either(k.Deed(), k.DeedInChinese())
		}
	}
	return kind
}

// commandChoices returns the groups of commands for the search form, and marks the chosen one.
func (l locale) commandChoices(chosen string) []commandGroup {
	list := slices.Clone(commandGroups)
	for i := range list {
		g := &list[i]
		g.Title = l.withCount(g.title, 0)
		g.Choices = []selectChoice{{g.name, l.either("All: ", "全部") + g.Title, g.name == chosen}}
		for _, k := range commandKinds() {
			if kind := k.String(); g.has(kind) {
				g.Choices = append(g.Choices, selectChoice{kind, l.commandText(kind), kind == chosen})
			}
		}
	}
	return list
}
