package client

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"encoding/pem"
	"errors"
	"os"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/mask"
	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// ComplaintContent holds the text and document list of a complaint or reply. It is always sent
// encrypted.
type ComplaintContent struct {
	Text   string         `json:"text,omitempty"`
	Papers []DocumentInfo `json:"papers,omitempty"`
}

// DocumentInfo describes a document. The document itself is not sent.
type DocumentInfo struct {
	Name   string `json:"name"`
	SHA256 string `json:"sha256,omitempty"`
	Holder string `json:"holder,omitempty"` // institution or office that has the document
}

// Complaint returns the complaint with the given ID, still encrypted. The node must have at least
// minLedgerSize ledger entries.
func (c *Client) Complaint(ctx context.Context, id string, minLedgerSize uint64) (*apiv1.Complaint, error) {
	return c.complaint(ctx, &apiv1.GetComplaintRequest{Id: id, MinSize: minLedgerSize})
}

// ComplaintByReceipt returns the state and deadlines of a complaint, without its texts. receipt is the
// secret from [NewComplaintReceipt].
func (c *Client) ComplaintByReceipt(ctx context.Context, receipt string) (*apiv1.Complaint, error) {
	id, err := ParseReceipt(receipt)
	if err != nil {
		return nil, err
	}
	complaint, err := c.complaint(ctx, &apiv1.GetComplaintRequest{Id: id.String()})
	if callErr, ok := errors.AsType[*CallError](err); ok && callErr.IsNotFound() {
		return nil, problem.Errorf("receipt: no complaint has this number; either a digit is wrong, the hub has not opened the complaint yet, or it ended more than six months ago")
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
func (c *Client) Complaints(ctx context.Context, filter *apiv1.ListComplaintsRequest, visit func(*apiv1.ListComplaintsResponse) error) (next string, err error) {
	request := proto.CloneOf(filter)
	for {
		response, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.ListComplaintsResponse, error) {
			return apiv1.NewComplaintsClient(conn).ListComplaints(ctx, request)
		})
		if err == nil {
			err = visit(response)
		}
		if err != nil {
			return request.After, err
		}
		request.After = response.Next
		if filter.Limit > 0 {
			request.Limit -= min(request.Limit, uint32(len(response.Complaints)))
		}
		if response.Next == "" || filter.Limit > 0 && request.Limit == 0 {
			return response.Next, nil
		}
	}
}

// ComplaintRefusals returns, for each listing, why a complaint about it would be refused now. An
// empty string means that it would be accepted.
func (c *Client) ComplaintRefusals(ctx context.Context, listings ...risk.ListingID) ([]string, error) {
	response, err := c.fetchKeysAndRefusals(ctx, listings)
	return response.GetRefusals(), err
}

// SealingKeys returns the institutions' public encryption keys, by reporter ID. A reporter ID is an
// institution's pseudonym in the ledger. SealingKeys also returns the reporter of each given
// listing, or "" for an unknown listing.
func (c *Client) SealingKeys(ctx context.Context, listings ...risk.ListingID) (keys map[string][]byte, reporters []string, err error) {
	response, err := c.fetchKeysAndRefusals(ctx, listings)
	keys = map[string][]byte{}
	for _, k := range response.GetKeys() {
		if k.Algorithm == uint32(risk.HPKE1) { // newer programs may use other algorithms
			keys[k.Reporter] = k.Public
		}
	}
	return keys, response.GetReporters(), err
}

func (c *Client) fetchKeysAndRefusals(ctx context.Context, listings []risk.ListingID) (*apiv1.SealingKeysResponse, error) {
	request := &apiv1.SealingKeysRequest{}
	for _, id := range listings {
		request.Listings = append(request.Listings, id.String())
	}
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.SealingKeysResponse, error) {
		return apiv1.NewComplaintsClient(conn).SealingKeys(ctx, request)
	})
}

// Seal masks phone numbers and other personal numbers in content, then encrypts it for the
// readers. keyless lists the readers that were left out because they have no key.
func Seal(content ComplaintContent, keys map[string][]byte, readers ...string) (body risk.Body, keyless []string, err error) {
	content.Text = mask.Text(content.Text)
	content.Papers = slices.Clone(content.Papers)
	for i := range content.Papers {
		content.Papers[i].Name = mask.Text(content.Papers[i].Name)
	}
	if content.Text == "" && len(content.Papers) == 0 {
		return risk.NewBody(nil), nil, nil
	}
	var publicKeys [][]byte
	slices.Sort(readers)
	for _, reader := range slices.Compact(readers) {
		if key := keys[reader]; key != nil {
			publicKeys = append(publicKeys, key)
		} else if reader != "" {
			keyless = append(keyless, reader)
		}
	}
	if len(publicKeys) == 0 {
		return body, keyless, problem.Errorf("note: no recipient has a sealing key yet, so the note cannot be sent; omit the note, or ask the hub to run risknet key seal")
	}
	text, err := json.Marshal(content)
	if err != nil {
		return body, keyless, err
	}
	data, err := sealed.Seal(text, publicKeys...)
	return risk.NewBody(data), keyless, err
}

