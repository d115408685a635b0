package explain

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// Node reads the current state of the network. [client.Client] implements it.
type Node interface {
	Network(ctx context.Context) (*apiv1.NetworkResponse, error)
	Institutions(ctx context.Context) ([]*apiv1.Institution, error)
	Status(ctx context.Context) ([]*apiv1.StatusRow, error)
	Policy(ctx context.Context) (*risk.Policy, error)
	// Lives returns for how many days listings can be in force, by risk code. All codes that are
	// not in lives have the limit others.
	Lives(ctx context.Context) (lives []risk.LongestLife, others uint32, err error)
	InstitutionCodes(ctx context.Context) (*risk.InstitutionCodes, error)
	Protections(ctx context.Context) ([]*apiv1.Protection, error)
	RuleSets(ctx context.Context) (*apiv1.RuleSetsResponse, error)
	RuleSource(ctx context.Context, version uint32) ([]byte, error)
	Export(ctx context.Context, ended bool, each func(*apiv1.Listing) error) error
}

// Deed describes the effect of a command on the network. Most of these commands are drafts, which
// still need signatures.
type Deed struct {
	ID       string // of the command; empty if it is not signed yet
	Kind     string
	Does     []Text // the effect, then its details
	Warnings []Text
	// Set is the version of the rule set that the command activates for the first time, or 0. Trial
	// is the result of trying this rule set, or the policy of the command, on past payments. The
	// author of the draft has run this trial, and this program has not verified it.
	Set   uint32
	Trial string
}

func (d *Deed) addEffect(english, chinese string, args ...any) {
	d.Does = append(d.Does, Say(english, chinese, args...))
}

// flagAdvice matches the end of an error text that names flags with which to ignore the error.
var flagAdvice = regexp.MustCompile(`[,;] or say --(anyway|without \S+( --without \S+)*)`)

// addWarning adds a warning with the text of an error. If the command was sent at once and not
// drafted, this error would stop it. The Chinese argument names the problem, and is followed by the
// English text of the error.
func (d *Deed) addWarning(chinese string, err error) {
	if err == nil {
		return
	}
	text := err.Error()
	if _, rest, ok := strings.Cut(text, ": "); ok { // the prefix names a flag of another command
		text = rest
	}
	text = flagAdvice.ReplaceAllString(text, "")
	d.Warnings = append(d.Warnings, Say("%s", chinese+"：%s", text))
}

// Explainer describes the effects of commands, from their bytes and the state of the network.
type Explainer struct {
	// Note is no longer used. If a part of the network's state could not be read, a warning says
	// so.
	//
	// Deprecated: see [Deed.Warnings].
	Note func(string)
	// ReaderProfile has the keys for the sealed texts in a draft. Without it, these texts are left
	// out.
	ReaderProfile *client.Profile

	node         Node
	network      *apiv1.NetworkResponse
	institutions []*apiv1.Institution
	openings     []client.NamedOpening // they prove the names of institutions
	subjects     []*Subject
	trial        *client.DraftTrial // the trial that the draft reports
}

// Subject is an identifier that a person expects in a draft.
type Subject struct {
	Text  string // as the person has named it
	Asked risk.Asked
	// isFound is set once a command of the draft is about the identifier.
	isFound bool
}

// New reads the state of the network. The openings prove the names of institutions, because the
// network stores only commitments to the names. The subjects are identifiers that the person
// expects in a draft.
func New(ctx context.Context, node Node, openings []client.NamedOpening, subjects ...*Subject) (*Explainer, error) {
	e := &Explainer{node: node, openings: openings, subjects: subjects}
	var err error
	if e.network, err = node.Network(ctx); err != nil {
		return nil, err
	}
	e.institutions, err = node.Institutions(ctx)
	return e, err
}

