package client

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// FindInstitution returns the institution with the given reporting id.
func (c *Client) FindInstitution(ctx context.Context, reporter string) (*apiv1.Institution, error) {
	list, err := c.Institutions(ctx)
	if err != nil {
		return nil, err
	}
	index := slices.IndexFunc(list, func(i *apiv1.Institution) bool { return i.Reporter == reporter })
	if index < 0 {
		return nil, problem.Errorf("reporter: no institution %s was found; see institution list", reporter)
	}
	return list[index], nil
}

// ItsNode returns the record of one of the institution's own nodes, or an error if the named node is not one. To
// verify ownership, it tests the institution name in the node's record against the commitment from the application.
func (c *Client) ItsNode(ctx context.Context, institution CommitmentOpening, name string) (*apiv1.Node, error) {
	network, err := c.Network(ctx)
	if err != nil {
		return nil, err
	}
	index := slices.IndexFunc(network.Nodes, func(n *apiv1.Node) bool { return n.Name == name })
	if index < 0 {
		return nil, problem.Errorf("node: the network has no node %q; see cluster status", name)
	}
	node := network.Nodes[index]
	list, err := c.Institutions(ctx)
	if err != nil {
		return nil, err
	}
	opening := NamedCommitmentOpening{institution, node.Institution}
	if !slices.ContainsFunc(list, opening.Matches) {
		return nil, problem.Errorf("node: %s is a node of %s, but %s has applied under another name; specify the applicant's own node and salt",
			node.Name, node.Institution, institution.Reporter)
	}
	return node, nil
}

// KnowsItsReporter verifies that the named node is configured with its institution's reporting id. Without that id,
// a node cannot determine whether the institution is live.
func (c *Client) KnowsItsReporter(ctx context.Context, name string) error {
	nodes, err := c.Status(ctx)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(nodes, func(n *apiv1.StatusRow) bool { return n.Name == name && n.ReporterMissing }) {
		return problem.Errorf("node: %s does not know its institution's reporter id, so the institution's systems would act on decisions before going live; ask the node's operator to set `reporter` in node.yaml and restart the node", name)
	}
	return nil
}

// CommitmentOpening proves which institution is behind a reporting id. The ledger stores only a
// commitment, which is a hash of these fields and the institution's name. The hub keeps the opening
// and shows it only to the auditor.
type CommitmentOpening struct {
	Reporter risk.ID
	Salt     [16]byte
}

// InOrderOfAdmission returns a copy of institutions with the earliest admission first.
func InOrderOfAdmission(institutions []*apiv1.Institution) []*apiv1.Institution {
	return slices.SortedFunc(slices.Values(institutions), func(a, b *apiv1.Institution) int {
		return cmp.Or(cmp.Compare(a.AdmittedAtMs, b.AdmittedAtMs), strings.Compare(a.Reporter, b.Reporter))
	})
}

// PurposesOf returns the purposes for which an institution may use the shared data, or zero if it
// has none.
func PurposesOf(institution *apiv1.Institution) (risk.Purpose, error) {
	if institution.Purposes == "" || institution.Purposes == risk.Purpose(0).String() {
		return 0, nil
	}
	return parsePurposes(institution.Purposes)
}

// ValidatePurposes returns an error if the network would refuse a change of an institution's purposes now.
func ValidatePurposes(change *risk.SetPurposes, institution *apiv1.Institution) error {
	role, roleErr := risk.ParseInstitutionRole(institution.Role)
	stage, stageErr := risk.ParseStage(institution.Stage)
	purposes, purposesErr := PurposesOf(institution)
	if err := errors.Join(roleErr, stageErr, purposesErr); err != nil {
		return err
	}
	err := change.Validate(&risk.Institution{Role: role, Stage: stage, Purposes: purposes})
	if refusal, ok := errors.AsType[*risk.Error](err); ok {
		return &invalidFieldError{refusal}
	}
	return err
}

// NamedCommitmentOpening reveals which institution is behind a reporter ID. The ledger stores only a
// commitment: a salted hash of the institution's name. The opening is the name and the salt.
type NamedCommitmentOpening struct {
	CommitmentOpening
	Name string
}

// String returns the line that admin.LoadOpenings reads.
func (o *NamedCommitmentOpening) String() string {
	return fmt.Sprintf("%s %x %s", o.Reporter, o.Salt, o.Name)
}

// Matches reports whether the opening matches the institution's commitment.
func (o *NamedCommitmentOpening) Matches(institution *apiv1.Institution) bool {
	want := risk.CommitInstitution(o.Salt, o.Reporter, o.Name)
	return institution.Reporter == o.Reporter.String() && bytes.Equal(institution.Commitment, want[:])
}
