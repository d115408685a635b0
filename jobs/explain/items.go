package explain

import (
	"context"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// explainImportMarks explains the fields of a command that name an import.
func explainImportMarks(effect *Effect, params risk.Params) {
	p, isListings := params.(*risk.Listings)
	if !isListings {
		return
	}
	if leaves := p.SuspendedImport; leaves != (risk.LeafRange{}) {
		effect.addEffect("its suspensions end when the import %d-%d is undone", leaves.From, leaves.To)
	}
	if !p.Import.IsZero() {
		effect.addEffect("is one of several commands in an import")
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
	effect.addEffect("%s, on every node:", i18n.Count(len(items), "item"))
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
				return problem.Errorf("contains a protection that the network would reject: %w", err)
			}
			effect.addEffect("protects %s until %s: reports alone cannot stop its payments. The protection covers %q; comment: %q",
				e.describeSubject(item.Kind, item.Scope, content.Token), formatUTC(item.Expiry), content.Covers, content.Comment)
		case risk.ItemUnprotect:
			effect.addEffect("%s; note: %q", describeEndOfProtection(protections, item.Target), note)
		case risk.ItemLift:
			effect.addEffect("lifts listing %s (%s); note: %q", item.Target, Keyword(item.Reason.String()), note)
		case risk.ItemSuspend:
			effect.addEffect("suspends listing %s; note: %q", item.Target, note)
		case risk.ItemResume:
			effect.addEffect("resumes listing %s; note: %q", item.Target, note)
		default:
			return problem.Errorf("contains an item with operation %d, which this program does not recognize; sign with a newer version", int(item.Op))
		}
	}
	return nil
}

func describeEndOfProtection(protections []*apiv1.Protection, id risk.ItemID) Text {
	index := slices.IndexFunc(protections, func(p *apiv1.Protection) bool { return p.Id == id.String() })
	if index < 0 {
		return i18n.Textf("removes protection %s, which does not exist in the network", id)
	}
	kind, _ := risk.ParseKind(protections[index].Kind)
	return i18n.Textf("removes protection %s of a %s, which covers %q", id, pairText(protections[index].Kind, kind.Chinese()), protections[index].Covers)
}

func (e *Explainer) explainReport(effect *Effect, item *risk.Item, data []byte) error {
	body, err := risk.DecodeListingBody(data)
	if err != nil {
		return problem.Errorf("contains a report that the network would reject: %w", err)
	}
	subject := e.describeSubject(item.Kind, item.Scope, body.Token)
	if item.Op == risk.ItemAddIdentifier {
		effect.addEffect("also lists %s as part of the same case", subject)
		return nil
	}
	note := Text{}
	if body.Note != "" || body.NoteZH != "" {
		note = i18n.Textf("; note: %q", body.Note+body.NoteZH)
	}
	victimNote := Text{}
	if body.Part == risk.CaseRoleVictim {
		victimNote = i18n.Textf("; the subject is a victim, who is warned but never denied")
	}
	effect.addEffect("lists %s on the %s list until %s: code %02d, level %d, advice %s, source %s%s%s",
		subject, Keyword(item.List.String()), formatUTC(item.Expiry), item.Code, item.Level, Keyword(body.Action.String()), Keyword(item.Origin.Kind.String()), victimNote, note)
	return nil
}
