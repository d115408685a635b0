package audit

import (
	"fmt"
	"strings"
	"time"

	"github.com/risknet/risknet/risk"
)

// Phrase is a format string with its arguments. The arguments keep their types, so that a caller
// can translate protocol terms and replace each [risk.ID] with an institution's name.
type Phrase struct {
	Format string
	Args   []any
}

func phrase(format string, args ...any) Phrase { return Phrase{format, args} }

func (p Phrase) String() string {
	if p.Format == "" {
		return ""
	}
	return fmt.Sprintf(p.Format, p.Args...)
}

// describeTarget returns a short description of a command's target, such as the admitted
// institution, and the command's comment. Both may be empty.
func describeTarget(params risk.Params) (about Phrase, comment string) {
	switch p := params.(type) {
	case *risk.FoundNetwork:
		return phrase("%s", p.Name), ""
	case *risk.Admit:
		return phrase("%s as %s", p.Reporter, p.Role), ""
	case *risk.RecordApplication:
		return phrase("%s as %s", p.Reporter, p.Role), ""
	case *risk.ChangeStage:
		return phrase("%s to %s", p.Reporter, p.To), p.Comment
	case *risk.SetPurposes: // the institution, its new purposes, and its previous purposes
		return phrase("%s for %s, before for %s", p.Reporter, p.To, p.From), p.Comment
	case *risk.StrikeErrors:
		return phrase("%d of %s", p.Count, p.Reporter), p.Comment
	case *risk.AddKey:
		return phrase("%s of %s", p.Key.ID().String(), p.Reporter), ""
	case *risk.RetireKey:
		return phrase("%s of %s", p.Key.String(), p.Reporter), ""
	case *risk.ReplaceHubKeys: // Consent lists the nodes that approved the keys
		return phrase("%d new keys, by the word of %d nodes", len(p.Keys), len(p.Consent)), ""
	case *risk.NodeRecord:
		return phrase("%s of %s", p.Name, p.Institution), ""
	case *risk.RemoveNode:
		return phrase("%s", p.Node.String()), ""
	case *risk.RevokeCertificate:
		return phrase("%s", p.Fingerprint.String()[:16]), p.Reason
	case *risk.SetInstitutionCodes:
		if p.StopsOlderPrograms() {
			// This command adds no institution code. It only stops nodes that run older programs.
			return phrase("no code; programs of protocol 2 stop"), ""
		}
		return phrase("%s", formatInstitutionNames(&p.Change)), ""
	case *risk.SetProducts:
		return phrase("%s", formatProducts(p)), ""
	case *risk.Permits:
		return phrase("%s", formatPermits(p)), ""
	case *risk.Undo:
		if p.IsAbuse {
			return phrase("%d-%d of %s, as abuse", p.From, p.To, p.Reporter), ""
		}
		return phrase("%d-%d of %s", p.From, p.To, p.Reporter), ""
	default:
		return describeVersion(params), ""
	}
}

// describeVersion describes the target of a command that refers to a version of a rule set, policy,
// token key or protocol.
func describeVersion(params risk.Params) Phrase {
	switch p := params.(type) {
	case *risk.ActivateRules:
		return phrase("rule set %d", p.Version)
	case *risk.SetRulesStage:
		if p.Stage == risk.RulesAtSomeInstitutions {
			return phrase("rule set %d at %s", p.Version, strings.Join(p.Institutions, ", "))
		}
		return phrase("rule set %d: %s", p.Version, p.Stage)
	case *risk.RollbackRules:
		return phrase("rule set %d", p.From)
	case *risk.RestoreRules:
		return phrase("rule set %d in place of %d", p.To, p.From)
	case *risk.RollbackPolicy:
		return phrase("policy %d", p.From)
	case *risk.SwitchRule:
		if p.Millis == 0 {
			return phrase("rule %s of rule set %d on again", p.Rule, p.Version)
		}
		return phrase("rule %s of rule set %d off for up to %gh", p.Rule, p.Version, time.Duration(p.Millis*int64(time.Millisecond)).Hours())
	case *risk.OpenEpoch:
		return phrase("token key %d", p.Epoch)
	case *risk.CloseEpoch:
		return phrase("token key %d", p.Epoch)
	case *risk.RaiseProtocol:
		return phrase("protocol %d", p.Version)
	default:
		return Phrase{}
	}
}

// maxShownEntries is the maximum number of entries in a description. The rest appear as "N more".
const maxShownEntries = 5

func formatInstitutionNames(change *risk.InstitutionCodes) string {
	var texts []string
	for _, entry := range change.List[:min(len(change.List), maxShownEntries)] {
		names := make([]string, len(entry.Names))
		for i, name := range entry.Names {
			names[i] = name.Name
		}
		texts = append(texts, strings.Join(names, " = "))
	}
	if more := len(change.List) - len(texts); more > 0 {
		texts = append(texts, fmt.Sprintf("%d more", more))
	}
	return strings.Join(texts, ", ")
}

func formatProducts(p *risk.SetProducts) string {
	var texts []string
	for _, entry := range p.Products {
		texts = append(texts, entry.ID)
	}
	return strings.Join(texts, ", ")
}

func formatPermits(p *risk.Permits) string {
	var texts []string
	for _, c := range p.Changes[:min(len(p.Changes), maxShownEntries)] {
		texts = append(texts, fmt.Sprintf("%s %s for %s", c.Act, c.Product, c.Acquirer))
	}
	if more := len(p.Changes) - len(texts); more > 0 {
		texts = append(texts, fmt.Sprintf("%d more", more))
	}
	return strings.Join(texts, ", ")
}
