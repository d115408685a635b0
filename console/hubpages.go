package console

import (
	"context"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/risk"
)

// hubNode is the part of the node API that the hub's pages use. The hub is the institution that
// operates the network.
type hubNode interface {
	explain.Node
	ruleNode
	draftNode
	admissionNode
	permitNode
}

type ruleNode interface {
	// CountHits counts how many of this institution's payments each active rule matched.
	CountHits(ctx context.Context, in *apiv1.CountHitsRequest) (*apiv1.HitsResult, error)
	// AskHits is like CountHits, except that the hub queries the members' nodes. Each member sets
	// a daily limit on such queries.
	AskHits(ctx context.Context, in *apiv1.CountHitsRequest) (*apiv1.HitsResult, error)
	// AskTrial replays past payments against a rule set. It queries the same nodes as AskHits.
	AskTrial(ctx context.Context, in *apiv1.TryRulesRequest) (*apiv1.TrialResult, error)
	PublishRules(ctx context.Context, author *client.Author, source []byte) (version uint32, err error)
}

// draftNode is the part of the node API for drafts. A draft is a command that is still collecting
// signatures.
type draftNode interface {
	Drafts(ctx context.Context) ([]client.StoredDraft, error)
	PutDraft(ctx context.Context, d *client.CommandDraft) error
	RemoveDraft(ctx context.Context, id string) error
	// Cosigner returns a signer for drafts written by others.
	Cosigner() (*client.Author, error)
	FreshKeyring(ctx context.Context) (*client.Keyring, error)
}

type admissionNode interface {
	// ItsNode looks up one of an institution's nodes by name. It fails if the node belongs to
	// another institution.
	ItsNode(ctx context.Context, institution client.CommitmentOpening, name string) (*apiv1.Node, error)
	// KnowsItsReporter returns an error if the named node reports that it is not configured with
	// its institution's reporter id.
	KnowsItsReporter(ctx context.Context, name string) error
	// ProveNode verifies that the node passed the conformance test. It returns the report's hash,
	// which serves as the proof.
	ProveNode(ctx context.Context, node *apiv1.Node, report []byte) (risk.Hash, error)
	// ConformanceAt runs the conformance test against node. It returns the report and its JSON.
	ConformanceAt(ctx context.Context, node *apiv1.Node, reporter string) (*client.Conformance, []byte, error)
}

func (c *Console) hubPages() routeTable {
	return routeTable{
		"GET /today":     c.todayPage,
		"GET /today.csv": c.todayCSV,

		"GET /drafts":       c.draftsPage,
		"POST /drafts":      c.uploadDraft,
		"GET /drafts.csv":   c.draftsCSV,
		"GET /drafts/{id}":  c.draftPage,
		"POST /drafts/{id}": c.handleDraft,

		"GET /rules":                              c.rulesPage,
		"GET /rules.csv":                          c.rulesCSV,
		"GET /rules/compare":                      c.comparePage,
		"GET /rules/compare.csv":                  c.compareCSV,
		"GET /rules/edit":                         c.editPage,
		"POST /rules/edit":                        c.editRules,
		"GET /rules/edit/{number}":                c.editResultPage,
		"POST /rules/trials":                      c.startPublishedTrial,
		"GET /rules/trials/{number}":              c.trialPage,
		"GET /rules/trials/{number}/sheet.csv":    c.trialCSV,
		"POST /rules/hits":                        c.startHitCount,
		"GET /rules/hits/{number}":                c.hitsPage,
		"GET /rules/hits/{number}/sheet.csv":      c.hitsCSV,
		"GET /rules/change":                       c.changeRulesPage,
		"POST /rules/change":                      c.changeRules,
		"GET /permits":                            c.permitsPage,
		"GET /permits.csv":                        c.permitsCSV,
		"POST /permits/ask":                       c.requestPermit,
		"GET /permits/change":                     c.changePermitPage,
		"POST /permits/change":                    c.changePermit,
		"GET /institutions":                       c.institutionsPage,
		"GET /institutions.csv":                   c.institutionsCSV,
		"GET /institutions/new":                   c.admissionPage,
		"POST /institutions/new":                  c.admitInstitution,
		"GET /institutions/{reporter}":            c.institutionPage,
		"GET /institutions/{reporter}/move":       c.stageChangePage,
		"POST /institutions/{reporter}/move":      c.changeStage,
		"GET /institutions/{reporter}/purposes":   c.purposesPage,
		"POST /institutions/{reporter}/purposes":  c.changePurposes,
		"POST /institutions/{reporter}/report":    c.handleConformance,
		"GET /institutions/{reporter}/run/{task}": c.conformancePage,
	}
}
