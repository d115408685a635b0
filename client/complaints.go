package client

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/mask"
	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/risk"
)

// Words are the text of a complaint or of an answer to a complaint, and a list of its documents.
// They are sent encrypted.
type Words struct {
	Text   string  `json:"text,omitempty"`
	Papers []Paper `json:"papers,omitempty"`
}

// Paper describes a document. The document itself is not sent.
type Paper struct {
	Name   string `json:"name"`
	SHA256 string `json:"sha256,omitempty"`
	Holder string `json:"holder,omitempty"` // institution or office that has the document
}

// Complaint returns the complaint with an id. Its words are still encrypted.
func (c *Client) Complaint(ctx context.Context, id string, size uint64) (*apiv1.Complaint, error) {
	return c.complaint(ctx, &apiv1.GetComplaintRequest{Id: id, MinSize: size})
}

// ComplaintOf returns the complaint for a receipt, with its state and deadlines but without its
// words.
func (c *Client) ComplaintOf(ctx context.Context, receipt string) (*apiv1.Complaint, error) {
	id, err := ParseReceipt(receipt)
	if err != nil {
		return nil, err
	}
	found, err := c.complaint(ctx, &apiv1.GetComplaintRequest{Id: id.String()})
	if call, ok := errors.AsType[*CallError](err); ok && call.IsNotFound() {
		return nil, errors.New("receipt: no complaint has it; the hub may not have opened it yet, or a digit is wrong, or it ended more than half a year ago")
	}
	if found != nil {
		for _, step := range found.Steps {
			step.Words = nil
		}
	}
	return found, err
}

func (c *Client) complaint(ctx context.Context, in *apiv1.GetComplaintRequest) (*apiv1.Complaint, error) {
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.Complaint, error) {
		return apiv1.NewComplaintsClient(conn).GetComplaint(ctx, in)
	})
}

// Complaints calls visit for each page of the complaints that match a filter. Complaints with the earliest deadline
// come first. Complaints returns at the filter's limit or after the last complaint. The result next is the cursor
// after the last page, and is empty after the last complaint.
func (c *Client) Complaints(ctx context.Context, filter *apiv1.ListComplaintsRequest, visit func(*apiv1.ListComplaintsResponse) error) (next string, err error) {
	in := proto.CloneOf(filter)
	for {
		out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.ListComplaintsResponse, error) {
			return apiv1.NewComplaintsClient(conn).ListComplaints(ctx, in)
		})
		if err == nil {
			err = visit(out)
		}
		if err != nil {
			return in.After, err
		}
		in.After = out.Next
		if filter.Limit > 0 {
			in.Limit -= min(in.Limit, uint32(len(out.Complaints)))
		}
		if out.Next == "" || filter.Limit > 0 && in.Limit == 0 {
			return out.Next, nil
		}
	}
}

// ComplaintRefusals returns for each listing the reason why the network would refuse a complaint
// about it now. The reason is empty if the network would accept the complaint.
func (c *Client) ComplaintRefusals(ctx context.Context, listings ...risk.ListingID) ([]string, error) {
	out, err := c.sealingKeysOf(ctx, listings)
	return out.GetRefusals(), err
}

// SealingKeys returns the public keys with which words are encrypted, by the reporting ids of their readers (the
// pseudonyms of institutions in the ledger). It also returns the reporter of each given listing. The reporter is
// empty if the listing is not known.
func (c *Client) SealingKeys(ctx context.Context, listings ...risk.ListingID) (keys map[string][]byte, reporters []string, err error) {
	out, err := c.sealingKeysOf(ctx, listings)
	keys = map[string][]byte{}
	for _, k := range out.GetKeys() {
		if k.Algorithm == uint32(risk.HPKE1) { // newer programs may use other algorithms
			keys[k.Reporter] = k.Public
		}
	}
	return keys, out.GetReporters(), err
}

func (c *Client) sealingKeysOf(ctx context.Context, listings []risk.ListingID) (*apiv1.SealingKeysResponse, error) {
	in := &apiv1.SealingKeysRequest{}
	for _, id := range listings {
		in.Listings = append(in.Listings, id.String())
	}
	return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.SealingKeysResponse, error) {
		return apiv1.NewComplaintsClient(conn).SealingKeys(ctx, in)
	})
}

