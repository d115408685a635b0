package client

import (
	"context"
	"encoding/json"
	"errors"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/sealed"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// ComplaintRequest asks the hub (the network operator) to open complaints, or to act on them, on an
// institution's behalf. This hides the filer from other institutions. A request is delivered as a
// file or by [Client.PassToHub].
type ComplaintRequest struct {
	Version    int               `json:"risknet_complaint_request"`
	Network    string            `json:"network"`
	From       string            `json:"from"` // the sender's reporter ID
	Complaints []ComplaintToOpen `json:"complaints,omitempty"`
	Answers    []ForwardedAct    `json:"answers,omitempty"` // actions on existing complaints
}

// ForwardedAct is an action on a complaint that the hub opened for the institution. Receipt is the
// complaint's secret, which authorizes the action.
type ForwardedAct struct {
	Receipt string `json:"receipt"`
	Act     string `json:"act"` // send_papers or cancel
	Words   []byte `json:"words,omitempty"`
	Salt    []byte `json:"salt"`
}

// PreparedActs converts the request's actions to the form that the hub sends.
func (r *ComplaintRequest) PreparedActs() (list []PreparedAct, err error) {
	for i, answer := range r.Answers {
		var a PreparedAct
		if a.Complaint, err = ParseReceipt(answer.Receipt); err == nil {
			a.Act, err = risk.ParseComplaintAct(answer.Act)
		}
		if err == nil && a.Act != risk.SendPapers && a.Act != risk.Cancel {
			err = problem.Errorf("act: must be send_papers or cancel")
		}
		if err == nil {
			a.Words, err = parseBody(answer.Words, answer.Salt)
		}
		if err != nil {
			return nil, problem.Errorf("request: answer %d: %w", i+1, err)
		}
		list = append(list, a)
	}
	return list, nil
}

// ValidateForwardedAct checks an action that the filer wants to pass to the hub. It returns an error
// if the complaint has ended, or if the action sends documents ("papers") that nobody requested.
func ValidateForwardedAct(c *apiv1.Complaint, act risk.ComplaintAct) error {
	state, err := risk.ParseComplaintState(c.State)
	switch {
	case err != nil: // a newer state; let the hub decide
		return nil
	case state.Closed():
		return problem.Errorf("receipt: the complaint has ended, so you can no longer send papers or cancel it")
	case act == risk.SendPapers && state != risk.AwaitingDocuments:
		return problem.Errorf("receipt: the reporter has not asked for papers, so none can be sent; %s",
			problem.Remedy("to see who must act next and by when, run risknet complaint show --receipt", "the complaint's page shows who must act next and by when"))
	}
	return nil
}

// VerifyReceipt returns an error if receipt does not belong to the complaint.
func VerifyReceipt(c *apiv1.Complaint, receipt string) error {
	id, err := ParseReceipt(receipt)
	if err == nil && id.String() != c.Id {
		err = problem.Errorf("receipt: this number belongs to another complaint; check the digits")
	}
	return err
}

// PassAct forwards an action to the hub, for a complaint that the hub opened for us. The receipt
// authorizes the action. PassAct returns the name of the hub node that received the request.
func (s *Sealer) PassAct(ctx context.Context, hub HubNode, network risk.Hash, c *apiv1.Complaint, receipt string, act risk.ComplaintAct, content ComplaintContent) (node string, err error) {
	if err := errors.Join(VerifyReceipt(c, receipt), ValidateForwardedAct(c, act)); err != nil {
		return "", err
	}
	body, _, err := s.Seal(content, c.Reporter)
	if err != nil {
		return "", err
	}
	request := NewComplaintRequest(network, hub.Profile().Reporter, nil)
	request.Answers = []ForwardedAct{{Receipt: receipt, Act: act.String(), Words: body.Data, Salt: body.Salt[:]}}
	return hub.PassToHub(ctx, request)
}

// ComplaintToOpen is a complaint in a request. Words is its encrypted text.
type ComplaintToOpen struct {
	ID      string `json:"id"`
	Listing string `json:"listing"`
	Ground  string `json:"ground"`
	Words   []byte `json:"words,omitempty"`
	Salt    []byte `json:"salt"`
}

// PassToHub sends a request to the hub through our own node. It returns the name of the hub node
// that received it.
func (c *Client) PassToHub(ctx context.Context, r *ComplaintRequest) (node string, err error) {
	text, err := json.Marshal(r)
	if err != nil {
		return "", err
	}
	network, err := c.Network(ctx)
	if err != nil {
		return "", err
	}
	request := &apiv1.PassToHubRequest{}
	for _, complaint := range r.Complaints {
		request.Complaints, request.Listings = append(request.Complaints, complaint.ID), append(request.Listings, complaint.Listing)
	}
	node, err = c.sendSealedToHub(ctx, network.Hub, text, request)
	if errors.Is(err, ErrNoHubKey) {
		err = problem.Errorf("%w; %s", err,
			problem.Remedy("use --request to write a file for the hub instead", "try again when the hub has a key"))
	}
	return node, err
}

// ErrNoHubKey means that the hub has no sealing key, so a request cannot be encrypted for it.
var ErrNoHubKey = problem.Errorf("request: the hub has no sealing key yet, so nothing can be encrypted for it")

// sendSealedToHub encrypts text for the hub, stores it in request, and sends the request.
func (c *Client) sendSealedToHub(ctx context.Context, hub string, text []byte, request *apiv1.PassToHubRequest) (node string, err error) {
	keys, _, err := c.SealingKeys(ctx)
	if err != nil {
		return "", err
	}
	if keys[hub] == nil {
		return "", ErrNoHubKey
	}
	if request.Sealed, err = sealed.SealLongText(text, keys[hub]); err != nil {
		return "", err
	}
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.PassToHubResponse, error) {
		return apiv1.NewComplaintsClient(conn).PassToHub(ctx, request)
	})
	return out.GetNode(), err
}

