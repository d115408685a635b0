package client

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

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
		request.Complaints = append(request.Complaints, complaint.ID)
		request.Listings = append(request.Listings, complaint.Listing)
	}
	node, err = c.sendSealedToHub(ctx, network.Hub, text, request)
	if errors.Is(err, ErrNoHubKey) {
		err = problem.Errorf("%w; %s", err,
			problem.Remedy("ask the hub to run risknet key seal, or use --request to write a file for the hub instead", "try again when the hub has a key"))
	}
	return node, err
}

// ErrNoHubKey means that the hub has no sealing key, so a request cannot be encrypted for it.
var ErrNoHubKey = problem.Errorf("request: the hub has no sealing key yet, so nothing can be encrypted for it")

// sendSealedToHub encrypts text for the hub, stores it in request, and sends the request.
func (c *Client) sendSealedToHub(
	ctx context.Context, hub string, text []byte, request *apiv1.PassToHubRequest,
) (node string, err error) {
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

func (c *Client) requestsForwardedToHub(
	ctx context.Context, topic string, handledIDs []string,
) (list []ForwardedRequest, err error) {
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.PassedToHubResponse, error) {
		return apiv1.NewComplaintsClient(conn).PassedToHub(ctx, &apiv1.PassedToHubRequest{Drop: handledIDs, About: topic})
	})
	if err != nil || len(out.Passed) == 0 {
		return nil, err
	}
	keys, err := c.profile.LoadSealingKeys()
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

// DecryptedStep holds the decrypted content of one step of a complaint, or the decryption error.
type DecryptedStep struct {
	Words *ComplaintContent // the decrypted content; nil if the step has none
	Err   error
}

// SharedKeys is the content of a "share" step: the keys that decrypt earlier steps.
type SharedKeys struct {
	Keys [][]byte `json:"keys"`
}

// DecryptSteps decrypts the steps of a complaint. A step is readable if it was encrypted for one of
// the profile's keys or for our reply key, or if a later "share" step passes on its content key.
func (p *Profile) DecryptSteps(c *apiv1.Complaint) []DecryptedStep {
	privateKeys, err := p.LoadSealingKeys()
	return decryptSteps(c, privateKeys, err)
}

func decryptSteps(c *apiv1.Complaint, privateKeys [][]byte, keysErr error) []DecryptedStep {
	steps := make([]DecryptedStep, len(c.Steps))
	contentKeys := [][]byte{}
	privateKeys = withReplyKey(c, privateKeys)
	for i, step := range slices.Backward(c.Steps) { // newest first, since a share unlocks earlier steps
		if len(step.Words) == 0 { // the step has no encrypted content
			continue
		}
		if keysErr != nil {
			steps[i].Err = keysErr
			continue
		}
		text, err := sealed.Open(step.Words, privateKeys...)
		for j := 0; j < len(contentKeys) && err != nil; j++ {
			if opened, openErr := sealed.OpenWith(step.Words, contentKeys[j]); openErr == nil {
				text, err = opened, nil
			}
		}
		if step.Act == risk.ShareKeys.String() {
			keys := &SharedKeys{}
			if err == nil && json.Unmarshal(text, keys) == nil {
				contentKeys = append(contentKeys, keys.Keys...)
			}
			continue // a share has no text, and may be for other readers
		}
		if steps[i].Err = err; err == nil {
			steps[i].Words, steps[i].Err = parseComplaintContent(text)
		}
	}
	return steps
}

// withReplyKey adds the complaint's reply key to privateKeys, if they are the filer's.
func withReplyKey(c *apiv1.Complaint, privateKeys [][]byte) [][]byte {
	if len(c.Steps) == 0 {
		return privateKeys
	}
	var filing ComplaintContent
	text, err := sealed.Open(c.Steps[0].Words, privateKeys...)
	if err != nil || json.Unmarshal(text, &filing) != nil || filing.ReplyKey == nil {
		return privateKeys
	}
	if key := filing.ReplyKey.Unwrap(privateKeys...); key != nil {
		return append(slices.Clip(privateKeys), key)
	}
	return privateKeys
}

func parseComplaintContent(text []byte) (*ComplaintContent, error) {
	content := &ComplaintContent{}
	if err := json.Unmarshal(text, content); err != nil {
		return nil, problem.Errorf("words: the text is in an unknown format; use a newer version of risknet")
	}
	return content, nil
}