// Seal encrypts words for the readers that have a sealing key. The result without lists the other readers. Personal
// numbers in the words are masked.
func Seal(w Words, keys map[string][]byte, readers ...string) (body risk.Body, without []string, err error) {
	w.Text = mask.Text(w.Text)
	w.Papers = slices.Clone(w.Papers)
	for i := range w.Papers {
		w.Papers[i].Name = mask.Text(w.Papers[i].Name)
	}
	if w.Text == "" && len(w.Papers) == 0 {
		return risk.NewBody(nil), nil, nil
	}
	var public [][]byte
	slices.Sort(readers)
	for _, reader := range slices.Compact(readers) {
		if key := keys[reader]; key != nil {
			public = append(public, key)
		} else if reader != "" {
			without = append(without, reader)
		}
	}
	if len(public) == 0 {
		return body, without, errors.New("note: none of its readers has a sealing key yet, so it cannot be sent; leave the note out, or ask the hub to run risknet key seal")
	}
	text, err := json.Marshal(w)
	if err != nil {
		return body, without, err
	}
	data, err := sealed.Seal(text, public...)
	return risk.NewBody(data), without, err
}

// OpenWords decrypts words with the profile's sealing keys. It returns nil if the body is empty.
func (p *Profile) OpenWords(body []byte) (*Words, error) {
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
	return parseWords(text)
}

// NewReceipt makes a random receipt. It also returns the id of the complaint, which is computed
// from the receipt.
func NewReceipt() (receipt string, id risk.ID) {
	var random risk.ID
	_, _ = rand.Read(random[:]) // Read never returns an error
	return random.String(), risk.ComplaintID(random)
}

// Complaining is a complaint that is ready to be sent, with its encrypted words.
type Complaining struct {
	risk.Filing
	Words risk.Body
}

// Complain opens complaints with one command. The outcomes of the receipt are in the order of the
// complaints.
func Complain(ctx context.Context, to Sender, list []Complaining) (*apiv1.Receipt, error) {
	p, items, bodies := &risk.Complain{}, []risk.Item{}, []risk.Body{}
	for i := range list {
		p.Filings = append(p.Filings, list[i].Filing)
		items, bodies = appendWords(items, bodies, list[i].Words)
	}
	return to.Do(ctx, p, items, bodies)
}

// Answering is an act on a complaint that is ready to be sent, with its encrypted words.
type Answering struct {
	risk.ComplaintAnswer
	Words risk.Body
}

// AnswerComplaints sends acts on complaints. The outcomes of the receipt are in the order of the acts.
func AnswerComplaints(ctx context.Context, to Sender, list []Answering) (*apiv1.Receipt, error) {
	p, items, bodies := &risk.AnswerComplaints{}, []risk.Item{}, []risk.Body{}
	for i := range list {
		p.Answers = append(p.Answers, list[i].ComplaintAnswer)
		items, bodies = appendWords(items, bodies, list[i].Words)
	}
	return to.Do(ctx, p, items, bodies)
}

func appendWords(items []risk.Item, bodies []risk.Body, words risk.Body) ([]risk.Item, []risk.Body) {
	return append(items, risk.Item{Op: risk.ItemWords, Commitment: words.Commit()}), append(bodies, words)
}

// sealingBlock is the type of a sealing key's block in a PEM file.
const sealingBlock = "RISKNET SEALING KEY"

// NewSealingKey writes a private key to a new file that only its owner can read, and returns the public key.
func NewSealingKey(file string) (public []byte, err error) {
	private, public, err := sealed.NewKey()
	if err != nil {
		return nil, err
	}
	return public, newFile(file, &pem.Block{Type: sealingBlock, Bytes: private}, 0o600)
}

// errNoSealingKeys names all possible readers. Without a key, the program cannot find out whether
// this institution is one of them.
var errNoSealingKeys = errors.New("words: are encrypted, and this profile has no sealing_keys; the reporter, the hub, the auditor and the institution that filed the complaint can read them")

// sealingKeys reads the private keys of a profile that decrypt words. It leaves out files that
// cannot be read, and returns an error only if no key is left.
func (p *Profile) sealingKeys() (keys [][]byte, err error) {
	for i, path := range p.SealingKeys {
		text, readErr := os.ReadFile(path)
		if readErr != nil {
			err = errors.Join(err, fmt.Errorf("profile: sealing_keys[%d]: %w", i, readErr))
			continue
		}
		block, _ := pem.Decode(text)
		if block == nil || block.Type != sealingBlock {
			err = errors.Join(err, fmt.Errorf("profile: sealing_keys[%d]: %s holds no sealing key; name a file that risknet key seal has made", i, path))
			continue
		}
		keys = append(keys, block.Bytes)
	}
	if len(keys) > 0 {
		return keys, nil
	}
	return nil, cmp.Or(err, errNoSealingKeys)
}