// Draft verifies a draft against the network and the keys of its author, and explains each of its
// commands. A draft for which Draft returns an error must not be signed.
func (e *Explainer) Draft(ctx context.Context, draft *client.CommandDraft) ([]Deed, error) {
	id, err := risk.ParseHash(fmt.Sprintf("%x", e.network.NetworkId))
	if err != nil {
		return nil, err
	}
	if err := draft.VerifyAmong(id, e.institutions, wallclock.Now()); err != nil {
		return nil, err
	}
	e.trial = draft.Trial
	draftOpenings, _ := client.OpeningsIn(draft.Comment) // they may be false: nameOf and Who verify them
	e.openings = slices.Concat(e.openings, draftOpenings)
	commands, signed := draft.Commands()
	deeds := make([]Deed, len(commands))
	for i, command := range commands {
		if deeds[i], err = e.Command(ctx, command, signed[i].Bodies); err != nil {
			return nil, err
		}
		deeds[i].ID = signed[i].ID().String()
	}
	return deeds, nil
}

// AllMet returns an error if no command of the draft is about one of the subjects that the person
// expects in it.
func (e *Explainer) AllMet() error {
	for _, s := range e.subjects {
		if !s.isFound {
			return fmt.Errorf("subject: the draft is not about %s; do not sign it, and ask its author", s.Text)
		}
	}
	return nil
}

// describeSubject describes the identifier behind a token (the identifier's keyed hash). If the
// person has named this identifier, the description contains its text, and the subject is marked as
// found.
func (e *Explainer) describeSubject(kind risk.Kind, scope risk.Scope, token risk.Token) Text {
	description := kindText(kind)
	if scope != (risk.Scope{}) {
		description = Say("%s of scope %s", "%s（范围 %s）", description, scope)
	}
	for _, s := range e.subjects {
		if s.Asked.Kind == kind && s.Asked.Scope == scope && s.Asked.Token == token {
			s.isFound = true
			return Say("%s, which is %s", "%s（即 %s）", description, s.Text)
		}
	}
	return Say("%s with token %x (see --subject)", "%s（令牌 %x，请向起草人核对具体标识）", description, token[:])
}

// Command explains a command. It returns an error if this program cannot explain the command in
// full, because nobody should sign it then.
func (e *Explainer) Command(ctx context.Context, command *risk.Command, bodies []risk.Body) (Deed, error) {
	d := Deed{Kind: command.Params.Kind().String()}
	var err error
	switch p := command.Params.(type) {
	case *risk.Admit, *risk.Advance, *risk.AddKey, *risk.RetireKey, *risk.ReplaceHubKeys:
		e.explainInstitutions(&d, p)
	case *risk.SetPurposes:
		e.explainPurposes(&d, p)
	case *risk.OpenEpoch, *risk.CloseEpoch, *risk.RaiseProtocol, *risk.SetPolicy, *risk.SetLives, *risk.SetInstitutionCodes:
		err = e.explainSettings(ctx, &d, p)
	case *risk.ActivateRules:
		err = e.explainActivate(ctx, &d, p.Version)
	case *risk.RestoreRules, *risk.SwitchRule, *risk.StageRules:
		err = e.explainRules(ctx, &d, p)
	case *risk.SetClosedDays, *risk.AnswerComplaints, *risk.Erase, *risk.Undo:
		err = e.explainComplaints(ctx, &d, p, bodies)
	case *risk.SetProducts, *risk.Permits:
		e.explainProducts(&d, p)
	case *risk.Listings, *risk.Protect:
		err = e.explainItems(ctx, &d, command.Items, bodies)
	default:
		err = fmt.Errorf("has a %s command, which is never signed as a draft; do not sign it", d.Kind)
	}
	return d, err
}

// Kind describes the purpose of a kind of command.
func Kind(kind risk.CommandKind) Text {
	return Say("%[1]s", "%[2]s", kind.Deed(), kind.DeedInChinese())
}

// Who names an institution. If its name is not known here, the text has only its reporting id (the
// pseudonym under which it reports).
func (e *Explainer) Who(reporter risk.ID) Text {
	if reporter.String() == e.network.Hub {
		return Say("the hub", "清算机构")
	}
	if institution := e.institution(reporter); institution != nil {
		return WhoIs(client.NameOf(e.openings, institution), institution.Reporter)
	}
	return WhoIs("", reporter.String())
}

