package explain

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// explainSettings explains commands that change network-wide settings.
func (e *Explainer) explainSettings(ctx context.Context, effect *Effect, params risk.Params) error {
	switch p := params.(type) {
	case *risk.OpenEpoch:
		effect.addEffect("puts token key %d in use on every node, alongside the older key: any node that lacks this exact key will stop", "在所有节点启用第 %d 号令牌密钥，与旧密钥并用：没有该密钥的节点将停止运行", p.Epoch)
		nodes, err := e.node.Status(ctx)
		if err != nil {
			return err
		}
		effect.addWarning("部分节点会停止运行", VerifyNodesHaveKey(nodes, p.Epoch, p.Commitment))
	case *risk.CloseEpoch:
		effect.addEffect("ends the use of token key %d: checks will no longer find listings that exist only under this key", "停用第 %d 号令牌密钥：仅以该密钥登记的名单记录将无法再查到", p.Epoch)
		_, err := VerifyNoExceptionIsLost(ctx, e.node, nil)
		effect.addWarning("部分机构的自定义例外会失效", err)
		effect.addWarning("部分名单记录将无法再查到", VerifyNoListingInEpoch(ctx, e.node, e.openings, uint32(p.Epoch))) // e.openings supplies the institutions' names
	case *risk.RaiseProtocol:
		effect.addEffect("raises the network from protocol %d to %d: nodes that do not support the new protocol will stop, and the change cannot be undone", "将网络协议由 %d 升级到 %d：程序版本过旧的节点将停止运行，且不能回退", e.network.Protocol, p.Version)
		effect.addWarning("部分节点会停止运行", VerifyNodesSupportProtocol(ctx, e.node, p.Version))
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
	effect.addEffect("puts policy %d in force in place of %d: the new policy applies to every check in the network", "启用第 %d 版共享策略，取代第 %d 版：全网所有应答都按其计算", after.Version, before.Version)
	effect.Does = append(effect.Does, PolicyChanges(before, after)...)
	// In a trial of a policy, e.trial.Set holds the hash of that policy.
	if effect.Trial = NotTried; e.trial != nil && e.trial.Set == PolicyHash(after).String() {
		effect.Trial = oneLine(e.trial.Text)
	}
	if after.Version != before.Version+1 {
		effect.Warnings = append(effect.Warnings, Textf("the network will refuse this draft, because policy %d has come into force since the draft was written; ask the author for a new draft",
			"网络将拒绝该命令：起草之后第 %d 版共享策略已生效，请重新起草", before.Version))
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
			changes = append(changes, Textf("%s: %s instead of %s", "%s：%s，原为 %s", name, newFields[name], oldFields[name]))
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
	effect.addEffect("sets the maximum lifetimes of listings; every node refuses new reports that exceed them", "设定名单记录的最长有效期；超过期限的新报送在所有节点都会被拒绝")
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
			effect.addEffect("code %02d: %d days instead of %d", "风险类型代码 %02d：%d 天，原为 %d 天", code, daysAfter, daysBefore)
		}
	}
	return nil
}

func (e *Explainer) explainInstitutionCodes(ctx context.Context, effect *Effect, p *risk.SetInstitutionCodes) error {
	if p.StopsOlderPrograms() {
		effect.addEffect("locks out programs that support only protocols 1 and 2: the command stores an empty directory of institution codes, so those programs can no longer read the network's data",
			"使只支持协议 1 和 2 的旧程序拒绝读取本网络的数据：仅在机构代码目录中写入一条空记录，不增加任何代码")
		return nil
	}
	change := &p.Change
	before, err := e.node.InstitutionCodes(ctx)
	if err != nil {
		return err
	}
	effect.addEffect("changes %s in the directory of institution codes", "变更机构代码目录中的 %s", countText(len(change.List), "institution", "家机构"))
	for i := range change.List {
		code := &change.List[i]
		if code.Kinds == 0 {
			effect.addEffect("%s is removed, with all its names", "删除 %s 及其全部名称", code.Code())
			continue
		}
		index := slices.IndexFunc(before.List, func(o risk.InstitutionCodeEntry) bool { return o.Code() == code.Code() })
		previous := Textf("; it is new", "；为新增")
		if index >= 0 {
			previous = Textf("; previously %s", "；原为 %s", institutionCodeText(&before.List[index]))
		}
		effect.addEffect("%s is %s%s", "%s 为 %s%s", code.Code(), institutionCodeText(code), previous)
	}
	if change.Closed != before.Closed {
		if change.Closed {
			effect.addEffect("imports refuse codes that are not in the directory", "导入时拒绝目录以外的代码")
		} else {
			effect.addEffect("imports accept codes that are not in the directory", "导入时接受目录以外的代码")
		}
	}
	return nil
}

func institutionCodeText(code *risk.InstitutionCodeEntry) Text {
	var names, namesZH, kinds, kindsZH []string
	for _, name := range code.Names {
		suffix, suffixZH := "", ""
		if name.RetiredAt != 0 {
			suffix, suffixZH = " (retired)", "（已停用）"
		}
		names, namesZH = append(names, name.Name+suffix), append(namesZH, name.Name+suffixZH)
	}
	for _, kind := range risk.AllKinds() {
		if code.Kinds.Has(kind) {
			kinds, kindsZH = append(kinds, kind.String()), append(kindsZH, rules.KindInChinese(kind))
		}
	}
	return Textf("%[1]s for %[2]s", "%[3]s（用于%[4]s）", strings.Join(names, " = "), strings.Join(kinds, ", "), strings.Join(namesZH, " = "), strings.Join(kindsZH, "、"))
}