// ForwardedRequest is a request that is waiting to be handled by the hub.
type ForwardedRequest struct {
	ID          string
	Institution string // the sender
	Text        []byte // for [ParseComplaintRequest]
	Err         error  // set if decryption failed
	sentAt      int64
}

// PassedToHub fetches the hub's inbox: the requests that institutions have sent with
// [Client.PassToHub]. It first removes the requests whose IDs are in handledIDs.
func (c *Client) PassedToHub(ctx context.Context, handledIDs ...string) (list []ForwardedRequest, err error) {
	return c.requestsForwardedToHub(ctx, "", handledIDs)
}

func (c *Client) requestsForwardedToHub(ctx context.Context, topic string, handledIDs []string) (list []ForwardedRequest, err error) {
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.PassedToHubResponse, error) {
		return apiv1.NewComplaintsClient(conn).PassedToHub(ctx, &apiv1.PassedToHubRequest{Drop: handledIDs, About: topic})
	})
	if err != nil || len(out.Passed) == 0 {
		return nil, err
	}
	keys, err := c.profile.sealingKeys()
	if err != nil {
		return nil, err
	}
	for _, passed := range out.Passed {
		r := ForwardedRequest{ID: passed.Id, Institution: passed.Institution, sentAt: passed.AtMs}
		r.Text, r.Err = sealed.Open(passed.Sealed, keys...)
		list = append(list, r)
	}
	return list, nil
}

// MaxComplaintRequestBytes is the maximum size of a request.
const MaxComplaintRequestBytes = 1 << 20

// NewComplaintRequest returns a request to open complaints.
func NewComplaintRequest(network risk.Hash, from string, list []PreparedComplaint) *ComplaintRequest {
	r := &ComplaintRequest{Version: 1, Network: network.String(), From: from}
	for i := range list {
		complaint := &list[i]
		r.Complaints = append(r.Complaints, ComplaintToOpen{ID: complaint.Complaint.String(), Listing: complaint.Listing.String(), Ground: complaint.Ground.String(),
			Words: complaint.Words.Data, Salt: complaint.Words.Salt[:]})
	}
	return r
}

// ParseComplaintRequest reads and validates a request. The request must be for the given network.
func ParseComplaintRequest(text []byte, network risk.Hash) (*ComplaintRequest, []PreparedComplaint, error) {
	r := &ComplaintRequest{}
	if err := json.Unmarshal(text, r); err != nil || r.Version != 1 {
		return nil, nil, problem.Errorf("request: the data is not a complaint request in a supported format; %s",
			problem.Remedy("create one with risknet complaint open --request FILE", "ask the institution for a new request"))
	}
	if r.Network != network.String() {
		return nil, nil, problem.Errorf("request: the request is for network %.16s, but this network is %.16s", r.Network, network)
	}
	if n := len(r.Complaints) + len(r.Answers); n == 0 || n > risk.MaxItems {
		return nil, nil, problem.Errorf("request: found %d complaints and answers in total; 1 to %d are allowed", n, risk.MaxItems)
	}
	var list []PreparedComplaint
	for i := range r.Complaints {
		complaint, err := r.Complaints[i].parse()
		if err != nil {
			return nil, nil, problem.Errorf("request: complaint %d: %w", i+1, err)
		}
		list = append(list, complaint)
	}
	return r, list, nil
}

func (c *ComplaintToOpen) parse() (complaint PreparedComplaint, err error) {
	if complaint.Complaint, err = risk.ParseID(c.ID); err != nil {
		return complaint, err
	}
	if complaint.Listing, err = risk.ParseItemID(c.Listing); err != nil {
		return complaint, err
	}
	if complaint.Ground, err = risk.ParseGround(c.Ground); err != nil {
		return complaint, err
	}
	complaint.Words, err = parseBody(c.Words, c.Salt)
	return complaint, err
}

func parseBody(content, salt []byte) (body risk.Body, err error) {
	if len(salt) != len(body.Salt) || len(content) > risk.MaxSealedTextBytes {
		return body, problem.Errorf("words: the encrypted text is damaged; ask for the file again")
	}
	return risk.Body{Salt: [16]byte(salt), Data: append([]byte{}, content...)}, nil
}