func (e *Explainer) institution(reporter risk.ID) *apiv1.Institution {
	at := slices.IndexFunc(e.institutions, func(i *apiv1.Institution) bool { return i.Reporter == reporter.String() })
	if at < 0 {
		return nil
	}
	return e.institutions[at]
}

// WhoIs returns a text with the name of an institution and its reporting id. Name is empty if it is
// not known.
func WhoIs(name, reporter string) Text {
	if name == "" {
		return Say("institution %s", "机构 %s", reporter)
	}
	return Say("%s (%s)", "%s（%s）", name, reporter)
}

func (e *Explainer) explainInstitutions(d *Deed, params risk.Params) {
	switch p := params.(type) {
	case *risk.AddKey:
		d.addEffect("adds key %s to %s: its holder can sign in this name", "将密钥 %s 登记到%s名下：持有该密钥者可以该机构名义签名", p.Key.ID(), e.Who(p.Reporter))
	case *risk.RetireKey:
		end := Say("at once", "立即")
		if p.At != 0 {
			end = Say("at %s", "于 %s ", formatUTC(p.At))
		}
		d.addEffect("ends key %s of %s %s: its later signatures are refused", "%[3]s停用%[2]s的密钥 %[1]s：此后该密钥的签名一律无效", p.Key, e.Who(p.Reporter), end)
	case *risk.ReplaceHubKeys:
		d.addEffect("gives the hub %d new keys and ends its present %d, with the consent of %d nodes", "为清算机构登记 %d 把新密钥，停用现有的全部 %d 把；已有 %d 个节点同意", len(p.Keys), len(p.Ended), len(p.Consent))
		for _, key := range p.Keys {
			d.addEffect("new key %s", "新密钥 %s", key.ID())
		}
	case *risk.Admit:
		d.addEffect("admits %s as %s, live at once, with the reporting id %s", "接入%s，角色为%s，立即正式上线，报送机构编号 %s", e.nameOf(p), Word(p.Role.String()), p.Reporter)
		for _, key := range p.Keys {
			d.addEffect("key %s signs for it", "由密钥 %s 代表该机构签名", key.ID())
		}
	case *risk.Advance:
		e.explainAdvance(d, p)
	}
}

// nameOf names an institution that is to be admitted, if an opening proves its name.
func (e *Explainer) nameOf(p *risk.Admit) Text {
	for _, o := range e.openings {
		if o.Reporter == p.Reporter && risk.CommitInstitution(o.Salt, o.Reporter, o.Name) == p.Commitment {
			return Say("%s", " %s ", o.Name)
		}
	}
	return Say("an institution that is not in openings.txt of this profile", "一家机构（本机 openings.txt 中没有其名称）")
}

func (e *Explainer) explainAdvance(d *Deed, p *risk.Advance) {
	stage := Say("its stage", "当前阶段")
	if institution := e.institution(p.Reporter); institution != nil {
		stage = Say("%s", "“%s”", Word(institution.Stage))
	}
	d.addEffect("moves %s from %s to %s", "将%s由%s变更为“%s”", e.Who(p.Reporter), stage, Word(p.To.String()))
	switch p.To {
	case risk.StageLive:
		d.addEffect("its reports count, and its systems act on answers", "其报送开始生效，其系统可依据应答处置交易")
	case risk.StageSuspended:
		d.addEffect("it can send nothing then; from protocol 4 on, this can be undone within a day", "此后该机构不能提交任何内容；协议 4 及以上版本可在一天内撤销")
	case risk.StageExited:
		d.addEffect("an institution that has left cannot come back", "退出后不能恢复")
	}
	if p.Purposes != 0 {
		d.addEffect("it may use shared data for %[1]s", "允许的数据用途：%[2]s", p.Purposes, purposeList(p.Purposes))
	}
	if p.Comment != "" {
		d.addEffect("comment for the ledger: %q", "写入账本的备注：%q", p.Comment)
	}
}

// formatUTC formats milliseconds since the Unix epoch as a time in UTC. It returns an empty text
// for zero.
func formatUTC(millis int64) string { return apiv1.Moment(millis) }

func kindText(kind risk.Kind) Text { return Say("%[1]s", "%[2]s", kind, rules.KindInChinese(kind)) }
