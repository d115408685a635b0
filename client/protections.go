package client

import (
	"context"
	"slices"
	"time"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
)

// Protections returns all protections, including ended ones. See [Protect]. A protection is not active once its
// token key is closed, because checks no longer find it.
func (c *Client) Protections(ctx context.Context) ([]*apiv1.Protection, error) {
	out, err := query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.ProtectionsResponse, error) {
		return apiv1.NewRegistryClient(conn).Protections(ctx, &apiv1.ProtectionsRequest{})
	})
	if err != nil || len(out.Protections) == 0 {
		return nil, err
	}
	network, err := c.Network(ctx)
	if err != nil {
		return nil, err
	}
	for _, p := range out.Protections {
		p.Active = p.Active && slices.Contains(network.Epochs, p.Epoch)
	}
	return out.Protections, nil
}

// ProtectionSubject describes a subject to protect, such as a hospital's salary account.
type ProtectionSubject struct {
	Kind    risk.Kind
	Value   string // the raw identifier; only its keyed hash is sent
	Until   time.Time
	Covers  string // the purpose of the protection, as free text
	Comment string // the reason, and the name of the approver
}

// Protect protects a subject and returns the protection's ID. For a protected subject, members'
// reports cannot raise the advice above step_up (verify the person again).
func Protect(
	ctx context.Context, to Sender, keys *Keyring, p ProtectionSubject,
) (id string, receipt *apiv1.Receipt, err error) {
	normalised, err := NormaliseListed(p.Kind, p.Value)
	if err != nil {
		return "", nil, AsFieldError(err)
	}
	subject := keys.ring.ListSubject(normalised)
	content := risk.ProtectionBody{
		Token:      subject.Token,
		PlainToken: keys.plainToken(normalised),
		Epoch:      subject.Epoch,
		Covers:     mask.Identifiers(mask.Text(p.Covers), p.Value, normalised.Value),
		Comment:    mask.Identifiers(mask.Text(p.Comment), p.Value, normalised.Value),
	}
	data, err := content.Encode()
	if err != nil {
		return "", nil, AsFieldError(err)
	}
	body := risk.NewBody(data)
	item := risk.Item{Op: risk.ItemProtect, Kind: subject.Kind, Scope: subject.Scope, Expiry: p.Until.UnixMilli(), Commitment: body.Commit()}
	if err := risk.CheckProtect(&item, wallclock.Now().UnixMilli()); err != nil {
		return "", nil, AsFieldError(err)
	}
	receipt, err = to.Do(ctx, &risk.Protect{}, []risk.Item{item}, []risk.Body{body})
	if err != nil {
		return "", receipt, err
	}
	if out := receipt.Outcomes[0]; out.Status == risk.Refused.String() {
		return "", receipt, refusal(out.Refusal)
	}
	return receipt.Outcomes[0].Listing, receipt, nil
}

// Unprotect ends protections before they expire.
func Unprotect(ctx context.Context, to Sender, note string, ids ...risk.ItemID) (*apiv1.Receipt, error) {
	var items []risk.Item
	var bodies []risk.Body
	note = maskNote(note)
	for _, id := range ids {
		body := risk.NewBody([]byte(note))
		items, bodies = append(items, risk.Item{Op: risk.ItemUnprotect, Target: id, Commitment: body.Commit()}), append(bodies, body)
	}
	receipt, err := to.Do(ctx, &risk.Protect{}, items, bodies)
	if err != nil {
		return receipt, err
	}
	for i, out := range receipt.Outcomes {
		if out.Status == risk.Refused.String() {
			return receipt, problem.Errorf("protection %s: %s; see protect list", ids[i], out.Refusal)
		}
	}
	return receipt, nil
}
