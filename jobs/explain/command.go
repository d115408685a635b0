package explain

import (
	"context"
	"fmt"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// Node reads the current state of the network. [client.Client] implements it.
type Node interface {
	Complaint(ctx context.Context, id string, size uint64) (*apiv1.Complaint, error)
	ListingsOf(ctx context.Context, kind string, tokens []*apiv1.AskedToken) ([]*apiv1.Listing, error)
	Network(ctx context.Context) (*apiv1.NetworkResponse, error)
	Institutions(ctx context.Context) ([]*apiv1.Institution, error)
	Status(ctx context.Context) ([]*apiv1.StatusRow, error)
	Policy(ctx context.Context) (*risk.Policy, error)
	// Lives returns the maximum listing lifetimes for specific risk codes, and
	// the default for all other codes. Lifetimes are in days.
	Lives(ctx context.Context) (lives []risk.MaxLifetime, defaultDays uint32, err error)
	InstitutionCodes(ctx context.Context) (*risk.InstitutionCodes, error)
	Protections(ctx context.Context) ([]*apiv1.Protection, error)
	RuleSets(ctx context.Context) (*apiv1.RuleSetsResponse, error)
	RuleSource(ctx context.Context, version uint32) ([]byte, error)
	Export(ctx context.Context, ended bool, each func(*apiv1.Listing) error) error
}

// Effect describes the effect of a command on the network. The command is usually a draft that still
// needs signatures.
type Effect struct {
	ID       string // command id; empty until the command is signed
	Kind     string
	Does     []Text // a summary of what the command does, followed by details
	Warnings []Text
	// Set is the version of the rule set that the command activates, or 0. It is also 0 if the
	// command only restores an earlier set.
	Set uint32
	// Trial is the result of replaying past payments against the new rule set or policy. It comes
	// from the draft's author and is not verified.
	Trial string
}

func (effect *Effect) addEffect(english string, args ...any) {
	effect.Does = append(effect.Does, i18n.Textf(english, args...))
}

// Explainer describes what commands would do to the network in its current state.
type Explainer struct {
	// ReaderProfile holds the keys that decrypt the texts in a draft. If it is nil, encrypted texts
	// are omitted.
	ReaderProfile *client.Profile

	node         Node
	network      *apiv1.NetworkResponse
	institutions []*apiv1.Institution
	// openings reveal the institutions' names. The network stores only a salted hash of each name,
	// and an opening holds the name and the salt.
	openings []client.NamedCommitmentOpening
	subjects []*Subject
	trial    *client.DraftTrial // trial result attached to the draft
}

// Subject is an identifier that the signer expects to find in a draft.
type Subject struct {
	Text  string           // as the signer typed it
	Asked risk.TokenLookup // the identifier in hashed form
	// isFound is set once a command in the draft refers to the identifier.
	isFound bool
}

// New reads the state of the network and returns an Explainer.
//
// The network stores only a salted hash of each institution's name. Each of the openings holds a
// name and its salt, so the name can be verified against that hash.
func New(ctx context.Context, node Node, openings []client.NamedCommitmentOpening, subjects ...*Subject) (*Explainer, error) {
	e := &Explainer{node: node, openings: openings, subjects: subjects}
	var err error
	if e.network, err = node.Network(ctx); err != nil {
		return nil, err
	}
	e.institutions, err = node.Institutions(ctx)
	return e, err
}

// Draft verifies a draft against the network and its author's keys, and explains each command in
// it. If Draft returns an error, the draft must not be signed.
func (e *Explainer) Draft(ctx context.Context, draft *client.CommandDraft) ([]Effect, error) {
	id, err := risk.ParseHash(fmt.Sprintf("%x", e.network.NetworkId))
	if err != nil {
		return nil, err
	}
	// Auditors may cosign a draft that only decides complaints.
	if err := draft.VerifyAllowingAuditors(id, e.institutions, wallclock.Now()); err != nil {
		return nil, err
	}
	e.trial = draft.Trial
	draftOpenings, _ := admin.ParseCommitmentOpenings(draft.Comment) // untrusted; admittedName and NameInstitution verify them
	e.openings = slices.Concat(e.openings, draftOpenings)
	commands, signed := draft.Commands()
	effects := make([]Effect, len(commands))
	for i, command := range commands {
		if effects[i], err = e.Command(ctx, command, signed[i].Bodies); err != nil {
			return nil, err
		}
		effects[i].ID = signed[i].ID().String()
	}
	return effects, nil
}

// VerifyExpectedSubjects returns an error if one of the subjects passed to [New] does not appear in the draft.
func (e *Explainer) VerifyExpectedSubjects() error {
	for _, s := range e.subjects {
		if !s.isFound {
			return problem.Errorf("subject: the draft is not about %s; do not sign it; check with its author", s.Text)
		}
	}
	return nil
}

// describeSubject describes the identifier behind a token, which is a keyed hash. If the signer
// expects the identifier, describeSubject shows it in clear text and marks it as found.
func (e *Explainer) describeSubject(kind risk.Kind, scope risk.Scope, token risk.Token) Text {
	description := kindText(kind)
	if scope != (risk.Scope{}) {
		description = i18n.Textf("%s in scope %s", description, scope)
	}
	for _, s := range e.subjects {
		if s.Asked.Kind == kind && s.Asked.Scope == scope && s.Asked.Token == token {
			s.isFound = true
			return i18n.Textf("%s, which is %s", description, s.Text)
		}
	}
	return i18n.Textf("%s with token %x (see --subject)", description, token[:])
}

// Command explains a command. It returns an error if it cannot explain every part, because nobody
// should sign a command that is only partly explained. Error texts such as "has a report that ..."
// are meant to follow the name of the draft file.
func (e *Explainer) Command(ctx context.Context, command *risk.Command, bodies []risk.Body) (Effect, error) {
	effect := Effect{Kind: command.Params.Kind().String()}
	var err error
	switch p := command.Params.(type) {
	case *risk.Admit, *risk.ChangeStage, *risk.AddKey, *risk.RetireKey, *risk.ReplaceHubKeys:
		e.explainInstitutions(&effect, p)
	case *risk.SetPurposes:
		e.explainPurposes(&effect, p)
	case *risk.StrikeErrors:
		e.explainStrike(&effect, p)
	case *risk.OpenEpoch, *risk.CloseEpoch, *risk.RaiseProtocol, *risk.SetPolicy, *risk.SetMaxLifetimes, *risk.SetInstitutionCodes:
		err = e.explainSettings(ctx, &effect, p)
	case *risk.ActivateRules:
		err = e.explainActivationEverywhere(ctx, &effect, p.Version)
	case *risk.RestoreRules, *risk.SwitchRule, *risk.SetRulesStage:
		err = e.explainRules(ctx, &effect, p)
	case *risk.SetHolidays, *risk.AnswerComplaints, *risk.Erase, *risk.Undo:
		err = e.explainComplaints(ctx, &effect, p, bodies)
	case *risk.SetProducts, *risk.Permits:
		e.explainProducts(&effect, p)
	case *risk.Listings, *risk.Protect:
		explainImportMarks(&effect, p)
		err = e.explainItems(ctx, &effect, command.Items, bodies)
	default:
		err = problem.Errorf("contains a %s command, which is never signed as a draft; do not sign it", effect.Kind)
	}
	return effect, err
}

// Kind describes the purpose of a kind of command.
func Kind(kind risk.CommandKind) Text {
	return pairText(kind.Description(), kind.DescriptionInChinese())
}

// NameInstitution returns the name and reporting id of an institution. The reporting id is the pseudonym under
// which the institution reports. If the name is unknown, NameInstitution returns only the id.
func (e *Explainer) NameInstitution(reporter risk.ID) Text {
	if reporter.String() == e.network.Hub {
		return i18n.Textf("the hub")
	}
	if institution := e.institution(reporter); institution != nil {
		return InstitutionText(admin.InstitutionName(e.openings, institution), institution.Reporter)
	}
	return InstitutionText("", reporter.String())
}

func (e *Explainer) institution(reporter risk.ID) *apiv1.Institution {
	index := slices.IndexFunc(e.institutions, func(i *apiv1.Institution) bool { return i.Reporter == reporter.String() })
	if index < 0 {
		return nil
	}
	return e.institutions[index]
}

// InstitutionText formats an institution's name and reporting id. The name may be empty.
func InstitutionText(name, reporter string) Text {
	if name == "" {
		return i18n.Textf("institution %s", reporter)
	}
	return i18n.Textf("%s (%s)", name, reporter)
}

func (e *Explainer) explainInstitutions(effect *Effect, params risk.Params) {
	switch p := params.(type) {
	case *risk.AddKey:
		effect.addEffect("adds key %s to %s: the key's holder can sign for that institution", p.Key.ID(), e.NameInstitution(p.Reporter))
	case *risk.RetireKey:
		end := i18n.Textf("at once")
		if p.At != 0 {
			end = i18n.Textf("at %s", formatUTC(p.At))
		}
		effect.addEffect("retires key %s of %s %s: later signatures with this key are rejected", p.Key, e.NameInstitution(p.Reporter), end)
	case *risk.ReplaceHubKeys:
		effect.addEffect("gives the hub %d new keys and retires its %d current keys, with the consent of %d nodes", len(p.Keys), len(p.Ended), len(p.Consent))
		for _, key := range p.Keys {
			effect.addEffect("new key %s", key.ID())
		}
	case *risk.Admit:
		effect.addEffect("onboards %s as %s, live immediately, with reporter id %s", e.admittedName(p), Keyword(p.Role.String()), p.Reporter)
		for _, key := range p.Keys {
			effect.addEffect("key %s signs for this institution", key.ID())
		}
	case *risk.ChangeStage:
		e.explainInstitutionStage(effect, p)
	}
}

// admittedName returns the name of the institution that p admits, provided that one of e.openings
// matches the hash in p.
func (e *Explainer) admittedName(p *risk.Admit) Text {
	for _, o := range e.openings {
		if o.Reporter == p.Reporter && risk.CommitInstitution(o.Salt, o.Reporter, o.Name) == p.Commitment {
			return i18n.Textf("{command}%s", o.Name)
		}
	}
	return i18n.Textf("an institution that is not in this profile's openings.txt")
}

func (e *Explainer) explainInstitutionStage(effect *Effect, p *risk.ChangeStage) {
	stage := i18n.Textf("its current stage")
	if institution := e.institution(p.Reporter); institution != nil {
		stage = i18n.Textf("{command other}%s", Keyword(institution.Stage))
	}
	effect.addEffect("moves %s from %s to %s", e.NameInstitution(p.Reporter), stage, Keyword(p.To.String()))
	switch p.To {
	case risk.StageLive:
		effect.addEffect("its reports take effect, and its systems act on decisions")
	case risk.StageSuspended:
		effect.addEffect("it can no longer submit anything; with protocol 4 or later, the suspension can be undone within a day")
		effect.addEffect(
			"it can read listings at other nodes until you revoke its certificates and remove its nodes")
	case risk.StageExited:
		effect.addEffect("an institution that has left cannot rejoin")
	}
	if p.Purposes != 0 {
		effect.addEffect("it may use shared data for %s", i18n.Pair("%[1]s", "%[2]s", p.Purposes, purposeList(p.Purposes)))
	}
	if p.Comment != "" {
		effect.addEffect("comment for the ledger: %q", p.Comment)
	}
}

// formatUTC formats Unix milliseconds as a time in UTC. It returns "" for zero.
func formatUTC(millis int64) string { return apiv1.FormatMillis(millis) }

func kindText(kind risk.Kind) Text { return i18n.Textf("%s", kind) }
