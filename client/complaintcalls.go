package client

import (
	"context"
	"errors"
	"strings"

	"golang.org/x/text/unicode/norm"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/risk"
)

// ComplaintContent holds the text and document list of a complaint or reply. It is always sent
// encrypted.
type ComplaintContent struct {
	Text   string         `json:"text,omitempty"`
	Papers []DocumentInfo `json:"papers,omitempty"`
	// ReplyKey is set only in a filing. Later steps are encrypted for it, so that an unnamed filer can read them.
	ReplyKey *sealed.ReplyKey `json:"reply_key,omitempty"`
}

// IsEmpty reports whether the content has neither a text nor documents.
func (c ComplaintContent) IsEmpty() bool { return c.Text == "" && len(c.Papers) == 0 }

// DocumentInfo describes a document. The document itself is not sent.
type DocumentInfo struct {
	Name   string `json:"name"`
	SHA256 string `json:"sha256,omitempty"`
	// Holder is the institution that has the document. Only complaints from v0.9.0 or earlier name it, because the
	// parties must not learn each other's names.
	Holder string `json:"holder,omitempty"`
}

// Complaint returns the complaint with the given ID, still encrypted. The node must have at least
// minLedgerSize ledger entries.
func (c *Client) Complaint(ctx context.Context, id string, minLedgerSize uint64) (*apiv1.Complaint, error) {
	return c.complaint(ctx, &apiv1.GetComplaintRequest{Id: id, MinSize: minLedgerSize})
}

// ComplaintByReceipt returns the state and deadlines of a complaint, without its texts. receipt is the
// secret from complaints.NewComplaintReceipt.
func (c *Client) ComplaintByReceipt(ctx context.Context, receipt string) (*apiv1.Complaint, error) {
	id, err := ParseReceipt(receipt)
	if err != nil {
		return nil, err
	}
	complaint, err := c.complaint(ctx, &apiv1.GetComplaintRequest{Id: id.String()})
	if callErr, ok := errors.AsType[*CallError](err); ok && callErr.IsNotFound() {
		return nil, problem.Errorf("receipt: no complaint has this number; either a digit is wrong, the hub has not opened the complaint yet, or it was closed more than six months ago")
	}
	if complaint != nil {
		for _, step := range complaint.Steps {
			step.Words = nil // the encrypted content
		}
	}
	return complaint, err
}

func (c *Client) complaint(ctx context.Context, request *apiv1.GetComplaintRequest) (*apiv1.Complaint, error) {
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.Complaint, error) {
		return apiv1.NewComplaintsClient(conn).GetComplaint(ctx, request)
	})
}

// Complaints calls visit for each page of matching complaints, earliest deadline first. It stops at
// the filter's limit. next is the cursor for resuming, or "" if there are no more complaints.
func (c *Client) Complaints(
	ctx context.Context, filter *apiv1.ListComplaintsRequest, visit func(*apiv1.ListComplaintsResponse) error,
) (next string, err error) {
	request := proto.CloneOf(filter)
	fetch := func(after string) (*apiv1.ListComplaintsResponse, error) {
		request.After = after
		return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.ListComplaintsResponse, error) {
			return apiv1.NewComplaintsClient(conn).ListComplaints(ctx, request)
		})
	}
	return loop.Pages(filter.After, fetch, func(page *apiv1.ListComplaintsResponse) (bool, error) {
		if err := visit(page); err != nil {
			return false, err
		}
		return reduceLimit(&request.Limit, len(page.Complaints)), nil
	})
}

// ComplaintRefusals returns, for each listing, why a complaint about it would be refused now. An
// empty string means that it would be accepted.
func (c *Client) ComplaintRefusals(ctx context.Context, listings ...risk.ListingID) ([]string, error) {
	response, err := c.fetchKeysAndRefusals(ctx, listings)
	return response.GetRefusals(), err
}

// DecryptContent decrypts body with the profile's keys. It returns nil if body is empty.
func (p *Profile) DecryptContent(body []byte) (*ComplaintContent, error) {
	if len(body) == 0 {
		return nil, nil
	}
	keys, err := p.LoadSealingKeys()
	if err != nil {
		return nil, err
	}
	text, err := sealed.Open(body, keys...)
	if err != nil {
		return nil, err
	}
	return parseComplaintContent(text)
}

// SealingNode is the part of [Client] that provides public encryption keys.
type SealingNode interface {
	ComplaintRefusals(ctx context.Context, listings ...risk.ListingID) ([]string, error)
	Institutions(ctx context.Context) ([]*apiv1.Institution, error)
	SealingKeys(ctx context.Context, listings ...risk.ListingID) (keys map[string][]byte, reporters []string, err error)
	Network(ctx context.Context) (*apiv1.NetworkResponse, error)
	Profile() *Profile
}

// ErrReporterCount means that a node named more or fewer reporters than there are listings.
var ErrReporterCount = problem.Errorf("endpoint: the node did not return a reporter for each listing; use the same version for client and node")

// ParseReceipt parses a receipt, ignoring spaces, dashes and case. It returns the complaint ID.
func ParseReceipt(text string) (risk.ID, error) {
	digits := strings.ToLower(strings.NewReplacer(
		"-", "", " ", "", "－", "", "—", "", "–", "", "\u00a0", "", "　", "",
	).Replace(strings.TrimSpace(norm.NFKC.String(text))))
	receipt, err := risk.ParseID(digits)
	if err != nil {
		return risk.ID{}, problem.Errorf("receipt: the number must have 32 digits (0-9, a-f) in four groups; copy the whole number")
	}
	return risk.ComplaintID(receipt), nil
}
