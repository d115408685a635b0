package explain

import (
	"context"
	"fmt"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// explainImportMarks explains the fields of a command that name an import.
func explainImportMarks(effect *Effect, params risk.Params) {
	p, isListings := params.(*risk.Listings)
	if !isListings {
		return
	}
	if leaves := p.SuspendedImport; leaves != (risk.LeafRange{}) {
		effect.addEffect("its suspensions end when the import %d-%d is undone", "导入 %d-%d 被撤回时，本指令的暂停随之结束", leaves.From, leaves.To)
	}
	if !p.Import.IsZero() {
		effect.addEffect("is one of several commands of an import", "本指令是一次导入的多条指令之一")
	}
}

// explainItems explains each item of a command. An item adds or changes either a listing
// or a protection, which shields an identifier from listings. bodies[i] belongs to items[i].
func (e *Explainer) explainItems(ctx context.Context, effect *Effect, items []risk.Item, bodies []risk.Body) error {
	var protections []*apiv1.Protection
	if slices.ContainsFunc(items, func(item risk.Item) bool { return item.Op == risk.ItemUnprotect }) {
		var err error
		if protections, err = e.node.Protections(ctx); err != nil {
			return err
		}
	}
	effect.addEffect("%s, on every node:", "%s，在所有节点生效：", countText(len(items), "item", "项内容"))
	for i := range items {
		item, note := &items[i], string(bodies[i].Data)
		switch item.Op {
		case risk.ItemPublish, risk.ItemAddIdentifier:
			if err := e.explainReport(effect, item, bodies[i].Data); err != nil {
				return err
			}
		case risk.ItemProtect:
			content, err := risk.DecodeProtectionBody(bodies[i].Data)
			if err != nil {
				return fmt.Errorf("has a protection that the network would refuse: %w", err)
			}
			effect.addEffect("protects %s until %s: reports alone cannot stop its payments. The protection covers %q; comment: %q",
				"将%s列入保护名单，至 %s 止：仅凭报送信息不会拦截其交易。保护范围：%q；备注：%q",
				e.describeSubject(item.Kind, item.Scope, content.Token), formatUTC(item.Expiry), content.Covers, content.Comment)
		case risk.ItemUnprotect:
			effect.addEffect("ends protection %s%s; note: %q", "终止保护 %s%s；备注：%q", item.Target, describeProtection(protections, item.Target), note)
		case risk.ItemLift:
			effect.addEffect("lifts listing %s (%s); note: %q", "解除名单记录 %s（%s）；备注：%q", item.Target, Keyword(item.Reason.String()), note)
		case risk.ItemSuspend:
			effect.addEffect("suspends listing %s; note: %q", "暂停名单记录 %s；备注：%q", item.Target, note)
		case risk.ItemResume:
			effect.addEffect("resumes listing %s; note: %q", "恢复名单记录 %s；备注：%q", item.Target, note)
		default:
			return fmt.Errorf("has an item with operation %d, which this program cannot explain; sign with a newer version", item.Op)
		}
	}
	return nil
}

func describeProtection(protections []*apiv1.Protection, id risk.ItemID) Text {
	index := slices.IndexFunc(protections, func(p *apiv1.Protection) bool { return p.Id == id.String() })
	if index < 0 {
		return Textf(", which does not exist in the network", "（网络中没有该保护记录）")
	}
	kind, _ := risk.ParseKind(protections[index].Kind)
	return Textf(" of a %[1]s, which covers %[3]q", "（%[2]s，保护范围：%[3]q）", protections[index].Kind, kindText(kind), protections[index].Covers)
}

func (e *Explainer) explainReport(effect *Effect, item *risk.Item, data []byte) error {
	body, err := risk.DecodeListingBody(data)
	if err != nil {
		return fmt.Errorf("has a report that the network would refuse: %w", err)
	}
	subject := e.describeSubject(item.Kind, item.Scope, body.Token)
	if item.Op == risk.ItemAddIdentifier {
		effect.addEffect("also lists %s as part of the same case", "同一案件中还有%s", subject)
		return nil
	}
	note := Textf("", "")
	if body.Note != "" || body.NoteZH != "" {
		note = Textf("; note: %q", "；备注：%q", body.Note+body.NoteZH)
	}
	victimNote := Textf("", "")
	if body.Part == risk.CaseRoleVictim {
		victimNote = Textf("; the subject is a victim, who is warned but never refused", "；该主体为受害人，只作提醒，不予拒绝")
	}
	effect.addEffect("lists %s on the %s list until %s: code %02d, level %d, advice %s, origin %s%s%s",
		"将%s列入%s名单，至 %s 止：风险类型代码 %02d，等级 %d，建议措施 %s，信息来源 %s%s%s",
		subject, Keyword(item.List.String()), formatUTC(item.Expiry), item.Code, item.Level, Keyword(body.Action.String()), Keyword(item.Origin.Kind.String()), victimNote, note)
	return nil
}
