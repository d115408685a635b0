package explain

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/risk"
)

// explainSettings explains commands that change network-wide settings.
func (e *Explainer) explainSettings(ctx context.Context, effect *Effect, params risk.Params) error {
	switch p := params.(type) {
	case *risk.OpenEpoch:
		effect.addEffect("activates token key %d on every node, alongside the older key: any node that lacks this exact key will stop", p.Epoch)
		nodes, err := e.node.Status(ctx)
		if err != nil {
			return err
		}
		effect.addHarm(VerifyNodesHaveKey(nodes, p.Epoch, p.Commitment))
	case *risk.CloseEpoch:
		effect.addEffect("retires token key %d: checks will no longer find listings that exist only under this key", p.Epoch)
		_, err := VerifyNoExceptionIsLost(ctx, e.node, nil)
		effect.addHarm(err)
		effect.addHarm(VerifyNoListingInEpoch(ctx, e.node, e.openings, uint32(p.Epoch))) // e.openings supplies the institutions' names
	case *risk.RaiseProtocol:
		effect.addEffect("raises the network from protocol %d to %d: nodes that do not support the new protocol will stop, and the change cannot be undone", max(e.network.Protocol+1, p.Version)-1, p.Version) // a draft can have several steps
		effect.addHarm(VerifyNodesSupportProtocol(ctx, e.node, p.Version))
	case *risk.SetPolicy:
		return e.explainPolicy(ctx, effect, &p.Policy)
	case *risk.SetMaxLifetimes:
		return e.explainLifetimes(ctx, effect, p.Lives) // Lives: the maximum lifetimes
	case *risk.SetInstitutionCodes:
		return e.explainInstitutionCodes(ctx, effect, p)
	}
	return nil
}

func (e *Explainer) explainPolicy(ctx context.Context, effect *Effect, after *risk.Policy) error {
	before, err := e.node.Policy(ctx)
	if err != nil {
		return err
	}
	effect.addEffect("activates policy %d, replacing policy %d: the new policy applies to every check in the network", after.Version, before.Version)
	effect.Does = append(effect.Does, PolicyChanges(before, after)...)
	// In a trial of a policy, e.trial.Set holds the hash of that policy.
	if effect.Trial = NotTried; e.trial != nil && e.trial.Set == PolicyHash(after).String() {
		effect.Trial = textform.OneLine(e.trial.Text)
	}
	if after.Version != before.Version+1 {
		effect.Warnings = append(effect.Warnings, i18n.Textf("the network will reject this draft, because policy %d was activated after the draft was written; ask the author for a new draft", before.Version))
	}
	return nil
}

// PolicyHash returns the hash of a policy. A draft uses it to identify the policy that its author
// tested on past payments.
func PolicyHash(p *risk.Policy) risk.Hash { return sha256.Sum256(p.Encode()) }

// PolicyChanges lists the fields that differ between two policies.
func PolicyChanges(before, after *risk.Policy) (changes []Text) {
	oldFields, newFields := policyFields(before), policyFields(after)
	for _, name := range slices.Sorted(maps.Keys(newFields)) {
		if name != "version" && oldFields[name] != newFields[name] {
			changes = append(changes, i18n.Textf("%s: %s instead of %s", name, newFields[name], oldFields[name]))
		}
	}
	return changes
}

// policyFields formats each field of a policy, keyed by name. The "kinds" map is flattened into one
// field per kind of identifier.
func policyFields(p *risk.Policy) map[string]string {
	document := client.WritePolicy(p)
	fields := map[string]json.RawMessage{}
	raw, err := json.Marshal(document)
	if err == nil {
		err = json.Unmarshal(raw, &fields)
	}
	if err != nil { // cannot happen: a policy contains only numbers
		panic(err)
	}
	delete(fields, "kinds")
	formatted := map[string]string{}
	for name, value := range fields {
		formatted[name] = string(value)
	}
	for kind, share := range document.Kinds {
		formatted["kinds."+kind] = fmt.Sprint(share)
	}
	return formatted
}

func (e *Explainer) explainLifetimes(ctx context.Context, effect *Effect, after []risk.MaxLifetime) error {
	before, defaultDays, err := e.node.Lives(ctx)
	if err != nil {
		return err
	}
	effect.addEffect("sets the maximum lifetimes of listings; every node rejects new reports that exceed them")
	maxDays := func(limits []risk.MaxLifetime, code uint16) uint32 {
		if index := slices.IndexFunc(limits, func(l risk.MaxLifetime) bool { return l.Code == code }); index >= 0 {
			return uint32(limits[index].Days)
		}
		return defaultDays
	}
	var codes []uint16
	for _, l := range slices.Concat(before, after) {
		codes = append(codes, l.Code)
	}
	slices.Sort(codes)
	for _, code := range slices.Compact(codes) {
		if daysBefore, daysAfter := maxDays(before, code), maxDays(after, code); daysBefore != daysAfter {
			effect.addEffect("code %02d: %d days instead of %d", code, daysAfter, daysBefore)
		}
	}
	return nil
}

func (e *Explainer) explainInstitutionCodes(ctx context.Context, effect *Effect, p *risk.SetInstitutionCodes) error {
	if p.StopsOlderPrograms() {
		effect.addEffect("locks out programs that support only protocols 1 and 2: the command stores an empty directory of institution codes, so those programs can no longer read the network's data")
		return nil
	}
	change := &p.Change
	before, err := e.node.InstitutionCodes(ctx)
	if err != nil {
		return err
	}
	effect.addEffect("changes %s in the directory of institution codes", i18n.Count(len(change.List), "institution"))
	for i := range change.List {
		code := &change.List[i]
		if code.Kinds == 0 {
			effect.addEffect("%s is removed, with all its names", code.Code())
			continue
		}
		index := slices.IndexFunc(before.List, func(o risk.InstitutionCodeEntry) bool { return o.Code() == code.Code() })
		if index < 0 {
			effect.addEffect("%s is %s (new)", code.Code(), institutionCodeText(code))
			continue
		}
		effect.addEffect("%s is %s; previously %s", code.Code(), institutionCodeText(code), institutionCodeText(&before.List[index]))
	}
	if change.Closed != before.Closed {
		if change.Closed {
			effect.addEffect("imports reject codes that are not in the directory")
		} else {
			effect.addEffect("imports accept codes that are not in the directory")
		}
	}
	return nil
}

func institutionCodeText(code *risk.InstitutionCodeEntry) Text {
	var names Text
	for i, name := range code.Names {
		text := i18n.Textf("%s", name.Name)
		if name.RetiredAt != 0 {
			text = i18n.Textf("{institution code}%s (retired)", name.Name)
		}
		if i > 0 {
			text = i18n.Textf("%s = %s", names, text)
		}
		names = text
	}
	var kinds i18n.List
	for _, kind := range risk.AllKinds() {
		if code.Kinds.Has(kind) {
			kinds = append(kinds, kind)
		}
	}
	return i18n.Textf("{institution code}%s for %s", names, kinds)
}
