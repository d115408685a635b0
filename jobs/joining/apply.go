package joining

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// sendPatience outlasts an election.
const sendPatience = 30 * time.Second

// apply sends what the ledger still lacks of the application, the vetting and the sealing key.
func (w *Welcome) apply(ctx context.Context) error {
	application, err := w.cosign()
	if err != nil {
		return err
	}
	vetting, err := risk.DecodeSigned(w.answer.Vetting)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "risknet-join-") // a refused answer leaves nothing in the folders
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	hub, institutions, err := w.reachHub(ctx, dir)
	if err != nil {
		return err
	}
	defer hub.Close()
	if err := w.verifyNodeRecorded(ctx, hub); err != nil {
		return err
	}
	opening, stage := w.opening(), ""
	if i := slices.IndexFunc(institutions, opening.Matches); i >= 0 {
		stage = institutions[i].Stage
	}
	switch stage {
	case "":
		err = send(ctx, hub, application, vetting)
	case risk.StageApplied.String():
		err = send(ctx, hub, vetting)
	case risk.StageSuspended.String(), risk.StageExited.String():
		return problem.Errorf("institution: %s is in stage %s, so its requests cannot be approved", opening.Name, stage)
	}
	if err != nil {
		return err
	}
	if w.SealingStep, err = w.provideSealingKey(ctx, hub, stage); err != nil {
		return problem.Errorf("sealing key: %w; fix the cause, then run risknet institution join again", err)
	}
	return nil
}

// verifyNodeRecorded avoids [client.Client.Network], after which the client would fail over to other members.
func (w *Welcome) verifyNodeRecorded(ctx context.Context, hub *client.Client) error {
	var network *apiv1.NetworkResponse
	err := hub.Ask(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		network, err = apiv1.NewRegistryClient(conn).Network(ctx, &apiv1.NetworkRequest{})
		return err
	})
	if err != nil {
		return err
	}
	index := slices.IndexFunc(network.Nodes, func(n *apiv1.Node) bool { return n.Id == w.derive("node").String() })
	if index < 0 {
		return problem.Errorf("answer: the hub has since removed node %s; ask the hub why", w.Terms().Node)
	}
	w.NetworkNodes, w.OwnNode = network.Nodes, network.Nodes[index]
	return nil
}

// cosign signs only an application with the certificates' name and role, and no key but the applicant's.
func (w *Welcome) cosign() (*risk.Signed, error) {
	signed, err := risk.DecodeSigned(w.answer.Application)
	if err != nil {
		return nil, err
	}
	key, err := client.LoadSigningKey(w.dir.Path(ProfileFolder, signingKeyFile))
	if err != nil {
		return nil, err
	}
	role, err := risk.ParseInstitutionRole(w.Terms().Role)
	if err != nil {
		return nil, err
	}
	opening := w.opening()
	application := admin.Application{Header: signed.Header, Salt: opening.Salt}
	if err := application.Cosign(key, admin.Admission{Name: opening.Name, Role: role}); err != nil {
		return nil, err
	}
	command, _ := risk.DecodeCommand(signed.Header) // Cosign has read it
	last := len(command.Signers) - 1
	isOurs := command.Signers[last].Reporter == opening.Reporter && w.answer.Reporter == opening.Reporter.String()
	if !isOurs || command.Network.String() != w.answer.Network || len(signed.Signatures) != len(command.Signers) {
		return nil, fmt.Errorf("answer: %w", errDamaged)
	}
	signed.Signatures[last] = application.Signature
	return signed, nil
}

// reachHub asks no other node, which would see the institution's name beside its reporting id.
func (w *Welcome) reachHub(ctx context.Context, dir string) (hub *client.Client, institutions []*apiv1.Institution, err error) {
	if err := w.writeCertificate(dir, w.Certificates[1]); err != nil {
		return nil, nil, err
	}
	profile := &client.Profile{CA: filepath.Join(dir, "ca.pem"), Certificate: filepath.Join(dir, "tls.pem"), Key: w.dir.Path(ProfileFolder, "tls.key")}
	err = errDamaged
	for _, address := range w.answer.HubNodes {
		if hub, err = client.Dial(profile, address); err != nil {
			return nil, nil, err
		}
		if institutions, err = hub.Institutions(ctx); err == nil {
			return hub, institutions, nil
		}
		hub.Close()
	}
	return nil, nil, problem.Errorf("hub: none of %s accepted a connection from this machine; check the connection or ask the hub, then join again (%w)", strings.Join(w.answer.HubNodes, ", "), err)
}

func send(ctx context.Context, hub *client.Client, commands ...*risk.Signed) error {
	sender := client.Author{To: hub, Patience: sendPatience}
	for _, command := range commands {
		if _, err := sender.Send(ctx, command); err != nil {
			return problem.Errorf("answer: the network did not accept the response, which expires after 24 hours or when its signer's key is retired; ask the hub to approve the same request again (%w)", err)
		}
	}
	return nil
}