// DecryptContent decrypts body with the profile's keys. It returns nil if body is empty.
func (p *Profile) DecryptContent(body []byte) (*ComplaintContent, error) {
	if len(body) == 0 {
		return nil, nil
	}
	keys, err := p.sealingKeys()
	if err != nil {
		return nil, err
	}
	text, err := sealed.Open(body, keys...)
	if err != nil {
		return nil, err
	}
	return parseComplaintContent(text)
}

// NewComplaintReceipt generates a receipt, the random secret given to the complainant. It also returns the
// complaint ID derived from it.
func NewComplaintReceipt() (receipt string, id risk.ID) {
	var random risk.ID
	_, _ = rand.Read(random[:]) // Read never returns an error
	return random.String(), risk.ComplaintID(random)
}

// PreparedComplaint is an encrypted complaint that is ready to send.
type PreparedComplaint struct {
	risk.Filing
	Words risk.Body // the encrypted [ComplaintContent]
}

// Complain opens complaints in one command. The outcomes are in the same order as list.
func Complain(ctx context.Context, sender Sender, list []PreparedComplaint) (*apiv1.Receipt, error) {
	params, items, bodies := &risk.Complain{}, []risk.Item{}, []risk.Body{}
	for i := range list {
		params.Filings = append(params.Filings, list[i].Filing)
		items, bodies = appendSealedText(items, bodies, list[i].Words)
	}
	return sender.Do(ctx, params, items, bodies)
}

// PreparedAct is an encrypted action on a complaint that is ready to send.
type PreparedAct struct {
	risk.ComplaintAnswer
	Words risk.Body // the encrypted content
}

// AnswerComplaints sends actions on complaints. The outcomes are in the same order as list.
func AnswerComplaints(ctx context.Context, sender Sender, list []PreparedAct) (*apiv1.Receipt, error) {
	params, items, bodies := &risk.AnswerComplaints{}, []risk.Item{}, []risk.Body{}
	for i := range list {
		params.Answers = append(params.Answers, list[i].ComplaintAnswer)
		items, bodies = appendSealedText(items, bodies, list[i].Words)
	}
	return sender.Do(ctx, params, items, bodies)
}

func appendSealedText(items []risk.Item, bodies []risk.Body, body risk.Body) ([]risk.Item, []risk.Body) {
	return append(items, risk.Item{Op: risk.ItemSealedText, Commitment: body.Commit()}), append(bodies, body)
}

// sealingBlock is the PEM block type of a private encryption key.
const sealingBlock = "RISKNET SEALING KEY"

// NewSealingKey writes a private key to a new file that only its owner can read, and returns the public key.
func NewSealingKey(file string) (public []byte, err error) {
	private, public, err := sealed.NewKey()
	if err != nil {
		return nil, err
	}
	return public, createPEMFile(file, &pem.Block{Type: sealingBlock, Bytes: private}, 0o600)
}

// errNoSealingKeys means that the profile has no private encryption key. Without a key we cannot
// tell whether the text was encrypted for us, so the message lists all possible readers.
var errNoSealingKeys = problem.Errorf("words: the text is encrypted, and this profile has no sealing_keys. The reporter, the hub, the auditor and the institution that filed the complaint can read it. If you are one of them, add your institution's key file to sealing_keys. You can create a key with risknet key seal, but a new key cannot decrypt earlier texts")

// sealingKeys loads the profile's private encryption keys. It skips unreadable files, and fails
// only if no key can be loaded.
func (p *Profile) sealingKeys() (keys [][]byte, err error) {
	for i, path := range p.SealingKeys {
		text, readErr := os.ReadFile(path)
		if readErr != nil {
			err = errors.Join(err, problem.Errorf("profile: sealing_keys[%d]: %w", i, readErr))
			continue
		}
		block, _ := pem.Decode(text)
		if block == nil || block.Type != sealingBlock {
			err = errors.Join(err, problem.Errorf("profile: sealing_keys[%d]: %s contains no sealing key; use a file created by risknet key seal", i, path))
			continue
		}
		keys = append(keys, block.Bytes)
	}
	if len(keys) > 0 {
		return keys, nil
	}
	return nil, cmp.Or(err, errNoSealingKeys)
}
