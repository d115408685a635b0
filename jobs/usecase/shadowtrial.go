package usecase

import (
	"context"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/rules"
)

// TrialNode runs trials.
type TrialNode interface {
	explain.OwnRulesReader
	AskTrial(context.Context, *apiv1.TryRulesRequest) (*apiv1.TrialResult, error)
	RuleSets(context.Context) (*apiv1.RuleSetsResponse, error)
	RuleSource(context.Context, uint32) ([]byte, error)
}

// ShadowRules holds the ids of rules in shadow mode. They stop nothing, so the trial of their set says nothing about them.
type ShadowRules []string

// NewShadowRules returns the shadow rules that a trial's set adds or changes, and those among the given ids.
// If the active set cannot be read, all shadow rules count as new.
func NewShadowRules(ctx context.Context, node TrialNode, req *apiv1.TryRulesRequest, given ...string) (ids ShadowRules) {
	inShadow := slices.DeleteFunc(rulesInSource(req.Source, req.Own), func(r *rules.Rule) bool { return r.Mode != rules.Shadow })
	if len(inShadow) == 0 {
		return nil
	}
	active := rulesInSource(activeSourceOrNil(ctx, node, req.Own), req.Own)
	for _, r := range inShadow {
		i := slices.IndexFunc(active, func(a *rules.Rule) bool {
			return a.ID == r.ID && a.When == r.When && a.Advice == r.Advice && a.Limit == r.Limit && a.Phases == r.Phases
		})
		if i < 0 || active[i].Mode == rules.Shadow && slices.Contains(given, r.ID) {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

// rulesInSource returns nil if the set does not compile.
func rulesInSource(source []byte, isOwn bool) []*rules.Rule {
	compile := rules.Compile
	if isOwn {
		compile = rules.CompileOwn
	}
	program, err := compile(source)
	if err != nil {
		return nil
	}
	return slices.Clone(program.Rules())
}

func activeSourceOrNil(ctx context.Context, node TrialNode, isOwn bool) (source []byte) {
	if !isOwn {
		if sets, _ := node.RuleSets(ctx); sets.GetActive() != 0 {
			source, _ = node.RuleSource(ctx, sets.Active)
		}
	} else {
		status, _ := node.OwnRules(ctx, "")
		source = status.GetSource()
	}
	return source
}

// Qualify adds to the summary of a trial that the rules had no part in it.
func (ids ShadowRules) Qualify(summary i18n.Text) i18n.Text {
	if len(ids) == 0 {
		return summary
	}
	return i18n.Textf("%s; %s", summary, i18n.Textf("in shadow mode (no effect): %s", strings.Join(ids, ", ")))
}

// Heading introduces the result of [ShadowRules.Try].
func (ids ShadowRules) Heading() i18n.Text {
	return i18n.Textf("shadow mode stops no payments; the following trial shows the effect of enforcing %s", strings.Join(ids, ", "))
}

// Try runs a trial as if the rules were enforced. It returns nil if there are none. The result does not replace the
// trial of the set as written, because the rules may hide payments that the set releases.
func (ids ShadowRules) Try(ctx context.Context, node TrialNode, req *apiv1.TryRulesRequest) (result *apiv1.TrialResult, err error) {
	if len(ids) > 0 {
		enforced := proto.CloneOf(req)
		if enforced.Source, err = ids.enforce(req.Source); err == nil {
			result, err = node.AskTrial(ctx, enforced)
		}
	}
	return result, err
}

// enforce requires a set that compiles.
func (ids ShadowRules) enforce(source []byte) ([]byte, error) {
	var document yaml.Node
	if err := yaml.Unmarshal(source, &document); err != nil {
		return nil, err
	}
	field := func(mapping *yaml.Node, name string) *yaml.Node {
		for pair := range slices.Chunk(mapping.Content, 2) {
			if pair[0].Value == name {
				return pair[1]
			}
		}
		return &yaml.Node{}
	}
	for _, rule := range field(document.Content[0], "rules").Content {
		if id := field(rule, "id").Value; slices.Contains(ids, id) || slices.Contains(ids, rules.OwnPrefix+id) {
			field(rule, "mode").SetString("on")
		}
	}
	return yaml.Marshal(&document)
}
